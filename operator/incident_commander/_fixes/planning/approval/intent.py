"""Decide whether a plan overrides a user's edit, and so needs approval even in mode Auto. Pure."""

from collections.abc import Mapping
from datetime import datetime

from incident_commander._facts.changes.helm_upgrade import format_rollback_command
from incident_commander._facts.workloads.situation import Situation
from incident_commander._fixes.planning.approval.counteraction import find_counteracted_edit
from incident_commander._fixes.planning.approval.harmful_changes import explain_sensitive_edit, explain_valid_edit
from incident_commander._fixes.planning.approval.invalid_edits import find_helm_release, is_rejected, may_be_invalid
from incident_commander._fixes.planning.approval.writes import Source, Write, find_source, list_writes
from incident_commander.api import kinds
from incident_commander.api.approval_reason import MAY_BE_DELIBERATE
from incident_commander.api.plan import ActionName, Plan, Step, Verb
from incident_commander.api.statement import Diagnosis, Hypothesis
from incident_commander.errors import Refusal

_ADDS_CAPACITY = frozenset({ActionName.SET_RESOURCES, ActionName.SCALE_WORKLOAD, ActionName.PATCH_HPA})


def explain_user_edit(write: Write) -> str | None:
    """Describe the user edit that a write overrides, unless it takes back a whole harmful change."""
    if write.reverts_harm and write.step.action is not ActionName.SET_ENV:
        return None
    return explain_overridden_edit(write.step, write.situation, write.plan.issued_at)


def explain_overridden_edit(step: Step, situation: Situation, now: datetime) -> str | None:
    """Describe the valid edit that a step reverts or counteracts."""
    if find_source(step) in (Source.LAST_EDIT, Source.JOURNAL):
        return None if may_be_invalid(step, situation) else _describe_revert(step, situation)
    edit = find_counteracted_edit(step, situation, now)
    return f"the plan counteracts {edit} of {step.target}, which {MAY_BE_DELIBERATE}" if edit else None


def explain_accepted_edit(plan: Plan, hypothesis: Hypothesis, situations: Mapping[str, Situation]) -> str | None:
    """Describe a reverted ConfigMap or CronJob edit that its reader is not known to reject."""
    for write in list_writes(plan, situations):
        step, situation = write.step, write.situation
        has_reader = write.source is Source.LAST_EDIT and step.target.kind in ("ConfigMap", "CronJob")
        if has_reader and not write.reverts_harm and not _is_rejected(write, hypothesis, situations):
            return _describe_revert(step, situation)
    return None


def overrides_user_edit(plan: Plan, hypothesis: Hypothesis, situations: Mapping[str, Situation]) -> bool:
    """Return True if the plan may revert or counteract a deliberate edit."""
    tests = (explain_sensitive_edit, explain_valid_edit, explain_user_edit)
    try:
        overrides = any(test(write) for write in list_writes(plan, situations) for test in tests)
    except Refusal:
        return True
    return overrides or explain_accepted_edit(plan, hypothesis, situations) is not None


def reverts_invalid_edit(plan: Plan, hypothesis: Hypothesis, situations: Mapping[str, Situation]) -> bool:
    """Return True if the plan reverts an edit that its reader rejects, or that left a Service without backends."""
    return any(
        may_be_invalid(write.step, write.situation)
        and (write.step.target.kind == "Service" or _is_rejected(write, hypothesis, situations))
        for write in list_writes(plan, situations)
        if write.source is Source.LAST_EDIT
    )


def _is_rejected(write: Write, hypothesis: Hypothesis, situations: Mapping[str, Situation]) -> bool:
    workload = situations.get(str(write.plan.object))
    services = workload.related.get(kinds.SERVICE.resource, ()) if workload is not None else ()
    return is_rejected(write.step, write.situation, hypothesis, services)


def is_substitute(plan: Plan, other: Plan) -> bool:
    """Return True if ``other`` only adds capacity or performs a part of ``plan``."""
    planned = {(step.action, str(step.target)) for step in plan.steps}
    writes = [step for step in other.steps if step.verb is not Verb.NONE]
    return bool(writes) and all(s.action in _ADDS_CAPACITY or (s.action, str(s.target)) in planned for s in writes)


def add_reported_config_error(hypothesis: Hypothesis, reported: Diagnosis | None) -> Hypothesis:
    """Copy the ``configError`` fact from the signed statement of the diagnosis agent, for a voter without logs."""
    for other in reported.hypotheses if reported is not None else ():
        errors = {name: other.facts[name] for name in ("configError", "staleConfigError") if other.facts.get(name)}
        if errors and str(other.object) == str(hypothesis.object):
            return hypothesis.model_copy(update={"facts": errors | hypothesis.facts})
    return hypothesis


def _describe_revert(step: Step, situation: Situation) -> str:
    message = f"the plan reverts an edit of {step.target}, which {MAY_BE_DELIBERATE}"
    if release := find_helm_release(step, situation):
        message += f" (to undo the whole upgrade: {format_rollback_command(release, step.target.namespace or '')})"
    return message
