"""Data-loss checks, which apply regardless of the diagnosis confidence. Pure."""

from __future__ import annotations

import re
from collections.abc import Mapping

from incident_commander.actions.action import Situation
from incident_commander.api.plan import Plan, Step, Verb
from incident_commander.api.policy import RemediationPolicy
from incident_commander.api.runbook import Precondition, Runbook
from incident_commander.api.statement import Hypothesis
from incident_commander.errors import Refusal
from incident_commander.evidence.evidence import reference
from incident_commander.evidence.kube.mounts import pod_spec
from incident_commander.evidence.kube.pods import all_containers
from incident_commander.evidence.kube.storage import has_claims
from incident_commander.evidence.trim import iter_annotations
from incident_commander.planning.blast_radius import RESTORES_RELEASE, StepImpact, compute_impact
from incident_commander.planning.policy import get_bounds
from incident_commander.planning.replacement.order import find_restored_revision

_RESTART_WARNING = re.compile(
    r"\b(?:do not|don't|never|must not) (?:be )?(?:restart|kill|evict|(?:delete|replace) (?:th\w+ |its )?pods?\b)",
    re.IGNORECASE,
)


def require_data_kept(
    plan: Plan, hypothesis: Hypothesis, situations: Mapping[str, Situation], policy: RemediationPolicy | None
) -> None:
    """Raise ``Refusal`` (``DataMigrated``, ``RestartUnwanted``, ``LocalData``) if the plan endangers data."""
    if "migrated" in hypothesis.facts and any(step.action in RESTORES_RELEASE for step in plan.steps):
        raise Refusal(
            "DataMigrated",
            "this revision has migrated its data, which the previous revision could corrupt: "
            f"{hypothesis.facts['migrated']}",
        )
    for step in plan.steps:
        if step.verb is not Verb.NONE:
            require_no_data_loss(compute_impact(plan, step, situations[str(step.target)]), policy)


def explain_unknown_migration(plan: Plan, hypothesis: Hypothesis) -> str | None:
    """Return why the plan needs approval if it rolls back a release that may have migrated its data, or None."""
    if "migrationUnknown" in hypothesis.facts and any(step.action in RESTORES_RELEASE for step in plan.steps):
        return f"the release may have migrated its data: {hypothesis.facts['migrationUnknown']}"
    return None


def may_have_upgraded_data(step: Step, situation: Situation) -> bool:
    """Return True if the step rolls a workload with a persistent volume back to another image."""
    restored = find_restored_revision(step, situation)
    if restored is None or not has_claims(situation.target):
        return False
    new, old = ({c.get("image") for c in all_containers(pod_spec(o))} for o in (situation.target, restored.template))
    return new != old


def explain_data_upgrade(plan: Plan, runbook: Runbook, situations: Mapping[str, Situation]) -> str | None:
    """Return why a rollback needs approval although its Runbook has shown that the revision never served, or None."""
    if Precondition.LATEST_REVISION_NEVER_READY not in runbook.spec.preconditions:
        return None
    for step in plan.steps:
        if step.verb is not Verb.NONE and may_have_upgraded_data(step, situations[str(step.target)]):
            return (
                f"the new image of {step.target} may have upgraded the data on its volume; "
                "check that the previous version can read it"
            )
    return None


def explain_data_loss(plan: Plan, policy: RemediationPolicy | None) -> str | None:
    """Return why the plan needs approval if it discards data that is not known to be replicated, or None."""
    if plan.blast_radius is None or not plan.blast_radius.local_data or get_bounds(policy).delete_empty_dir_data:
        return None
    return "replacing the pods deletes emptyDir data that other replicas may not have"


def require_no_data_loss(impact: StepImpact, policy: RemediationPolicy | None) -> None:
    """Raise ``Refusal`` (``RestartUnwanted``, ``LocalData``) if a step replaces pods that must keep running."""
    for obj in impact.interrupted:
        for _, key, note in iter_annotations(obj):
            if _RESTART_WARNING.search(note):
                raise Refusal("RestartUnwanted", f"annotation {key} of {reference(obj)} warns against a restart")
    if impact.local_data and not get_bounds(policy).delete_empty_dir_data:
        raise Refusal(
            "LocalData",
            f"{reference(impact.interrupted[0])} keeps data in {impact.local_data[0]}, an emptyDir, which would be"
            " lost; set spec.limits.deleteEmptyDirData in the policy if the data is disposable",
        )
