"""Descriptions of a plan for approvers: its changes, risk and votes."""

import re
from collections.abc import Iterator, Sequence

import yaml

from incident_commander._facts.redaction.outbound import redact
from incident_commander._facts.redaction.settings import HIDDEN_VALUE, mask_field
from incident_commander._facts.text.excerpts import cut_around_difference, describe_edit, diff_items, shorten
from incident_commander._fixes.actions import withheld
from incident_commander._fixes.actions.differences import (
    Change,
    list_changes,
    list_remaining_undo,
    parse_recorded_value,
)
from incident_commander._reporting.formatting.blast_radius import describe_blast_radius
from incident_commander._reporting.formatting.writes import get_written_object
from incident_commander.api.cautions import list_plan_warnings
from incident_commander.api.incident import Attempt, Consensus, Member, StepRecord
from incident_commander.api.jobs import PlannedJob
from incident_commander.api.phrases import split_camel_case
from incident_commander.api.plan import (
    ACTION_TRAITS,
    MANUAL_UNDO_NOTE,
    ActionName,
    FieldValue,
    Op,
    Plan,
    Step,
    Verb,
    VerificationPlan,
)
from incident_commander.api.statement import Decision

_MAX_LISTED, _MAX_VALUE_LENGTH = 5, 60
"""The number of fields or steps listed, and the displayed length of a value."""
_MAX_LINE_LENGTH = 160
_CONTAINER = re.compile(r".*?\b(?:initContainers|containers)\[(?P<name>[^\]]*)\]\.?(?P<field>.*)")
_ENV = re.compile(r"env\[([^\]]*)\](?:\.value)?")
_RESOURCE = re.compile(r"(?:spec\.)?resources\.(limit|request)s\.(.+)")
_COMMAND_LINE = re.compile(r".{1,300}")
"""Splits long lines, which a table would truncate."""
_RESTART = "restartedAt"
"""The pod template annotation that triggers a restart. It does not affect the application."""

Row = tuple[str, str]
"""A label and its text."""
Marked = tuple[str, str]
"""A line of a diff: ``-``, ``+`` or nothing, and its text."""


def plan_rows(plan: Plan) -> Iterator[Row]:
    """Yield rows for the plan's steps, blast radius and risk. A plan that only escalates has none."""
    steps = [step for step in plan.steps if step.action is not ActionName.ESCALATE]
    if not steps:
        return
    for index, step in enumerate(steps[:_MAX_LISTED]):
        yield "" if index else "Fix", describe_step(step)
    if len(steps) > _MAX_LISTED:
        yield "", f"and {len(steps) - _MAX_LISTED} more steps"
    if plan.job:
        yield from _list_job_rows(plan.job)
    if plan.proposal_only:
        yield "In git", plan.proposal_reason
        return
    if radius := describe_blast_radius(plan):
        yield "Blast radius", radius
    if warnings := list_plan_warnings(plan):
        yield "Caution", "; ".join(warnings)
    irreversible = next((step for step in steps if not (step.undo.possible or step.replaces_stuck_pod)), None)
    seconds = plan.verification.window_seconds
    window = f"{seconds} s" if seconds % 60 else f"{seconds // 60} min"
    undo = MANUAL_UNDO_NOTE if plan.has_manual_undo else f"undone, where safe, if it does not help within {window}"
    yield "Risk", f"{plan.risk}; {undo if irreversible is None else f'cannot be undone: {irreversible.undo.reason}'}"


def _list_job_rows(job: PlannedJob) -> list[Row]:
    """Return rows for what a Job template runs, one for each line of its commands."""
    rows = [("Image", f"{job.image} as ServiceAccount {job.service_account}, for at most {job.deadline_seconds} s")]
    for label, command in (("Check", job.check), ("Command", job.fix), ("Undo", job.undo), ("Env", job.environment)):
        rows += [("" if index else label, line) for index, line in enumerate(_COMMAND_LINE.findall(command or ""))]
    return rows


def describe_origin(fix: Plan | Attempt, prefix: str = "") -> str:
    """Name the author of a proposed fix, or else the Runbook after ``prefix``."""
    proposal = fix.fix_proposal
    return f"{proposal.author} (FixProposal {proposal.name})" if proposal else f"{prefix}{fix.runbook}"


def describe_verification(verification: VerificationPlan) -> str:
    """Describe the verification checks, for example ``whether the workload is healthy and error-ratio < 0.01``."""
    checks = ["the workload is healthy"] if verification.workload_healthy else []
    checks += ["the alert has resolved"] if verification.alert_resolved else []
    checks += [f"{check.name} {check.operator} {check.threshold}" for check in verification.promql]
    return f"whether {' and '.join(filter(None, [', '.join(checks[:-1]), *checks[-1:]]))}" if checks else "nothing"


def describe_step(step: Step) -> str:
    """Describe what a step changes, and in which object."""
    if step.delegation or ("toRevision" not in step.parameters and step.action is not ActionName.ROLLBACK_ROLLOUT):
        return step.summary or f"{step.action} {step.target}"
    revision = (
        f"revision {step.parameters['toRevision']}" if "toRevision" in step.parameters else "the previous revision"
    )
    diff = list_changes(step.operations, step.pre_image)
    same_image = "" if any(change.path.endswith(".image") for change in diff) else "; image unchanged"
    return f"{step.target} back to {revision}: {describe_changes(diff)}{same_image}"


def build_step_diff(step: Step | StepRecord) -> list[list[Marked]]:
    """Return a step's diff: for each field, its path, old value (``-``) and new value (``+``)."""
    if step.job:
        variables = [("Env", f"{name}={value}") for name, value in step.job.variables.items()]
        return [[("+", f"{label:8}{text}") for label, text in (*_list_job_rows(step.job), *variables)]]
    if step.delegation and step.delegation.revert:
        return [
            [("", f"kubectl incident approve shows the difference to a user who may read {get_written_object(step)}")]
        ]
    if step.verb in (Verb.DELETE, Verb.EVICT):
        verb = "evicted" if step.verb is Verb.EVICT else "deleted"
        return [[("-", f"the object {step.target} (uid {step.target.uid or 'not pinned'}) is {verb}")]]
    if step.verb is Verb.CREATE:
        manifest = (
            mask_field((), withheld.mask_references(parse_recorded_value(step.operations[0].value or "{}")))
            if step.operations
            else {}
        )
        return [[("+", line) for line in yaml.safe_dump(manifest, sort_keys=True, width=70).splitlines()]]
    if step.verb is Verb.NONE and step.action is not ActionName.GITOPS_PROPOSAL:
        return []
    return [build_hunk(change) for change in list_changes(step.operations, step.pre_image)]


def build_hunk(change: Change) -> list[Marked]:
    """Return a field's path, old value and new value as lines of a diff."""
    sides = (("-", change.before), ("+", change.after))
    return [("", change.path), *((mark, text) for mark, text in sides if text is not None)]


def focus_hunk(hunk: list[Marked]) -> list[Marked]:
    """Reduce a field's hunk to the items that a list loses and gains, and cut long values around their difference."""
    if [mark for mark, _ in hunk] != ["", "-", "+"]:
        return hunk
    path, old, new = redact([text for _, text in hunk])
    items = diff_items(old, new)
    removed, added = items or ([old], [new])
    if len(removed) == len(added) == 1:
        removed, added = ([text] for text in cut_around_difference(removed[0], added[0], _MAX_LINE_LENGTH))
    title = f"{path} (changed items)" if items else path
    return [("", title), *(("-", text) for text in removed), *(("+", text) for text in added)]


def undo_rows(attempt: Attempt) -> Iterator[Row]:
    """Yield rows that describe what undoing an attempt would change, last step first."""
    for index, step in enumerate(reversed(attempt.steps)):
        if step.job and step.job.undo:
            description = f"an undo Job runs {step.job.undo}"
        elif step.delegation:
            description = f"{step.delegation.description} is applied again"
        elif any(operation.path == "" for operation in step.undo_operations):
            description = "the created object is deleted"
        elif step.undo_possible:
            applied = [FieldValue(path=o.path, value=o.value) for o in step.operations if o.op is not Op.REMOVE]
            names = [field for field in step.pre_image if field.path.endswith("/name")]
            description = ACTION_TRAITS[step.action].undo or describe_changes(
                list_changes(step.undo_operations, [*names, *applied])
            )
            if any(operation.path.startswith("/spec/template") for operation in step.undo_operations):
                description += "; its pods are replaced again"
        elif step.verb is Verb.NONE:
            continue
        else:
            description = "cannot be undone; it stays as it is"
        yield "" if index else "Undo", f"{get_written_object(step)}: {description}"


def describe_manual_undo(steps: Sequence[tuple[StepRecord, object]]) -> str:
    """Explain how to revert the patched fields that no other client has changed. Each step has its live object."""
    edits = []
    for step, live in steps:
        if live and step.verb is Verb.PATCH and not is_restart_only(changes := list_remaining_undo(step, live)):
            flag = f" -n {step.target.namespace}" if step.target.namespace else ""
            edits.append(
                f"`kubectl edit {step.target.short_ref.lower()}{flag}` (the undo: {describe_changes(changes)})"
            )
    return f"Part of the fix is still applied. To revert it, run {' and '.join(edits)}" if edits else ""


def is_restart_only(field_changes: Sequence[Change]) -> bool:
    """Return True if the only change is the restart annotation."""
    return all(_RESTART in change.path or _RESTART in (change.after or "") for change in field_changes)


def describe_changes(field_changes: Sequence[Change]) -> str:
    """Summarise changes, as in ``removes env PYTHONHOME; image 1.4.0 → 1.3.2``. Name containers if several change."""
    field_changes = [change for change in field_changes if _RESTART not in change.path] or list(field_changes)
    matches = [_CONTAINER.fullmatch(change.path) for change in field_changes]
    several = len({match["name"] for match in matches if match is not None}) > 1
    parts = []
    for change, match in zip(field_changes[:_MAX_LISTED], matches, strict=False):
        container = f"{match['name']}: " if match is not None and several else ""
        parts.append(container + _describe_change(change, match["field"] if match is not None else change.path))
    more = f"; and {len(field_changes) - _MAX_LISTED} more fields" if len(field_changes) > _MAX_LISTED else ""
    return ("; ".join(parts) or "nothing changes") + more


def describe_field(change: Change) -> str:
    """Describe one changed field or line with what it removes, and say in words which values are withheld."""
    text = " ".join(describe_changes([change]).split())
    before, after = (redact(_format_value(value)).strip() for value in (change.before, change.after))
    if change.after is None:
        text += f": {shorten(before, _MAX_VALUE_LENGTH)}" if before and "[REDACTED:" not in before else ""
    elif before == after and "[REDACTED:" in after:
        text += " (its value is withheld)"
    return text.replace(HIDDEN_VALUE, "(withheld)")


def _describe_change(change: Change, field: str) -> str:
    before, after = redact(_format_value(change.before)), redact(_format_value(change.after))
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
    if change.before is None:
        return f"adds {field} {shorten(after, _MAX_VALUE_LENGTH)}"
    return f"{field} {describe_edit(before, after, _MAX_VALUE_LENGTH)}"


def _format_value(text: str | None) -> str:
    """Format a JSON value for display, unquoted."""
    value = parse_recorded_value(text)
    if isinstance(value, dict) and isinstance(value.get("value"), str):
        value = value["value"]  # An environment variable.
    return value if isinstance(value, str) else text or ""


def describe_votes(consensus: Consensus, members: Sequence[Member] = ()) -> str:
    """Summarise the votes, for example ``5 of 6 approve, 4 needed; verification rejects: not measurable``.

    Pass ``list_members(incident)`` as ``members`` to include quarantines that began during the round.
    """
    votes = {vote.agent: vote for vote in consensus.votes}
    approvals = sum(vote.decision is Decision.APPROVE for vote in consensus.votes)
    parts = [f"{approvals} of {len(consensus.members)} approve, {consensus.quorum} needed"]
    quarantined = {member.agent for member in members if member.quarantined} - votes.keys()
    for member in consensus.members:
        vote = votes.get(member.agent)
        if member.quarantined or member.agent in quarantined:
            parts.append(f"{member.agent} is quarantined")
        elif vote is None:
            parts.append(f"{member.agent} has not voted")
        elif vote.decision is not Decision.APPROVE:
            parts.append(f"{member.agent} {vote.decision.lower()}s: {split_camel_case(vote.reason).lower()}")
    return "; ".join(parts)
