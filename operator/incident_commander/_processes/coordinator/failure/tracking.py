"""The reads that show whether the failure is new."""

from dataclasses import replace
from datetime import datetime, timedelta
from functools import partial

from incident_commander._core.ports import Cluster, Metrics, Object
from incident_commander._facts.collect.situation import REVISION_KINDS
from incident_commander._facts.intake.known import summarise_incident
from incident_commander._facts.intake.revision import revision_digest
from incident_commander._facts.kube import fields
from incident_commander._facts.kube.listing import format_selector
from incident_commander._facts.kube.owners import list_pods
from incident_commander._facts.kube.ownership import Objects, selects_template
from incident_commander._facts.kube.rollouts import desired_pods, ready_pods
from incident_commander._facts.snapshot.evidence import build_target_ref
from incident_commander._processes.coordinator.failure.alert_series import (
    describe_harm_after_recovery,
    describe_harm_since,
    describe_hidden_outage,
    describe_outage_after_replacement,
)
from incident_commander._processes.coordinator.failure.baseline import is_failure_followed
from incident_commander._processes.coordinator.failure.identity import (
    Symptoms,
    has_new_alert,
    has_verdict_of_recovery,
    is_held,
    is_held_for_node,
    list_firing,
    observe_symptoms,
)
from incident_commander._processes.coordinator.failure.request_harm import describe_new_harm
from incident_commander._processes.coordinator.failure.rule import find_unchecked_fix, follow_failure
from incident_commander._processes.coordinator.paging.gather import try_read_service
from incident_commander._processes.coordinator.view import TargetState, View
from incident_commander._reporting.formatting.story import opened_at
from incident_commander.api import kinds
from incident_commander.api.failure import CurrentFailure, OutageMode
from incident_commander.api.incident import Incident, Phase
from incident_commander.api.names import LABEL_TARGET_HASH, NOT_ARCHIVED
from incident_commander.api.paging import Problem

_MIN_HARM_TIME, _MAX_HARM_AGE, _MAX_HARM_HISTORY = timedelta(minutes=2), timedelta(minutes=8), timedelta(hours=1)
_SETTLE_TIME = timedelta(minutes=4)
_OVERTAKEN_PHASES = (Phase.PLANNING, Phase.VERIFYING)
"""The phases in which a user's release is followed even if it has resolved the alerts."""


async def add_symptoms(cluster: Cluster, view: View, metrics: Metrics | None = None) -> View:
    """Return the view with the target's present symptoms, if its failure is followed.

    With ``metrics``, its requests are measured too. Raises ``ClusterError``.
    """
    incident, target, failure = view.incident, view.target_object, view.incident.status.failure
    if failure is None or target is None or view.target is not TargetState.PRESENT:
        return view
    is_released = revision_digest(target) not in (failure.identity.revision, failure.fix_revision)
    if not is_failure_followed(incident) and not (is_released and incident.status.phase in _OVERTAKEN_PHASES):
        return view
    follows_pods = incident.status.phase is not Phase.VERIFYING or find_unchecked_fix(view) is not None
    is_degraded = ready_pods(target) < desired_pods(target) and follows_pods
    awaits_node = is_held_for_node(incident)
    related = await read_related(cluster, target) if is_released or is_degraded or awaits_node else {}
    symptoms = observe_symptoms(incident, target, related, view.now)
    if is_held(incident) and fields.text(target, "kind") == kinds.SERVICE.kind:
        symptoms = await _follow_backends(cluster, view, target, failure, symptoms)
        is_released = symptoms.released_backend is not None
    is_silenced = (incident.status.problem or Problem()).silenced_since is not None
    if is_silenced and not has_new_alert(symptoms.identity, failure.identity):
        return view  # The silence may cover maintenance. An alert that it does not match still arrives.
    may_serve = ready_pods(target) or fields.text(target, "kind") == kinds.SERVICE.kind  # A Service counts no pods.
    if metrics is not None and incident.status.phase is not Phase.VERIFYING:
        outage = await describe_hidden_outage(cluster, metrics, view, failure, is_released=is_released)
        if awaits_node and not outage:
            replaced_at = _date_replacement(target, related, symptoms)
            outage = await describe_outage_after_replacement(cluster, metrics, view, failure, replaced_at)
        symptoms = replace(symptoms, hidden_outage=outage)
    may_worsen = may_serve and not has_verdict_of_recovery(incident)
    if metrics is not None and (is_released or incident.status.phase is not Phase.VERIFYING) and may_worsen:
        harm = await _measure_new_harm(cluster, metrics, replace(view, symptoms=symptoms), failure, is_released)
        symptoms = replace(symptoms, new_harm=harm or await _measure_alerts(cluster, metrics, view, failure, symptoms))
    observed = replace(view, symptoms=symptoms)
    if incident.status.phase.terminal and follow_failure(observed) and await has_successor(cluster, incident):
        return view
    return observed


def _date_replacement(target: Object, related: Objects, symptoms: Symptoms) -> datetime | None:
    """Return since when ready pods do the work of a lost node's, which stay Terminating.

    After a scale-down, those may all be older than the failure.
    """
    deletions = (fields.text(pod, "metadata", "deletionTimestamp") for pod in list_pods(target, related))
    return symptoms.ready_since and max([symptoms.ready_since, *filter(None, map(fields.parse_moment, deletions))])


async def _follow_backends(
    cluster: Cluster, view: View, service: Object, failure: CurrentFailure, symptoms: Symptoms
) -> Symptoms:
    """Return the symptoms of the latest release behind a Service, which has no pods or revisions of its own."""
    latest = failure.identity.observed_at
    for kind in (kinds.DEPLOYMENT, kinds.STATEFUL_SET, kinds.DAEMON_SET):
        for backend in filter(partial(selects_template, service), await cluster.list(kind, fields.namespace(service))):
            seen = observe_symptoms(view.incident, backend, await read_related(cluster, backend), view.now)
            if seen.released_at is not None and seen.released_at > latest:
                latest = seen.released_at
                symptoms = replace(seen, identity=symptoms.identity, released_backend=build_target_ref(backend))
    return symptoms


async def _measure_new_harm(
    cluster: Cluster, metrics: Metrics, view: View, failure: CurrentFailure, is_released: bool
) -> str:
    """Compare the last minutes with the known failure at its worst."""
    # A failure may still be spreading when it is diagnosed, as during a rollout.
    known_at = failure.identity.observed_at + (timedelta() if is_released else _SETTLE_TIME)
    if view.now - known_at < _MIN_HARM_TIME:
        return ""
    start = min(failure.changed_at or opened_at(view.incident) or known_at, known_at) - _MIN_HARM_TIME
    start = max(start, view.now - _MAX_HARM_HISTORY)
    workload = (view.symptoms and view.symptoms.released_backend) or view.incident.spec.target_ref
    history = await try_read_service(cluster, metrics, workload, start, view.now)
    return describe_new_harm(history, start, max(known_at, view.now - _MAX_HARM_AGE)) if history else ""


async def _measure_alerts(
    cluster: Cluster, metrics: Metrics, view: View, failure: CurrentFailure, symptoms: Symptoms
) -> str:
    """Look for new harm in the alerts' series while all pods are ready. Verification reads those series itself."""
    known, target = failure.identity, view.target_object
    if target is None or not symptoms.is_ready or view.incident.status.phase is Phase.VERIFYING:
        return ""
    if known.mode is not OutageMode.ALERT_ONLY and has_new_alert(symptoms.identity, known):
        with_pods = observe_symptoms(view.incident, target, await read_related(cluster, target), view.now)
        return await describe_harm_after_recovery(cluster, metrics, view, failure, with_pods.ready_since)
    if symptoms.released_backend or symptoms.identity.revision not in (known.revision, failure.fix_revision):
        return await describe_harm_since(cluster, metrics, view, symptoms.released_at)
    # Only the first failure qualifies without a release, so that a series that keeps climbing does not keep paging.
    settled_at = known.observed_at + _SETTLE_TIME if failure.changed_at is None else None
    return await describe_harm_since(cluster, metrics, view, settled_at)


async def read_related(cluster: Cluster, target: Object) -> Objects:
    """List a workload's revisions and pods. Any other target has neither."""
    if (revisions := REVISION_KINDS.get(fields.text(target, "kind"))) is None:
        return {}
    namespace, selector = fields.namespace(target), format_selector(target)
    return {kind.resource: await cluster.list(kind, namespace, labels=selector) for kind in (revisions, kinds.POD)}


async def has_successor(cluster: Cluster, incident: Incident) -> bool:
    """Return True if a later Incident handles the same target, or has taken over its firing alerts."""
    meta = incident.metadata
    if (label := meta.labels.get(LABEL_TARGET_HASH)) is None or (created := meta.creation_timestamp) is None:
        return False
    others = await cluster.list(kinds.INCIDENT, meta.namespace, labels=f"{LABEL_TARGET_HASH}={label},{NOT_ARCHIVED}")
    later = (summarise_incident(other) for other in others if (fields.created(other) or created) > created)
    excused = {alert.fingerprint for alert in list_firing(incident)} if has_verdict_of_recovery(incident) else set()
    return any(not other.recovered or (excused and excused <= other.alerts.keys()) for other in later)
