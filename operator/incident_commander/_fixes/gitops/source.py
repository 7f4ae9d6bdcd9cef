"""Follows an object to its Application, Kustomization or HelmRelease, and on to a repository, path and branch."""

import posixpath
import re
from collections.abc import Iterator
from contextlib import suppress
from dataclasses import dataclass, field, replace

from incident_commander._core.ports import Cluster, Object
from incident_commander._facts.kube import fields
from incident_commander._facts.snapshot.evidence import reference
from incident_commander._fixes.gitops.flux_sources import (
    ARTIFACT_GENERATOR,
    EXTERNAL_ARTIFACT,
    HELM_CHART,
    FluxSources,
    UnsupportedSource,
    parse_sha,
)
from incident_commander._fixes.gitops.repositories import normalise_url
from incident_commander.api.kinds import Kind
from incident_commander.errors import Forbidden, NotFound, Refusal

APPLICATION = Kind("argoproj.io", "v1alpha1", "applications", "Application")
APPLICATION_SET = Kind("argoproj.io", "v1alpha1", "applicationsets", "ApplicationSet")
KUSTOMIZATION = Kind("kustomize.toolkit.fluxcd.io", "v1", "kustomizations", "Kustomization")
HELM_RELEASE = Kind("helm.toolkit.fluxcd.io", "v2", "helmreleases", "HelmRelease")
GIT_REPOSITORY = Kind("source.toolkit.fluxcd.io", "v1", "gitrepositories", "GitRepository")

IMAGE_UPDATER_WARNING = "Argo CD Image Updater will deploy the bad tag again unless you add it to ignoreTags."

WORKLOAD_KIND_NAMES = ("Deployment", "StatefulSet", "DaemonSet", "Rollout", "CronJob")
_MAX_PARENTS = 3
_PINNED = re.compile(r"[0-9a-f]{7,40}|v?\d+\.\d+\.\d+.*|refs/tags/.*|.*[*^~<>].*")


@dataclass(frozen=True, slots=True)
class Source:
    """The branch in which a change to a reconciler's objects belongs."""

    reconciler: Object = field(repr=False)
    url: str
    branch: str
    """Empty for the repository's default branch."""
    path: str
    revision: str
    """The commit that the object was last applied from, or empty."""
    fetched: str
    """The commit that the reconciler would apply now, or empty if that is not settled."""
    refresh: tuple[Object, ...] = field(default=(), repr=False)
    """The objects to refresh after a merge, in order."""
    warnings: tuple[str, ...] = ()
    """Why a reverted image may return."""
    parent: Source | None = None
    """The source that declares the reconciler's inline values and version pins, if it is in the same branch."""
    is_pinned: bool = False
    """True if the manifests come from a chart, artifact or tag, so that the branch holds only the parent's files."""
    shared_paths: frozenset[str] = frozenset()
    """The directories and values files of the branch that other reconcilers deploy."""
    pin: str = ""
    """For a pinned Flux source: a sentence that names it and says why its files are not edited."""
    chart_path: str | None = None
    """The directory of a HelmRelease's chart, if it is in the branch. It is read-only if ``is_pinned``."""


async def find_reconciler(cluster: Cluster, obj: Object, argo_namespace: str = "argocd") -> Object | None:
    """Return the Application, Kustomization or HelmRelease that manages the object.

    Tenants control labels and annotations, so the reconciler must confirm that the object is one of its own.
    """
    labels = fields.strings(obj, "metadata", "labels")
    tracking = fields.text(obj, "metadata", "annotations", "argocd.argoproj.io/tracking-id").partition(":")[0]
    instance = tracking or labels.get("argocd.argoproj.io/instance") or labels.get("app.kubernetes.io/instance", "")
    claims = [
        (kind, labels.get(f"{kind.group}/namespace", ""), labels.get(f"{kind.group}/name", ""))
        for kind in (HELM_RELEASE, KUSTOMIZATION)
    ]
    namespace, _, name = instance.rpartition("_")
    for claim in (*claims, (APPLICATION, namespace or argo_namespace, name)):
        reconciler = await _get(cluster, *claim)
        if reconciler is not None and _manages(reconciler, obj):
            return reconciler
    if tracking or not instance:
        return None
    # A tracking label is truncated to 63 characters, or belongs to Helm if Argo CD is set to use another label.
    applications = [app for app in await _list(cluster, APPLICATION) if _manages(app, obj) and is_local(app)]
    return applications[0] if len(applications) == 1 else None


async def resolve_source(cluster: Cluster, obj: Object, argo_namespace: str = "argocd", depth: int = 0) -> Source:
    """Return the object's source. Raises ``Refusal``: ``SourceUnknown``, ``SourceAmbiguous`` or ``SourcePinned``."""
    reconciler = await find_reconciler(cluster, obj, argo_namespace)
    if reconciler is None:
        raise Refusal(
            "SourceUnknown",
            f"no readable Application, Kustomization or HelmRelease in this cluster lists {reference(obj)}",
        )
    own, pin = await _resolve_own(cluster, reconciler, obj)
    parent, chart_path = None, None
    if depth < _MAX_PARENTS and (own is None or _has_overrides(reconciler)):
        try:
            parent = await resolve_source(cluster, reconciler, argo_namespace, depth + 1)
        except Refusal as refusal:
            if own is None and pin and refusal.reason == "SourcePinned":
                raise
    if own and reconciler["kind"] == HELM_RELEASE.kind:
        chart_path = own.path if parent is None or is_same_branch(own, parent.url, parent.branch) else None
        shared = own.shared_paths | (parent or own).shared_paths
        pin = _explain_chart_pin(own, parent)
        own = None if pin else replace(own, chart_path=chart_path, shared_paths=shared)
    has_updater = fields.text(reconciler, "metadata", "annotations", "argocd-image-updater.argoproj.io/image-list")
    warnings = (IMAGE_UPDATER_WARNING,) if has_updater else ()
    if own is None:
        if parent is None:
            advice = f"change its version or values in {describe_declaration(reconciler)}"
            raise Refusal("SourcePinned", pin or f"{reference(reconciler)} follows no git branch; {advice}")
        own = replace(parent, reconciler=reconciler, fetched=parent.revision, refresh=(reconciler,), is_pinned=True)
        own = replace(own, pin=parent.pin or pin, chart_path=chart_path)
    if parent is None or not is_same_branch(own, parent.url, parent.branch):
        return replace(own, warnings=warnings)
    fetched = own.fetched if own.fetched == parent.revision else ""
    return replace(own, parent=parent, fetched=fetched, refresh=(*parent.refresh, *own.refresh), warnings=warnings)


def describe_declaration(reconciler: Object) -> str:
    """Name the place where a user changes a reconciler's own settings."""
    for owner in fields.items(reconciler, "metadata", "ownerReferences"):
        if owner.get("kind") == APPLICATION_SET.kind:
            return f"ApplicationSet {owner.get('name')}, whose template applies to every Application that it generates"
    return f"the definition of {reference(reconciler)}"


def is_same_branch(source: Source, url: str, revision: str) -> bool:
    """Return True if a URL and target revision name the source's branch."""
    return normalise_url(url) == normalise_url(source.url) and _parse_branch(revision) == source.branch


def list_resources(reconciler: Object) -> list[tuple[str, str, str]]:
    """Return the kind, namespace and name of each object that the reconciler reports as its own."""
    ids = (fields.text(entry, "id").split("_") for entry in fields.items(reconciler, "status", "inventory", "entries"))
    return [
        *((parts[-1], parts[0], parts[1]) for parts in ids if len(parts) == 4),
        *map(_identify_entry, fields.items(reconciler, "status", "resources")),
    ]


def list_workloads(reconciler: Object) -> list[str]:
    """Return the names of the reconciler's workloads."""
    return [name for kind, _, name in list_resources(reconciler) if kind in WORKLOAD_KIND_NAMES]


def list_application_sources(application: Object) -> list[Object]:
    """Return an Application's sources. With the source hydrator, that is the dry source."""
    single = fields.mapping(application, "spec", "sourceHydrator", "drySource")
    return fields.items(application, "spec", "sources") or [single or fields.mapping(application, "spec", "source")]


def iter_value_files(source: Source, application: Object, entry: Object) -> Iterator[str]:
    """Yield the Helm values files of one Application source that are in the branch, lowest precedence first."""
    refs = {f"${fields.text(other, 'ref')}": other for other in list_application_sources(application)}
    for name in fields.get_strings(entry, "helm", "valueFiles"):
        ref, _, rest = name.partition("/")
        if is_in_branch(source, refs.get(ref, entry)):
            yield join_path("", rest) if ref in refs else join_path(fields.text(entry, "path"), name)


def is_in_branch(source: Source, entry: Object) -> bool:
    """Return True if an Application source reads the source's branch."""
    return is_same_branch(source, fields.text(entry, "repoURL"), fields.text(entry, "targetRevision"))


def join_path(directory: str, name: str) -> str:
    """Return a normalised path relative to the repository's root, which itself is empty."""
    return posixpath.normpath(posixpath.join("/", directory, name)).lstrip("/")


async def _resolve_own(cluster: Cluster, reconciler: Object, obj: Object) -> tuple[Source | None, str]:
    """Return the branch that the reconciler itself follows, or else the value of ``Source.pin``."""
    if reconciler["kind"] == APPLICATION.kind:
        return _resolve_application(reconciler, obj, await _list(cluster, APPLICATION)), ""
    try:
        return await _resolve_flux(cluster, reconciler), ""
    except UnsupportedSource as error:
        return None, f"{reference(reconciler)} reads {error}"


def _resolve_application(application: Object, obj: Object, applications: list[Object]) -> Source | None:
    entries = list_application_sources(application)
    tracked = [entry for entry in entries if _follows_branch(entry)]
    tracked = [entry for entry in tracked if "ref" in entry] or tracked
    if not tracked:
        return None
    entry = tracked[-1]
    source = Source(
        application,
        _strip_credentials(fields.text(entry, "repoURL")),
        _parse_branch(fields.text(entry, "targetRevision")),
        join_path("", fields.text(entry, "path")),
        *_read_revisions(application, obj, entries.index(entry)),
        refresh=(application,),
    )
    if not all(is_in_branch(source, other) for other in tracked):
        raise Refusal("SourceAmbiguous", f"{reference(application)} combines several repositories or branches")
    # Only the forge knows which branch HEAD names, so HEAD is assumed to overlap with every branch.
    shared: set[str] = set()
    for other in (app for app in applications if reference(app) != reference(application)):
        theirs = list_application_sources(other)
        branches = {_parse_branch(fields.text(e, "targetRevision")) for e in theirs if _follows_branch(e)}
        for view in (replace(source, branch=name) for name in ({source.branch, ""} if source.branch else branches)):
            shared.update(path for e in theirs for path in iter_value_files(view, other, e))
            shared.update(
                join_path("", fields.text(e, "path")) for e in theirs if "path" in e and is_in_branch(view, e)
            )
    return replace(source, shared_paths=frozenset(shared))


def _read_revisions(application: Object, obj: Object, index: int) -> tuple[str, str]:
    """Return the applied and the fetched commit. ``status.sync.revision`` advances even without a sync."""
    status = fields.mapping(application, "status")

    def read(*path: str) -> str:
        sha = fields.text(status, *path, "revisions", index) or fields.text(status, *path, "revision")
        if hydrated := fields.mapping(status, "sourceHydrator", "lastSuccessfulOperation"):
            sha = fields.text(hydrated, "drySHA") if hydrated.get("hydratedSHA") == sha else ""
        return parse_sha(sha)

    entries = fields.items(status, "resources")
    is_synced = any(_identify_entry(entry) == _identify(obj) and entry.get("status") == "Synced" for entry in entries)
    return read("sync") if is_synced else read("operationState", "syncResult") or read("sync"), read("sync")


async def _resolve_flux(cluster: Cluster, reconciler: Object) -> Source:
    """Return the source of a Kustomization's manifests or a HelmRelease's chart. Raises ``UnsupportedSource``."""
    is_release = reconciler["kind"] == HELM_RELEASE.kind
    peers = await _list(cluster, HELM_RELEASE if is_release else KUSTOMIZATION)
    objects = [*await _list(cluster, GIT_REPOSITORY)]
    with suppress(Refusal):
        if fields.text(reconciler, "spec", "chart", "spec", "sourceRef", "kind") == GIT_REPOSITORY.kind:
            objects += await _list(cluster, HELM_CHART)
        if any(fields.text(peer, "spec", "sourceRef", "kind") == EXTERNAL_ARTIFACT.kind for peer in peers):
            objects += [*await _list(cluster, EXTERNAL_ARTIFACT), *await _list(cluster, ARTIFACT_GENERATOR)]
    index = FluxSources(objects)
    own = index.locate(reconciler)
    url = _strip_credentials(fields.text(own.repository, "spec", "url"))
    source = Source(reconciler, url, own.branch, own.path, own.revision, own.fetched, (own.repository, reconciler))
    shared = set()
    for peer in (peer for peer in peers if reference(peer) != reference(reconciler)):
        with suppress(UnsupportedSource):
            other = index.locate(peer)
            if is_same_branch(source, fields.text(other.repository, "spec", "url"), other.branch):
                files = fields.get_strings(peer, "spec", "chart", "spec", "valuesFiles")
                shared |= {other.path, *(join_path("", name) for name in files)}
    return replace(source, shared_paths=frozenset(shared))


def _explain_chart_pin(chart: Source, parent: Source | None) -> str:
    """Return why the files of a HelmRelease's chart in git are not edited, or an empty string."""
    subject = f"{reference(chart.reconciler)} reads its chart from {reference(chart.refresh[0])}"
    if parent and not is_same_branch(chart, parent.url, parent.branch):
        return f"{subject}, which is not the branch that declares the release"
    if fields.text(chart.reconciler, "spec", "chart", "spec", "reconcileStrategy") != "Revision":
        return f"{subject} only when the chart's version changes; set spec.chart.spec.reconcileStrategy: Revision"
    return ""


def _has_overrides(reconciler: Object) -> bool:
    specs = (fields.mapping(reconciler, "spec"), *list_application_sources(reconciler))
    return any(
        spec.keys() & {"images", "patches", "postBuild", "kustomize", "chart"}
        or fields.mapping(spec, "helm").keys() & {"values", "valuesObject", "parameters"}
        for spec in specs
    )


def _manages(reconciler: Object, obj: Object) -> bool:
    if reference(reconciler) == reference(obj):
        return False
    if reconciler["kind"] == HELM_RELEASE.kind:
        namespace = fields.text(reconciler, "spec", "targetNamespace") or fields.namespace(reconciler)
        if namespace == fields.namespace(obj):
            return True
    return _identify(obj) in list_resources(reconciler)


def is_local(application: Object) -> bool:
    """Return True if an Application deploys to the cluster that Argo CD runs in."""
    destination = fields.strings(application, "spec", "destination")
    return destination.get("name") == "in-cluster" or destination.get("server") == "https://kubernetes.default.svc"


def _identify(obj: Object) -> tuple[str, str, str]:
    return fields.text(obj, "kind"), fields.namespace(obj), fields.name(obj)


def _identify_entry(entry: Object) -> tuple[str, str, str]:
    return fields.text(entry, "kind"), fields.text(entry, "namespace"), fields.text(entry, "name")


def _follows_branch(entry: Object) -> bool:
    is_git = not entry.get("chart") and not fields.text(entry, "repoURL").startswith("oci://")
    return is_git and not _PINNED.fullmatch(fields.text(entry, "targetRevision"))


def _parse_branch(revision: str) -> str:
    return "" if revision == "HEAD" else revision.removeprefix("refs/heads/")


def _strip_credentials(url: str) -> str:
    return re.sub(r"(?<=://)[^/]*@", "", url)


async def _get(cluster: Cluster, kind: Kind, namespace: str, name: str) -> Object | None:
    if all(re.fullmatch(r"[a-z0-9][a-z0-9.-]*", part) for part in (namespace, name)):
        with suppress(NotFound, Forbidden):
            return await cluster.get(kind, namespace, name)
    return None


async def _list(cluster: Cluster, kind: Kind) -> list[Object]:
    try:
        return await cluster.list(kind)
    except NotFound:
        return []
    except Forbidden as error:
        raise Refusal("SourceUnknown", f"no permission to list {kind.resource} in all namespaces") from error
