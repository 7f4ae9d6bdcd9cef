"""Translate a FixProposal into the planner's inputs: a one-off Runbook and the objects of its steps. Pure."""

import re
from collections.abc import Mapping, Sequence
from datetime import timedelta
from functools import reduce

from incident_commander._core.ports import Version
from incident_commander._facts.redaction.markers import has_marker
from incident_commander._facts.redaction.outbound import redact
from incident_commander._fixes.actions.action import Parameters
from incident_commander._fixes.actions.catalogue import CATALOGUE
from incident_commander._fixes.actions.job_offer import VARIABLE_NAME
from incident_commander._fixes.actions.restore.table import Reverter
from incident_commander._fixes.actions.steps import iter_parameter_refusals
from incident_commander._fixes.planning.fix_proposals.reverts import ProposedRevert, locate_revert
from incident_commander._fixes.planning.replacement.downgrades import merge_migration_facts
from incident_commander._fixes.planning.symptoms import confine_checks
from incident_commander.api import kinds
from incident_commander.api.causes import Cause
from incident_commander.api.custom_fields import name_resource
from incident_commander.api.fix_proposal import MAX_BASIC_STEPS, FixProposal, ProposedStep
from incident_commander.api.incident import Incident
from incident_commander.api.meta import ObjectMeta, TargetRef
from incident_commander.api.plan import (
    ACTION_TRAITS,
    ActionName,
    FixProposalRef,
    PromQLCheck,
    VerificationPlan,
    is_custom_action,
)
from incident_commander.api.runbook import Runbook, RunbookMatch, RunbookSpec, RunbookStep
from incident_commander.api.statement import Hypothesis
from incident_commander.errors import Refusal

RUNBOOK_NAME = "fix-proposal"
MAX_PROPOSAL_AGE = timedelta(days=1)
"""Shorter than the retention of attempts, which prevents a second execution."""
PROPOSABLE_ACTIONS = frozenset(name for name, traits in ACTION_TRAITS.items() if traits.is_proposable)
_NAME = re.compile(r"[a-z0-9]([a-z0-9.-]*[a-z0-9])?")


class ProposedFix(Hypothesis):
    """A FixProposal in the place of a diagnosis. It claims no cause and is never published."""

    reference: FixProposalRef
    runbook: Runbook
    targets: list[TargetRef]
    """The object of each Runbook step."""


def build_reference(proposal: FixProposal) -> FixProposalRef:
    """Return the reference that an Incident and a plan store."""
    meta, spec = proposal.metadata, proposal.spec
    reason = redact(spec.reason)[:1024]
    return FixProposalRef(
        name=meta.name, uid=meta.uid, author=spec.author, reason=reason, submitted_by=spec.submitted_by
    )


def resolve_target(proposal: FixProposal, step: ProposedStep) -> tuple[kinds.Kind, TargetRef]:
    """Return a step's object in the FixProposal's namespace, or raise ``Refusal``."""
    name, is_custom = step.target.name, step.action is ActionName.SET_FIELD
    kind = _parse_custom_kind(step.target.kind) if is_custom else kinds.find_kind_by_name(step.target.kind)
    if kind is None or not kind.namespaced:
        advice = "name a namespaced kind such as Deployment, or revert a recorded change of this object"
        raise Refusal("KindNotSupported", f"a patch or an action cannot change kind {step.target.kind!r}; {advice}")
    if not _NAME.fullmatch(name):
        raise Refusal("BadParameter", f"{name!r} is not a valid name for a {kind.kind}")
    namespace = proposal.metadata.namespace
    return kind, TargetRef(api_version=kind.api_version, kind=kind.kind, namespace=namespace, name=name)


def _parse_custom_kind(text: str) -> kinds.Kind | None:
    kind, version, group = [*text.split(".", 2), "", ""][:3]
    if not (group and name_resource(TargetRef(api_version=f"{group}/{version}", kind=kind or "-", name="-"))):
        message = "SetField needs a custom resource as Kind.version.group, such as Cluster.v1.postgresql.cnpg.io"
        raise Refusal("KindNotSupported", message)
    return kinds.custom_kind(f"{group}/{version}", kind)


def translate(
    incident: Incident, proposal: FixProposal, versions: Mapping[int, Sequence[Version]], *, reverts_objects: bool
) -> ProposedFix:
    """Build the planner's input. Raises ``Refusal``.

    ``versions`` has the history of each reverted object, by the index of its step. ``reverts_objects`` is the chart
    value ``executor.revertObjects``. If the executor may not write one revert, the approver writes them all.
    """
    if (workload := incident.spec.target_ref) is None:
        raise Refusal("NoTarget", f"Incident {incident.key} has no workload to measure; propose the fix without it")
    proposed, namespace = proposal.spec.steps, proposal.metadata.namespace or ""
    if sum(step.writes_new_values for step in proposed) > MAX_BASIC_STEPS:
        message = f"a fix has at most {MAX_BASIC_STEPS} steps besides reverts, rollbacks and restarts; split it"
        raise Refusal("TooManySteps", message)
    reverts = {n: locate_revert(step, versions.get(n, ()), namespace) for n, step in enumerate(proposed) if step.revert}
    targets = [reverts[n].target if n in reverts else resolve_target(proposal, s)[1] for n, s in enumerate(proposed)]
    if repeated := next((target for target in targets if targets.count(target) > 1), None):
        raise Refusal(
            "DuplicateTarget", f"several steps change {repeated}; combine them into one patch, or one list of edits"
        )
    executors = (Reverter.EXECUTOR, Reverter.APPROVED_EXECUTOR) if reverts_objects else (Reverter.EXECUTOR,)
    is_delegated = any(revert.reverter not in executors for revert in reverts.values())
    _require_combinable(proposed, is_delegated=is_delegated)
    if is_delegated:
        proposed_at = proposal.metadata.creation_timestamp
        steps = [revert.to_approver_step(str(n + 1), proposed_at) for n, revert in reverts.items()]
        targets = [workload.model_copy(update={"uid": None, "generation": None})] * len(steps)
    else:
        _require_config_first(targets)
        steps = [_translate_step(step, str(n + 1), reverts.get(n)) for n, step in enumerate(proposed)]
    spec = RunbookSpec(
        match=RunbookMatch(causes=[Cause.UNKNOWN], min_confidence=0),
        steps=steps[:MAX_BASIC_STEPS],
        verification=VerificationPlan(promql=_translate_checks(proposal)),
    ).model_copy(update={"steps": steps})  # It is never stored, so a Runbook's limit does not apply.
    # The status is not trusted, but these facts can only stop a rollback.
    diagnosed = (h.facts for h in incident.status.hypotheses if str(h.object) in map(str, targets))
    return ProposedFix(
        cause=Cause.UNKNOWN,
        confidence=0,
        summary="a fix was proposed",
        facts=reduce(merge_migration_facts, diagnosed, dict[str, str]()),
        reference=build_reference(proposal),
        runbook=Runbook(metadata=ObjectMeta(name=RUNBOOK_NAME), spec=spec),
        targets=targets,
    )


def _require_combinable(steps: Sequence[ProposedStep], *, is_delegated: bool) -> None:
    """Refuse steps that one writer cannot carry out together."""
    if any(step.parameters and step.action is None for step in steps):
        raise Refusal("BadParameter", "only an action takes parameters; remove them from patches and reverts")
    if is_delegated and not all(step.revert for step in steps):
        raise Refusal(
            "MixedWriters",
            "the approver writes this revert, so the fix can have only reverts; remove the other steps. The approver's"
            " command also restarts the workloads that have loaded a reverted ConfigMap",
        )
    if len(steps) > 1 and any(
        step.action and is_custom_action(step.action, runs_template="template" in step.parameters) for step in steps
    ):
        raise Refusal("StepOrder", "a custom fix must be the only step; propose the other steps separately")


def _require_config_first(targets: Sequence[TargetRef]) -> None:
    """Refuse steps with which a ConfigMap's new data, or its undo, would not reach the replaced pods."""
    order = [target.kind for target in targets]
    if (count := order.count("ConfigMap")) and ("ConfigMap" in order[count:] or "Pod" in order):
        message = "change ConfigMaps in the first steps, then use RestartRollout on their readers, not a step on a pod"
        raise Refusal("StepOrder", message)


def _translate_step(step: ProposedStep, name: str, revert: ProposedRevert | None) -> RunbookStep:
    if step.patch is not None:
        parameters = {"type": step.patch_type.value}
        return RunbookStep(name=name, action=ActionName.PATCH_OBJECT, parameters=parameters, patch=step.patch)
    if revert is not None:
        return revert.to_executor_step(name)
    if step.action is None or step.action not in PROPOSABLE_ACTIONS:
        known = ", ".join(sorted(PROPOSABLE_ACTIONS))
        raise Refusal("ActionNotProposable", f"{step.action} cannot be proposed; use a patch, a revert or {known}")
    if key := next((key for key, value in step.parameters.items() if has_marker(value) or redact(value) != value), ""):
        message = f"step {name}: parameter {key} contains a credential or a redaction marker; use a Secret instead"
        raise Refusal("LooksLikeSecret", message)
    action = CATALOGUE[step.action]
    takes = action.takes
    if step.action is ActionName.RUN_JOB:  # Only a template: its owner has offered it, and bounded its variables.
        takes = Parameters(("template",), optional=tuple(filter(re.compile(VARIABLE_NAME).fullmatch, step.parameters)))
    for refusal in iter_parameter_refusals(step.action, takes, step.parameters):
        raise refusal
    if step.action is ActionName.SET_FIELD:
        action.check_literals(step.parameters, step.parameters)
    return RunbookStep(name=name, action=step.action, parameters=step.parameters)


def _translate_checks(proposal: FixProposal) -> list[PromQLCheck]:
    """Confine the author's checks to the namespace, under names that cannot replace another check."""
    if redact(proposal.spec.checks) != proposal.spec.checks:
        raise Refusal("LooksLikeSecret", "spec.checks contains a credential; remove it")
    checks = [check.model_copy(update={"name": f"proposed: {check.name}"[:256]}) for check in proposal.spec.checks]
    if len({check.name for check in checks}) < len(checks):
        raise Refusal("InvalidQuery", "two entries of spec.checks have the same name; rename one")
    return confine_checks(checks, proposal.metadata.namespace or "")
