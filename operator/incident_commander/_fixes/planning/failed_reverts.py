"""Keep plans and advice from repeating a revert that did not end the current failure. Pure."""

import json
from collections.abc import Iterator, Mapping, Sequence
from datetime import datetime

from incident_commander._core.consensus.canonical import compute_digest
from incident_commander._core.ports import Object
from incident_commander._facts.changes.reverts import FieldEdit, select_significant
from incident_commander._facts.changes.writes import list_edit_times
from incident_commander._facts.intake.correlate import AFTERMATH
from incident_commander._facts.kube import fields
from incident_commander._facts.workloads.situation import Situation
from incident_commander._fixes.actions.differences import list_unmasked_lines, parse_recorded_value
from incident_commander._fixes.actions.withholding import digest_text
from incident_commander._fixes.planning.change_steps import (
    CHANGE_FACTS,
    DEPLOY_ACCOUNT,
    LAST_WORKING_STATE,
    LENT_ROLLBACKS,
    REVERT_EFFECTS,
)
from incident_commander.api.causes import Cause
from incident_commander.api.incident import AlertStatus, Incident
from incident_commander.api.names import ANNOTATION_ALLOWED_SINCE
from incident_commander.api.plan import POD_REPLACEMENTS, ActionName, Plan, Step, Verb
from incident_commander.api.reverts import MAX_REVERTED_FIELDS, FailedRevert
from incident_commander.api.statement import Certainty, Hypothesis
from incident_commander.errors import Refusal

CHANGE_CAUSES = (Cause.HARMFUL_CHANGE, Cause.CRASH_AFTER_ROLLOUT, Cause.CONFIGURATION_CHANGED, Cause.REPLICAS_CHANGED)
"""The causes that claim no more than that a change is at fault. Others name a defect, which may outlast a revert."""
_REVERT_FACTS = (
    "revertCommand",
    "servedRevision",
    REVERT_EFFECTS,
    LAST_WORKING_STATE,
    DEPLOY_ACCOUNT,
    LENT_ROLLBACKS,
    *CHANGE_FACTS.values(),
)
_DIGEST_LENGTH = 12


def list_failed_reverts(incident: Incident) -> list[FailedRevert]:
    """Return the failed reverts of the current failure.

    A later fix that stays applied ends one, because it may have removed the second of two causes.
    """
    fixed_at = [
        attempt.started_at
        for attempt in incident.status.execution.attempts
        if attempt.is_left_applied and any(step.action not in POD_REPLACEMENTS for step in attempt.steps)
    ]
    return [
        revert
        for revert in incident.status.failed_reverts or ()
        if _has_failed_since(incident, revert.inherited_at or revert.measured_at)
        and all(at < revert.measured_at for at in fixed_at)
    ]


def _has_failed_since(incident: Incident, failing_at: datetime) -> bool:
    """Return True if alerts have fired from then until now, apart from the pauses that new pods cause."""
    if not incident.spec.alerts:
        return (incident.metadata.creation_timestamp or failing_at) <= failing_at + AFTERMATH
    for alert in sorted(incident.spec.alerts, key=lambda alert: alert.starts_at):
        if alert.starts_at > failing_at + AFTERMATH:
            break
        if alert.status is AlertStatus.FIRING:
            return True
        failing_at = max(failing_at, alert.ends_at or failing_at)
    return False


def has_last_revert_failed(incident: Incident) -> bool:
    """Return True if the Incident's last attempt is a failed revert, which outdates the diagnosis before it."""
    applied = {revert.applied_at for revert in incident.status.failed_reverts or ()}
    return any(attempt.started_at in applied for attempt in incident.status.current_attempts[-1:])


def is_refuted(hypothesis: Hypothesis) -> bool:
    """Return True if a revert has refuted the hypothesis. Its confidence is still the estimate from before that."""
    return hypothesis.explanation is not None and hypothesis.explanation.certainty is Certainty.REFUTED


def list_editing_steps(plan: Plan) -> list[Step]:
    """Return the steps that do more than replace pods or escalate."""
    return [step for step in plan.steps if step.action not in (*POD_REPLACEMENTS, ActionName.ESCALATE)]


def digest_fields(plan: Plan) -> list[str]:
    """Identify each field that the plan edits, with its old and new value, independently of the action."""
    edits = (edit for step in list_editing_steps(plan) for edit in _list_field_edits(step))
    return sorted({compute_digest([*edit])[-_DIGEST_LENGTH:] for edit in edits})[:MAX_REVERTED_FIELDS]


def _list_field_edits(step: Step) -> frozenset[FieldEdit]:
    ref = str(step.target)
    if step.delegation and (revert := step.delegation.revert):
        return frozenset(FieldEdit(str(revert.object), "", change, "") for change in revert.changes)
    if step.verb in (Verb.CREATE, Verb.DELETE):
        return frozenset({FieldEdit(ref, "", "", step.verb.value)})
    lines = list_unmasked_lines(step.operations, step.pre_image)
    return select_significant(
        FieldEdit(ref, line.path, _normalise(step, line.before), _normalise(step, line.after)) for line in lines
    )


def _normalise(step: Step, recorded: str | None) -> str:
    """Normalise a value, which one action may withhold and another store as it is."""
    if recorded is None:
        return ""
    value = parse_recorded_value(recorded)
    return json.dumps(digest_text(step, value) if isinstance(value, str) else value, sort_keys=True)


def require_untried(incident: Incident, plan: Plan, situations: Mapping[str, Situation]) -> None:
    """Raise ``Refusal`` if a failed revert has already written everything that the plan would write."""
    for revert in list_failed_reverts(incident):
        digests, steps = set(digest_fields(plan)), list_editing_steps(plan)
        if not digests or not digests.issubset(revert.field_digests):
            continue
        if not _has_new_inputs(revert, [situations[str(step.target)] for step in steps]):
            target = steps[0].target
            summary = f"the same change was reverted at {revert.applied_at:%H:%M}Z, and the failure continued"
            command = f"kubectl incident allow {target.kind.lower()}/{target.name} -n {target.namespace}"
            message = f"{summary}; if another cause has been fixed since, run {command}"
            raise Refusal("RevertDidNotHelp", message, summary=summary)


def is_allowed_again(obj: Object | None, since: datetime) -> bool:
    """Return True if a user has re-enabled remediation of the object after that time."""
    allowed_at = fields.moment(obj, "metadata", "annotations", ANNOTATION_ALLOWED_SINCE)
    return allowed_at is not None and allowed_at > since


def _has_new_inputs(revert: FailedRevert, situations: Sequence[Situation]) -> bool:
    is_edited = any(at > revert.measured_at for situation in situations for at in _iter_config_edits(situation))
    return is_edited or any(is_allowed_again(situation.target, revert.applied_at) for situation in situations)


def _iter_config_edits(situation: Situation) -> Iterator[datetime]:
    yield from filter(None, situation.secret_edits.values())
    for config in situation.config_maps:
        yield from list_edit_times(config, situation.target, situation.config_versions.get(fields.name(config), ()))


def drop_revert_facts(facts: Mapping[str, str]) -> dict[str, str]:
    """Return a hypothesis's facts without those from which a revert is planned or advised."""
    return {name: value for name, value in facts.items() if not name.startswith(_REVERT_FACTS)}


def advise_after_revert(*, is_still_suspected: bool) -> str:
    """Return the advice that replaces a failed revert."""
    if is_still_suspected:
        return "Reverting the change did not help. Check the data that it changed, then repair that or roll forward."
    return "Reverting the change did not help. Check the dependencies, including those outside the cluster."
