"""Mode Auto moves only from a revision that failed to one that served and was not rolled back. Pure."""

from collections.abc import Mapping
from contextlib import suppress

from incident_commander._facts.kube import pods
from incident_commander._facts.kube.revisions import Revision, list_skipped_upgrades, list_upgraded_containers
from incident_commander._facts.kube.revisions_order import identify_template, is_rollback
from incident_commander._facts.kube.rollouts import desired_pods
from incident_commander._facts.logs.lexicon import get_phrases
from incident_commander._facts.redaction.trim import iter_annotations
from incident_commander._facts.workloads.situation import Situation
from incident_commander._fixes.actions.patch.effects import only_resizes
from incident_commander._fixes.planning.approval.proof import has_measured_harm
from incident_commander._fixes.planning.approval.writes import Source, Write, list_writes, read_template
from incident_commander._fixes.planning.replacement.downgrades import (
    Direction,
    Downgrade,
    Transition,
    as_revision,
    explain_crossed_migration,
    find_downgrade,
    omit_lost_log,
)
from incident_commander.api import kinds
from incident_commander.api.plan import Plan
from incident_commander.api.statement import Hypothesis
from incident_commander.errors import Refusal

_ROLLBACK_BAN = get_phrases("NoWayBack")


def explain_unfit_revision(write: Write) -> str | None:
    """Return what the workload's history holds against the pod template that the step restores."""
    restored, history = write.revision, write.situation.revision_history
    # The history ignores checksums. It would hold a bad Secret's failure against the revision before it.
    is_same = restored and identify_template(restored.template) == identify_template(read_template(write.before))
    templates = [restored.template] if restored and not (is_same and write.step.delegation) else []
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
    return None


def explain_observed_migration(plan: Plan, hypothesis: Hypothesis, situations: Mapping[str, Situation]) -> str | None:
    """Quote a migration that the diagnosis observed, if a step of the plan may go back behind it."""
    if not (quote := hypothesis.facts.get("migrated")):
        return None
    writes = list_writes(plan, situations)
    transitions = filter(None, map(_build_transition, writes))
    if crossing := next((t for t in transitions if t.direction is not Direction.ONWARD), None):
        return (downgrade := find_downgrade(crossing, {"migrated": quote})) and downgrade.reason
    if any(map(_reverts_config_map, writes)):
        return f"the pods have migrated data, which the earlier configuration may not fit: {quote}"
    return None


def explain_recorded_migration(write: Write) -> str | None:
    """Name a revision that the step leaves behind, and that the journals recorded to have migrated data."""
    return explain_crossed_migration(transition) if (transition := _build_transition(write)) else None


def explain_possible_migration(plan: Plan, hypothesis: Hypothesis, situations: Mapping[str, Situation]) -> str | None:
    """Describe a sign that a reverted release changed data, although no migration was observed."""
    for write in list_writes(plan, situations) if "migrated" not in hypothesis.facts else ():
        facts = hypothesis.facts if list_replaced_images(write) else omit_lost_log(hypothesis.facts)
        with suppress(Refusal):
            if not explain_recorded_migration(write) and (downgrade := judge_downgrade(write, facts)):
                return downgrade.reason
    return None


def _reverts_config_map(write: Write) -> bool:
    return write.source is not None and write.step.target.kind == kinds.CONFIG_MAP.kind


def list_replaced_images(write: Write) -> set[str]:
    """Return the names of the containers whose image the step replaces or removes."""
    if write.before is None or write.after is None:
        return set()
    return list_upgraded_containers(*(as_revision(read_template(obj)) for obj in (write.before, write.after)))


def judge_downgrade(write: Write, facts: Mapping[str, str] | None = None) -> Downgrade | None:
    """Judge the step's change of a pod template, if it makes one. Other resources run the same code and settings."""
    transition = _build_transition(write)
    return find_downgrade(transition, facts) if transition else None


def restores_older_image(write: Write) -> bool:
    """Return True if the step may return to an older image."""
    if not list_replaced_images(write) or (transition := _build_transition(write)) is None:
        return False
    return transition.direction is not Direction.ONWARD


def find_rollback_ban(write: Write) -> str | None:
    """Return an annotation of the workload, or of a revision that the step skips, that forbids a rollback."""
    skipped = (
        list_skipped_upgrades(write.situation.revision_history.revisions, write.revision) if write.revision else ()
    )
    for source in (write.situation.target, *(revision.source for revision in skipped)):
        for _, key, note in iter_annotations(source):
            if _ROLLBACK_BAN.search(note):
                return key
    return None


def _build_transition(write: Write) -> Transition | None:
    step, is_recorded = write.step, _restores_recorded_template(write)
    if not (step.changes_pod_template or is_recorded) or only_resizes(step):
        return None
    return Transition(
        step.target,
        write.situation.revision_history,
        read_template(write.before),
        read_template(write.after),
        has_run=write.source is not None,
        restored=write.revision,
        recorded_upgrades=_list_recorded_upgrades(write) if is_recorded else None,
    )


def explain_unproven_revision(plan: Plan, hypothesis: Hypothesis, situations: Mapping[str, Situation]) -> str | None:
    """Describe missing evidence that a restored revision is better than the current one."""
    rollbacks = (write for write in list_writes(plan, situations) if write.source is Source.REVISION)
    return next(filter(None, (_explain_missing_evidence(write, hypothesis) for write in rollbacks)), None)


def _restores_recorded_template(write: Write) -> bool:
    return write.source is Source.JOURNAL and read_template(write.before) != read_template(write.after)


def _list_recorded_upgrades(write: Write) -> list[Revision]:
    """Return the releases that a restore crosses before the current one, whose pods and logs are gone.

    The current one is taken from the journal too, because redacted values differ from the live ones.
    """
    latest = next((version.content for version in write.situation.versions or ()), None)
    first, *crossed = (as_revision(read_template(state.content), n) for n, state in enumerate(write.states))
    return list_skipped_upgrades([as_revision(read_template(latest)), *crossed], first)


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
