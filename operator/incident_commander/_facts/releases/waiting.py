"""Follow a workload's latest change until it has a verdict."""

from collections.abc import Awaitable, Callable
from dataclasses import replace
from datetime import timedelta

from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander._facts.kube.revisions import list_revisions, normalise_template
from incident_commander._facts.kube.rollouts import is_generation_observed
from incident_commander._facts.releases.release import MAX_ANALYSIS, Release, list_releases, list_workload_changes
from incident_commander._facts.releases.verdict import Analysis, Reason, Verdict
from incident_commander._facts.snapshot.evidence import Evidence, build_target_ref
from incident_commander._facts.workloads.health import assess_workload_health

_MAX_RELOAD_DELAY = timedelta(minutes=2)
_MIN_READY_TIME = timedelta(minutes=1)
_UNMEASURED = (Reason.NO_METRICS, Reason.UNRELIABLE_METRICS, Reason.RECORDED)


async def poll_release(
    analyse: Callable[[Release], Awaitable[Analysis]], evidence: Evidence, workload: Object, followed: Release | None
) -> tuple[Release | None, Analysis]:
    """Judge the latest release, or the rollout that the previous poll returned as ``followed``."""
    releases = list_releases(evidence, workload, MAX_ANALYSIS * (2 if followed else 1))
    if followed and followed.replaces_pods:
        # A rollback renumbers revisions, which can remove the followed one from the timeline.
        ended = replace(followed, superseded_at=max(followed.at, releases[-1].at) if releases else evidence.captured_at)
        release = next((release for release in releases if release.key == followed.key), ended)
    elif unstarted := _check_started(evidence, workload):
        return None, unstarted
    elif releases:
        release = releases[-1]
    else:
        message = "no rollout or ConfigMap edit replaced an earlier version in the last 30 minutes"
        return None, Analysis(Verdict.NOT_JUDGED, Reason.NO_RELEASE, message)
    analysis = await analyse(release)
    if analysis.verdict is Verdict.NOT_JUDGED and analysis.reason in _UNMEASURED and _may_still_fail(release, evidence):
        analysis = Analysis(Verdict.PENDING, Reason.ROLLOUT_INCOMPLETE, "its new pods have not stayed ready yet")
    health = assess_workload_health(build_target_ref(workload), evidence.objects, since=release.at)
    if health.failed and analysis.reason in (Reason.ROLLOUT_INCOMPLETE, Reason.NO_METRICS, Reason.UNRELIABLE_METRICS):
        message = "the rollout exceeded its progress deadline"
        analysis = replace(analysis, verdict=Verdict.REGRESSED, reason=Reason.ROLLOUT_INCOMPLETE, message=message)
    return release, analysis


def _may_still_fail(release: Release, evidence: Evidence) -> bool:
    """Return True until the rollout has been complete for a while. A pod without a probe is ready at once."""
    if not release.replaces_pods or release.superseded_at:
        return False
    end = release.completed_at + _MIN_READY_TIME if release.completed_at else release.at + MAX_ANALYSIS
    return evidence.captured_at < end


def _check_started(evidence: Evidence, workload: Object) -> Analysis | None:
    """Report a change that has not started to reach pods. Until it does, the latest release is the previous one."""
    if not _has_current_revision(evidence, workload):
        message = "the rollout is paused" if fields.flag(workload, "spec", "paused") else "the rollout has not started"
        return Analysis(Verdict.PENDING, Reason.ROLLOUT_INCOMPLETE, message)
    for change in list_workload_changes(evidence, workload, MAX_ANALYSIS)[-1:]:
        if not all(edit.effective for edit in change.edits if edit.workloads):
            verdict = Verdict.PENDING if evidence.captured_at < change.at + _MAX_RELOAD_DELAY else Verdict.NOT_JUDGED
            return Analysis(verdict, Reason.NO_RELEASE, f"{change.description}, but no pod has restarted to load it")
    return None


def _has_current_revision(evidence: Evidence, workload: Object) -> bool:
    if not is_generation_observed(workload):
        return False
    if workload["kind"] != "Deployment":
        return True
    # A Deployment that is paused, or is recreating its pods, observes a generation before it creates the ReplicaSet.
    wanted, *newest = (
        (normalise_template(template), fields.strings(template, "metadata", "annotations"))
        for template in (
            fields.mapping(workload, "spec", "template"),
            *(revision.template for revision in list_revisions(workload, evidence.objects)[:1]),
        )
    )
    return wanted in newest
