"""An attempt's pull request on the forge. Methods raise ``Refusal`` or ``ForgeUnavailable``, and can be repeated.

The branch name derives from the plan's digest, so a request that a crash left unrecorded is found again.
"""

from contextlib import suppress

from incident_commander._core.consensus.canonical import compute_digest
from incident_commander._core.consensus.digest import plan_digest
from incident_commander._core.ports.forge import Forge, PullRequest, RequestState, delete_branch, update_request
from incident_commander._facts.redaction.outbound import redact
from incident_commander._facts.snapshot.evidence import reference
from incident_commander._fixes.actions.json_patch import already_applied, already_undone
from incident_commander._fixes.gitops.change import RepositoryChange
from incident_commander._fixes.gitops.faults import has_faulty_value
from incident_commander._fixes.gitops.pause import has_manual_sync
from incident_commander._fixes.gitops.plans import list_git_steps
from incident_commander._fixes.gitops.progress import describe_failure, describe_health_check
from incident_commander._fixes.gitops.repositories import Repository, find_repository
from incident_commander._fixes.gitops.request import describe_request, name_branch, submit, summarise_change
from incident_commander._processes.executor.gitops.context import GitContext
from incident_commander.api.gitops import HEALTH_CHECK_RUNNING, PlannedChange, PullRequestRecord, PullRequestState
from incident_commander.api.incident import Attempt, Incident
from incident_commander.api.plan import Plan
from incident_commander.api.reasons import Reason
from incident_commander.errors import ForgeUnavailable, Refusal


class Requests:
    """Methods that change or read a request return the attempt with its new record. The caller stores it."""

    def __init__(self, git: GitContext) -> None:
        self._git = git

    async def recompute(self, incident: Incident, attempt: Attempt) -> RepositoryChange:
        """Return the edits. Raises ``PlanStale`` unless they and their side effects are the approved ones."""
        (plan, approved), source = _require_plan(incident, attempt), incident.status.execution.source
        healthy = source.last_healthy_revision if source else ""
        _, change = await self._git.translate(incident.metadata.namespace, plan, healthy)
        old, new = approved.to_json(), redact(summarise_change(change).to_json())
        if change.digest != approved.digest or any(old.get(k) != new.get(k) for k in ("otherChanges", "environments")):
            raise Refusal(Reason.PLAN_STALE, f"the files in {change.url} have changed since the plan was approved")
        return change

    async def open(self, incident: Incident, attempt: Attempt, change: RepositoryChange) -> Attempt:
        """Open the request."""
        (title, body), (forge, branch) = self._describe(incident, attempt), self._connect(incident, attempt)
        settings = self._find_settings(incident, change.url)
        message = settings.format_message(title, incident.key) if settings else title
        return self._record(incident, attempt, await submit(forge, change, branch, title, body, message))

    async def poll(self, incident: Incident, attempt: Attempt) -> Attempt:
        """Read the request's state, or look for a request that is not recorded."""
        forge, branch = self._connect(incident, attempt)
        if attempt.pull_request is not None:
            return self._record(incident, attempt, await forge.get_request(attempt.pull_request.number))
        found = await forge.find_request(branch, _require_plan(incident, attempt)[1].branch)
        return self._record(incident, attempt, found) if found else attempt

    async def update(self, incident: Incident, attempt: Attempt) -> Attempt:
        """Rewrite an open request's description if the delivery's state has changed. A failure is left to retry."""
        if (request := attempt.open_request) is None or not (attempt.is_mitigation or attempt.patch_problem):
            return attempt
        with suppress(ForgeUnavailable, Refusal):
            body = self._describe(incident, attempt)[1]
            if (digest := compute_digest(body)) != request.digest:
                await update_request(self._connect(incident, attempt)[0], request.number, body)
                request = request.model_copy(update={"digest": digest})
        return attempt.model_copy(update={"pull_request": request})

    async def withdraw(self, incident: Incident, attempt: Attempt, number: int, reason: str) -> Attempt:
        """Close the request and delete its branch, unless it has just been merged."""
        forge, branch = self._connect(incident, attempt)
        request = await forge.close_request(number, f"Incident `{incident.key}` no longer needs this change: {reason}.")
        if request.state is not RequestState.CLOSED:
            return self._record(incident, attempt, request)
        with suppress(Refusal):
            await delete_branch(forge, branch, number)
        return self._record(incident, attempt, request, PullRequestState.WITHDRAWN)

    async def find_replacement(self, incident: Incident, attempt: Attempt) -> str:
        """Return the deployed revision that has changed the plan's fields without the request, if any."""
        diagnosed = incident.status.execution.source
        for step in (step for step in attempt.steps if step.undo_operations):
            with suppress(Refusal):
                obj, source = await self._git.resolve(step.target)
                is_patched = attempt.has_drift and already_applied(step, obj)
                if (
                    diagnosed
                    and source.revision != diagnosed.revision
                    and not (is_patched or already_undone(step, obj) or has_faulty_value(step, obj))
                ):
                    return source.revision
        return ""

    async def check_sync(
        self, incident: Incident, attempt: Attempt, request: PullRequestRecord
    ) -> tuple[str, str] | None:
        """Return the reason and message of the wait for a merged request, or None once it is deployed."""
        (plan, _), (forge, _) = _require_plan(incident, attempt), self._connect(incident, attempt)
        for step in (attempt.steps[plan.steps.index(planned)] for planned in list_git_steps(plan)):
            obj, source = await self._git.resolve(step.target)
            # A reviewer may have amended the value. It is then enough that the synced revision changed the object.
            revision = source.fetched if already_applied(step, obj) else source.revision
            if not already_undone(step, obj) and revision and await forge.contains(revision, request.merge_commit):
                continue
            if not source.fetched or not await forge.contains(source.fetched, request.merge_commit):
                await self._git.refresh(source)
            if check := describe_health_check(source):
                return HEALTH_CHECK_RUNNING, f"{request.url} is merged, but {check}"
            is_manual = has_manual_sync(source.reconciler)
            detail = f"sync {reference(source.reconciler)} manually" if is_manual else describe_failure(source)
            message = f"{request.url} is merged, but has not been synced to {step.target}"
            return "AwaitingSync", f"{message}: {detail}" if detail else message
        return None

    def _describe(self, incident: Incident, attempt: Attempt) -> tuple[str, str]:
        meta = incident.metadata
        link = self._git.settings.incident_link.replace("{namespace}", meta.namespace or "")
        change = _require_plan(incident, attempt)[1]
        return describe_request(incident, change, link.replace("{name}", meta.name), attempt)

    def _find_settings(self, incident: Incident, url: str) -> Repository | None:
        repositories = self._git.settings.repositories
        return find_repository(repositories, incident.metadata.namespace or "", url) if repositories else None

    def _connect(self, incident: Incident, attempt: Attempt) -> tuple[Forge, str]:
        """Return the request's repository and branch."""
        url, digest = _get_url(incident, attempt), attempt.plan_digest
        settings = self._find_settings(incident, url)
        branch = name_branch(digest, settings.branch_prefix) if settings else name_branch(digest)
        return self._git.connect(incident.metadata.namespace, url), branch

    def _record(
        self, incident: Incident, attempt: Attempt, request: PullRequest, state: PullRequestState | None = None
    ) -> Attempt:
        is_syncing = attempt.is_mitigation and request.state is RequestState.MERGED
        stored = PullRequestRecord(
            number=request.number,
            url=request.url,
            state=state or PullRequestState(request.state),
            merge_commit=request.merge_commit,
            repository=_get_url(incident, attempt),
            digest=attempt.pull_request.digest if attempt.pull_request else None,
            syncing_since=self._git.clock.now() if is_syncing else None,
        )
        return attempt.model_copy(update={"pull_request": stored, "request_problem": None})


def _get_url(incident: Incident, attempt: Attempt) -> str:
    recorded = attempt.pull_request.repository if attempt.pull_request else None
    return recorded or _require_plan(incident, attempt)[1].repository


def _require_plan(incident: Incident, attempt: Attempt) -> tuple[Plan, PlannedChange]:
    plan = incident.status.plan
    if plan is None or plan.repository_change is None or plan_digest(plan) != attempt.plan_digest:
        raise Refusal("NoCertificate", "the Incident's status no longer has the certified plan")
    return plan, plan.repository_change
