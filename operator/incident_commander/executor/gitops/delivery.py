"""Execute a plan that goes through git, and follow its pull request and pause, which can outlast the Incident.

The branch name derives from the plan's digest, so a request that a crash left unrecorded is found again.
"""

from __future__ import annotations

from contextlib import suppress
from datetime import timedelta

from incident_commander.actions.json_patch import already_applied, already_undone
from incident_commander.api.gitops import FORGE_UNAVAILABLE, Pause, PlannedChange, PullRequestRecord, PullRequestState
from incident_commander.api.incident import Attempt, Incident, Phase, StepOutcome
from incident_commander.api.plan import Plan
from incident_commander.api.reasons import Reason
from incident_commander.consensus.digest import plan_digest
from incident_commander.errors import ForgeUnavailable, Refusal
from incident_commander.executor import journal, record
from incident_commander.executor.check import Cleared, GuardDeferred
from incident_commander.executor.clearance import Clearance
from incident_commander.executor.gitops.context import GitContext
from incident_commander.executor.gitops.pauses import Pauses, Review
from incident_commander.executor.step_writer import StepWriter
from incident_commander.gitops.change import RepositoryChange
from incident_commander.gitops.plans import list_git_steps
from incident_commander.gitops.request import describe_request, name_branch, submit
from incident_commander.guards.claim import require_unclaimed
from incident_commander.ports.forge import Forge, PullRequest, RequestState

SYNC_POLL_SECONDS, POLL_SECONDS, SLOW_POLL_SECONDS = 5.0, 15.0, 60.0
SLOW_POLL_AFTER = timedelta(minutes=30)
"""Requests that stay open for hours must not use up the forge's rate limit."""
_MAX_PAUSE_DELAY = timedelta(seconds=30)
"""How long a mitigation that has written nothing waits for the forge before it is planned again."""


class GitDelivery:
    """The git side of attempts. The caller holds the Incident's lock and retries after a ``ClusterError``."""

    def __init__(self, git: GitContext, clearance: Clearance, writer: StepWriter) -> None:
        self._git = git
        self._clearance = clearance
        self._writer = writer
        self.pauses = Pauses(git)

    async def start(self, incident: Incident, plan: Plan, attempt: Attempt, cleared: Cleared | None) -> float | None:
        """Pause and patch, or open the pull request. Return the requeue delay in seconds."""
        pause = attempt.pause
        try:
            if pause is None:
                request = await self._submit(incident, plan, await self._clear(incident, plan))
                await self._store(incident, _with_request(attempt, request))
                return None
            is_held = await self.pauses.find(pause.reconciler, attempt.id) is not None
            fixed_fields = () if is_held else (await self._clear(incident, plan)).fixed_fields
            await self.pauses.acquire(pause.reconciler, plan, incident.key, attempt.id, fixed_fields)
        except Refusal as refusal:
            await self._writer.settle(incident, attempt, refusal)
            return None
        except ForgeUnavailable as error:
            remaining = (attempt.started_at + _MAX_PAUSE_DELAY - self._git.clock.now()).total_seconds()
            if pause is None or error.retry_after < remaining:
                return await self._wait(incident, attempt, FORGE_UNAVAILABLE, str(error), error.retry_after)
            await self._writer.settle(incident, attempt, Refusal(Reason.PLAN_STALE, f"the forge is down: {error}"))
            return None
        return await self._writer.execute(incident, plan, attempt, cleared)

    async def await_deployment(self, incident: Incident, attempt: Attempt) -> float | None:
        """Advance an attempt whose pull request exists. Return None if it has none, or once the merge is deployed."""
        request = attempt.pull_request
        if attempt.pause is not None or record.is_deployed(attempt):
            return None
        try:
            if request is None:
                if (found := await self._find_request(incident, attempt)) is None:
                    return None
                await self._store(incident, _with_request(attempt, found))
                return 0.0
            if request.state is not PullRequestState.MERGED:
                return POLL_SECONDS
            return await self._check_sync(incident, attempt, request)
        except ForgeUnavailable as error:
            return await self._wait(incident, attempt, FORGE_UNAVAILABLE, str(error), error.retry_after)
        except Refusal as refusal:
            await self._writer.settle(incident, attempt, refusal)
            return 0.0

    async def follow(self, incident: Incident) -> float | None:
        """Update the last attempt's pull request and pause, and return the seconds until the next poll."""
        attempt, problem = incident.status.execution.attempts[-1], ""
        is_old = self._git.clock.now() - attempt.started_at > SLOW_POLL_AFTER
        delay = SLOW_POLL_SECONDS if is_old else POLL_SECONDS
        try:
            attempt = await self._follow_request(incident, attempt)
        except ForgeUnavailable as error:
            delay = max(delay, min(error.retry_after, 5 * SLOW_POLL_SECONDS))
        except Refusal as refusal:
            problem, delay = f"the pull request failed: {refusal}", SLOW_POLL_SECONDS
            if attempt.pause is None and attempt.outcome is StepOutcome.INTENDED:
                attempt = self._abandon(attempt, refusal.reason, problem)
        incident = await self._store(incident, attempt)
        if attempt.active_pause and attempt.outcome not in (StepOutcome.INTENDED, StepOutcome.UNDOING):
            attempt = await self._follow_pause(incident, attempt, attempt.active_pause, problem)
        return delay if attempt.needs_follow_up else None

    async def _clear(self, incident: Incident, plan: Plan) -> RepositoryChange:
        """Recompute the repository change and then evaluate the guards, immediately before the first write."""
        change = await self._recompute(incident, plan)
        try:
            for step in list_git_steps(plan):
                await self._clearance.clear_step(incident, plan, step)
        except GuardDeferred as deferral:
            raise Refusal(deferral.reason, str(deferral)) from deferral
        require_unclaimed((await self._writer.require_active_attempt(incident)).spec.claim)
        return change

    async def _recompute(self, incident: Incident, plan: Plan) -> RepositoryChange:
        source = incident.status.execution.source
        healthy = source.last_healthy_revision if source else ""
        _, change = await self._git.translate(incident.metadata.namespace, plan, healthy)
        if plan.repository_change is None or change.digest != plan.repository_change.digest:
            raise Refusal(Reason.PLAN_STALE, f"the files in {change.url} have changed since the plan was approved")
        return change

    async def _submit(self, incident: Incident, plan: Plan, change: RepositoryChange) -> PullRequest:
        meta = incident.metadata
        link = self._git.settings.incident_link.replace("{namespace}", meta.namespace or "")
        title, body = describe_request(incident, change, link.replace("{name}", meta.name))
        forge = self._git.connect(meta.namespace, change.url)
        return await submit(forge, change, name_branch(plan.digest), title, body)

    def _connect(self, incident: Incident, attempt: Attempt) -> tuple[Plan, PlannedChange, Forge]:
        """Return the plan that was certified for the attempt, its change and its repository."""
        plan = incident.status.plan
        if plan is None or plan.repository_change is None or plan_digest(plan) != attempt.plan_digest:
            raise Refusal("NoCertificate", "the Incident's status no longer has the certified plan")
        change = plan.repository_change
        return plan, change, self._git.connect(incident.metadata.namespace, change.repository)

    async def _find_request(self, incident: Incident, attempt: Attempt) -> PullRequest | None:
        _, change, forge = self._connect(incident, attempt)
        return await forge.find_request(name_branch(attempt.plan_digest), change.branch)

    async def _check_sync(self, incident: Incident, attempt: Attempt, request: PullRequestRecord) -> float:
        """Record the steps as applied once the GitOps tool has deployed the merge commit."""
        plan, _, forge = self._connect(incident, attempt)
        deployed = attempt
        for index in map(plan.steps.index, list_git_steps(plan)):
            step = attempt.steps[index]
            obj, source = await self._git.resolve(step.target)
            # A reviewer may have amended the value. It is then enough that the synced revision changed the object.
            revision = source.fetched if already_applied(step, obj) else source.revision
            if already_undone(step, obj) or not revision or not await forge.contains(revision, request.merge_commit):
                if not source.fetched or not await forge.contains(source.fetched, request.merge_commit):
                    await self._git.refresh(source)
                message = f"{request.url} is merged, but has not been synced to {step.target}"
                return await self._wait(incident, attempt, "AwaitingSync", message)
            deployed = record.with_step(
                deployed, index, outcome=StepOutcome.APPLIED, reason="Merged", finished_at=self._git.clock.now()
            )
        await self._store(incident, deployed)
        return 0.0

    async def _follow_request(self, incident: Incident, attempt: Attempt) -> Attempt:
        """Open, poll or withdraw the pull request."""
        request, phase = attempt.pull_request, incident.status.phase
        if attempt.pause is None:
            is_needed = attempt.outcome is StepOutcome.INTENDED and not (phase.terminal or phase.before_acting)
        else:
            is_needed = attempt.outcome is StepOutcome.APPLIED and not attempt.pause.revision
        if request is None and (phase.terminal or phase is Phase.AWAITING_MERGE):
            found = await self._find_request(incident, attempt)
            if found is None and is_needed and attempt.pause is not None:
                plan, _, _ = self._connect(incident, attempt)
                found = await self._submit(incident, plan, await self._recompute(incident, plan))
            attempt = _with_request(attempt, found) if found else attempt
        elif request is not None and request.state is PullRequestState.OPEN:
            _, _, forge = self._connect(incident, attempt)
            if is_needed:
                attempt = _with_request(attempt, await forge.get_request(request.number))
            else:
                comment = f"Incident `{incident.key}` no longer waits for this change."
                attempt = _with_request(attempt, await forge.close_request(request.number, comment), withdrawn=True)
        request = attempt.pull_request
        if attempt.pause is not None or attempt.outcome is not StepOutcome.INTENDED:
            return attempt
        if request is not None and request.state is PullRequestState.CLOSED:
            return self._abandon(attempt, Reason.REJECTED, f"{request.url} was closed without a merge")
        return attempt if is_needed else self._abandon(attempt, "NotWritten", "the Incident ended first")

    async def _follow_pause(self, incident: Incident, attempt: Attempt, pause: Pause, problem: str) -> Attempt:
        """End the pause if the cluster no longer needs it; otherwise record whether it needs attention."""
        request, held = attempt.pull_request, await self.pauses.find(pause.reconciler, attempt.id)
        has_drift = any(
            step.operations and step.outcome in (StepOutcome.APPLIED, StepOutcome.UNDO_FAILED) for step in attempt.steps
        )
        if held is None or pause.revision or not has_drift:
            review = Review(ends=True, revision=pause.revision)
        else:
            review = await self.pauses.review(*held, request.merge_commit if request else "")
        if review.ends:
            pause = pause.model_copy(update={"revision": review.revision})
            incident = await self._store(incident, attempt.model_copy(update={"pause": pause}))
            await self.pauses.release(pause.reconciler, attempt.id)
            pause = pause.model_copy(update={"ended_at": self._git.clock.now(), "problem": ""})
            if request is None and has_drift:
                with suppress(ForgeUnavailable, Refusal):
                    found = await self._find_request(incident, attempt)
                    attempt = _with_request(attempt, found) if found else attempt
        else:
            if review.is_behind and not pause.problem:
                problem = ""  # The commit that prevents the request may be about to end the pause.
            if request is not None and request.state is PullRequestState.CLOSED:
                problem = f"{request.url} was closed without a merge"
            pause = pause.model_copy(update={"problem": "; ".join(filter(None, (problem, review.problem)))[:1024]})
        attempt = attempt.model_copy(update={"pause": pause})
        await self._store(incident, attempt)
        return attempt

    def _abandon(self, attempt: Attempt, reason: str, message: str) -> Attempt:
        now = self._git.clock.now()
        refused = {"outcome": StepOutcome.REFUSED, "reason": str(reason), "message": message[:1024], "finished_at": now}
        for index, step in enumerate(attempt.steps):
            if step.outcome is StepOutcome.INTENDED:
                attempt = record.with_step(attempt, index, **refused)
        return record.conclude(attempt, now)

    async def _wait(self, incident: Incident, attempt: Attempt, reason: str, message: str, delay: float = 0) -> float:
        if attempt.reason != reason:
            await self._store(incident, attempt.model_copy(update={"reason": reason, "message": message[:1024]}))
        return max(SYNC_POLL_SECONDS, delay)

    async def _store(self, incident: Incident, attempt: Attempt) -> Incident:
        execution = incident.status.execution
        if attempt in execution.attempts:
            return incident
        return await journal.store_outcome(self._git.cluster, incident, record.with_attempt(execution, attempt))


def _with_request(attempt: Attempt, request: PullRequest, *, withdrawn: bool = False) -> Attempt:
    is_withdrawn = withdrawn and request.state is RequestState.CLOSED
    state = PullRequestState.WITHDRAWN if is_withdrawn else PullRequestState(request.state)
    stored = PullRequestRecord(number=request.number, url=request.url, state=state, merge_commit=request.merge_commit)
    return attempt.model_copy(update={"pull_request": stored})
