"""Give a failing dependency in another namespace an Incident of its own, with a copy of the caller's alerts.

All state is in the Incidents, so every gateway replica can do this and none has to complete it.
"""

import re
from collections.abc import Awaitable, Callable, Mapping, Sequence
from contextlib import suppress
from datetime import datetime, timedelta

import structlog
from pydantic import ValidationError

from incident_commander._core.ports import Clock, Cluster, PatchType
from incident_commander._core.ports.cache import LoadingCache
from incident_commander._core.ports.cluster import iter_pages, iter_prefiltered_pages
from incident_commander._facts.intake.correlate import Arrival
from incident_commander._facts.intake.correlation_key import Lane
from incident_commander._facts.intake.subjects.record import record_target
from incident_commander._facts.intake.target import Candidates
from incident_commander._facts.kube import fields
from incident_commander._facts.kube.namespace_groups import read_group_policies
from incident_commander._fixes.planning.change_steps import SUSPECTED_CHANGE
from incident_commander._processes.gateway.alerts.backends import BackendFinder
from incident_commander._processes.gateway.alerts.dependencies.broken_services import report_broken_service
from incident_commander._processes.gateway.alerts.incident_writer import AlertOutcome
from incident_commander._processes.gateway.alerts.targets import TargetFinder
from incident_commander.api import kinds
from incident_commander.api.causes import Cause
from incident_commander.api.detection import are_all_detected
from incident_commander.api.evaluation import STATE_REASON
from incident_commander.api.forwarding import (
    CALLER_CHANGED,
    FORWARDED_FROM,
    FORWARDED_IN_GROUP,
    FORWARDED_TO,
    REMOTE_SERVICE_FACT,
    Consent,
    list_own_alerts,
)
from incident_commander.api.incident import Alert, AlertStatus, Incident, Outcome, Phase
from incident_commander.api.meta import TargetRef
from incident_commander.api.names import DNS_LABEL, FIELD_MANAGER_GATEWAY, LABEL_RESTORED, NOT_ARCHIVED
from incident_commander.api.namespace_group import list_group_namespaces
from incident_commander.api.statement import Hypothesis
from incident_commander.errors import ClusterError

_POLL_SECONDS, _CONSENT_TTL_SECONDS = 15.0, 60.0
_GROUP_POLL_SECONDS, _MAX_QUICKLY_POLLED = 5.0, 24
"""Each poll lists the Incidents of every consenting namespace, so only small groups are polled this often."""
_DIAGNOSED_PHASES = (Phase.PLANNING, Phase.VOTING, Phase.AWAITING_APPROVAL)
_OWN_ALERT_WAIT = timedelta(seconds=20)
"""A failing dependency's own alert arrives about when its caller's does, and may start an automatic fix."""
_MAX_DIAGNOSIS_AGE = timedelta(minutes=15)
_MAX_ALERTS = 4
_SERVICE = re.compile(f"(?P<namespace>{DNS_LABEL})/(?P<name>{DNS_LABEL})")
_log = structlog.get_logger(__name__)
_Submit = Callable[[Lane, list[Arrival], dict[str, int]], Awaitable[list[AlertOutcome]]]


class Forwarder:
    """Acts only on Incidents in namespaces that have opted in."""

    def __init__(
        self, cluster: Cluster, clock: Clock, targets: TargetFinder, backends: BackendFinder, submit: _Submit
    ) -> None:
        self._cluster, self._clock, self._submit = cluster, clock, submit
        self._targets, self._backends = targets, backends
        self._consent: LoadingCache[str, Consent] = LoadingCache(clock, 1, lambda _: _CONSENT_TTL_SECONDS)
        self._poll_seconds = _POLL_SECONDS

    async def run(self) -> None:
        """Reconcile until cancelled."""
        while True:
            await self._clock.sleep(self._poll_seconds)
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
        is_quick = consent.groups and len(incidents) <= _MAX_QUICKLY_POLLED
        self._poll_seconds = _GROUP_POLL_SECONDS if is_quick else _POLL_SECONDS
        for caller in consent.callers:
            callees = {name: incidents[name] for name in consent.callees if consent.allows(caller, name)}
            for origin in incidents[caller]:
                try:
                    await self._sync(origin, callees, consent.groups.get(caller, frozenset()))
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

    async def _sync(self, origin: Incident, callees: Mapping[str, Sequence[Incident]], group: frozenset[str]) -> None:
        own = {(alert.fingerprint, alert.starts_at): alert for alert in list_own_alerts(origin.spec.alerts)}
        link, firing_copies = "", 0
        for incident in (incident for listed in callees.values() for incident in listed):
            for copy in incident.spec.alerts:
                if copy.annotations.get(FORWARDED_FROM) == origin.key:
                    link, firing_copies = incident.key, firing_copies + (copy.status is AlertStatus.FIRING)
                    await self._resolve_copy(incident, copy, own.pop((copy.fingerprint, copy.starts_at), None))
        now = self._clock.now()
        shared, marker = _find_group_service(origin, group, now)
        service = shared or _find_failing_service(origin, now)
        new = [alert for alert in own.values() if alert.status is AlertStatus.FIRING]
        is_due = (
            not shared or are_all_detected(new) or now - (origin.metadata.creation_timestamp or now) >= _OWN_ALERT_WAIT
        )
        if service is not None and service.namespace in callees and new and firing_copies < _MAX_ALERTS and is_due:
            alerts, existing = new[: _MAX_ALERTS - firing_copies], callees[service.namespace or ""]
            link = await self._forward(origin, service, alerts, marker, existing) or link
        if link and origin.metadata.annotations.get(FORWARDED_TO) != link:
            await self._cluster.patch(
                kinds.INCIDENT,
                origin.metadata.namespace,
                origin.metadata.name,
                {"metadata": {"annotations": {FORWARDED_TO: link}}},
                patch_type=PatchType.MERGE,
                field_manager=FIELD_MANAGER_GATEWAY,
            )

    async def _forward(
        self, origin: Incident, service: TargetRef, alerts: Sequence[Alert], marker: str, existing: Sequence[Incident]
    ) -> str:
        """Store copies for the Service's workload. Return their Incident, or nothing if the Service is missing.

        Within a group, ``marker`` is the copies' ``FORWARDED_IN_GROUP``. A deleted Service is then reported too.
        """
        lane = await self._targets.lane(Candidates(service.namespace, (service,)), {})
        if lane.target is None or not (lane.target.uid or marker):
            return ""
        if (backend := await self._backends.find(lane.target)) is not None:
            lane = backend.lane
        if marker and (own := _find_own_incident(existing, lane.target, origin)):
            return own.key
        annotations = {"summary": f"Calls from {origin.spec.target_ref} to Service {service.name} fail."}
        if marker:
            summary = f"{origin.spec.target_ref} fails, and depends on Service {service.name}."
            annotations = {"summary": summary, FORWARDED_IN_GROUP: marker}
        update = {"annotations": annotations | {FORWARDED_FROM: origin.key}}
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
        namespaces, policies = await self._cluster.list(kinds.NAMESPACE), await read_group_policies(self._cluster)
        for namespace in namespaces:
            self._targets.remember_namespace(fields.name(namespace))
        groups = {name: list_group_namespaces(policies, name) for name in map(fields.name, namespaces) if policies}
        return Consent(namespaces, {name: members for name, members in groups.items() if len(members) > 1})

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
    spec, hypotheses = incident.spec, incident.status.hypotheses
    if not (_has_just_ended_unfixed(incident, now) and hypotheses) or spec.target_ref is None or spec.claim is not None:
        return None
    return _get_remote_service(hypotheses[0])


def _find_group_service(incident: Incident, group: frozenset[str], now: datetime) -> tuple[TargetRef | None, str]:
    """Return the suspected Service in the group, and the value of ``FORWARDED_IN_GROUP``.

    Its owners approve every fix, so they need not wait for the caller's own plan or for the end of a claim.
    """
    is_unfixed = incident.status.phase in _DIAGNOSED_PHASES or _has_just_ended_unfixed(incident, now)
    for hypothesis in incident.status.hypotheses if is_unfixed and incident.spec.target_ref else ():
        if (service := _get_remote_service(hypothesis)) and service.namespace in group:
            has_rival = hypothesis.cause is Cause.HARMFUL_CHANGE and SUSPECTED_CHANGE in hypothesis.facts
            return service, CALLER_CHANGED if has_rival else "true"
    return None, ""


def _find_own_incident(incidents: Sequence[Incident], target: TargetRef | None, origin: Incident) -> Incident | None:
    """Return the Incident that handles the dependency's own alert. A copy would put its fix behind approval."""
    for incident in incidents:
        status, began = incident.status, origin.metadata.creation_timestamp
        is_fixed = status.outcome is Outcome.REMEDIATED and began and (status.finished_at or began) >= began
        is_own = str(incident.spec.target_ref) == str(target) and list_own_alerts(incident.spec.alerts)
        if is_own and (is_fixed or not status.phase.terminal):
            return incident
    return None


def _has_just_ended_unfixed(incident: Incident, now: datetime) -> bool:
    status = incident.status
    is_unfixed = status.phase is Phase.ESCALATED or status.outcome is Outcome.RECOMMENDED
    return is_unfixed and status.finished_at is not None and now - status.finished_at <= _MAX_DIAGNOSIS_AGE


def _get_remote_service(hypothesis: Hypothesis) -> TargetRef | None:
    if (match := _SERVICE.fullmatch(hypothesis.facts.get(REMOTE_SERVICE_FACT, ""))) is None:
        return None
    return TargetRef(api_version="v1", kind=kinds.SERVICE.kind, namespace=match["namespace"], name=match["name"])
