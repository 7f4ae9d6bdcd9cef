"""Access to GitOps reconcilers and their repositories."""

from dataclasses import dataclass
from datetime import timedelta

from incident_commander._core.ports import Clock, Cluster, Object, PatchType
from incident_commander._core.ports.forge import Forge, Forges
from incident_commander._core.ports.renderer import Renderer
from incident_commander._facts.snapshot.evidence import build_target_ref, reference
from incident_commander._fixes.actions.send import fetch_object
from incident_commander._fixes.actions.write import Address, get_address
from incident_commander._fixes.gitops.change import RepositoryChange, compute_change, require_proven
from incident_commander._fixes.gitops.manifests import Tools
from incident_commander._fixes.gitops.pause import RECONCILER_KINDS
from incident_commander._fixes.gitops.plans import list_git_steps
from incident_commander._fixes.gitops.remote import find_remote_source
from incident_commander._fixes.gitops.repositories import Repository
from incident_commander._fixes.gitops.source import APPLICATION, APPLICATION_SET, GIT_REPOSITORY, Source, resolve_source
from incident_commander.api.custom_fields import name_resource
from incident_commander.api.kinds import custom_kind
from incident_commander.api.meta import TargetRef, format_time
from incident_commander.api.names import FIELD_MANAGER_EXECUTOR
from incident_commander.api.plan import Plan
from incident_commander.api.reasons import Reason
from incident_commander.errors import Refusal

_KINDS = {kind.kind: kind for kind in (*RECONCILER_KINDS.values(), APPLICATION_SET, GIT_REPOSITORY)}


@dataclass(frozen=True, slots=True)
class GitOpsSettings:
    """The allowed repositories and the limits of git write-back. ``incident_link`` is a URL template."""

    forges: Forges | None = None
    argo_namespace: str = "argocd"
    max_pause: timedelta = timedelta(hours=4)
    incident_link: str = ""
    repositories: tuple[Repository, ...] = ()
    renderer: Renderer | None = None


@dataclass(frozen=True, slots=True)
class GitContext:
    """The executor's ports. Methods raise ``Refusal``, ``ForgeUnavailable`` or ``ClusterError``."""

    cluster: Cluster
    clock: Clock
    settings: GitOpsSettings

    @property
    def tools(self) -> Tools:
        """The ports with which sources are rendered."""
        return Tools(self.settings.renderer, self.cluster, self.settings.argo_namespace)

    def connect(self, namespace: str | None, url: str) -> Forge:
        """Return a repository that the administrator has allowed for the namespace."""
        if self.settings.forges is None:
            raise Refusal("RepositoryNotAllowed", "no repository is configured; set the chart's gitOps.repositories")
        return self.settings.forges.connect(namespace or "", url)

    def is_listed(self, namespace: str | None, url: str) -> bool:
        """Return True if the executor has credentials for the namespace's use of a repository."""
        try:
            self.connect(namespace, url)
        except Refusal:
            return False
        return True

    async def fetch(self, ref: TargetRef) -> Object | None:
        """Read an object, or return None if it does not exist."""
        return await fetch_object(self.cluster, _locate(ref))

    async def patch(self, ref: TargetRef, body: Object, *, dry_run: bool = False) -> Object:
        """Send a merge patch."""
        at = _locate(ref)
        return await self.cluster.patch(
            at.kind,
            at.namespace,
            at.name,
            body,
            patch_type=PatchType.MERGE,
            dry_run=dry_run,
            field_manager=FIELD_MANAGER_EXECUTOR,
        )

    async def resolve(self, ref: TargetRef) -> tuple[Object, Source]:
        """Read an object and find its source."""
        if (obj := await self.fetch(ref)) is None:
            raise Refusal(Reason.TARGET_DELETED, f"{ref} no longer exists")
        forges = self.settings.forges
        remote = await find_remote_source(forges, self.settings.repositories, obj) if forges else None
        return obj, remote or await resolve_source(self.cluster, obj, self.settings.argo_namespace)

    async def translate(self, namespace: str | None, plan: Plan, healthy: str) -> tuple[Source, RepositoryChange]:
        """Compute the repository change that has the effect of the plan's steps."""
        steps = list_git_steps(plan)
        if {step.target.namespace for step in steps} != {namespace}:
            raise Refusal("RepositoryNotAllowed", f"the plan's objects are not all in namespace {namespace}")
        objects, sources = zip(*[await self.resolve(step.target) for step in steps], strict=True)
        if len(names := sorted({reference(source.reconciler) for source in sources})) > 1:
            raise Refusal("SourceAmbiguous", f"the plan changes objects of {' and '.join(names)}")
        forge = self.connect(namespace, sources[0].url)
        change = await compute_change(
            forge, sources[0], list(zip(steps, objects, strict=True)), healthy, tools=self.tools
        )
        require_proven(plan, change)
        return sources[0], change

    async def refresh(self, source: Source) -> None:
        """Ask the GitOps tool to fetch the repository now."""
        for obj in source.refresh:
            annotations = (
                {"argocd.argoproj.io/refresh": "normal"}
                if obj["kind"] == APPLICATION.kind
                else {"reconcile.fluxcd.io/requestedAt": format_time(self.clock.now())}
            )
            await self.patch(build_target_ref(obj), {"metadata": {"annotations": annotations}})


def _locate(ref: TargetRef) -> Address:
    kind = custom_kind(ref.api_version, ref.kind) if name_resource(ref) else _KINDS.get(ref.kind)
    return Address(kind, ref.namespace, ref.name) if kind else get_address(ref)
