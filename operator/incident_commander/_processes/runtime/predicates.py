"""Watch predicates that decide which Incident changes trigger each component. Pure.

Every component receives every change, mostly other agents' statements. It reconciles only when fields that it depends
on change. Requeues and the periodic resync handle timeouts.
"""

import hashlib
import json
from collections import OrderedDict
from collections.abc import Callable, Collection, Mapping
from dataclasses import dataclass
from typing import Any

from incident_commander._facts.intake.omitted import ANNOTATION_OMITTED
from incident_commander._facts.intake.restored import is_restored_record
from incident_commander._facts.kube import fields
from incident_commander._fixes.gitops.plans import get_forge_outage, has_git_follow_up
from incident_commander._fixes.guards.past_attempts import NOT_WRITTEN
from incident_commander._fixes.verification.cause import CAUSE_GONE
from incident_commander.api.conditions import ConditionType
from incident_commander.api.gitops import ForgeOutage
from incident_commander.api.incident import Outcome, Phase, StepOutcome
from incident_commander.api.interruption import InterruptionState
from incident_commander.api.names import GROUP, LABEL_ARCHIVED, statement_annotation, vote_annotation
from incident_commander.api.reasons import Reason
from incident_commander.api.role import PROPOSERS, Role

Interest = Callable[[Mapping[str, Any]], object]
"""Returns the Incident fields that a component depends on, or None if it has nothing to do."""


@dataclass(frozen=True, slots=True)
class AgentInputs:
    """An agent's watched fields and its own annotation keys. Removing a key triggers a reconcile; adding does not."""

    watched: object
    annotation_keys: frozenset[str]


_MAX_TRACKED_INCIDENTS = 20_000


def coordinator_interest(body: Mapping[str, Any]) -> object:
    """Return the Incident fields whose change triggers the coordinator: spec, agent annotations and execution.

    Its own writes requeue themselves. Alerts are reduced to whether all have resolved, because they change several
    times a second in a storm.
    """
    status = body.get("status") or {}
    phase = status.get("phase")
    needs_follow_up = bool((body.get("spec") or {}).get("undo")) or _may_have_recovered(body) or _is_claimed(body)
    needs_follow_up |= phase == Phase.ESCALATED and bool(fields.mapping(body, "spec", "prediction"))
    is_interrupted = fields.text(status, "interruption", "state") == InterruptionState.WAITING
    needs_follow_up |= phase == Phase.ESCALATED and is_interrupted
    needs_follow_up |= has_git_follow_up(body) or get_forge_outage(body) == ForgeOutage.ENDED
    attempts = fields.items(status, "execution", "attempts")[-1:]
    needs_follow_up |= any(fields.text(attempt, "pause", "revision") for attempt in attempts)  # A resume is verified.
    needs_follow_up |= phase == Phase.ESCALATED and any(fields.text(a, "pullRequest", "deployedAt") for a in attempts)
    recurred_at = _find_recurrence_time(body)
    unseen = _list_failure_inputs(body)
    if _is_terminal(phase) and not needs_follow_up and recurred_at is None and unseen is None:
        return None
    spec = {key: value for key, value in (body.get("spec") or {}).items() if key not in ("alerts", "omittedAlerts")}
    annotations = {key: value for key, value in _filter_annotations(body, "").items() if key != ANNOTATION_OMITTED}
    deleted = bool((body.get("metadata") or {}).get("deletionTimestamp"))
    phase = [phase, fields.text(status, "fixProposal", "uid")]
    return [spec, _are_alerts_resolved(body), annotations, status.get("execution"), phase, deleted, recurred_at, unseen]


def executor_interest(body: Mapping[str, Any]) -> object:
    """Return the Incident fields whose change triggers the executor: phase, round, attempts and undo request."""
    status = body.get("status") or {}
    phase = status.get("phase")
    attempts = (status.get("execution") or {}).get("attempts")
    is_active = phase in (Phase.EXECUTING, Phase.ROLLING_BACK) or has_git_follow_up(body)
    if not is_active and not (_is_terminal(phase) and attempts):
        return None
    consensus = status.get("consensus") or {}
    return [phase, consensus.get("round"), consensus.get("planDigest"), attempts, (body.get("spec") or {}).get("undo")]


def execution_interest(body: Mapping[str, Any]) -> object:
    """Return the fields whose change triggers the executor, or None unless the Incident is Executing."""
    return executor_interest(body) if (body.get("status") or {}).get("phase") == Phase.EXECUTING else None


def git_interest(body: Mapping[str, Any]) -> object:
    """Return the executor's inputs while a pull request is open or a pause is in effect."""
    return executor_interest(body) if has_git_follow_up(body) else None


def preparation_interest(body: Mapping[str, Any]) -> object:
    """Return the digest of a plan that waits for its repository change, or None."""
    plan = fields.mapping(body, "status", "plan")
    is_planning = fields.text(body, "status", "phase") == Phase.PLANNING
    return plan.get("digest") if is_planning and "delivery" in plan and "repositoryChange" not in plan else None


def source_interest(body: Mapping[str, Any]) -> object:
    """Return a value while the target's commit or a plan's repository change may have to be looked up."""
    phase = fields.text(body, "status", "phase")
    is_new = phase == Phase.DIAGNOSING and not fields.mapping(body, "status", "execution", "source")
    return preparation_interest(body) or is_new or get_forge_outage(body) == ForgeOutage.ONGOING or None


def undo_interest(body: Mapping[str, Any]) -> object:
    """Return the executor's inputs if an undo may be needed. Most terminal Incidents are skipped."""
    status = body.get("status") or {}
    if status.get("phase") != Phase.ROLLING_BACK and (not _is_terminal(status.get("phase")) or _is_settled(status)):
        return None
    return executor_interest(body)


def _is_settled(status: Mapping[str, Any]) -> bool:
    """Return True if the last attempt is neither in progress nor still applied after a failed undo."""
    attempts = (status.get("execution") or {}).get("attempts") or [{}]
    outcome = attempts[-1].get("outcome")
    undo_failed = any(
        condition.get("type") == ConditionType.RESOLVED and condition.get("reason") == Reason.UNDO_FAILED
        for condition in status.get("conditions") or []
    )
    return outcome not in (StepOutcome.INTENDED, StepOutcome.UNDOING) and not (
        undo_failed and outcome == StepOutcome.APPLIED
    )


def agent_interest(agent: str, role: str, phases: Collection[Phase]) -> Interest:
    """Build an agent's predicate from the round and its annotations. The proposer also watches other statements.

    Another alert with an already firing name does not trigger new evidence gathering.
    """
    own_keys = (statement_annotation(agent), vote_annotation(agent))

    def interest(body: Mapping[str, Any]) -> object:
        """Return the Incident fields whose change triggers this agent, or None if it has nothing to do."""
        status = body.get("status") or {}
        phase = status.get("phase")
        if role == Role.DIAGNOSIS and (suspected := fields.mapping(status, "failure", "suspected")):
            return AgentInputs(suspected, frozenset())
        if phase != Phase.VOTING and phase not in phases:
            return None
        if phase == Phase.VERIFYING and not _has_cause_check(status):
            return None
        consensus = status.get("consensus") or {}
        is_proposer = role == (status.get("proposer") or Role.RESOLUTION)
        if role in PROPOSERS and not is_proposer and phase in (Phase.DIAGNOSING, Phase.PLANNING):
            return None
        reads_statements = is_proposer and phase == Phase.DIAGNOSING
        statements = _filter_annotations(body, "-statement") if reads_statements else {}
        statements.pop(own_keys[0], None)
        annotations = (body.get("metadata") or {}).get("annotations") or {}
        voting = [consensus.get("round"), consensus.get("planDigest")] if phase == Phase.VOTING else []
        inputs = [phase, status.get("planningSerial"), voting, statements, _list_alert_states(body)]
        return AgentInputs(inputs, frozenset(key for key in own_keys if key in annotations))

    return interest


class ChangeFilter:
    """An LRU record of each Incident's inputs when it last triggered one component."""

    def __init__(self, interest: Interest, max_entries: int = _MAX_TRACKED_INCIDENTS) -> None:
        self._interest = interest
        self._limit = max_entries
        self._seen: OrderedDict[str, tuple[str, frozenset[str]]] = OrderedDict()

    def is_relevant(self, body: Mapping[str, Any]) -> bool:
        """Return True if the component may have work to do for the Incident."""
        return self._get_inputs(body) is not None

    def detect_change(self, body: Mapping[str, Any]) -> bool:
        """Record the Incident's inputs and return True if they changed, so that it needs a reconcile."""
        uid = str((body.get("metadata") or {}).get("uid"))
        inputs = self._get_inputs(body)
        if inputs is None:
            self.discard(body)
            return False
        inputs, own_keys = (
            (inputs.watched, inputs.annotation_keys) if isinstance(inputs, AgentInputs) else (inputs, frozenset())
        )
        digest = hashlib.sha1(
            json.dumps(inputs, sort_keys=True, default=str).encode(), usedforsecurity=False
        ).hexdigest()
        previous = self._seen.pop(uid, None)
        self._seen[uid] = (digest, own_keys)
        while len(self._seen) > self._limit:
            self._seen.popitem(last=False)
        return previous is None or previous[0] != digest or not previous[1] <= own_keys

    def discard(self, body: Mapping[str, Any]) -> None:
        """Discard the Incident's record, so that its next event is treated as a change."""
        self._seen.pop(str((body.get("metadata") or {}).get("uid")), None)

    def _get_inputs(self, body: Mapping[str, Any]) -> object:
        """Return the component's inputs, or None for a restored Incident that is only a record."""
        return None if is_restored_record(body) else self._interest(body)


def _filter_annotations(body: Mapping[str, Any], suffix: str) -> dict[str, Any]:
    annotations = (body.get("metadata") or {}).get("annotations") or {}
    return {key: value for key, value in annotations.items() if key.startswith(f"{GROUP}/") and key.endswith(suffix)}


def _get_alerts(body: Mapping[str, Any]) -> list[Mapping[str, Any]]:
    return (body.get("spec") or {}).get("alerts") or []


def _are_alerts_resolved(body: Mapping[str, Any]) -> bool:
    alerts = _get_alerts(body)
    recovered = bool(fields.text(body, "status", "problem", "recoveredAt"))
    return bool(alerts) and (recovered or all(alert.get("status") == "resolved" for alert in alerts))


def _may_have_recovered(body: Mapping[str, Any]) -> bool:
    """Return True if an unarchived Escalated Incident made no change and its alerts have resolved."""
    status, labels = body.get("status") or {}, (body.get("metadata") or {}).get("labels") or {}
    acted = any(attempt.get("outcome") not in NOT_WRITTEN for attempt in fields.items(status, "execution", "attempts"))
    return (
        status.get("phase") == Phase.ESCALATED
        and not acted
        and _are_alerts_resolved(body)
        and LABEL_ARCHIVED not in labels
    )


def _find_recurrence_time(body: Mapping[str, Any]) -> str | None:
    """Return the latest start of an alert that fired after an Incident was escalated without a fix attempt."""
    status = body.get("status") or {}
    escalated = status.get("phase") == Phase.ESCALATED or status.get("outcome") == Outcome.RECOMMENDED
    finished_at = fields.moment(status, "finishedAt")
    if not escalated or finished_at is None or (status.get("execution") or {}).get("attempts"):
        return None
    starts = (fields.moment(alert, "startsAt") for alert in _get_alerts(body) if alert.get("status") != "resolved")
    return max((at.isoformat() for at in starts if at is not None and at > finished_at), default=None)


def _list_failure_inputs(body: Mapping[str, Any]) -> list[list[str]] | None:
    """Return the alert states of an Incident whose failure may still change, otherwise None."""
    failure, states = fields.mapping(body, "status", "failure"), _list_alert_states(body)
    return states if "suspected" in failure or (failure and states and not _are_alerts_resolved(body)) else None


def _is_claimed(body: Mapping[str, Any]) -> bool:
    """Return True if a user has claimed the Incident, or the status still shows a released claim."""
    conditions = (body.get("status") or {}).get("conditions") or []
    has_condition = any(
        condition.get("type") == ConditionType.CLAIMED and condition.get("status") == "True" for condition in conditions
    )
    return has_condition or bool((body.get("spec") or {}).get("claim"))


def _has_cause_check(status: Mapping[str, Any]) -> bool:
    """Return True if verification includes the check that the diagnosed cause is gone."""
    checks = (status.get("verification") or {}).get("checks") or []
    return any(check.get("name") == CAUSE_GONE for check in checks)


def _list_alert_states(body: Mapping[str, Any]) -> list[list[str]]:
    pairs = {((a.get("labels") or {}).get("alertname", ""), a.get("status", "")) for a in _get_alerts(body)}
    return [list(pair) for pair in sorted(pairs)]


def _is_terminal(phase: object) -> bool:
    return phase in (Phase.RESOLVED, Phase.ESCALATED, Phase.CLOSED)
