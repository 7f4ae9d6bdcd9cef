"""Plays Incidents from the fault to the resolved alert."""

import time
from collections.abc import Iterator
from contextlib import contextmanager
from datetime import UTC, datetime

from bench.scale.releases import ACTIONS, FAULTS
from bench.soak.schedule import Story
from bench.soak.tenants import AUTOMATIC, OBSERVED, Tenant, Tenants
from incident_commander._core.ports import Object
from incident_commander._facts.intake.naming import target_hash
from incident_commander._facts.kube import fields
from incident_commander.api import kinds
from incident_commander.api.incident import Phase
from incident_commander.api.meta import TargetRef
from incident_commander.api.names import LABEL_TARGET_HASH
from tests.controlplane.stub_prometheus import StubPrometheus
from tests.functional.house import House, alert

UNFINISHED = "Unfinished"
_BUSY_PHASES = ("", *(phase for phase in Phase if not phase.terminal and phase is not Phase.AWAITING_APPROVAL))
_NOT_BUSY = ",".join(f"status.phase!={phase}" for phase in _BUSY_PHASES)
_SELF_REVIEWS = "/apis/authentication.k8s.io/v1/selfsubjectreviews"
_ROLLOUT_ALERT, _SERVICE_ALERT = "KubeContainerWaiting", "HighErrorRate"
_POLL_SECONDS, _TIMEOUT_SECONDS = 1.0, 300.0


class Stories:
    """A source of Incidents about the web Deployment of the next namespace."""

    def __init__(self, house: House, prometheus: StubPrometheus, tenants: Tenants) -> None:
        self._house, self._prometheus, self._tenants = house, prometheus, tenants
        self._user = house.plane.request("POST", _SELF_REVIEWS, {})["status"]["userInfo"]["username"]
        house.policy(OBSERVED, f"{OBSERVED}-*", mode="Observe", detection="Watch", actions=ACTIONS)
        house.policy(
            AUTOMATIC,
            f"{AUTOMATIC}-*",
            actions=ACTIONS,
            limits={"maxPerHour": 1000, "maxConcurrent": 100, "cooldownSeconds": 0},
            verification={"windowSeconds": 6, "settleSeconds": 3, "pollSeconds": 3},
        )

    def play(self, story: Story) -> Object | None:
        """Return the finished Incident, or None if it did not finish in time. Raises TimeoutError."""
        play, prefix = {
            Story.SELF_HEALED: (self._heal_by_itself, ""),
            Story.ESCALATED: (self._alert_without_cause, ""),
            Story.RECOMMENDED: (self._release_crash, OBSERVED),
            Story.REMEDIATED: (self._release_missing_image, AUTOMATIC),
        }[story]
        with self._tenants.lend_for_incident(prefix) as tenant:
            return play(tenant)

    def _heal_by_itself(self, tenant: Tenant) -> Object | None:
        with self._fire(_ROLLOUT_ALERT, tenant):
            pass
        return self._wait_for_outcome(tenant)

    def _alert_without_cause(self, tenant: Tenant) -> Object | None:
        with self._fire(_SERVICE_ALERT, tenant):
            return self._wait_for_outcome(tenant)

    def _release_crash(self, tenant: Tenant) -> Object | None:
        """Let the detector open the Incident, and follow the recommendation by hand."""
        with self._break_release(tenant, "crash"):
            return self._wait_for_outcome(tenant)

    def _release_missing_image(self, tenant: Tenant) -> Object | None:
        with self._break_release(tenant, "bad-image") as generation:
            self._tenants.wait_for(tenant, lambda web: web["status"].get("unavailableReplicas"))
            with self._fire(_ROLLOUT_ALERT, tenant):
                self._tenants.wait_for(
                    tenant, lambda web: web["metadata"]["generation"] > generation or self._poll_outcome(tenant)
                )
            return self._wait_for_outcome(tenant)

    @contextmanager
    def _break_release(self, tenant: Tenant, fault: str) -> Iterator[int]:
        """Release a fault and yield its generation. Afterwards, restore the template unless the operator has."""
        healthy = self._tenants.read_web(tenant)
        self._tenants.release(tenant, FAULTS[fault])
        try:
            yield healthy["metadata"]["generation"] + 1
        finally:
            restore = [{"op": "replace", "path": "/spec/template", "value": healthy["spec"]["template"]}]
            path = kinds.DEPLOYMENT.path(tenant.name, tenant.web)
            self._house.plane.request("PATCH", path, restore, "application/json-patch+json")

    @contextmanager
    def _fire(self, name: str, tenant: Tenant) -> Iterator[None]:
        key, start = (name, tenant.name, tenant.web), datetime.now(UTC)
        self._prometheus.firing.add(key)
        try:
            self._house.post([alert(*key, at=start)], group_key=tenant.name)
            yield
        finally:
            self._prometheus.firing.discard(key)
            self._house.post([alert(*key, at=start, resolved=True)], group_key=tenant.name)

    def _wait_for_outcome(self, tenant: Tenant) -> Object | None:
        deadline = time.monotonic() + _TIMEOUT_SECONDS
        while time.monotonic() < deadline:
            time.sleep(_POLL_SECONDS)
            if incident := self._poll_outcome(tenant):
                return incident
        return None

    def _poll_outcome(self, tenant: Tenant) -> Object | None:
        """Return the finished Incident, and reject a plan that awaits approval. Most responses are empty."""
        target = TargetRef.model_validate(kinds.DEPLOYMENT.body(namespace=tenant.name, name=tenant.web))
        selectors = f"labelSelector={LABEL_TARGET_HASH}={target_hash(target)}&fieldSelector={_NOT_BUSY}"
        for incident in self._house.plane.request("GET", f"{kinds.INCIDENT.path(tenant.name)}?{selectors}")["items"]:
            if fields.text(incident, "status", "phase") != Phase.AWAITING_APPROVAL:
                return dict(incident)
            self._reject_plan(incident)
        return None

    def _reject_plan(self, incident: Object) -> None:
        """Decline as on-call would. The operator offers a revert if only the timing links a change to the alert."""
        digest = fields.text(incident, "status", "plan", "digest")
        patch = {"spec": {"approval": {"planDigest": digest, "decision": "Reject", "approver": self._user}}}
        path = kinds.INCIDENT.path(fields.namespace(incident), fields.name(incident))
        self._house.plane.request("PATCH", path, patch, "application/merge-patch+json")
