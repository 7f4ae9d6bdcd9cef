"""Read-only work before the vote: find the target's commit, and translate a proposed plan into a repository change."""

from contextlib import nullcontext, suppress
from datetime import timedelta

import structlog

from incident_commander._core.consensus.autonomy.record import format_name
from incident_commander._core.ports import PatchType
from incident_commander._core.tables.autonomy.facts import Harm
from incident_commander._facts.kube import fields
from incident_commander._facts.kube.mounts import get_sources
from incident_commander._facts.redaction.outbound import redact
from incident_commander._facts.snapshot.evidence import build_target_ref, reference
from incident_commander._fixes.gitops.culprit import find_culprit, take_snapshot
from incident_commander._fixes.gitops.pause import RECONCILER_KINDS, has_manual_sync, read_holds
from incident_commander._fixes.gitops.plans import list_git_steps
from incident_commander._fixes.gitops.request import summarise_change, summarise_commit
from incident_commander._fixes.gitops.source import WORKLOAD_KIND_NAMES, Source, list_resources
from incident_commander._fixes.gitops.tree import Tree
from incident_commander._processes.executor.gather import read_incident
from incident_commander._processes.executor.gitops.context import GitContext
from incident_commander._processes.executor.gitops.health import HealthyRevisions
from incident_commander._processes.executor.gitops.mitigation import (
    explain_denied_patch,
    explain_missing_references,
    limit_repository_read,
    locate_plan,
)
from incident_commander._processes.executor.gitops.pauses import explain_refusal
from incident_commander.api import kinds
from incident_commander.api.gitops import Delivery, ForgeOutage, GitSource, PlannedChange, Preparation
from incident_commander.api.incident import Incident, Phase
from incident_commander.api.meta import Model, TargetRef
from incident_commander.api.names import FIELD_MANAGER_EXECUTOR
from incident_commander.api.plan import Plan
from incident_commander.errors import Forbidden, ForgeUnavailable, NotFound, Refusal

RETRY_SECONDS = 10.0
MAX_LOOKUP_DELAY = timedelta(minutes=5)
"""After an Incident has ended, the newest commit is soon the fix rather than the cause."""
MAX_PAGE_DELAY = timedelta(seconds=30)
"""How long a plan waits for an unavailable forge before it continues without a pull request."""
MAX_OUTAGE = timedelta(hours=4)
_DEPLOYED_KINDS = (*WORKLOAD_KIND_NAMES, *RECONCILER_KINDS)
_MAX_CONFIG_MAPS = 4
_MAX_FILES = 6

_log = structlog.get_logger(__name__)


class SourceReader:
    """Has its own work queue, so that a slow forge delays no direct fix."""

    def __init__(self, git: GitContext) -> None:
        self._git = git
        self.healthy = HealthyRevisions(git)

    async def reconcile(self, namespace: str, name: str) -> float | None:
        """Fill in ``status.execution.source`` and ``.preparation``, and return the requeue delay in seconds."""
        if (incident := await read_incident(self._git.cluster, namespace, name)) is None:
            return None
        status, now = incident.status, self._git.clock.now()
        plan, execution = status.plan, status.execution
        source, prepared = execution.source, execution.preparation
        is_awaited = status.phase is Phase.PLANNING and plan and plan.delivery and not plan.repository_change
        is_prepared = plan and prepared and prepared.plan_digest == plan.digest
        since = status.timeline[-1].at if status.timeline else now
        spent = (now - since).total_seconds() if is_awaited else 0.0
        can_mitigate = plan is None or plan.delivery is Delivery.MITIGATE
        try:
            is_recent = now - (status.finished_at or now) < MAX_LOOKUP_DELAY
            async with limit_repository_read(spent) if can_mitigate else nullcontext():
                if source is None and is_recent and (source := await self._find_source(incident)) is not None:
                    await self._store(incident, "source", source)
                if plan and is_awaited and not is_prepared:
                    healthy = source.last_healthy_revision if source else ""
                    await self._store(incident, "preparation", await self._prepare(incident, plan, healthy))
                elif plan and prepared and prepared.forge_outage is ForgeOutage.ONGOING:
                    await self._probe_forge(incident, plan)
        except ForgeUnavailable as error:
            _log.warning("The forge is unavailable; will retry", incident=incident.key, error=str(error))
            delay = max(RETRY_SECONDS, error.retry_after)
            is_late = self._git.clock.now() + timedelta(seconds=delay) - since > MAX_PAGE_DELAY
            if plan and is_awaited and not is_prepared and is_late:
                problem = f"{str(error)[:512]}. The fix is planned again when the forge returns, unless you claim it"
                outage = Preparation(plan_digest=plan.digest, problem=problem, forge_outage=ForgeOutage.ONGOING)
                mitigation = await self._prepare_unedited(incident, plan, str(error))
                await self._store(incident, "preparation", mitigation if mitigation and mitigation.change else outage)
            return delay
        return None

    async def _probe_forge(self, incident: Incident, proposal: Plan) -> None:
        """Record the end of the outage that left only a proposal. Raises ``ForgeUnavailable`` while it lasts."""
        finished_at = incident.status.finished_at
        if not proposal.proposal_only or finished_at is None or self._git.clock.now() - finished_at > MAX_OUTAGE:
            return
        with suppress(Refusal, Forbidden):  # Planning again reports it.
            _, source = await self._git.resolve(proposal.steps[0].target)
            forge = self._git.connect(incident.metadata.namespace, source.url)
            await forge.get_head(source.branch or await forge.get_default_branch())
        ended = Preparation(plan_digest=proposal.digest, forge_outage=ForgeOutage.ENDED)
        await self._store(incident, "preparation", ended)

    async def _find_source(self, incident: Incident) -> GitSource | None:
        """Return the target's source, with the newest commit to the target or to a ConfigMap that it reads."""
        if (ref := incident.spec.target_ref) is None:
            return None
        try:
            target, source = await self._git.resolve(ref)
            forge = self._git.connect(incident.metadata.namespace, source.url)
        except Refusal, Forbidden:
            return None
        healthy, commits = self.healthy.get(source.reconciler), []
        names = [name for kind, name in get_sources(target) if kind is kinds.CONFIG_MAP][:_MAX_CONFIG_MAPS]
        configs = [TargetRef(api_version="v1", kind="ConfigMap", namespace=ref.namespace, name=name) for name in names]
        files: dict[str, list[str]] = {}
        for candidate in (ref, *configs):
            with suppress(Refusal, Forbidden):
                obj, own = (target, source) if candidate is ref else await self._git.resolve(candidate)
                if own.url == source.url:
                    commits.append(
                        await find_culprit(forge, own, obj, self.healthy.get(own.reconciler), tools=self._git.tools)
                    )
                    layers = (await take_snapshot(await Tree(forge).checkout(own.revision), own, obj)).layers
                    paths = (layer.node.file[:256] for layer in reversed(layers) if not layer.is_template)
                    files[str(candidate)] = list(dict.fromkeys(filter(None, paths)))[:_MAX_FILES]
        last = max(filter(None, commits), key=lambda commit: commit.committed_at, default=None)
        return GitSource(
            reconciler=reference(source.reconciler)[:256],
            repository=source.url[:1024],
            branch=source.branch[:256],
            path=source.path[:1024],
            revision=source.revision[:256],
            last_healthy_revision=healthy[:256],
            commit=summarise_commit(last) if last else None,
            files=files or None,
        )

    async def _prepare(self, incident: Incident, plan: Plan, healthy: str) -> Preparation:
        try:
            source, change = await self._git.translate(incident.metadata.namespace, plan, healthy)
            return await self._choose_delivery(plan, source, summarise_change(change))
        except ForgeUnavailable:
            raise
        except (Refusal, Forbidden) as error:
            problem = f"{error} ({error.reason})"[:1024]
        mitigation = await self._prepare_unedited(incident, plan, problem)
        return mitigation or Preparation(plan_digest=plan.digest, problem=problem)

    async def _prepare_unedited(self, incident: Incident, plan: Plan, problem: str) -> Preparation | None:
        """Prepare a mitigation whose fix a user must commit. Return None if the policy or the source forbids it."""
        if plan.delivery is not Delivery.MITIGATE or plan.is_proposed_fix:  # That needs a proven edit.
            return None
        with suppress(Refusal, Forbidden, ForgeUnavailable):
            source = await locate_plan(self._git, incident.metadata.namespace, plan)
            change = PlannedChange(
                repository=source.url, branch=source.branch, digest="", diff="", edit_problem=problem[:1024]
            )
            if not self._git.is_listed(incident.metadata.namespace, source.url) and _may_resume_unread(plan, source):
                change = change.model_copy(update={"ends_at_next_revision": True})
            prepared = await self._choose_delivery(plan, source, change)
            if prepared.change is None or not prepared.change.patch_problem:
                return prepared
            problem += f"; the cluster cannot be patched either: {prepared.change.patch_problem}"
            return Preparation(plan_digest=plan.digest, problem=problem[:1024])
        return None

    async def _choose_delivery(self, plan: Plan, source: Source, change: PlannedChange) -> Preparation:
        """Add to the change whether the cluster is patched, and whether that needs a pause."""
        changed = {str(plan.object), *(str(step.target) for step in list_git_steps(plan))}
        for hold in read_holds(source.reconciler):
            if changed & {*map(str, (hold.workload, *hold.objects))}:
                # Merging a second request would end that pause without its fix.
                problem = f"the fix of Incident {hold.incident} is not in git yet; merge it first"
                return Preparation(plan_digest=plan.digest, problem=problem)
        reconciler = build_target_ref(source.reconciler).model_copy(update={"generation": None})
        is_manual = bool(source.refresh) and has_manual_sync(source.reconciler)
        update: dict[str, object] = {"manual_sync": reconciler if is_manual else None}
        if plan.delivery is Delivery.MITIGATE:
            problem = await explain_denied_patch(self._git, plan) or await explain_refusal(self._git, source, plan)
            if problem := problem or await explain_missing_references(self._git, source, plan):
                warning = f"{problem[:900]}; the cluster is unchanged until the merge"
                update |= {"patch_problem": problem[:1024], "warnings": [warning, *change.warnings[:7]]}
            elif not is_manual:
                update["pauses"] = reconciler
        return Preparation(plan_digest=plan.digest, change=change.model_copy(update=update))

    async def _store(self, incident: Incident, field: str, value: Model) -> None:
        """Replace one field of ``status.execution``. The nulls remove what an earlier value had set."""
        execution = {field: redact(value.model_dump(mode="json", by_alias=True))}
        with suppress(NotFound):
            await self._git.cluster.patch(
                kinds.INCIDENT,
                incident.metadata.namespace,
                incident.metadata.name,
                {"metadata": {"uid": incident.metadata.uid}, "status": {"execution": execution}},
                patch_type=PatchType.MERGE,
                subresource="status",
                field_manager=FIELD_MANAGER_EXECUTOR,
            )


def _may_resume_unread(plan: Plan, source: Source) -> bool:
    """Return False if a commit may be for another workload, and would then bring an outage back."""
    if not source.revision or source.pin:
        return False  # The fix need not come with a commit.
    if plan.autonomy is not None and plan.autonomy.harm == format_name(Harm.BLOCKED):
        return True
    own = {step.target.name for step in plan.steps} | {plan.object.name, fields.name(source.reconciler)}
    sources = [source, *filter(None, [source.parent])]
    listed = (entry for each in sources for entry in list_resources(each.reconciler))
    others = [name for kind, _, name in listed if kind in _DEPLOYED_KINDS and name not in own]
    return not others and not any(each.shared_paths for each in sources)
