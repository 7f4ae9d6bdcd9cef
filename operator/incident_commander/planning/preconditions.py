"""Facts that must hold before a runbook is a candidate. What is not known does not hold."""

from __future__ import annotations

from collections.abc import Callable, Mapping

from incident_commander.actions.action import Situation
from incident_commander.actions.rollback_rollout import pick
from incident_commander.actions.run_job import require_rerunnable
from incident_commander.api.causes import Cause
from incident_commander.api.runbook import Precondition
from incident_commander.api.statement import Hypothesis
from incident_commander.errors import Refusal
from incident_commander.evidence import fields
from incident_commander.evidence.evidence import reference
from incident_commander.evidence.owners import controller, pods_of
from incident_commander.evidence.pods import containers
from incident_commander.evidence.revisions import revisions, served
from incident_commander.evidence.storage import local_data

_Check = Callable[[Hypothesis, Situation], object]


def require(precondition: Precondition, hypothesis: Hypothesis, situation: Situation) -> None:
    """Raises ``Refusal`` with the precondition's name negated as reason when it does not hold."""
    _CHECKS[precondition](hypothesis, situation)


def _previous_healthy(hypothesis: Hypothesis, situation: Situation) -> None:
    """By the diagnosis, which has metrics too; else by what the objects show now."""
    _, previous = pick(situation)
    said, target = hypothesis.facts.get("previousHealthy", "unknown"), situation.target
    known = revisions(target, situation.related)
    shown = served(previous, target, known, pods_of(target, situation.related))
    if said == "false" or shown is False:
        raise Refusal(
            "PreviousRevisionUnhealthy", f"revision {previous.number} of {reference(target)} did not run well"
        )
    if said != "true" and not shown:
        raise Refusal(
            "PreviousRevisionHealthUnknown",
            f"nothing shows that revision {previous.number} of {reference(target)} ran well before",
        )


def _earlier_served(hypothesis: Hypothesis, situation: Situation) -> None:
    if "servedRevision" not in hypothesis.facts:
        raise Refusal(
            "NoRevisionServed",
            f"nothing shows that any earlier revision of {reference(situation.target)} has served; whether pods of one"
            " were ready is asked of kube-state-metrics (kube_pod_status_ready)",
        )


def _recent_rollout(hypothesis: Hypothesis, situation: Situation) -> None:
    if hypothesis.facts.get("recentRollout") != "true":
        said = hypothesis.facts.get("recentRollout", "not known")
        raise Refusal("NoRecentRollout", f"recent rollout of {reference(situation.target)}: {said}")


def _others_healthy(hypothesis: Hypothesis, situation: Situation) -> None:
    if hypothesis.facts.get("otherReplicasHealthy") != "true":
        said = hypothesis.facts.get("otherReplicasHealthy", "not known")
        raise Refusal("OtherReplicasUnhealthy", f"other ready pods of {reference(situation.target)}: {said}")


def _owned(hypothesis: Hypothesis, situation: Situation) -> None:
    if fields.text(situation.target, "kind") == "Pod" and controller(situation.target) is None:
        raise Refusal("NotOwned", f"{reference(situation.target)} has no controller that would bring it back")


def _read_at_start(hypothesis: Hypothesis, situation: Situation) -> None:
    if hypothesis.facts.get("configReadAtStart") != "true":
        said = hypothesis.facts.get("configReadAtStart", "not known")
        raise Refusal("ConfigNoticed", f"pods of {reference(situation.target)} read it only when they start: {said}")


def _require_same_release(hypothesis: Hypothesis, situation: Situation) -> None:
    if "upgradedRelease" not in hypothesis.facts:
        raise Refusal("ConfigUnchanged", f"no Helm upgrade changed a ConfigMap of {reference(situation.target)}")


def _changed_since_start(hypothesis: Hypothesis, situation: Situation) -> None:
    if "changedSinceStart" not in hypothesis.facts:
        raise Refusal(
            "ConfigUnchanged",
            f"pods of {reference(situation.target)} run with the present version of all that they read",
        )


def _files_of_pod(hypothesis: Hypothesis, situation: Situation) -> None:
    """Who reads no logs knows only that there is a place for such files."""
    volumes = fields.items(situation.target, "spec", "template", "spec", "volumes")
    if hypothesis.facts.get("damagedFiles") == "none" or not any("emptyDir" in volume for volume in volumes):
        raise _files_stay(situation)


def _only_scratch(hypothesis: Hypothesis, situation: Situation) -> None:
    """Who reads no logs sees a container that keeps exiting, and knows of no other limit."""
    if kept := local_data(situation.target):
        raise Refusal("FilesMayBeData", f"a pod of {reference(situation.target)} would lose what it has in {kept}")
    if hypothesis.cause is not Cause.CRASH_LOOP and "damagedFiles" not in hypothesis.facts:
        raise _files_stay(situation)


def _files_stay(situation: Situation) -> Refusal:
    return Refusal("FilesStay", f"no files that a new pod of {reference(situation.target)} has afresh are to blame")


def _missed(hypothesis: Hypothesis, situation: Situation) -> None:
    if "plannedWork" in hypothesis.facts:
        raise Refusal("PlannedWork", f"somebody may be at work: {hypothesis.facts['plannedWork']}")
    if "missedBy" not in hypothesis.facts:
        raise Refusal("NotMissed", f"nobody who calls {reference(situation.target)} is seen to suffer")


def _limit_of_process(hypothesis: Hypothesis, situation: Situation) -> None:
    """One that waits for its next start has had new ones."""
    running = (container for pod in pods_of(situation.target, situation.related) for container in containers(pod))
    if hypothesis.facts.get("resource") not in ("openFiles", "threads") or any(one.waiting for one in running):
        raise Refusal("LimitStays", f"a new process of {reference(situation.target)} would meet the same limit")


def _pod_of_old_revision(hypothesis: Hypothesis, situation: Situation) -> None:
    if hypothesis.facts.get("reason") != Precondition.POD_OF_OLD_REVISION:
        raise Refusal("NoPodOfOldRevision", f"{reference(situation.target)} waits for no pod of a former revision")


def _own_pool(hypothesis: Hypothesis, situation: Situation) -> None:
    if "true" not in (hypothesis.facts.get("ownPool"), hypothesis.facts.get("leaks")):
        raise Refusal(
            "NotOneCaller", f"it is not the pool of {reference(situation.target)} alone that is empty: others wait, too"
        )


_CHECKS: Mapping[Precondition, _Check] = {
    Precondition.PREVIOUS_REVISION_EXISTS: lambda _, situation: pick(situation),
    Precondition.PREVIOUS_REVISION_WAS_HEALTHY: _previous_healthy,
    Precondition.EARLIER_REVISION_SERVED: _earlier_served,
    Precondition.RECENT_ROLLOUT: _recent_rollout,
    Precondition.OTHER_REPLICAS_HEALTHY: _others_healthy,
    Precondition.OWNED_BY_CONTROLLER: _owned,
    Precondition.OWN_POOL_EMPTY: _own_pool,
    Precondition.CONFIG_READ_AT_START: _read_at_start,
    Precondition.CONFIG_CHANGED_SINCE_START: _changed_since_start,
    Precondition.CONFIG_IN_SAME_RELEASE: _require_same_release,
    Precondition.FILES_GO_WITH_POD: _files_of_pod,
    Precondition.ONLY_SCRATCH_FILES: _only_scratch,
    Precondition.POD_OF_OLD_REVISION: _pod_of_old_revision,
    Precondition.MISSED_BY_CALLERS: _missed,
    Precondition.LIMIT_OF_PROCESS: _limit_of_process,
    Precondition.RERUN_ALLOWED: lambda _, situation: require_rerunnable(situation.target),
}
