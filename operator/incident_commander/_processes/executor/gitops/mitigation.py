"""The conditions for patching a GitOps-managed object. None of them needs the forge."""

import asyncio
import re
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager

from incident_commander._core.ports import Object
from incident_commander._facts.collect.situation import read_situation
from incident_commander._facts.kube import fields
from incident_commander._facts.kube.mounts import get_sources
from incident_commander._facts.snapshot.citing import redact_and_truncate
from incident_commander._facts.snapshot.evidence import build_target_ref, reference
from incident_commander._fixes.actions.admission import explain_denied_client
from incident_commander._fixes.actions.value_sources import restore_step
from incident_commander._fixes.gitops.plans import list_git_steps
from incident_commander._fixes.gitops.source import (
    APPLICATION,
    GIT_REPOSITORY,
    Source,
    find_reconciler,
    list_application_sources,
    list_resources,
)
from incident_commander._fixes.planning.replacement.references import list_missing_references, predict_workload
from incident_commander._processes.executor.gitops.context import GitContext
from incident_commander.api.meta import TargetRef
from incident_commander.api.names import FIELD_MANAGER_EXECUTOR
from incident_commander.api.plan import Plan, Verb
from incident_commander.errors import ForgeUnavailable, Refusal

_HASH_SUFFIX = re.compile(r"-[a-z0-9]{8,}$")
MAX_READ_SECONDS = 90.0
"""Below the coordinator's deadline for a repository change."""


@asynccontextmanager
async def limit_repository_read(spent_seconds: float = 0.0) -> AsyncIterator[None]:
    """Treat a slow forge or renderer as unavailable, so that it cannot block a mitigation."""
    try:
        async with asyncio.timeout(MAX_READ_SECONDS - spent_seconds):
            yield
    except TimeoutError:
        raise ForgeUnavailable(f"the repository could not be read within {MAX_READ_SECONDS:g} s") from None


async def locate_plan(git: GitContext, namespace: str | None, plan: Plan) -> Source:
    """Return the one source of the plan's objects. Raises ``Refusal`` unless they are all in the namespace."""
    steps = list_git_steps(plan)
    if {step.target.namespace for step in steps} != {namespace}:
        raise Refusal("RepositoryNotAllowed", f"the plan's objects are not all in namespace {namespace}")
    sources = [await locate_object(git, step.target) for step in steps]
    if len(names := sorted({reference(source.reconciler) for source in sources})) > 1:
        raise Refusal("SourceAmbiguous", f"the plan changes objects of {' and '.join(names)}")
    return sources[0]


async def locate_object(git: GitContext, ref: TargetRef) -> Source:
    """Return an object's source. One that follows no single branch is pinned and has no parent."""
    try:
        return (await git.resolve(ref))[1]
    except Refusal as refusal:
        if refusal.reason not in ("SourcePinned", "SourceAmbiguous"):
            raise
        reconciler = await find_reconciler(git.cluster, await git.fetch(ref) or {}, git.settings.argo_namespace)
        if reconciler is None:
            raise
    urls, revision = await _read_repositories(git, reconciler)
    url = re.sub(r"(?<=://)[^/]*@", "", urls[0]) if urls else ""
    return Source(reconciler, url, "", "", revision, revision, refresh=(reconciler,), is_pinned=True)


async def _read_repositories(git: GitContext, reconciler: Object) -> tuple[list[str], str]:
    """Return the URLs of a reconciler's git repositories, and the revisions that it has fetched."""
    if reconciler["kind"] == APPLICATION.kind:
        sync = fields.mapping(reconciler, "status", "sync")
        urls = [fields.text(entry, "repoURL") for entry in list_application_sources(reconciler) if "chart" not in entry]
        return urls, ",".join(fields.get_strings(sync, "revisions")) or fields.text(sync, "revision")
    spec = fields.mapping(reconciler, "spec", "chart", "spec") or fields.mapping(reconciler, "spec")
    if (ref := fields.strings(spec, "sourceRef")).get("kind") != GIT_REPOSITORY.kind:
        return [], ""
    metadata = {"namespace": fields.namespace(reconciler), **ref}
    repository = await git.fetch(build_target_ref(GIT_REPOSITORY.body(metadata=metadata)))
    return [fields.text(repository, "spec", "url")], fields.text(repository, "status", "artifact", "revision")[-40:]


async def explain_denied_patch(git: GitContext, plan: Plan) -> str:
    """Return why admission control denies the executor any patch of the plan's objects, or an empty string."""
    for step in (step for step in plan.steps if step.verb is Verb.PATCH):
        current = await git.fetch(step.target) or {}
        if denial := await explain_denied_client(git.cluster, step, current, FIELD_MANAGER_EXECUTOR):
            return f"admission control denies direct changes: {redact_and_truncate(denial, 512)}"
    return ""


async def explain_missing_references(git: GitContext, source: Source, plan: Plan) -> str:
    """Return what the patched pod templates would need but the cluster lacks, or an empty string."""
    missing: set[str] = set()
    for step in (step for step in list_git_steps(plan) if step.changes_pod_template):
        try:
            steps = [await restore_step(git.cluster, other) if other is step else other for other in plan.steps]
        except Refusal as refusal:  # A re-created workload has no revision with the values.
            return str(refusal)
        situation = await read_situation(git.cluster, step.target, with_config=True, with_callers=False)
        missing.update(list_missing_references(steps, situation, [situation.target]))
        pruned = list_pruned_references(source.reconciler, situation.target, predict_workload(steps, situation.target))
        missing |= pruned - {f"ConfigMap/{name}" for name in situation.config_keys}
    return f"the restored pod template needs {', '.join(sorted(missing)[:3])}, which is missing" if missing else ""


def list_pruned_references(reconciler: Object, live: Object, patched: Object) -> set[str]:
    """Return the generated ConfigMaps and Secrets that the patch restores and the reconciler no longer lists.

    The executor may not read Secrets, so the inventory is the only evidence that one exists.
    """
    listed = {f"{kind}/{name}" for kind, at, name in list_resources(reconciler) if at == fields.namespace(live)}
    old, new = ({f"{kind.kind}/{name}" for kind, name in get_sources(obj)} for obj in (live, patched))
    replaced = {_HASH_SUFFIX.sub("", name) for name in (old - new) & listed}
    return {name for name in new - old - listed if _HASH_SUFFIX.sub("", name) in replaced}
