"""Give a failing dependency in another namespace an Incident of its own, with a copy of the caller's alerts.

All state is in the Incidents, so every gateway replica can do this and none has to complete it.
"""

from __future__ import annotations

import re
from collections.abc import Awaitable, Callable, Mapping, Sequence
from contextlib import suppress
from datetime import datetime, timedelta

import structlog
from pydantic import ValidationError

from incident_commander.api import kinds
from incident_commander.api._forwarding import (
    FORWARDED_FROM,
    FORWARDED_TO,
    REMOTE_SERVICE_FACT,
    Consent,
    list_own_alerts,
)
from incident_commander.api.evaluation import STATE_REASON
from incident_commander.api.incident import Alert, AlertStatus, Incident, Outcome, Phase
from incident_commander.api.meta import TargetRef
from incident_commander.api.names import DNS_LABEL, FIELD_MANAGER_GATEWAY, LABEL_RESTORED, NOT_ARCHIVED
from incident_commander.errors import ClusterError
from incident_commander.evidence.kube import fields
from incident_commander.gateway.alerts._dependencies.broken_services import report_broken_service
from incident_commander.gateway.alerts.backends import BackendFinder
from incident_commander.gateway.alerts.incident_writer import AlertOutcome
from incident_commander.gateway.alerts.targets import TargetFinder
from incident_commander.intake._subjects.record import record_target
from incident_commander.intake.correlate import Arrival
from incident_commander.intake.correlation_key import Lane
from incident_commander.intake.target import Candidates
from incident_commander.ports import Clock, Cluster, PatchType
from incident_commander.ports.cache import LoadingCache
from incident_commander.ports.cluster import iter_pages, iter_prefiltered_pages

_POLL_SECONDS, _CONSENT_TTL_SECONDS = 15.0, 60.0
_MAX_DIAGNOSIS_AGE = timedelta(minutes=15)
_MAX_ALERTS = 4
_SERVICE = re.compile(f"(?P<namespace>{DNS_LABEL})/(?P<name>{DNS_LABEL})")
_log = structlog.get_logger("incident_commander.gateway.forwarder")
_Submit = Callable[[Lane, list[Arrival], dict[str, int]], Awaitable[list[AlertOutcome]]]


class Forwarder:
    """Acts only on Incidents in namespaces that have opted in."""

    def __init__(
        self, cluster: Cluster, clock: Clock, targets: TargetFinder, backends: BackendFinder, submit: _Submit
    ) -> None:
        self._cluster, self._clock, self._submit = cluster, clock, submit
        self._targets, self._backends = targets, backends
        self._consent: LoadingCache[str, Consent] = LoadingCache(clock, 1, lambda _: _CONSENT_TTL_SECONDS)

    async def run(self) -> None:
        """Reconcile until cancelled."""
        while True:
            await self._clock.sleep(_POLL_SECONDS)
            try:
                await self.reconcile()
            except ClusterError as error:
                _log.warning("Cannot check for alerts to forward; retrying", error=str(error))
                await self._clock.sleep(_CONSENT_TTL_SECONDS)

    async def reconcile(self) -> None:
        """Forward new alerts, and resolve the copies of those that ended. Raises ``ClusterError``."""
        consent = await self._consent.get("", self._read_consent)
        incidents = {
            namespace: await self._list_incidents(namespace)
            for namespace in sorted({*consent.callers, *consent.callees} if consent.callers else ())
        }
        for caller in consent.callers:
            callees = {name: incidents[name] for name in consent.callees if consent.allows(caller, name)}
            for origin in incidents[caller]:
                try:
                    await self._sync(origin, callees)
                except ClusterError as error:
                    _log.warning("Alerts were not forwarded; retrying", incident=origin.key, error=str(error))
        if len(consent.managed) > 1:
            await self._report_broken_services(consent)

    async def _report_broken_services(self, consent: Consent) -> None:
        """Check the failing Services of opted-in namespaces to which no alert may be forwarded."""
        labels, now = f"{NOT_ARCHIVED},!{LABEL_RESTORED}", self._clock.now()
        async for page in iter_prefiltered_pages(
            self._cluster, kinds.INCIDENT, labels, None, fields=f"status.phase={Phase.ESCALATED}"
        ):
            for obj in (
                obj for obj in page if fields.text(obj, "status", "hypotheses", 0, "facts", REMOTE_SERVICE_FACT)
            ):
                try:
                    service = _find_failing_service(origin := Incident.model_validate(obj), now)
                    is_firing = any(alert.status is AlertStatus.FIRING for alert in origin.spec.alerts)
                    if service and is_firing and consent.allows_report(fields.namespace(obj), service.namespace or ""):
                        await report_broken_service(self._cluster, self._backends, service, fields.created(obj) or now)
                except (ClusterError, ValidationError) as error:
                    _log.warning(
                        "A called Service was not checked; retrying", incident=fields.name(obj), error=str(error)
                    )

    async def _sync(self, origin: Incident, callees: Mapping[str, Sequence[Incident]]) -> None:
        own = {(alert.fingerprint, alert.starts_at): alert for alert in list_own_alerts(origin.spec.alerts)}
        link, firing_copies = "", 0
        for incident in (incident for listed in callees.values() for incident in listed):
            for copy in incident.spec.alerts:
                if copy.annotations.get(FORWARDED_FROM) == origin.key:
                    link, firing_copies = incident.key, firing_copies + (copy.status is AlertStatus.FIRING)
                    await self._resolve_copy(incident, copy, own.pop((copy.fingerprint, copy.starts_at), None))
        service = _find_failing_service(origin, self._clock.now())
        new = [alert for alert in own.values() if alert.status is AlertStatus.FIRING]
        if service is not None and service.namespace in callees and new and firing_copies < _MAX_ALERTS:
            link = await self._forward(origin, service, new[: _MAX_ALERTS - firing_copies]) or link
        if link and origin.metadata.annotations.get(FORWARDED_TO) != link:
            await self._cluster.patch(
                kinds.INCIDENT,
                origin.metadata.namespace,
                origin.metadata.name,
                {"metadata": {"annotations": {FORWARDED_TO: link}}},
                patch_type=PatchType.MERGE,
                field_manager=FIELD_MANAGER_GATEWAY,
            )

    async def _forward(self, origin: Incident, service: TargetRef, alerts: Sequence[Alert]) -> str:
        """Store copies for the Service's workload. Return their Incident, or nothing if the Service is missing."""
        lane = await self._targets.lane(Candidates(service.namespace, (service,)), {})
        if lane.target is None or not lane.target.uid:
            return ""
        if (backend := await self._backends.find(lane.target)) is not None:
            lane = backend.lane
        summary = f"Calls from {origin.spec.target_ref} to Service {service.name} fail."
        update = {"annotations": {"summary": summary, FORWARDED_FROM: origin.key}}
        explanation = f"the alert was forwarded from Incident {origin.key}"
        copies = [record_target(alert.model_copy(update=update), lane.target, explanation) for alert in alerts]
        return (await self._submit(lane, [Arrival(copy, origin.key) for copy in copies], {}))[0].incident

    async def _resolve_copy(self, incident: Incident, copy: Alert, original: Alert | None) -> None:
        if original is None or (copy.status, original.status) != (AlertStatus.FIRING, AlertStatus.RESOLVED):
            return
        reason = {name: text for name, text in original.annotations.items() if name == STATE_REASON}
        update = {"status": original.status, "ends_at": original.ends_at, "annotations": copy.annotations | reason}
        namespace, target = incident.metadata.namespace or "", incident.spec.target_ref
        lane = Lane.for_target(namespace, target) if target is not None else Lane.for_storm(namespace)
        await self._submit(lane, [Arrival(copy.model_copy(update=update), "")], {})

    async def _read_consent(self) -> Consent:
        return Consent(await self._cluster.list(kinds.NAMESPACE))

    async def _list_incidents(self, namespace: str) -> list[Incident]:
        incidents = []
        async for page in iter_pages(self._cluster, kinds.INCIDENT, f"{NOT_ARCHIVED},!{LABEL_RESTORED}", namespace):
            for obj in page:
                with suppress(ValidationError):
                    incidents.append(Incident.model_validate(obj))
        return incidents


def _find_failing_service(incident: Incident, now: datetime) -> TargetRef | None:
    """Return the remote Service of an unclaimed Incident that has just ended without a fix of its own.

    An Incident without a target may be another cluster's, so it is never forwarded.
    """
    spec, status = incident.spec, incident.status
    is_unfixed = status.phase is Phase.ESCALATED or status.outcome is Outcome.RECOMMENDED
    is_recent = status.finished_at is not None and now - status.finished_at <= _MAX_DIAGNOSIS_AGE
    if not (is_unfixed and is_recent and status.hypotheses) or spec.target_ref is None or spec.claim is not None:
        return None
    match = _SERVICE.fullmatch(status.hypotheses[0].facts.get(REMOTE_SERVICE_FACT, ""))
    if match is None:
        return None
    return TargetRef(api_version="v1", kind=kinds.SERVICE.kind, namespace=match["namespace"], name=match["name"])
