"""The rest of the deployment that a revert belongs to, as the facts of a hypothesis describe it. Pure.

The diagnosis states what else the deployment changed and which of that the failure needs.
Every plan names what it leaves.
"""

from collections.abc import Iterable, Sequence
from dataclasses import dataclass

from incident_commander._fixes.actions.restore.rollout_settings import WITH_SETTINGS
from incident_commander._fixes.planning.change_steps import (
    FACT_BY_ACTION,
    UNUSUAL_EDIT,
    Reversal,
    decode_list,
    decode_reversals,
    encode_reversals,
    iter_fact_names,
)
from incident_commander._fixes.planning.replacement.downgrades import (
    FIRST_LOG_LOST,
    MIGRATION_FACTS,
    merge_migration_facts,
)
from incident_commander.api.meta import TargetRef
from incident_commander.api.plan import MAX_UNREVERTED, ActionName, Plan, Step
from incident_commander.api.runbook import Runbook, RunbookStep
from incident_commander.api.statement import Hypothesis

DEPLOYED_PARTS, UNRELATED_OBJECTS, ROLLOUT_EDITS = "deployedParts", "unrelatedObjects", "rolloutEdits"
NEEDED_UNUSUAL_EDIT = "neededUnusualEdit"
NEEDED_BY_ACTION = {
    ActionName.REVERT_CHANGE: "neededReverts",
    ActionName.ROLLBACK_ROLLOUT: "neededRollbacks",
    ActionName.RESTART_ROLLOUT: "neededRestarts",
}
SIBLING_FACTS = {name: f"sibling{name[0].upper()}{name[1:]}" for name in (*MIGRATION_FACTS, FIRST_LOG_LOST)}
"""The migration facts of the other workloads that need a rollback."""
_REVERTS = (ActionName.REVERT_CHANGE, ActionName.ROLLBACK_ROLLOUT)


@dataclass(frozen=True, slots=True)
class Widening:
    """The writes that a plan makes in addition to its Runbook's."""

    writes: tuple[Reversal, ...] = ()
    settings: tuple[tuple[str, str], ...] = ()
    """For each workload as ``Kind/name``, the versions around the edit whose rollout settings its rollback restores."""

    def add_to(
        self, steps: Sequence[tuple[RunbookStep, TargetRef | None]]
    ) -> list[tuple[RunbookStep, TargetRef | None]]:
        """Return a Runbook's steps with these writes. Configuration and routing return before any pod is replaced."""
        added = [(_build_added_step(write), write.target) for write in self.writes]
        first = [entry for entry in added if not is_workload(entry[1])]
        settings = dict(self.settings)
        return [
            (step.model_copy(update={"parameters": {**step.parameters, WITH_SETTINGS: settings[ref.short_ref]}}), ref)
            if ref is not None and step.action is ActionName.ROLLBACK_ROLLOUT and ref.short_ref in settings
            else (step, ref)
            for step, ref in (*first, *steps, *(entry for entry in added if entry not in first))
        ]


NO_WIDENING = Widening()


def is_workload(target: TargetRef) -> bool:
    """Return True if the object has a pod template."""
    return target.kind in ("Deployment", "StatefulSet", "DaemonSet", "CronJob", "Rollout")


def get_action(step: Step) -> str:
    """Return the step's action, or the one that it proposes in git."""
    return step.parameters.get("action", "") if step.action is ActionName.GITOPS_PROPOSAL else step.action


def is_added(step: Step) -> bool:
    """Return True if the planner added the step to revert more of a deployment."""
    return step.name == _name_added_step(step.target) and get_action(step) in NEEDED_BY_ACTION


def list_reverted_workloads(plan: Plan) -> list[TargetRef]:
    """Return the workloads whose pods a revert replaces, if there are several."""
    steps = [step for step in plan.steps if get_action(step) in _REVERTS or is_added(step)]
    workloads = [step.target for step in steps if step.changes_pod_template]
    return workloads if len(workloads) > 1 or any(map(is_added, steps)) else []


def list_needed(hypothesis: Hypothesis) -> list[Reversal]:
    """Return the writes that revert the deployment wherever it causes a failure."""
    return [r for action, fact in NEEDED_BY_ACTION.items() for r in decode_reversals(hypothesis, action, fact)]


def list_unwritten(plan: Plan, hypothesis: Hypothesis) -> list[Reversal]:
    """Return the needed writes whose objects the plan leaves alone."""
    written = {str(step.target) for step in plan.steps}
    return [write for write in list_needed(hypothesis) if str(write.target) not in written]


def list_rollout_edits(hypothesis: Hypothesis) -> list[Reversal]:
    """Return each workload whose release also changed rollout settings, with the versions around that edit."""
    return list(decode_reversals(hypothesis, ActionName.REVERT_CHANGE, ROLLOUT_EDITS))


def reverts_deployment(plan: Plan, hypothesis: Hypothesis) -> bool:
    """Return True if the plan reverts an object of the hypothesis's deployment."""
    deployed = decode_list(hypothesis, DEPLOYED_PARTS)
    return any(get_action(step) in _REVERTS and step.target.short_ref in deployed for step in plan.steps)


def omit_unrelated(hypothesis: Hypothesis) -> Hypothesis:
    """Return the hypothesis without the writes that the failure does not need."""
    if not (unrelated := decode_list(hypothesis, UNRELATED_OBJECTS)):
        return hypothesis
    writes = [r for action in FACT_BY_ACTION for r in decode_reversals(hypothesis, action)]
    listed = {name for fact in FACT_BY_ACTION.values() for name in iter_fact_names(hypothesis, fact)}
    kept = [write for write in writes if write.target.short_ref not in unrelated]
    ordinary = {*decode_list(hypothesis, DEPLOYED_PARTS)} - {*decode_list(hypothesis, NEEDED_UNUSUAL_EDIT)}
    listed |= {UNUSUAL_EDIT} if all(write.target.short_ref in ordinary for write in kept) else set()
    listed |= {"changedConfigMap"} if f"ConfigMap/{hypothesis.facts.get('changedConfigMap')}" in unrelated else set()
    facts = {name: value for name, value in hypothesis.facts.items() if name not in listed} | encode_reversals(kept)
    return hypothesis.model_copy(update={"facts": facts})


def add_doubts(hypothesis: Hypothesis, widening: Widening, runbook: Runbook) -> Hypothesis:
    """Return the hypothesis with the evidence against the added writes, under the names that approval rules read."""
    facts = dict(hypothesis.facts)
    is_whole = any(step.action is ActionName.ROLLBACK_HELM_RELEASE for step in runbook.spec.steps)
    if is_whole or any(is_workload(write.target) for write in widening.writes):
        facts = merge_migration_facts(facts, {own: facts[name] for own, name in SIBLING_FACTS.items() if name in facts})
    if {write.target.short_ref for write in widening.writes}.intersection(decode_list(hypothesis, NEEDED_UNUSUAL_EDIT)):
        facts[UNUSUAL_EDIT] = "true"
    return hypothesis.model_copy(update={"facts": facts})


def list_unreverted(plan: Plan, hypotheses: Iterable[Hypothesis]) -> list[str] | None:
    """Return the objects and fields that stay as the deployment left them, or None if there are none."""
    reverted: set[str] = set()
    for step in (step for step in plan.steps if get_action(step) in _REVERTS):
        paths = (operation.path.split("/") for operation in step.operations)
        reverted |= {step.target.short_ref, *(f"{step.target.short_ref}/{p[2]}" for p in paths if len(p) > 2)}
    parts = next((decode_list(h, DEPLOYED_PARTS) for h in hypotheses if reverts_deployment(plan, h)), [])
    left = [part for part in parts if part not in reverted]
    names = [_format_part(part) for part in left if part.rpartition("/")[0] not in left]
    if len(names) > MAX_UNREVERTED:
        names[MAX_UNREVERTED - 1 :] = ["other objects"]
    return names or None


def _format_part(part: str) -> str:
    """Format ``Kind/name`` or ``Kind/name/field``."""
    ref, _, field = part.rpartition("/")
    return f"spec.{field} of {ref}" if "/" in ref else part


def _name_added_step(target: TargetRef) -> str:
    return f"also revert {target.short_ref}"[:253]


def _build_added_step(write: Reversal) -> RunbookStep:
    step = RunbookStep(name="also", action=write.action, parameters=write.parameters)
    return step.model_copy(update={"name": _name_added_step(write.target)})
