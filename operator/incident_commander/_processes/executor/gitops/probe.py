"""Try out git write-back for every workload in the background, and publish the results for doctor."""

import asyncio
import json
from collections import Counter, deque
from collections.abc import Awaitable, Callable
from dataclasses import dataclass, replace
from datetime import datetime, timedelta
from functools import partial
from typing import Any, cast

import structlog

from incident_commander._core.ports import Clock, Cluster, Object, PatchType
from incident_commander._core.ports.cache import TTLCache
from incident_commander._core.ports.forge_access import AccessInspector
from incident_commander._facts.kube import fields
from incident_commander._facts.redaction.outbound import redact
from incident_commander._facts.snapshot.evidence import build_target_ref, reference
from incident_commander._fixes.actions.ownership import OwnershipKind, get_ownership
from incident_commander._fixes.gitops import readiness
from incident_commander._fixes.gitops.dry_run import check_editable
from incident_commander._fixes.gitops.pause import has_manual_sync, read_holds
from incident_commander._fixes.gitops.readiness import AccessState, Capability, RepositoryCheck, Result, WorkloadCheck
from incident_commander._fixes.gitops.repositories import Repository, find_repository
from incident_commander._fixes.gitops.source import Source
from incident_commander._processes.executor.gitops.access import check_repository
from incident_commander._processes.executor.gitops.context import GitContext
from incident_commander._processes.executor.gitops.pauses import explain_pause_obstacle
from incident_commander._reporting.history.events import build_object_event
from incident_commander.api import kinds
from incident_commander.api.meta import TargetRef
from incident_commander.errors import ClusterError, Forbidden, ForgeUnavailable, NotFound, Refusal

MAX_REQUESTS_PER_ROUND = 150
"""For the dry runs of one Secret. The last one may exceed it, at the expense of the next round."""
STEP_SECONDS = 0.5
_DRY_RUN_TIMEOUT_SECONDS = 60
_MAX_SUCCESS_AGE, _MAX_REFUSAL_AGE = timedelta(hours=6), timedelta(hours=1)
_EDITS = (readiness.IMAGE, readiness.LIMIT)
_EVENT_MESSAGE = "Git write-back was checked; kubectl incident doctor shows the result"

_Reconcile = Callable[[str, str], Awaitable[float | None]]
_log = structlog.get_logger(__name__)


@dataclass(frozen=True, slots=True)
class _DryRun:
    at: datetime
    inputs: int
    revision: str
    edits: dict[str, Capability]

    def is_current(self, revision: str, now: datetime) -> bool:
        """Return False if the dry run is due again. Any commit may have removed an obstacle."""
        results = {edit.result for edit in self.edits.values()}
        if Result.INCONCLUSIVE in results or (Result.NO in results and revision != self.revision):
            return False
        return now - self.at < (_MAX_REFUSAL_AGE if Result.NO in results else _MAX_SUCCESS_AGE)


class _CachedLists:
    """A ``Cluster`` that caches lists for a minute, because each workload's source needs all reconcilers."""

    def __init__(self, cluster: Cluster, clock: Clock) -> None:
        self._cluster, self._clock = cluster, clock
        self._lists: TTLCache[str, list[Object]] = TTLCache(clock.now, 16)

    def __getattr__(self, name: str) -> Any:
        return getattr(self._cluster, name)

    async def list(self, *arguments: Any, **selectors: Any) -> Any:
        if (objects := self._lists.get(key := repr((arguments, selectors)))) is None:
            objects = await self._cluster.list(*arguments, **selectors)
            self._lists.put(key, objects, self._clock.now() + timedelta(minutes=1))
        return [*objects]


class ReadinessProbe:
    """Works in rounds of small steps. It writes only Events, and no fix depends on its results."""

    def __init__(self, git: GitContext, show_count: Callable[[str, int], None]) -> None:
        self._live = self._git = git
        self._show_count = show_count
        self._steps: deque[Callable[[], Awaitable[None]]] = deque()
        self._due = git.clock.now()
        self._repositories: dict[tuple[str, str, str], RepositoryCheck] = {}
        self._dry_runs: dict[str, _DryRun] = {}
        self._requests: Counter[str] = Counter()
        self._active_fixes = 0
        self._task: asyncio.Task[Any] | None = None

    def yield_to(self, reconcile: _Reconcile) -> _Reconcile:
        """Wrap a work queue's handler, so that it cancels a dry run instead of competing with it."""

        async def run(namespace: str, name: str) -> float | None:
            self._active_fixes += 1
            if self._task:
                self._task.cancel()
            try:
                return await reconcile(namespace, name)
            finally:
                self._active_fixes -= 1

        return run

    async def step(self) -> float:
        """Do the next piece of work, and return the seconds until the next call."""
        remaining = (self._due - self._git.clock.now()).total_seconds()
        if self._active_fixes and remaining > 0:
            return STEP_SECONDS
        if self._steps:
            try:
                await self._steps.popleft()()
            except ClusterError as error:
                _log.warning("A GitOps check failed", error=str(error))
        elif remaining > 0:
            self._git = self._live
            return remaining
        else:
            self._start_round()
        return STEP_SECONDS

    def _start_round(self) -> None:
        git = self._live
        self._git = replace(git, cluster=cast(Cluster, _CachedLists(git.cluster, git.clock)))
        self._due, self._repositories = git.clock.now() + readiness.INTERVAL, {}
        self._requests -= Counter(dict.fromkeys(self._requests, MAX_REQUESTS_PER_ROUND))
        self._steps.extend((self._count_repositories, self._queue_workloads))

    async def _queue_workloads(self) -> None:
        git = self._live
        refs = [
            build_target_ref(workload)
            for namespace in sorted({name for entry in git.settings.repositories for name in entry.namespaces})
            for kind in readiness.WORKLOAD_KINDS
            if await git.cluster.offers(kind)
            for workload in await git.cluster.list(kind, namespace)
            if get_ownership(workload).kind is OwnershipKind.GITOPS
        ]
        self._dry_runs = {name: self._dry_runs[name] for name in map(str, refs) if name in self._dry_runs}
        refs.sort(key=lambda ref: run.at.timestamp() if (run := self._dry_runs.get(str(ref))) else 0)
        self._steps.extend(partial(self._publish, ref) for ref in refs)

    async def _count_repositories(self) -> None:
        checks = [await self._check_repository(entry, "") for entry in self._git.settings.repositories]
        for check in (check for check in checks if check.state is not AccessState.VALID):
            _log.warning("Repository access needs attention", url=check.url, state=check.state, problem=check.problem)
        for state in AccessState:
            self._show_count(state, sum(check.state is state for check in checks))

    async def _check_repository(self, repository: Repository, base: str) -> RepositoryCheck:
        if (key := (repository.url, repository.namespaces[0], base)) not in self._repositories:
            self._repositories[key] = await check_repository(self._git, repository, base)
        return self._repositories[key]

    async def _publish(self, ref: TargetRef) -> None:
        """Replace the workload's Event, which also extends its time to live."""
        cluster, check = self._git.cluster, await self._check_workload(ref)
        key, now = f"{readiness.EVENT_REASON}/{ref.uid}", self._git.clock.now()
        involved = ref.model_copy(update={"generation": None}).to_json()
        event = build_object_event(involved, readiness.EVENT_REASON, _EVENT_MESSAGE, key=key, now=now)
        event["metadata"]["annotations"] = {readiness.ANNOTATION: json.dumps(redact(check.to_json()))}
        try:
            await cluster.patch(kinds.EVENT, ref.namespace, fields.name(event), event, patch_type=PatchType.MERGE)
        except NotFound:
            await cluster.create(kinds.EVENT, ref.namespace, event)

    async def _check_workload(self, ref: TargetRef) -> WorkloadCheck:
        try:
            workload, source = await self._git.resolve(ref)
            repository = find_repository(self._git.settings.repositories, ref.namespace or "", source.url)
        except (Refusal, Forbidden, ForgeUnavailable) as error:
            capabilities = dict.fromkeys((*_EDITS, readiness.PAUSE), _describe_error(error))
            return WorkloadCheck(checked_at=self._git.clock.now(), capabilities=capabilities)
        access = await self._check_repository(repository, source.branch)
        run = await self._check_edits(workload, source, repository, access)
        return WorkloadCheck(
            checked_at=run.at,
            source=f"{reference(source.reconciler)}, {source.branch or 'HEAD'}:{source.path or '.'}"[:1024],
            repository=access,
            capabilities=run.edits | {readiness.PAUSE: await self._check_pause(ref, source)},
        )

    async def _check_pause(self, ref: TargetRef, source: Source) -> Capability:
        if obstacle := await explain_pause_obstacle(self._git, source, [ref]):
            return Capability(result=Result.NO, detail=obstacle[:1024])
        return Capability(result=Result.NOT_NEEDED if has_manual_sync(source.reconciler) else Result.YES)

    async def _check_edits(
        self, workload: Object, source: Source, repository: Repository, access: RepositoryCheck
    ) -> _DryRun:
        now, name = self._git.clock.now(), reference(workload)
        inputs = hash(repr((fields.value(workload, "spec", "template"), source.reconciler.get("spec"))))
        previous = self._dry_runs.get(name)
        previous = previous if previous and previous.inputs == inputs else None
        if previous and previous.is_current(source.revision, now):
            return previous
        if access.problem:
            reason = "the repository check must pass first"
        elif self._requests[repository.credentials] >= MAX_REQUESTS_PER_ROUND:
            reason = "deferred to a later round, to save the forge's rate limit"
        elif self._active_fixes or read_holds(source.reconciler):
            reason = "deferred while a fix is in progress"
        else:
            edits = await self._try_edits(workload, source, repository.credentials)
            self._dry_runs[name] = _DryRun(now, inputs, source.revision, edits)
            return self._dry_runs[name]
        return previous or _DryRun(now, inputs, "", _defer_edits(reason))

    async def _try_edits(self, workload: Object, source: Source, credentials: str) -> dict[str, Capability]:
        forge = self._git.connect(fields.namespace(workload), source.url)
        count_requests = forge.count_requests if isinstance(forge, AccessInspector) else lambda: 0
        sent = count_requests()
        task = self._task = asyncio.create_task(check_editable(forge, source, workload, self._git.tools))
        try:
            await asyncio.wait([task], timeout=_DRY_RUN_TIMEOUT_SECONDS)
            if task.cancelled() or not task.done():
                return _defer_edits("interrupted by work on an Incident" if task.done() else "the dry run timed out")
            edits = task.result()
        except (Refusal, Forbidden, ForgeUnavailable) as error:
            return dict.fromkeys(_EDITS, _describe_error(error))
        finally:
            task.cancel()
            self._task = None
            self._requests[credentials] += count_requests() - sent
        return {
            edit.subject: Capability(
                result=Result.NO if edit.problem else Result.YES,
                detail=edit.problem[:1024]
                or ("" if edit.is_rendered else "matched by name, not verified by rendering"),
                files=list(edit.files[:8]),
            )
            for edit in edits
        }


def _defer_edits(reason: str) -> dict[str, Capability]:
    return dict.fromkeys(_EDITS, Capability(result=Result.INCONCLUSIVE, detail=reason))


def _describe_error(error: Exception) -> Capability:
    result = Result.INCONCLUSIVE if isinstance(error, ForgeUnavailable) else Result.NO
    return Capability(result=result, detail=str(error)[:1024])
