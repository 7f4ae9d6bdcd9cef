"""Mode Auto moves only from a revision that failed to one that served and was not rolled back. Pure."""

from __future__ import annotations

from collections.abc import Mapping

from incident_commander.actions.action import Situation
from incident_commander.api.plan import Plan
from incident_commander.api.statement import Hypothesis
from incident_commander.evidence._workloads.revisions_order import identify_template, is_rollback
from incident_commander.evidence._workloads.rollouts import desired_pods
from incident_commander.evidence.kube import pods
from incident_commander.evidence.kube.revisions import (
    Revision,
    list_skipped_revisions,
    list_skipped_upgrades,
    list_upgraded_containers,
)
from incident_commander.evidence.kube.storage import list_claim_writers
from incident_commander.planning._approval.proof import has_measured_harm
from incident_commander.planning._approval.writes import Source, Write, list_writes, read_template
from incident_commander.planning.replacement.downgrades import describe_volume_upgrade, explain_downgrade
from incident_commander.ports import Object


def explain_unfit_revision(write: Write) -> str | None:
    """Return what the workload's history holds against the pod template that the step restores."""
    restored, history = write.revision, write.situation.revision_history
    templates = [restored.template] if restored else []
    if _restores_recorded_template(write):
        templates += [read_template(write.after), read_template(write.states[0].content)]
    if not templates:
        return None
    subject = f"{f'revision {restored.number}' if restored else 'the earlier pod template'} of {write.step.target}"
    for template in templates:
        if history.was_rolled_back(template):
            how = "withdrawn by a user" if history.was_withdrawn(template) else "rolled back earlier"
            return f"{subject} was {how}, and the plan would bring it back"
        if history.has_failed(template, write.now):
            return f"the pods of {subject} failed when it last ran"
    if _restores_recorded_template(write) and _crosses_rollback(write):
        return f"{subject} was rolled back earlier, and the plan would bring it back"
    known = history.revisions
    for discarded in (known[0], *list_skipped_revisions(known, restored)) if restored else known:
        if history.has_migrated(discarded.template):
            return f"revision {discarded.number} migrated data; check that {subject} can read it"
    return None


def explain_crossed_upgrade(write: Write) -> str | None:
    """Describe a release that the step takes back, and that may have left data which the earlier one cannot read."""
    if not _restores_recorded_template(write):
        return explain_downgrade(write.step, write.situation)
    restored, current, target = _as_revision(write.after), _as_revision(write.before), write.step.target
    if list_upgraded_containers(current, restored) & list_claim_writers(write.situation.target):
        return describe_volume_upgrade(target)
    # Only the current template has pods whose logs could show a migration.
    first, *crossed = (_as_revision(state.content, number) for number, state in enumerate(write.states))
    if list_skipped_upgrades([_as_revision(_get_last_recorded(write)), *crossed], first):
        return f"the plan reverts an earlier release of {target}, which may have migrated data"
    return None


def explain_unproven_revision(plan: Plan, hypothesis: Hypothesis, situations: Mapping[str, Situation]) -> str | None:
    """Describe missing evidence that a restored revision is better than the current one."""
    rollbacks = (write for write in list_writes(plan, situations) if write.source is Source.REVISION)
    return next(filter(None, (_explain_missing_evidence(write, hypothesis) for write in rollbacks)), None)


def _restores_recorded_template(write: Write) -> bool:
    return write.source is Source.JOURNAL and read_template(write.before) != read_template(write.after)


def _get_last_recorded(write: Write) -> Object | None:
    """Return the live object as the journal has it, because redacted values differ from the live ones."""
    return next((version.content for version in write.situation.versions or ()), None)


def _as_revision(workload: Object | None, number: int = 0) -> Revision:
    return Revision(number, "", None, read_template(workload), {})


def _crosses_rollback(write: Write) -> bool:
    """Return True if the step takes back a rollback. Unlike revisions, the journal survives a re-creation."""
    recorded = (version.content for version in reversed(write.situation.versions or ()) if version.content)
    introduced = [identify_template(read_template(content)) for content in recorded]
    restored, *crossed = (identify_template(read_template(state.content)) for state in write.states)
    return any(is_rollback(restored, later, introduced) for later in crossed)


def _explain_missing_evidence(write: Write, hypothesis: Hypothesis) -> str | None:
    step, situation, restored = write.step, write.situation, write.revision
    if restored is None:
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
