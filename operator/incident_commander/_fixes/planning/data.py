"""Data-loss checks, which apply regardless of the diagnosis confidence. Pure."""

import re
from collections.abc import Mapping

from incident_commander._facts.kube.revisions import ends_with_restart, list_revisions
from incident_commander._facts.kube.storage import DISPOSABLE_ADVICE
from incident_commander._facts.redaction.trim import iter_annotations
from incident_commander._facts.snapshot.evidence import reference
from incident_commander._facts.workloads.situation import Situation
from incident_commander._fixes.planning.approval.revisions import find_rollback_ban, judge_downgrade
from incident_commander._fixes.planning.approval.writes import Write, list_writes
from incident_commander._fixes.planning.blast_radius import StepImpact, compute_impact
from incident_commander.api.causes import Cause
from incident_commander.api.plan import Plan, Verb
from incident_commander.api.statement import Hypothesis
from incident_commander.errors import Refusal

_RESTART_WARNING = re.compile(
    r"\b(?:do not|don't|never|must not) (?:be )?(?:restart|kill|evict|(?:delete|replace) (?:th\w+ |its )?pods?\b)",
    re.IGNORECASE,
)


def require_data_kept(plan: Plan, hypothesis: Hypothesis, situations: Mapping[str, Situation]) -> None:
    """Raise ``Refusal`` (``DataMigrated``, ``RestartUnwanted``, ``LocalData``) if the plan endangers data."""
    for write in list_writes(plan, situations) if "migrated" in hypothesis.facts else ():
        downgrade = judge_downgrade(write, hypothesis.facts)
        if downgrade and downgrade.is_certain and find_rollback_ban(write):
            raise Refusal("DataMigrated", downgrade.reason)
    workload = situations.get(str(plan.object))
    if "migrated" in hypothesis.facts and not plan.only_asks and _repeats_failed_release(hypothesis, workload):
        raise Refusal("DataMigrated", "a new pod of this release would fail too, and the migration's log would be lost")
    for step in plan.steps:
        if step.verb is not Verb.NONE:
            require_no_data_loss(compute_impact(plan, step, situations[str(step.target)]))


def _repeats_failed_release(hypothesis: Hypothesis, workload: Situation | None) -> bool:
    """Return True if pods fail because of their release, and their replacements would run it unchanged."""
    if hypothesis.facts.get("reason") == "PodOfOldRevision" and workload is not None:
        history = list_revisions(workload.target, workload.related)
        return ends_with_restart(history)
    facts = hypothesis.facts
    return (
        hypothesis.cause is Cause.APP_NOT_ANSWERING and "servedRevision" in facts and "changedSinceStart" not in facts
    )


def explain_data_loss(write: Write) -> str | None:
    """Name a folder whose files the write deletes with a pod, or return None."""
    folder = next(iter(write.impact.replica_data), None)
    return folder and f"replacing the pods deletes the files in {folder}; {DISPOSABLE_ADVICE}"


def require_no_data_loss(impact: StepImpact) -> None:
    """Raise ``Refusal`` (``RestartUnwanted``, ``LocalData``) if a step replaces pods that must keep running."""
    for obj in impact.interrupted:
        for _, key, note in iter_annotations(obj):
            if _RESTART_WARNING.search(note):
                raise Refusal("RestartUnwanted", f"annotation {key} of {reference(obj)} warns against a restart")
    if impact.local_data:
        raise Refusal(
            "LocalData",
            f"{reference(impact.interrupted[0])} keeps data in {impact.local_data[0]}, an emptyDir, which would be"
            f" lost; {DISPOSABLE_ADVICE}",
        )
