"""Set, review and end pauses of GitOps reconciliation. Every write can be repeated after a crash."""

from collections.abc import Sequence
from contextlib import suppress
from dataclasses import dataclass, replace
from datetime import datetime, timedelta

import structlog

from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander._facts.snapshot.evidence import build_target_ref, reference
from incident_commander._fixes.actions.ownership import get_ownership
from incident_commander._fixes.gitops import pause
from incident_commander._fixes.gitops.culprit import has_changed, has_fix, retains_fault
from incident_commander._fixes.gitops.faults import RENDERED
from incident_commander._fixes.gitops.flux_sources import HELM_CHART
from incident_commander._fixes.gitops.parents import find_parent
from incident_commander._fixes.gitops.pause import Hold
from incident_commander._fixes.gitops.plans import list_git_steps
from incident_commander._fixes.gitops.progress import (
    describe_failure,
    describe_health_check,
    has_current_inputs,
    is_patch_in_sync,
)
from incident_commander._fixes.gitops.reconcilers import iter_reconcilers
from incident_commander._fixes.gitops.source import Source, join_path
from incident_commander._fixes.planning.replacement.gate import StateChange, explain_unsafe_change
from incident_commander._processes.executor.gather import read_incident
from incident_commander._processes.executor.gitops.context import GitContext
from incident_commander._processes.executor.gitops.mitigation import locate_object
from incident_commander.api.meta import TargetRef
from incident_commander.api.names import ANNOTATION_PAUSED_BY, LABEL_PAUSED
from incident_commander.api.plan import Plan
from incident_commander.api.reasons import Reason
from incident_commander.errors import Forbidden, ForgeUnavailable, IncidentCommanderError, Invalid, Refusal

SETTLE_SECONDS = 3.0
"""Time for the GitOps controller to see the pause before it sees the drift."""
MAX_FAILURE_TIME = timedelta(minutes=2)
"""How long a new revision may wait behind a pause because its source cannot be read."""
_RESUME_ADVICE = "if git has the fix, end the pause with the command from kubectl incident pauses"

_log = structlog.get_logger(__name__)


@dataclass(frozen=True, slots=True)
class Review:
    """Whether a hold must end, and at which revision; otherwise, why it needs attention."""

    ends: bool = False
    revision: str = ""
    problem: str = ""
    is_behind: bool = False
    """Whether the branch has commits that the GitOps tool has not fetched."""
    waiting: str = ""
    """The pending GitOps operation, if any."""


async def explain_refusal(git: GitContext, source: Source, plan: Plan) -> str:
    """Return why the source's reconciler cannot be paused, or an empty string. Includes a dry run."""
    return await explain_pause_obstacle(git, source, [step.target for step in list_git_steps(plan)])


async def explain_pause_obstacle(git: GitContext, source: Source, targets: list[TargetRef]) -> str:
    """Return why a patch of the targets would not last, or an empty string. Manual sync needs no pause."""
    reconciler = source.reconciler
    if not source.refresh:
        return f"{reference(reconciler)} is not paused: it is in another cluster"
    if pause.has_manual_sync(reconciler):
        is_syncing = fields.mapping(reconciler, "operation")
        return f"{reference(reconciler)}: {pause.describe_running_sync(reconciler)}" if is_syncing else ""
    now = git.clock.now()
    hold = Hold(incident="", attempt="", since=now, revision="", settings="", objects=targets, workload=targets[0])
    patch = pause.build_holds_patch(reconciler, [hold])
    del patch["metadata"]["resourceVersion"]
    try:
        parent = await find_parent(git.cluster, reconciler, git.settings.argo_namespace)
        objects = [await git.fetch(target) or {} for target in targets]
        if not (obstacle := pause.explain_obstacle(reconciler, parent, objects)):
            result = await git.patch(build_target_ref(reconciler), patch, dry_run=True)
            if not pause.pauses_objects(reconciler) and not pause.is_suspended(result):
                obstacle = "spec.syncPolicy.automated.enabled needs Argo CD 3.1 or later"
    except (Refusal, Forbidden, Invalid) as error:
        obstacle = str(error)
    return obstacle and f"{reference(reconciler)} is not paused: {obstacle}"


def _build_hold(git: GitContext, source: Source, plan: Plan, incident: str, attempt: str) -> Hold:
    return Hold(
        incident=incident,
        attempt=attempt,
        since=git.clock.now(),
        revision=source.revision,
        settings=pause.digest_settings(source.reconciler),
        objects=[step.target for step in list_git_steps(plan)],
        workload=plan.object,
        cause=plan.cause,
        is_unedited=True if plan.repository_change and plan.repository_change.edit_problem else None,
        ends_at_next_revision=plan.repository_change.ends_at_next_revision if plan.repository_change else None,
    )


def _review_unread(source: Source, hold: Hold) -> Review:
    """Judge a source whose content the executor cannot read. An unknown revision may be the one that failed."""
    has_new_settings = pause.digest_settings(source.reconciler) != hold.settings
    if not has_new_settings and (not hold.revision or source.fetched in ("", hold.revision)):
        return Review()
    is_applying = pause.pauses_objects(source.reconciler) and source.revision != source.fetched
    if is_applying or not has_current_inputs(source):
        return Review(problem=describe_failure(source), is_behind=True, waiting=describe_health_check(source))
    if has_new_settings or hold.ends_at_next_revision:
        return Review(ends=True, revision=source.fetched or hold.revision)
    return Review(problem=f"revision {source.fetched[:7]} may be for another workload; {_RESUME_ADVICE}")


class Pauses:
    """The holds of all attempts. Methods raise ``ClusterError``, including ``Conflict``; the caller retries."""

    def __init__(self, git: GitContext) -> None:
        self._git = git
        self._reviews: dict[str, tuple[str, Review]] = {}
        """Per attempt, the last revision that was read, and the result."""
        self._failing_since: dict[str, datetime] = {}

    async def find(self, ref: TargetRef, attempt: str) -> tuple[Object, Hold] | None:
        """Return a reconciler and the attempt's hold on it, or None if either is gone."""
        reconciler = await self._git.fetch(ref) or {}
        return next(((reconciler, hold) for hold in pause.read_holds(reconciler) if hold.attempt == attempt), None)

    async def acquire(
        self, ref: TargetRef, plan: Plan, incident: str, attempt: str, fixed_fields: Sequence[str] = ()
    ) -> None:
        """Pause reconciliation of the plan's objects. Raises ``Refusal`` if that is no longer safe."""
        git = self._git
        source = await locate_object(git, list_git_steps(plan)[0].target)
        if reference(source.reconciler) != str(ref):
            raise Refusal(Reason.PLAN_STALE, f"{ref} no longer manages {plan.object}")
        if pause.has_manual_sync(source.reconciler):
            raise Refusal(Reason.PLAN_STALE, f"a user has just turned off the automated sync of {ref}")
        if refusal := await explain_refusal(git, source, plan):
            raise Refusal(Reason.PLAN_STALE, refusal)
        hold, holds = _build_hold(git, source, plan, incident, attempt), pause.read_holds(source.reconciler)
        if all(other.attempt != attempt for other in holds):
            hold = hold.model_copy(update={"fixed_fields": list(fixed_fields)})
            await git.patch(ref, pause.build_holds_patch(source.reconciler, [*holds, hold]))
            _log.info("Paused reconciliation", incident=incident, reconciler=str(ref))
        for target in hold.objects if pause.pauses_objects(source.reconciler) else ():
            await git.patch(target, pause.build_skip_patch(incident))
        await git.clock.sleep(SETTLE_SECONDS)
        held = await self.find(ref, attempt)
        if obstacle := pause.explain_obstacle(held[0], None) if held else "another client removed the pause":
            raise Refusal(Reason.PLAN_STALE, f"{ref} could not be paused: {obstacle}")

    async def release(self, ref: TargetRef, attempt: str) -> None:
        """Remove an attempt's hold. Its record goes last, so that a crash leaves no unrecorded pause."""
        git = self._git
        if (held := await self.find(ref, attempt)) is None:
            return
        reconciler, hold = held
        if pause.pauses_objects(reconciler):
            for obj in await self._read_objects(hold.objects):
                # A hold is only an annotation, so it may name another team's object.
                is_own = get_ownership(obj).name == f"{ref.namespace}/{ref.name}"
                if is_own and fields.text(obj, "metadata", "annotations", ANNOTATION_PAUSED_BY) == hold.incident:
                    await git.patch(build_target_ref(obj), pause.build_skip_patch(None))
        remaining = [other for other in pause.read_holds(reconciler) if other != hold]
        await git.patch(ref, pause.build_holds_patch(reconciler, remaining))
        _log.info("Ended a pause", incident=hold.incident, reconciler=str(ref), remaining=len(remaining))
        self._reviews.pop(attempt, None)
        self._failing_since.pop(attempt, None)
        if pause.pauses_objects(reconciler):  # It has already skipped the objects at this revision.
            with suppress(Refusal):
                await git.refresh(await locate_object(git, hold.objects[0]))

    async def review(self, reconciler: Object, hold: Hold, merge_commit: str = "") -> Review:
        """Decide whether a hold must end. Time alone never ends one, because that would redeploy the fault."""
        now = self._git.clock.now()
        try:
            review = await self._compare_revisions(reconciler, hold, merge_commit)
            self._failing_since.pop(hold.attempt, None)
        except (ForgeUnavailable, Refusal, Forbidden, Invalid) as error:
            is_lasting = now - self._failing_since.setdefault(hold.attempt, now) >= MAX_FAILURE_TIME
            problem = f"new revisions cannot be checked ({error}); {_RESUME_ADVICE}"
            review = Review(problem=problem if is_lasting else "")
        if not review.problem and now - hold.since >= self._git.settings.max_pause:
            return replace(review, problem="the pause has exceeded its time limit")
        return review

    async def _compare_revisions(self, reconciler: Object, hold: Hold, merge_commit: str) -> Review:
        objects = await self._read_objects(hold.objects)
        by_object = pause.pauses_objects(reconciler)
        if not objects or not (any(map(pause.is_skipped, objects)) if by_object else pause.is_suspended(reconciler)):
            return Review(ends=True)
        source = await locate_object(self._git, build_target_ref(objects[0]))
        if reference(source.reconciler) != reference(reconciler):
            raise Refusal("SourceAmbiguous", f"{reference(source.reconciler)} now manages {reference(objects[0])}")
        is_new = source.fetched not in ("", hold.revision)
        if hold.is_unedited and is_new and is_patch_in_sync(source.reconciler, objects):
            review = Review(ends=True, revision=source.fetched)
        elif not self._git.is_listed(hold.workload.namespace, source.url):
            return _review_unread(source, hold)
        elif source.is_pinned and source.parent is None:
            return Review(problem=f"its source has changed and cannot be checked; {_RESUME_ADVICE}" if is_new else "")
        else:
            review = await self._review_fetched(source, hold, merge_commit)
        if review.ends:
            return await self._await_inputs(source, hold) or review
        blocked = pause.list_blocked_objects(source.reconciler) if source.fetched != hold.revision else []
        if source.fetched and pause.digest_settings(reconciler) != hold.settings:
            blocked.append(reference(reconciler))
        problem = f"a change to {', '.join(blocked[:3])} is waiting behind the pause" if blocked else ""
        problem = "; ".join(filter(None, (review.problem, problem)))
        is_behind = await self._refresh_if_behind(source, hold) or review.is_behind
        return Review(problem=problem, is_behind=is_behind, waiting=describe_health_check(source) if is_behind else "")

    async def _await_inputs(self, source: Source, hold: Hold) -> Review | None:
        """Return the wait for a fix that is in git, but not yet in what the live reconciler would deploy."""
        waiting = f"revision {source.fetched[:7]} has the fix, but has not reached {reference(source.reconciler)}"
        if not has_current_inputs(source):
            failure = describe_failure(source)
            return Review(problem=failure and f"{waiting}: {failure}", is_behind=True, waiting=waiting)
        release = source.reconciler
        if not self._git.is_listed(hold.workload.namespace, source.url):
            return None
        if source.chart_path is None or not source.is_pinned or pause.digest_settings(release) != hold.settings:
            return None
        # The fix may be in a chart that Flux packages again only for a new version.
        forge = self._git.connect(hold.workload.namespace, source.url)
        # Rendering has already ignored any change to a chart whose version is the same.
        is_rendered = any(fault.startswith(RENDERED) for fault in hold.fixed_fields)
        path = join_path(source.chart_path, "Chart.yaml") if is_rendered else source.chart_path
        commits = await forge.list_commits(source.fetched, path, 1)
        if not commits or await forge.contains(hold.revision, commits[0].sha):
            return None
        name = f"{HELM_CHART.kind}/{fields.text(release, 'status', 'helmChart')}"
        chart = next((c for c in await self._git.cluster.list(HELM_CHART) if reference(c) == name), {})
        faulty = fields.text(release, "status", "lastAttemptedRevision")
        if fields.text(chart, "status", "artifact", "revision") in ("", faulty):
            return Review(problem=f"{waiting}: Flux packages the chart only for a new version in Chart.yaml")
        return None

    async def sweep(self) -> dict[str, int]:
        """Follow the holds whose Incident was deleted, and count all holds by state."""
        git, counts = self._git, {"Active": 0, "Overdue": 0, "Orphaned": 0}
        async for reconciler in iter_reconcilers(git.cluster, LABEL_PAUSED):
            for hold in pause.read_holds(reconciler):
                state = "Overdue" if git.clock.now() - hold.since >= git.settings.max_pause else "Active"
                try:
                    namespace, _, name = hold.incident.partition("/")
                    if pause.is_orphaned(hold, await read_incident(git.cluster, namespace, name)):
                        state = "Orphaned"
                        if (await self.review(reconciler, hold)).ends:
                            await self.release(build_target_ref(reconciler), hold.attempt)
                except IncidentCommanderError as error:
                    _log.warning("Cannot review a pause", reconciler=reference(reconciler), error=str(error))
                counts[state] += 1
        return counts

    async def _read_objects(self, refs: list[TargetRef]) -> list[Object]:
        return [obj for ref in {str(ref): ref for ref in refs}.values() if (obj := await self._git.fetch(ref))]

    async def _review_fetched(self, source: Source, hold: Hold, merge_commit: str) -> Review:
        """Review the revision that the tool would deploy, reading each one only once."""
        if source.fetched in ("", hold.revision):
            return Review()
        if pause.pauses_objects(source.reconciler) and source.revision != source.fetched:
            return Review(is_behind=True)  # Flux may still be applying the faulty revision.
        key, review = self._reviews.get(hold.attempt, ("", Review()))
        if key != source.fetched + merge_commit:
            review = await self._read_fetched(source, hold, merge_commit)
            self._reviews[hold.attempt] = source.fetched + merge_commit, review
        return review

    async def _read_fetched(self, source: Source, hold: Hold, merge_commit: str) -> Review:
        """Judge the revision by its content, because a later commit may have reverted the merge."""
        namespace = hold.workload.namespace
        forge = self._git.connect(namespace, source.url)
        objects = await self._read_objects([r for r in (*hold.objects, hold.workload) if r.namespace == namespace])
        is_merged = bool(merge_commit) and await forge.contains(source.fetched, merge_commit)
        is_faulty = await retains_fault(forge, source, objects, hold, is_merged=is_merged, tools=self._git.tools)
        refusal = explain_unsafe_change(StateChange(failed_state="the values that failed" if is_faulty else ""))
        if not refusal:
            return Review(ends=True, revision=source.fetched)
        revision = f"revision {source.fetched[:7]}"
        if is_merged:
            return Review(problem=f"the fix was merged, but {revision} has the fault again")
        if await has_fix(forge, source, objects, hold, tools=self._git.tools):
            advice = "if it fixes them, end the pause with the command from kubectl incident pauses"
            return Review(problem=f"{revision} is not deployed because {refusal} ({advice})")
        for obj in await self._read_objects(hold.objects):
            if await has_changed(forge, source, obj, hold.revision, source.fetched, tools=self._git.tools):
                return Review(problem=f"{revision} may change {reference(obj)}, but does not appear to fix it")
        return Review()

    async def _refresh_if_behind(self, source: Source, hold: Hold) -> bool:
        with suppress(ForgeUnavailable):  # The tool also polls.
            forge = self._git.connect(hold.workload.namespace, source.url)
            if await forge.get_head(source.branch or await forge.get_default_branch()) != source.fetched:
                await self._git.refresh(source)
                return True
        return False
