"""Runbook preconditions. A precondition that cannot be evaluated fails."""

from collections.abc import Callable, Mapping
from datetime import timedelta

from incident_commander._facts.kube import fields
from incident_commander._facts.kube.owners import list_pods
from incident_commander._facts.kube.ownership import find_controller
from incident_commander._facts.kube.pods import containers
from incident_commander._facts.kube.storage import local_data
from incident_commander._facts.snapshot.evidence import reference
from incident_commander._facts.workloads.situation import Situation
from incident_commander._fixes.actions.rollback_rollout import select_revisions
from incident_commander._fixes.actions.run_job import require_rerunnable
from incident_commander.api.causes import Cause
from incident_commander.api.runbook import Precondition
from incident_commander.api.statement import Hypothesis
from incident_commander.errors import Refusal

_Check = Callable[[Hypothesis, Situation], object]


def require(precondition: Precondition, hypothesis: Hypothesis, situation: Situation) -> None:
    """Raise ``Refusal``, with a reason specific to the precondition, if it does not hold."""
    _CHECKS[precondition](hypothesis, situation)


def _require_previous_healthy(hypothesis: Hypothesis, situation: Situation) -> None:
    """Require evidence that the previous revision was healthy, from the diagnosis or from the live objects."""
    _, previous = select_revisions(situation)
    diagnosed, target = hypothesis.facts.get("previousHealthy", "unknown"), situation.target
    observed = situation.revision_history.has_served(previous)
    if diagnosed == "false" or observed is False:
        raise Refusal("PreviousRevisionUnhealthy", f"revision {previous.number} of {reference(target)} was unhealthy")
    if diagnosed != "true" and not observed:
        raise Refusal(
            "PreviousRevisionHealthUnknown",
            f"there is no evidence that revision {previous.number} of {reference(target)} was healthy",
        )


def _require_earlier_served(hypothesis: Hypothesis, situation: Situation) -> None:
    """Require evidence in the diagnosis that an earlier revision had ready pods."""
    if "servedRevision" not in hypothesis.facts:
        raise Refusal(
            "NoRevisionServed",
            f"there is no evidence that an earlier revision of {reference(situation.target)} was healthy; this check "
            "uses kube_pod_status_ready from kube-state-metrics",
        )


def _require_recent_rollout(hypothesis: Hypothesis, situation: Situation) -> None:
    if hypothesis.facts.get("recentRollout") != "true":
        value = hypothesis.facts.get("recentRollout", "unknown")
        raise Refusal(
            "NoRecentRollout", f"no recent release of {reference(situation.target)} was found (recentRollout: {value})"
        )


def _require_never_ready(hypothesis: Hypothesis, situation: Situation) -> None:
    """Require that the newest revision has never served."""
    target = situation.target
    history, age = situation.revision_history, hypothesis.facts.get("rolloutAgeSeconds", "")
    since = history.revisions[0].since if history.revisions else None
    diagnosed_at = since + timedelta(seconds=int(age)) if since and age.isdecimal() and len(age) < 10 else None
    if not history.is_unused_at(diagnosed_at):
        raise Refusal("RevisionMayHaveWritten", f"pods of the latest revision of {reference(target)} may have served")


def _require_others_healthy(hypothesis: Hypothesis, situation: Situation) -> None:
    if hypothesis.facts.get("otherReplicasHealthy") != "true":
        value = hypothesis.facts.get("otherReplicasHealthy", "unknown")
        raise Refusal(
            "OtherReplicasUnhealthy",
            f"no other ready pods of {reference(situation.target)} were found (otherReplicasHealthy: {value})",
        )


def _require_controller(hypothesis: Hypothesis, situation: Situation) -> None:
    if fields.text(situation.target, "kind") == "Pod" and find_controller(situation.target) is None:
        raise Refusal("NotOwned", f"{reference(situation.target)} has no controller to recreate it")


def _require_config_read_at_start(hypothesis: Hypothesis, situation: Situation) -> None:
    """Require that the pods read their configuration only at startup, so that a change needs a restart."""
    if hypothesis.facts.get("configReadAtStart") != "true":
        value = hypothesis.facts.get("configReadAtStart", "unknown")
        raise Refusal(
            "ConfigNoticed",
            f"pods of {reference(situation.target)} may reload configuration without a restart (configReadAtStart: "
            f"{value})",
        )


def _require_same_release(hypothesis: Hypothesis, situation: Situation) -> None:
    """Require that the diagnosis found a Helm upgrade that also changed one of the workload's ConfigMaps."""
    if "upgradedRelease" not in hypothesis.facts:
        raise Refusal("ConfigUnchanged", f"no Helm upgrade changed a ConfigMap of {reference(situation.target)}")


def _require_config_changed(hypothesis: Hypothesis, situation: Situation) -> None:
    """Require that the diagnosis found configuration that changed after the pods started."""
    if "changedSinceStart" not in hypothesis.facts:
        raise Refusal(
            "ConfigUnchanged",
            f"pods of {reference(situation.target)} already use the current configuration",
        )


def _require_pod_local_files(hypothesis: Hypothesis, situation: Situation) -> None:
    """Require an emptyDir that could hold the damaged files. Agents without log access can check no more."""
    volumes = fields.items(situation.target, "spec", "template", "spec", "volumes")
    if hypothesis.facts.get("damagedFiles") == "none" or not any("emptyDir" in volume for volume in volumes):
        raise _build_files_refusal(situation)


def _require_only_scratch_files(hypothesis: Hypothesis, situation: Situation) -> None:
    """Require that replacing the pod loses only scratch files. Agents without log access see only a crash loop."""
    if data_path := local_data(situation.target):
        raise Refusal("FilesMayBeData", f"a pod of {reference(situation.target)} would lose its data in {data_path}")
    if hypothesis.cause is not Cause.CRASH_LOOP and "damagedFiles" not in hypothesis.facts:
        raise _build_files_refusal(situation)


def _build_files_refusal(situation: Situation) -> Refusal:
    return Refusal(
        "FilesStay",
        f"the failure is not caused by files that replacing a pod of {reference(situation.target)} would reset",
    )


def _require_affected_callers(hypothesis: Hypothesis, situation: Situation) -> None:
    """Require that a caller of the workload is affected and that there is no sign of planned maintenance."""
    if "plannedWork" in hypothesis.facts:
        raise Refusal("PlannedWork", f"maintenance may be in progress: {hypothesis.facts['plannedWork']}")
    if "missedBy" not in hypothesis.facts:
        raise Refusal("NotMissed", f"no caller of {reference(situation.target)} appears to be affected")


def _require_process_limit(hypothesis: Hypothesis, situation: Situation) -> None:
    """Require a per-process limit that a restart resets. A container in backoff has already been restarted."""
    running = (container for pod in list_pods(situation.target, situation.related) for container in containers(pod))
    if hypothesis.facts.get("resource") not in ("openFiles", "threads") or any(status.waiting for status in running):
        raise Refusal("LimitStays", f"a new process of {reference(situation.target)} would hit the same limit")


def _require_old_revision_pod(hypothesis: Hypothesis, situation: Situation) -> None:
    """Require that the diagnosis found the rollout blocked by a pod of an old revision."""
    if hypothesis.facts.get("reason") != Precondition.POD_OF_OLD_REVISION:
        raise Refusal("NoPodOfOldRevision", f"{reference(situation.target)} is not blocked by a pod of an old revision")


def _require_own_pool_exhausted(hypothesis: Hypothesis, situation: Situation) -> None:
    """Require that the workload exhausted its own connection pool or leaks connections."""
    if "true" not in (hypothesis.facts.get("ownPool"), hypothesis.facts.get("leaks")):
        raise Refusal(
            "NotOneCaller",
            f"the exhaustion is not limited to the connection pool of {reference(situation.target)}; other clients "
            "are also waiting",
        )


_CHECKS: Mapping[Precondition, _Check] = {
    Precondition.PREVIOUS_REVISION_EXISTS: lambda _, situation: select_revisions(situation),
    Precondition.PREVIOUS_REVISION_WAS_HEALTHY: _require_previous_healthy,
    Precondition.EARLIER_REVISION_SERVED: _require_earlier_served,
    Precondition.RECENT_ROLLOUT: _require_recent_rollout,
    Precondition.LATEST_REVISION_NEVER_READY: _require_never_ready,
    Precondition.OTHER_REPLICAS_HEALTHY: _require_others_healthy,
    Precondition.OWNED_BY_CONTROLLER: _require_controller,
    Precondition.OWN_POOL_EMPTY: _require_own_pool_exhausted,
    Precondition.CONFIG_READ_AT_START: _require_config_read_at_start,
    Precondition.CONFIG_CHANGED_SINCE_START: _require_config_changed,
    Precondition.CONFIG_IN_SAME_RELEASE: _require_same_release,
    Precondition.FILES_GO_WITH_POD: _require_pod_local_files,
    Precondition.ONLY_SCRATCH_FILES: _require_only_scratch_files,
    Precondition.POD_OF_OLD_REVISION: _require_old_revision_pod,
    Precondition.MISSED_BY_CALLERS: _require_affected_callers,
    Precondition.LIMIT_OF_PROCESS: _require_process_limit,
    Precondition.RERUN_ALLOWED: lambda _, situation: require_rerunnable(situation.target),
}
