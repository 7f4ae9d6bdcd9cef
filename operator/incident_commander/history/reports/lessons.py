"""What to do so that an Incident does not come back, as far as it shows. Pure."""

from __future__ import annotations

from collections.abc import Iterator
from datetime import datetime, timedelta

from incident_commander.api.incident import Attempt, CheckResult, Incident, Outcome, StepOutcome, StepRecord
from incident_commander.api.plan import ActionName, Verb
from incident_commander.api.policy import Mode
from incident_commander.api.reasons import Reason
from incident_commander.evidence import fields
from incident_commander.history.reports.document import Line
from incident_commander.history.reports.surroundings import Surroundings
from incident_commander.history.reports.verdicts import has_shared_fix, involves_human, lasted, measured
from incident_commander.history.words.differences import changes
from incident_commander.history.words.plans import in_words, restarts
from incident_commander.history.words.text import span
from incident_commander.ports import Object

_SERVING = frozenset({"Deployment", "StatefulSet", "DaemonSet"})
_TO_GIVE = ("Forbidden", "no Prometheus is configured")
"""In the gaps of a diagnosis (``evidence/request_budget.py``, ``evidence/gatherer.py``)."""
_LONG_WAIT = timedelta(minutes=5)


def lessons(incident: Incident, around: Surroundings) -> list[Line]:
    """Each one thing to do; the most certain first."""
    attempts = incident.status.execution.attempts
    found = [line for attempt in attempts for line in _of_attempt(incident, attempt)]
    found += _of_alerts(incident)
    found += _of_target(around.target) if around.target is not None else []
    found += _of_people(incident)
    found += [
        Line("Let the operator read what it could not, or the next diagnosis lacks it, too", gap)
        for gap in _gaps(incident)
    ]
    return list(dict.fromkeys(found))


def _of_attempt(incident: Incident, attempt: Attempt) -> Iterator[Line]:
    cause = incident.status.plan.cause.value if incident.status.plan is not None else incident.status.cause
    found, asked = measured(incident, attempt), incident.undo_asked(attempt)
    if asked and attempt.outcome is StepOutcome.UNDONE and found is not CheckResult.FAIL:
        done = "had helped" if found is CheckResult.PASS else "was done"
        yield Line(f"Mend {cause} in the way that you want: what {done} against it was taken back")
    elif attempt.outcome in (StepOutcome.UNDONE, StepOutcome.UNDO_FAILED) and found is not CheckResult.PASS:
        yield Line(
            f"Find out why {attempt.runbook or 'the fix'} did not help against {cause}: was it another cause, "
            "or is it the wrong fix for that?"
        )
    if attempt.outcome is not StepOutcome.APPLIED:
        return
    if (back := next((s for s in attempt.steps if s.action is ActionName.ROLLBACK_ROLLOUT), None)) is not None:
        why = next((found.summary for found in incident.status.hypotheses if found.cause.value == cause), cause)
        yield Line(f"Mend the cause before {back.target.short} is released again: {why}")
    told: set[str] = set()
    of_nodes = [step for step in attempt.steps if step.target.kind == "Node"]
    for step in of_nodes or attempt.steps:  # pods that left a node were not to blame
        line = _of_step(step)
        if step.outcome is StepOutcome.APPLIED and line is not None and line.text not in told:
            told.add(line.text)
            yield line


def _of_step(step: StepRecord) -> Line | None:
    """By what it wrote: to have changed a setting, to have begun anew, and to have put a node aside ask for others."""
    if step.verb is Verb.NONE:
        return None
    found = [] if step.verb is not Verb.PATCH else changes(step.operations, step.pre_image)
    if step.target.kind == "Node":
        return Line(
            f"Repair or replace {step.target}, then let it take pods again", f"kubectl uncordon {step.target.name}"
        )
    if not found or restarts(found):
        return Line(
            f"Find out what brought {step.target.kind} {step.target.name} into that state: "
            "to begin anew takes away the state, not its reason"
        )
    return Line(f"Make the same change where {step.target} is deployed from, or it comes back", in_words(found))


def _of_alerts(incident: Incident) -> Iterator[Line]:
    """Alerts that called people for nothing."""
    status = incident.status
    if (
        status.outcome is not Outcome.SELF_HEALED
        or has_shared_fix(incident)
        or not incident.spec.alerts
        or involves_human(incident)
    ):
        return
    names = ", ".join(dict.fromkeys(alert.name for alert in incident.spec.alerts))
    time = lasted(incident)
    after = f" after {span(time)}" if time is not None else ""
    yield Line(
        f"Let the alert wait longer (`for`), or make it say what is wrong: it ended{after} with nobody's help", names
    )


def _of_target(target: Object) -> Iterator[Line]:
    """What is missing in the target as it is now."""
    kind, name = fields.text(target, "kind"), fields.name(target)
    if kind not in _SERVING:
        return
    for container in fields.items(target, "spec", "template", "spec", "containers"):
        about = f"container {fields.text(container, 'name')} of {kind} {name}"
        if fields.items(container, "ports") and not fields.mapping(container, "readinessProbe"):
            yield Line(
                f"Give {about} a readiness probe: without one a release that does not answer replaces one that does"
            )
        if not fields.text(container, "resources", "limits", "memory"):
            yield Line(f"Give {about} a memory limit: without one it can take the memory of its neighbours")
    if kind == "Deployment" and fields.integer(target, "spec", "replicas") == 1:
        yield Line(f"Let {kind} {name} run more than one pod, if it can: each restart of a single one is an outage")


def _of_people(incident: Incident) -> Iterator[Line]:
    """Where the time went."""
    status = incident.status
    asked = _first(incident, Reason.APPROVAL_REQUIRED)
    answered = _first(incident, Reason.APPROVED, Reason.REJECTED, Reason.APPROVAL_EXPIRED)
    if asked is not None and answered is not None and answered - asked >= _LONG_WAIT:
        policy = f" in RemediationPolicy {status.policy}" if status.policy else ""
        yield Line(
            f"It waited {span(answered - asked)} for a decision: reach somebody sooner, "
            f"or let such fixes go ahead (mode Auto{policy})"
        )
    if status.outcome is Outcome.RECOMMENDED and status.mode == Mode.OBSERVE:
        policy = f"RemediationPolicy {status.policy}" if status.policy else "a RemediationPolicy"
        yield Line(f"If the recommended fix was right, let {policy} carry out such ones (mode Approve or Auto)")
    yield from (
        Line(f"Decide whether this should hold such a fix back again: {guard.reason}", guard.message)
        for guard in status.execution.guards
        if not guard.allowed
    )


def _first(incident: Incident, *reasons: Reason) -> datetime | None:
    return next((entry.at for entry in incident.status.timeline if entry.reason in reasons), None)


def _gaps(incident: Incident) -> list[str]:
    """What is missing for good, and a person can give. That a node did not answer once is nobody's task."""
    return [gap for gap in incident.status.gaps if any(said in gap for said in _TO_GIVE)]
