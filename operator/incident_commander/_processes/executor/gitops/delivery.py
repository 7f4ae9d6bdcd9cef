"""Execute a plan that goes through git, and follow its pull request and pause, which can outlast the Incident.

The request and the patch are independent: the failure of one never prevents the other.
"""

from contextlib import suppress
from datetime import timedelta

from incident_commander._fixes.actions.json_patch import already_applied
from incident_commander._fixes.gitops.change import RepositoryChange
from incident_commander._fixes.gitops.faults import identify_faults
from incident_commander._fixes.gitops.pause import has_manual_sync
from incident_commander._fixes.gitops.plans import list_git_steps
from incident_commander._fixes.gitops.progress import explain_running_write
from incident_commander._fixes.gitops.source import Source
from incident_commander._fixes.gitops.wording import get_change, is_undone_as_harmful
from incident_commander._fixes.guards.claim import require_unclaimed
from incident_commander._processes.executor import journal, record
from incident_commander._processes.executor.check import Cleared, GuardDeferred
from incident_commander._processes.executor.clearance import Clearance
from incident_commander._processes.executor.gitops.context import GitContext
from incident_commander._processes.executor.gitops.mitigation import (
    explain_denied_patch,
    explain_missing_references,
    limit_repository_read,
    locate_plan,
)
from incident_commander._processes.executor.gitops.pauses import Pauses, Review, explain_refusal
from incident_commander._processes.executor.gitops.requests import Requests
from incident_commander._processes.executor.step_writer import StepWriter
from incident_commander.api.gitops import FORGE_UNAVAILABLE, Delivery, Pause, PullRequestRecord, PullRequestState
from incident_commander.api.incident import Attempt, Incident, Phase, StepOutcome
from incident_commander.api.plan import Plan
from incident_commander.api.reasons import Reason
from incident_commander.errors import ForgeRefused, ForgeUnavailable, Refusal

SYNC_POLL_SECONDS, POLL_SECONDS, SLOW_POLL_SECONDS = 5.0, 15.0, 60.0
SLOW_POLL_AFTER = timedelta(minutes=30)
"""Requests that stay open for hours must not use up the forge's rate limit."""
_MAX_PATCH_DELAY = timedelta(seconds=330)
"""How long a patch waits for a running reconciliation. Helm's default timeout is five minutes."""


class GitDelivery:
    """The git side of attempts. The caller holds the Incident's lock and retries after a ``ClusterError``."""

    def __init__(self, git: GitContext, clearance: Clearance, writer: StepWriter) -> None:
        self._git = git
        self._clearance = clearance
        self._writer = writer
        self._requests = Requests(git)
        self.pauses = Pauses(git)

    async def start(self, incident: Incident, plan: Plan, attempt: Attempt, cleared: Cleared | None) -> float | None:
        """Open the pull request, and for a mitigation also pause and patch. Return the requeue delay in seconds."""
        if attempt.is_mitigation:
            return await self._mitigate(incident, plan, attempt, cleared)
        try:
            change = await self._requests.recompute(incident, attempt)
            await self._clear(incident, plan)
            opened = await self._requests.open(incident, attempt, change)
            await self._store(incident, opened.model_copy(update={"reason": "", "message": ""}))
        except ForgeUnavailable as error:
            return await self._wait(incident, attempt, FORGE_UNAVAILABLE, str(error), error.retry_after)
        except Refusal as refusal:
            await self._writer.settle(incident, attempt, refusal)
        return None

    async def _mitigate(
        self, incident: Incident, plan: Plan, attempt: Attempt, cleared: Cleared | None
    ) -> float | None:
        first = attempt.steps[plan.steps.index(list_git_steps(plan)[0])]
        needs_pause = attempt.pause and await self.pauses.find(attempt.pause.reconciler, attempt.id) is None
        is_applied = not needs_pause and already_applied(first, await self._git.fetch(first.target) or {})
        is_written, change = attempt.has_drift or is_applied, None
        try:
            if not (is_written or attempt.pull_request or attempt.request_problem):
                attempt, change = await self._open_first(incident, plan, attempt)
                incident = await self._store(incident, attempt)
        except Refusal as refusal:
            await self._writer.settle(incident, attempt, refusal)
            return None
        try:
            if running := await self._prepare_patch(incident, plan, attempt, change):
                return await self._wait(incident, attempt, "ReconciliationRunning", running)
        except Refusal as refusal:
            if is_written or not (attempt.pull_request or attempt.request_problem):
                await self._writer.settle(incident, attempt, refusal)
                return None
            if attempt.pause is not None:
                await self.pauses.release(attempt.pause.reconciler, attempt.id)
            await self._store(incident, _without_patch(attempt, str(refusal)))
            return 0.0
        return await self._writer.execute(incident, plan, attempt, cleared)

    async def _open_first(
        self, incident: Incident, plan: Plan, attempt: Attempt
    ) -> tuple[Attempt, RepositoryChange | None]:
        """Open a mitigation's request, or record why it is opened later. Only an unauthorised plan is refused."""
        change, problem = None, None
        try:
            if _has_edit(incident, attempt):
                async with limit_repository_read():
                    attempt = await self._requests.poll(incident, attempt)
                    change = await self._requests.recompute(incident, attempt)
        except (ForgeUnavailable, Refusal) as error:
            if isinstance(error, Refusal) and error.reason == Reason.PLAN_STALE and attempt.pull_request is None:
                raise
            problem = str(error)[:512]
        if attempt.pull_request is None:
            await self._clear(incident, plan)
            try:
                attempt = await self._requests.open(incident, attempt, change) if change else attempt
            except (ForgeUnavailable, Refusal) as error:
                problem = str(error)[:512]
        return attempt.model_copy(update={"request_problem": problem}), change

    async def _prepare_patch(
        self, incident: Incident, plan: Plan, attempt: Attempt, change: RepositoryChange | None
    ) -> str:
        """Pause, and return the reconciliation that the patch waits for, if any. Raises ``Refusal`` if it is unsafe."""
        git, namespace, steps = self._git, incident.metadata.namespace, list_git_steps(plan)
        if attempt.pull_request is not None and attempt.open_request is None:
            raise Refusal(Reason.PLAN_STALE, f"the pull request was {attempt.pull_request.state.lower()} first")
        if denial := await explain_denied_patch(git, plan):
            raise Refusal("DryRunRefused", denial)
        source = await locate_plan(git, namespace, plan)
        objects = [await git.fetch(step.target) or {} for step in steps]
        if attempt.pause is not None:
            faults: list[str] = []
            if await self.pauses.find(attempt.pause.reconciler, attempt.id) is None:
                # Helm may roll back by itself, and ending a pause would then retry the faulty upgrade.
                if running := self._await_reconciliation(attempt, source):
                    return running
                with suppress(ForgeUnavailable, Refusal):
                    if change is None and attempt.pull_request:
                        async with limit_repository_read():
                            change = await self._requests.recompute(incident, attempt)
                await self._clear(incident, plan)
                faults += change.fixed_fields if change else identify_faults(list(zip(steps, objects, strict=True)))
            await self.pauses.acquire(attempt.pause.reconciler, plan, incident.key, attempt.id, faults)
            source = await locate_plan(git, namespace, plan)
        elif not has_manual_sync(source.reconciler):
            raise Refusal(Reason.PLAN_STALE, "automated sync was turned on, and would revert the patch")
        elif obstacle := await explain_refusal(git, source, plan):
            raise Refusal(Reason.PLAN_STALE, obstacle)
        if missing := await explain_missing_references(git, source, plan):
            raise Refusal(Reason.PLAN_STALE, missing)
        return self._await_reconciliation(attempt, source)

    def _await_reconciliation(self, attempt: Attempt, source: Source) -> str:
        running = explain_running_write(source.reconciler)
        if running and self._git.clock.now() - attempt.started_at > _MAX_PATCH_DELAY:
            raise Refusal("ReconciliationRunning", running)
        return running

    async def _clear(self, incident: Incident, plan: Plan) -> None:
        """Evaluate the guards, immediately before a request is opened or a pause is set."""
        try:
            for step in list_git_steps(plan):
                await self._clearance.clear_step(incident, plan, step, is_for_git=True)
        except GuardDeferred as deferral:
            raise Refusal(deferral.reason, str(deferral)) from deferral
        require_unclaimed((await self._writer.require_active_attempt(incident)).spec.claim)

    async def await_deployment(self, incident: Incident, attempt: Attempt) -> float | None:
        """Advance an attempt whose pull request exists. Return None if it has none, or once the merge is deployed."""
        request, plan = attempt.pull_request, incident.status.plan
        if attempt.is_mitigation or record.is_deployed(attempt) or plan is None:
            return None
        try:
            if request is None:
                if (attempt := await self._requests.poll(incident, attempt)).pull_request is None:
                    return None
            elif request.state is not PullRequestState.MERGED:
                return POLL_SECONDS
            elif wait := await self._requests.check_sync(incident, attempt, request):
                return await self._wait(incident, attempt, *wait)
            else:
                merged = {"outcome": StepOutcome.APPLIED, "reason": "Merged", "finished_at": self._git.clock.now()}
                for index in map(plan.steps.index, list_git_steps(plan)):
                    attempt = record.with_step(attempt, index, **merged)
        except (ForgeUnavailable, ForgeRefused) as error:
            delay = error.retry_after if isinstance(error, ForgeUnavailable) else 0
            return await self._wait(incident, attempt, FORGE_UNAVAILABLE, str(error), delay)
        except Refusal as refusal:
            await self._writer.settle(incident, attempt, refusal)
            return 0.0
        await self._store(incident, attempt)
        return 0.0

    async def follow(self, incident: Incident) -> float | None:
        """Update the last attempt's pull request and pause, and return the seconds until the next poll."""
        attempt, problem = incident.status.execution.attempts[-1], ""
        age = self._git.clock.now() - attempt.started_at
        delay = SLOW_POLL_SECONDS if age > SLOW_POLL_AFTER else POLL_SECONDS
        try:
            attempt = self._end_if_obsolete(incident, await self._follow_request(incident, attempt))
        except (ForgeUnavailable, Refusal) as error:
            if isinstance(error, ForgeUnavailable):
                delay = max(delay, min(error.retry_after, 5 * SLOW_POLL_SECONDS))
            else:
                attempt, delay = self._end_if_obsolete(incident, attempt), SLOW_POLL_SECONDS
            # A single rejected read does not page.
            if isinstance(error, Refusal) and (attempt.request_problem or not attempt.open_request):
                problem = f"the pull request failed: {error}"
            is_retried = attempt.open_request or attempt.active_pause or age < self._git.settings.max_pause
            if attempt.open_request or attempt.request_problem:
                text = (attempt.request_problem or str(error)[:512]) if is_retried else None
                attempt = attempt.model_copy(update={"request_problem": text})
        incident = await self._store(incident, attempt)
        if attempt.outcome not in (StepOutcome.INTENDED, StepOutcome.UNDOING):
            if attempt.active_pause:
                incident, attempt = await self._follow_pause(incident, attempt, attempt.active_pause, problem)
            if attempt.pull_request and not attempt.active_pause:
                attempt = await self._follow_sync(incident, attempt, attempt.pull_request)
        incident = await self._store(incident, attempt)
        if not _explain_withdrawal(incident, attempt):
            await self._store(incident, await self._requests.update(incident, attempt))
        return delay if attempt.needs_follow_up else None

    async def _follow_request(self, incident: Incident, attempt: Attempt) -> Attempt:
        """Open, poll or withdraw the pull request."""
        requests, withdrawal = self._requests, _explain_withdrawal(incident, attempt)
        if request := attempt.open_request:
            revision = attempt.pause.revision if attempt.pause else ""
            status = incident.status
            has_recovered = status.phase in (Phase.RESOLVED, Phase.CLOSED) or (
                status.problem and status.problem.recovered_at
            )
            if not revision and (withdrawal or (attempt.is_mitigation and has_recovered and not attempt.active_pause)):
                revision = await requests.find_replacement(incident, attempt)
            if reason := f"it was superseded by {revision}" if revision else withdrawal:
                return await requests.withdraw(incident, attempt, request.number, reason)
            return await requests.poll(incident, attempt)
        is_starting = attempt.outcome is StepOutcome.INTENDED and incident.status.phase is Phase.EXECUTING
        if attempt.pull_request is not None or is_starting or not _has_edit(incident, attempt):
            return attempt
        attempt = await requests.poll(incident, attempt)
        was_patched = attempt.is_mitigation and (attempt.has_drift or attempt.outcome is StepOutcome.UNDONE)
        if attempt.pull_request is None and was_patched and not withdrawal:
            return await requests.open(incident, attempt, await requests.recompute(incident, attempt))
        return attempt.model_copy(update={"request_problem": None})

    def _end_if_obsolete(self, incident: Incident, attempt: Attempt) -> Attempt:
        """Finish an attempt that waits only for a merge, if that will not come or is no longer needed."""
        request, phase = attempt.pull_request, incident.status.phase
        if attempt.is_mitigation or attempt.outcome is not StepOutcome.INTENDED:
            return attempt
        if request is not None and request.state is PullRequestState.CLOSED:
            return self._abandon(attempt, Reason.REJECTED, f"{request.url} was closed without a merge")
        if _explain_withdrawal(incident, attempt) or (phase is Phase.ESCALATED and not attempt.open_request):
            return self._abandon(attempt, "NotWritten", "the Incident ended first")
        return attempt

    async def _follow_sync(self, incident: Incident, attempt: Attempt, request: PullRequestRecord) -> Attempt:
        """Record when a mitigation's merged request is deployed, so that an escalated Incident is verified again."""
        if request.syncing_since is None:
            return attempt
        now, deployed_at = self._git.clock.now(), None
        with suppress(ForgeUnavailable, Refusal):
            deployed_at = None if await self._requests.check_sync(incident, attempt, request) else now
        if deployed_at or now - request.syncing_since > self._git.settings.max_pause:
            request = request.model_copy(update={"syncing_since": None, "deployed_at": deployed_at})
        return attempt.model_copy(update={"pull_request": request})

    async def _follow_pause(
        self, incident: Incident, attempt: Attempt, pause: Pause, problem: str
    ) -> tuple[Incident, Attempt]:
        """End the pause if the cluster no longer needs it; otherwise note whether it needs attention."""
        request, held = attempt.pull_request, await self.pauses.find(pause.reconciler, attempt.id)
        if held is None or pause.revision or not attempt.has_drift:
            review = Review(ends=True, revision=pause.revision)
        else:
            review = await self.pauses.review(*held, request.merge_commit if request else "")
        pause = pause.model_copy(update={"revision": review.revision[:256], "waiting": review.waiting[:1024] or None})
        if review.ends:
            incident = await self._store(incident, attempt.model_copy(update={"pause": pause}))
            await self.pauses.release(pause.reconciler, attempt.id)
            pause = pause.model_copy(update={"ended_at": self._git.clock.now(), "problem": ""})
        else:
            if review.is_behind and not pause.problem:
                problem = ""  # The commit that prevents the request may be about to end the pause.
            if request is not None and request.state is PullRequestState.CLOSED:
                problem = f"{request.url} was closed without a merge"
            pause = pause.model_copy(update={"problem": "; ".join(filter(None, (problem, review.problem)))[:1024]})
        return incident, attempt.model_copy(update={"pause": pause})

    def _abandon(self, attempt: Attempt, reason: str, message: str) -> Attempt:
        now = self._git.clock.now()
        refused = {"outcome": StepOutcome.REFUSED, "reason": str(reason), "message": message[:1024], "finished_at": now}
        for index, step in enumerate(attempt.steps):
            if step.outcome is StepOutcome.INTENDED:
                attempt = record.with_step(attempt, index, **refused)
        return record.conclude(attempt, now)

    async def _wait(self, incident: Incident, attempt: Attempt, reason: str, message: str, delay: float = 0) -> float:
        if attempt.reason != reason or reason != FORGE_UNAVAILABLE:
            await self._store(incident, attempt.model_copy(update={"reason": reason, "message": message[:1024]}))
        return max(SYNC_POLL_SECONDS, delay)

    async def _store(self, incident: Incident, attempt: Attempt) -> Incident:
        execution = incident.status.execution
        if attempt in execution.attempts:
            return incident
        return await journal.store_outcome(self._git.cluster, incident, record.with_attempt(execution, attempt))


def _has_edit(incident: Incident, attempt: Attempt) -> bool:
    return (change := get_change(incident, attempt)) is None or change.edit_problem is None


def _without_patch(attempt: Attempt, problem: str) -> Attempt:
    """Return a mitigation that has written nothing as an attempt that waits for its pull request."""
    request = attempt.pull_request and attempt.pull_request.model_copy(update={"syncing_since": None})
    update = {"delivery": Delivery.PULL_REQUEST, "pull_request": request, "patch_problem": problem[:1024]}
    return attempt.model_copy(update={**update, "pause": None, "request_problem": None, "reason": "", "message": ""})


def _explain_withdrawal(incident: Incident, attempt: Attempt) -> str:
    """Return why the attempt's request is no longer wanted, or an empty string. An escalation is no reason."""
    status = incident.status
    if attempt.pause is not None and attempt.pause.revision:
        return "a newer commit has replaced the fix"
    if attempt.is_mitigation and attempt.has_drift:
        return ""
    if is_undone_as_harmful(incident, attempt):
        return "the same change made the service worse in the cluster, and was undone"
    if incident.undo_asked(attempt) and attempt.outcome is StepOutcome.UNDONE:
        return "the fix was undone at a user's request"
    if attempt.open_request and status.has_request_expired(attempt):
        return "it was not merged in time"
    if status.phase in (Phase.RESOLVED, Phase.CLOSED) or incident.spec.closure:
        return "the Incident has ended"
    if all(other.id != attempt.id for other in status.current_attempts):
        return "the workload now has a different failure"
    is_replanned = status.phase.before_acting or attempt.outcome is not StepOutcome.INTENDED
    return "the plan is out of date" if is_replanned and not attempt.is_mitigation else ""
