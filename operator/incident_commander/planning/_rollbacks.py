"""Mode Auto moves only from a revision that failed to one that served and was not rolled back. Pure."""

from __future__ import annotations

from collections.abc import Mapping
from contextlib import suppress
from datetime import datetime

from incident_commander.actions.action import Situation
from incident_commander.actions.rollback_rollout import select_revisions
from incident_commander.api.plan import ActionName, Plan, Step
from incident_commander.api.statement import Hypothesis
from incident_commander.errors import Refusal
from incident_commander.evidence._workloads.rollouts import desired_pods
from incident_commander.evidence.kube import fields, pods
from incident_commander.evidence.kube.owners import ROLLOUT_HASH
from incident_commander.evidence.kube.revisions import Revision, list_skipped_revisions
from incident_commander.planning._change_steps import MEASURED_HARM
from incident_commander.planning.replacement.order import find_restored_revision


def has_measured_harm(hypothesis: Hypothesis) -> bool:
    """Return True if the diagnosis measured harm from the release, whatever the state of its pods."""
    return hypothesis.facts.get(MEASURED_HARM) == "true"


def explain_unsafe_rollback(plan: Plan, hypothesis: Hypothesis, situations: Mapping[str, Situation]) -> str | None:
    """Return why the plan's return to an earlier revision needs approval, or None."""
    for step in (step for step in plan.steps if step.restores_revision):
        situation = situations[str(step.target)]
        reason = explain_unfit_revision(step, situation, plan.issued_at)
        if reason := reason or _explain_missing_evidence(step, situation, hypothesis):
            return reason
    return None


def explain_unfit_revision(step: Step, situation: Situation, now: datetime) -> str | None:
    """Return what the workload's history holds against restoring a revision. The executor repeats this check."""
    if (restored := _find_destination(step, situation)) is None:
        return None
    history, subject = situation.revision_history, f"revision {restored.number} of {step.target}"
    if history.was_rolled_back(restored.template):
        how = "withdrawn by a user" if history.was_withdrawn(restored.template) else "rolled back earlier"
        return f"{subject} was {how}, and the plan would bring it back"
    if history.has_failed(restored.template, now):
        return f"the pods of {subject} failed when it last ran"
    for discarded in (history.revisions[0], *list_skipped_revisions(history.revisions, restored)):
        if history.has_migrated(discarded.template):
            return f"revision {discarded.number} migrated data; check that {subject} can read it"
    return None


def _explain_missing_evidence(step: Step, situation: Situation, hypothesis: Hypothesis) -> str | None:
    if (restored := _find_destination(step, situation)) is None:
        return None
    history, facts = situation.revision_history, hypothesis.facts
    # The diagnosis also reads readiness metrics.
    previous = facts.get("previousRevision", str(restored.number)) if facts.get("previousHealthy") == "true" else None
    # Harm is measured against a baseline from the earlier revision.
    has_served = history.has_served(restored, measured=has_measured_harm(hypothesis) or None)
    if str(restored.number) not in (facts.get("servedRevision"), previous) and not has_served:
        return f"there is no evidence that revision {restored.number} of {step.target} was healthy"
    released = history.release_pods
    is_healthy = 0 < desired_pods(situation.target) <= len(released) and all(
        pods.is_ready(pod) and not any(container.restarts for container in pods.containers(pod)) for pod in released
    )
    # Other causes describe harm that ready pods can do.
    if hypothesis.cause.record.startup_only and is_healthy and not has_measured_harm(hypothesis):
        return f"no pod of the current revision of {step.target} is failing"
    return None


def _find_destination(step: Step, situation: Situation) -> Revision | None:
    """Return the revision that the step restores, wholly or in part."""
    if step.action is ActionName.ABORT_ROLLOUT:
        stable, known = fields.text(situation.target, "status", "stableRS"), situation.revision_history.revisions
        return next((r for r in known if fields.text(r.source, "metadata", "labels", ROLLOUT_HASH) == stable), None)
    if step.action is ActionName.SET_ENV and step.restores_revision:
        with suppress(Refusal):
            return select_revisions(situation)[1]
    return find_restored_revision(step, situation)
