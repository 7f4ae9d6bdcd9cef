"""A plan in words, for who has to say yes or no: what changes, what could go wrong, who voted how."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence

import yaml

from incident_commander.actions import withheld
from incident_commander.api.incident import Attempt, Consensus, StepRecord
from incident_commander.api.plan import ActionName, FieldValue, Op, Plan, Step, Verb, VerificationPlan
from incident_commander.api.statement import Decision
from incident_commander.evidence.redaction.settings import mask_field
from incident_commander.history.words.blast_radius import describe_blast_radius
from incident_commander.history.words.differences import Change, changes, parsed

_SHOWN, _LONGEST = 5, 60
"""Fields and steps that are named, and characters of a value."""
_CONTAINER = re.compile(r".*?\b(?:initContainers|containers)\[(?P<name>[^\]]*)\]\.?(?P<field>.*)")
_ENV = re.compile(r"env\[([^\]]*)\](?:\.value)?")
_RESOURCE = re.compile(r"resources\.(limit|request)s\.(.+)")
_RESTART = "restartedAt"
"""In annotations of a pod template: mark of a restart by hand, and nothing that a program notices."""

Row = tuple[str, str]
"""A label and what it says."""
Marked = tuple[str, str]
"""A line of a diff: ``-``, ``+`` or nothing, and its text."""


def plan_rows(plan: Plan) -> Iterator[Row]:
    """What is done, and how much can go wrong. Nothing for a plan that only asks people."""
    steps = [step for step in plan.steps if step.action is not ActionName.ESCALATE]
    if not steps:
        return
    for place, step in enumerate(steps[:_SHOWN]):
        yield "" if place else "Fix", step_in_words(step)
    if len(steps) > _SHOWN:
        yield "", f"and {len(steps) - _SHOWN} more steps"
    if plan.proposal_only:
        yield "In git", plan.proposal_reason
        return
    if radius := describe_blast_radius(plan):
        yield "Blast radius", radius
    if plan.approval_reason:
        yield "Caution", plan.approval_reason
    final = next((step for step in steps if not step.undo.possible), None)
    seconds = plan.verification.window_seconds
    window = f"{seconds} s" if seconds % 60 else f"{seconds // 60} min"
    undo = f"undone again if it does not help within {window}"
    yield "Risk", f"{plan.risk}; {undo if final is None else f'cannot be undone: {final.undo.reason}'}"


def measured(how: VerificationPlan) -> str:
    """What shows whether it helped: ``whether the workload is healthy, the alert is over, and error-ratio < 0.01``."""
    asked = ["the workload is healthy"] if how.workload_healthy else []
    asked += ["the alert is over"] if how.alert_resolved else []
    asked += [f"{check.name} {check.operator} {check.threshold}" for check in how.promql]
    return f"whether {' and '.join(filter(None, [', '.join(asked[:-1]), *asked[-1:]]))}" if asked else "nothing"


def step_in_words(step: Step) -> str:
    """What is written to which object."""
    if "toRevision" not in step.parameters and step.action is not ActionName.ROLLBACK_ROLLOUT:
        return step.summary or f"{step.action} {step.target}"
    revision = f"revision {step.parameters['toRevision']}" if "toRevision" in step.parameters else "the revision before"
    found = changes(step.operations, step.pre_image)
    same_image = "" if any(change.path.endswith(".image") for change in found) else "; image unchanged"
    return f"{step.target} back to {revision}: {in_words(found)}{same_image}"


def written(step: Step | StepRecord) -> list[list[Marked]]:
    """What a step writes, field by field: its path, and below it the value as it is (``-``) and as it would be."""
    if step.verb in (Verb.DELETE, Verb.EVICT):
        done = "evicted" if step.verb is Verb.EVICT else "deleted"
        return [[("-", f"the object {step.target} (uid {step.target.uid or 'not pinned'}) is {done}")]]
    if step.verb is Verb.CREATE:
        made = mask_field((), withheld.display(parsed(step.operations[0].value or "{}"))) if step.operations else {}
        return [[("+", line)] for line in yaml.safe_dump(made, sort_keys=True, width=70).splitlines()]
    if step.verb is Verb.NONE and step.action is not ActionName.GITOPS_PROPOSAL:
        return []
    return [_sides(change) for change in changes(step.operations, step.pre_image)]


def _sides(change: Change) -> list[Marked]:
    sides = (("-", change.before), ("+", change.after))
    return [("", change.path), *((mark, text) for mark, text in sides if text is not None)]


def undo_rows(attempt: Attempt) -> Iterator[Row]:
    """What taking an attempt back would write, the last step first."""
    for place, step in enumerate(reversed(attempt.steps)):
        if any(operation.path == "" for operation in step.undo_operations):
            said = "what was made is deleted"
        elif step.undo_possible:
            written = [FieldValue(path=o.path, value=o.value) for o in step.operations if o.op is not Op.REMOVE]
            names = [field for field in step.pre_image if field.path.endswith("/name")]
            said = in_words(changes(step.undo_operations, [*names, *written]))
        elif step.verb is Verb.NONE:
            continue
        else:
            said = "cannot be undone; it stays as it is"
        yield "" if place else "Undo", f"{step.target}: {said}"


def restarts(found: Sequence[Change]) -> bool:
    """Whether nothing changes but the mark of a restart."""
    return all(_RESTART in change.path or _RESTART in (change.after or "") for change in found)


def in_words(found: Sequence[Change]) -> str:
    """``removes env PYTHONHOME; image 1.4.0 → 1.3.2``; each with its container where there are several."""
    found = [change for change in found if _RESTART not in change.path] or list(found)
    places = [_CONTAINER.fullmatch(change.path) for change in found]
    several = len({place["name"] for place in places if place is not None}) > 1
    said = []
    for change, place in zip(found[:_SHOWN], places, strict=False):
        container = f"{place['name']}: " if place is not None and several else ""
        said.append(container + _change(change, place["field"] if place is not None else change.path))
    more = f"; and {len(found) - _SHOWN} more fields" if len(found) > _SHOWN else ""
    return ("; ".join(said) or "nothing changes") + more


def _change(change: Change, field: str) -> str:
    before, after = _value(change.before), _value(change.after)
    if env := _ENV.fullmatch(field):
        field = f"env {env[1]}"
    elif resource := _RESOURCE.fullmatch(field):
        field = f"{resource[2]} {resource[1]}"
    elif field == "image" and before.rpartition(":")[0] == after.rpartition(":")[0]:
        before, after = before.rpartition(":")[2], after.rpartition(":")[2]
    field = re.sub(r"^spec\.(template\.spec\.)?", "", field) or "the container"
    if change.after is None:
        return f"removes {field}"
    if before == after and "[REDACTED:" in after:
        return f"changes {field}"
    return f"adds {field} {after}" if change.before is None else f"{field} {before} → {after}"


def _value(text: str | None) -> str:
    """As a person would write it."""
    value = parsed(text)
    if isinstance(value, dict) and isinstance(value.get("value"), str):
        value = value["value"]  # a variable of the environment
    shown = value if isinstance(value, str) else text or ""
    return shown if len(shown) <= _LONGEST else f"{shown[:_LONGEST]}…"


def votes_in_words(consensus: Consensus) -> str:
    """``5 of 6 approve, 4 needed; verification rejects: NotMeasurable``."""
    votes = {vote.agent: vote for vote in consensus.votes}
    approvals = sum(vote.decision is Decision.APPROVE for vote in consensus.votes)
    said = [f"{approvals} of {len(consensus.members)} approve, {consensus.quorum} needed"]
    for member in consensus.members:
        vote = votes.get(member.agent)
        if member.quarantined:
            said.append(f"{member.agent} is quarantined")
        elif vote is None:
            said.append(f"no vote of {member.agent}")
        elif vote.decision is not Decision.APPROVE:
            said.append(f"{member.agent} {vote.decision.lower()}s: {vote.reason}")
    return "; ".join(said)
