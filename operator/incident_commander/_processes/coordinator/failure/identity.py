"""Derive a failure's identity from the target, its pods and the alerts. Pure.

Doubt favours "the same failure": a baseline includes every pod that may be failing, and a later observation only those
that clearly are.
"""

from collections.abc import Sequence
from dataclasses import dataclass
from datetime import datetime, timedelta

from incident_commander._core.ports import Object
from incident_commander._facts.intake.naming import short_hash
from incident_commander._facts.intake.revision import revision_digest
from incident_commander._facts.intake.severity import get_highest_severity
from incident_commander._facts.kube import fields, pods
from incident_commander._facts.kube.owners import list_pods
from incident_commander._facts.kube.ownership import Objects
from incident_commander._facts.kube.revisions import Revision, list_revisions, normalise_template, pods_of_revision
from incident_commander._facts.kube.rollouts import desired_pods, ready_pods
from incident_commander._facts.workloads.config_state import readiness_changed_at
from incident_commander._facts.workloads.health.crashing import describe_blocked_rollout
from incident_commander._facts.workloads.pod_history import has_crashed_recently, has_lost_readiness, may_have_served
from incident_commander.api.failure import MAX_ALERT_NAMES, FailureIdentity, OutageMode
from incident_commander.api.incident import Alert, AlertStatus, Incident, Outcome, Phase
from incident_commander.api.meta import TargetRef

MIN_RECOVERY_TIME = timedelta(minutes=15)
_MIN_UNREADY_TIME = timedelta(minutes=1)
_MAX_STARTUP_TIME = timedelta(minutes=5)
_MIN_RESTARTS = 2


@dataclass(frozen=True, slots=True)
class Symptoms:
    """The target's present failure, and the state of its newest revision if that was read."""

    identity: FailureIdentity
    released_at: datetime | None = None
    is_release_failing: bool = False
    """Whether a pod of the newest revision clearly fails, or an old pod blocks its rollout."""
    is_ready: bool = True
    """Whether every pod is ready."""
    has_old_pods: bool = False
    """Whether pods of an earlier revision remain."""
    relapsed_at: datetime | None = None
    """The latest time at which a failing pod of the newest revision stopped being ready."""
    stalled_at: datetime | None = None
    """The latest time at which any failing pod stopped being ready without exiting."""
    released_backend: TargetRef | None = None
    """A workload behind the target Service that was released after the diagnosis. The pod fields then describe it."""
    new_harm: str = ""
    """How requests fare worse than they ever did in the known failure. Empty if they do not or were not measured."""
    ready_since: datetime | None = None
    """When the last pod became ready, if all are."""
    hidden_outage: str = ""
    """How a series fails although the known failure has ended, while its alert has fired throughout."""


def list_firing(incident: Incident) -> list[Alert]:
    """Return the Incident's firing alerts."""
    return [alert for alert in incident.spec.alerts if alert.status is AlertStatus.FIRING]


def is_held(incident: Incident) -> bool:
    """Return True if the Incident waits for the one that deals with its cause."""
    return incident.status.phase is Phase.PENDING and incident.status.cascade is not None


def is_held_for_node(incident: Incident) -> bool:
    """Return True if the Incident waits for that of a node. Any other root is in its own namespace."""
    root = incident.status.cascade.incident if incident.status.cascade else ""
    return is_held(incident) and not root.startswith(f"{incident.metadata.namespace}/")


def has_verdict_of_recovery(incident: Incident) -> bool:
    """Return True if verification ended the Incident without a page, which excuses any alert that still fires."""
    status = incident.status
    is_uncredited = status.phase is Phase.CLOSED and status.outcome in (Outcome.INCONCLUSIVE, Outcome.SELF_HEALED)
    return status.verification is not None and (status.phase is Phase.RESOLVED or is_uncredited)


def identify_baseline(incident: Incident, target: Object, related: Objects, now: datetime) -> FailureIdentity:
    """Return the failure that a diagnosis made now is about. ``related`` is empty if the pods were not read."""
    members = _list_live_pods(target, related)
    mode = _classify([_may_be_failing(pod, now) for pod in members])
    if related and not members and desired_pods(target):
        mode = OutageMode.DOWN
    return _build_identity(incident, target, mode, now)


def observe_symptoms(incident: Incident, target: Object, related: Objects, now: datetime) -> Symptoms:
    """Return what clearly fails now."""
    members = _list_live_pods(target, related)
    identity = _build_identity(incident, target, _classify([_is_failing(pod, now) for pod in members]), now)
    is_ready = not related or (ready_pods(target) >= desired_pods(target) and all(map(pods.is_ready, members)))
    newest = next(iter(list_revisions(target, related)), None)
    # With the Recreate strategy, a template has no ReplicaSet until the old pods are gone.
    if newest is None or newest.since is None or not _is_current(newest, target):
        return Symptoms(identity, is_ready=is_ready)
    if desired_pods(target) and not list_pods(target, related) and now - newest.since >= _MIN_UNREADY_TIME:
        identity = identity.model_copy(update={"mode": OutageMode.DOWN})  # Its controller cannot create a pod.
    updated = pods_of_revision(newest, members)
    failing = [pod for pod in updated if _is_failing(pod, now)]
    relapsed_at = max(filter(None, map(readiness_changed_at, filter(may_have_served, failing))), default=None)
    is_blocked = bool(describe_blocked_rollout(target, related, newest.since, now))
    stalled = [p for p in members if _is_failing(p, now) and any(has_lost_readiness(p, c) for c in pods.containers(p))]
    stalled_at = max(filter(None, map(readiness_changed_at, stalled)), default=None)
    is_blocked |= bool(stalled) and not updated and fields.text(target, "kind") == "StatefulSet"
    return Symptoms(
        identity,
        newest.since,
        bool(failing) or is_blocked,
        is_ready,
        len(updated) < len(members),
        relapsed_at,
        stalled_at,
        ready_since=max(filter(None, map(readiness_changed_at, members)), default=None) if is_ready else None,
    )


def _is_current(revision: Revision, target: Object) -> bool:
    """Compare the templates, or an Argo Rollout's hash: its template lacks the defaults that its ReplicaSet has."""
    if pod_hash := fields.text(target, "status", "currentPodHash"):
        return revision.name.endswith(f"-{pod_hash}")
    template = fields.mapping(target, "spec", "template")
    return normalise_template(revision.template, content=True) == normalise_template(template, content=True)


def has_outage_ended(incident: Incident, target: Object, related: Objects, now: datetime) -> bool:
    """Return True if all pods have long been ready, although an alert has fired throughout."""
    members = _list_live_pods(target, related)
    if not members or not all(map(pods.is_ready, members)):
        return False
    times = [readiness_changed_at(pod) or now for pod in members]
    times.append(min((alert.starts_at for alert in list_firing(incident)), default=now))
    return now - max(times) >= MIN_RECOVERY_TIME


def is_worse(observed: FailureIdentity, known: FailureIdentity) -> bool:
    """Return True if the mode or the severity exceeds the known failure's."""
    is_more_severe = get_highest_severity((known.severity, observed.severity)) is not known.severity
    return is_more_severe or observed.mode.rank > known.mode.rank


def has_new_alert(observed: FailureIdentity, known: FailureIdentity) -> bool:
    """Return True if an alert has started, or started again, that the known failure does not include."""
    start, last = observed.last_alert_at, known.last_alert_at
    return not {*observed.alerts} <= {*known.alerts} or (start is not None and (last is None or start > last))


def merge_identities(known: FailureIdentity, observed: FailureIdentity) -> FailureIdentity:
    """Extend the known failure by symptoms that belong to it."""
    return FailureIdentity(
        observed_at=observed.observed_at,
        revision=known.revision,
        mode=max(known.mode, observed.mode, key=lambda mode: mode.rank),
        severity=get_highest_severity((known.severity, observed.severity)),
        alerts=[*dict.fromkeys([*observed.alerts, *known.alerts])][:MAX_ALERT_NAMES],
        last_alert_at=max(filter(None, (known.last_alert_at, observed.last_alert_at)), default=None),
    )


def _build_identity(incident: Incident, target: Object, mode: OutageMode, now: datetime) -> FailureIdentity:
    firing = list_firing(incident)
    return FailureIdentity(
        observed_at=now,
        revision=revision_digest(target),
        mode=mode,
        severity=incident.spec.severity,
        alerts=sorted({short_hash(alert.name) for alert in firing}),
        last_alert_at=max((alert.starts_at for alert in firing), default=None),
    )


def _list_live_pods(target: Object, related: Objects) -> list[Object]:
    members = list_pods(target, related) if related else []
    return [pod for pod in members if not (pods.is_terminating(pod) or pods.is_finished(pod))]


def _classify(failing: Sequence[bool]) -> OutageMode:
    if not any(failing):
        return OutageMode.ALERT_ONLY
    return OutageMode.DOWN if all(failing) else OutageMode.DEGRADED


def _is_failing(pod: Object, now: datetime) -> bool:
    """Return True if the pod is in a crash loop, or has been unready for longer than a restart or a start explains."""
    problems = pods.find_container_problems(pod)
    errors = [problem for problem in problems if problem.reason != "NotReady"]
    if pods.is_ready(pod):
        return False
    if any(problem.restarts >= _MIN_RESTARTS for problem in errors):
        return True
    since = readiness_changed_at(pod) or fields.created(pod) or now
    return now - since >= (_MIN_UNREADY_TIME if errors or may_have_served(pod) else _MAX_STARTUP_TIME)


def _may_be_failing(pod: Object, now: datetime) -> bool:
    """Return True if the pod is unready, or has only just recovered from a crash or a stall."""
    if not pods.is_ready(pod) or has_crashed_recently(pod, now):
        return True
    created, changed = fields.created(pod), readiness_changed_at(pod)
    return created is not None and changed is not None and now - changed < _MAX_STARTUP_TIME < changed - created
