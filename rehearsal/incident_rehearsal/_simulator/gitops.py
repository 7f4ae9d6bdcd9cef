"""A self-healing Argo CD or Flux that deploys and prunes the manifests of one simulated repository.

Like the real tools, it deploys the revision that it last fetched, so resuming without a refresh redeploys an old one.
"""

from collections import defaultdict
from collections.abc import Callable, Sequence
from contextlib import suppress
from dataclasses import dataclass, field
from functools import partial
from typing import Any, cast

import yaml

from incident_commander._core.ports import Object, PatchType
from incident_commander._core.ports.forge import Forge, PullRequest
from incident_commander._fixes.gitops.source import APPLICATION, GIT_REPOSITORY, HELM_RELEASE, KUSTOMIZATION
from incident_commander.api.kinds import ALL, HORIZONTAL_POD_AUTOSCALER, NAMESPACE, ROLLOUT
from incident_commander.api.meta import format_time
from incident_commander.errors import Refusal
from incident_rehearsal._simulator.faults import Call
from incident_rehearsal._simulator.flux import HelmReleaseRun, KustomizationRun, get_image, is_rolled_out
from incident_rehearsal._simulator.forge import SimulatedForge
from incident_rehearsal._simulator.identities import service_account
from incident_rehearsal._simulator.objects import annotations_of, copy_json, dig, labels_of, name_of, namespace_of
from incident_rehearsal._simulator.patching import merge
from incident_rehearsal._simulator.store import WatchEvent
from incident_rehearsal._simulator.world import World

URL = "https://git.example/platform/deploy"
_SYNC_SECONDS, _FETCH_SECONDS = 2.0, 180.0
_KINDS = {kind.kind: kind for kind in (*ALL, ROLLOUT, HELM_RELEASE)}
_FLUX = "kustomize.toolkit.fluxcd.io"
_REFRESH = ("argocd.argoproj.io/refresh", "reconcile.fluxcd.io/requestedAt")


@dataclass(slots=True)
class _Directory:
    fetched: str = ""
    fetched_at: float = 0.0
    synced: str = ""
    compared_at: str = ""
    built: str = ""
    declared: dict[str, Object] = field(default_factory=dict)
    applied: dict[str, Object] = field(default_factory=dict)


class SimulatedGitOps:
    """One Application or Kustomization per namespace, named after it. Also implements ``ports.forge.Forges``."""

    def __init__(self, world: World, *, flux: bool = False) -> None:
        self.world, self.forge, self.is_flux = world, SimulatedForge(world.clock, URL), flux
        self.kind, self.namespace = (KUSTOMIZATION, "flux-system") if flux else (APPLICATION, "argocd")
        self.manager = "kustomize-controller" if flux else "argocd-controller"
        self.requests: list[PullRequest] = []
        self.on_request: list[Callable[[PullRequest], None]] = []
        self.reverted: list[str] = []
        """The files whose object was reset because it had drifted."""
        self.is_deploying_fix = False
        """Whether the current watch event deploys one of the operator's pull requests."""
        self.history: defaultdict[str, list[tuple[float, str]]] = defaultdict(list)
        """The states of each pull request and of each object's reconciliation, with the times they began."""
        self.kustomizations: defaultdict[str, KustomizationRun] = defaultdict(KustomizationRun)
        self._releases: dict[str, HelmReleaseRun] = {}
        self._fixes: set[str] = set()
        self._directories: dict[str, _Directory] = {}
        if not world.api.store.get(NAMESPACE, None, self.namespace):
            world.add_namespace(self.namespace)
        self._has_changes = True
        world.api.store.watch(self._note_change)
        world.clock.every(_SYNC_SECONDS, self._sync_all)

    def connect(self, namespace: str, url: str) -> Forge:
        """Return the repository. Its writes are subject to the executor's injected faults."""
        if url != URL or namespace not in self._directories:
            raise Refusal("RepositoryNotAllowed", f"{url} is not allowed for namespace {namespace}")
        return cast(Forge, _ForgeClient(self))

    def mark(self, obj: Object) -> Object:
        """Return a manifest with this tool's tracking metadata instead of any other's."""
        labels, annotations = (
            {key: value for key, value in marks.items() if "fluxcd.io/" not in key and "argoproj.io/" not in key}
            for marks in (labels_of(obj), annotations_of(obj))
        )
        name, kind = str(namespace_of(obj)), _KINDS[obj["kind"]]
        if self.is_flux:
            labels |= {f"{_FLUX}/name": name, f"{_FLUX}/namespace": self.namespace}
        else:
            annotations["argocd.argoproj.io/tracking-id"] = f"{name}:{kind.group}/{kind.kind}:{name}/{name_of(obj)}"
        return obj | {"metadata": obj["metadata"] | {"labels": labels, "annotations": annotations}}

    def adopt(self, objects: Sequence[Object]) -> None:
        """Commit stored objects that have the tracking metadata, and create their reconcilers."""
        self.push({_locate(obj): _dump(obj) for obj in objects}, "Add the manifests")
        for name in sorted({str(namespace_of(obj)) for obj in objects}):
            self._directories[name] = _Directory()
            spec: Object = {
                "source": {"repoURL": URL, "path": name, "targetRevision": "main"},
                "destination": {"server": "https://kubernetes.default.svc", "namespace": name},
                "syncPolicy": {"automated": {"selfHeal": True}},
            }
            if self.is_flux:
                repository = {"metadata": {"name": name}, "spec": {"url": URL, "ref": {"branch": "main"}}}
                self.world.apply(GIT_REPOSITORY, self.namespace, repository)
                spec = {"path": name, "sourceRef": {"kind": GIT_REPOSITORY.kind, "name": name}}
            self.world.apply(self.kind, self.namespace, {"metadata": {"name": name}, "spec": spec})
            self._sync(name, fetch=True)

    def convert_to_helm(self, deployment: Object, **settings: Any) -> HelmReleaseRun:
        """Hand an adopted Deployment to a HelmRelease with these settings, which the Kustomization applies."""
        path, namespace, name = _locate(deployment), str(namespace_of(deployment)), name_of(deployment)
        run = HelmReleaseRun(self.world, yaml.safe_load(_dump(deployment)), partial(self.reverted.append, path))
        owner = {f"{HELM_RELEASE.group}/name": name, f"{HELM_RELEASE.group}/namespace": namespace}
        patch = {"metadata": {"labels": {f"{_FLUX}/name": None, f"{_FLUX}/namespace": None, **owner}}}
        self.world.api.patch(_KINDS[deployment["kind"]], namespace, name, patch, PatchType.MERGE)
        chart = {"chart": name, "version": "1.0.0", "sourceRef": {"kind": "HelmRepository", "name": "charts"}}
        spec = {"chart": {"spec": chart}, "values": {"image": get_image(deployment)}, **settings}
        self.forge.push({path: None}, f"Remove the manifest of {name}")
        del self._directories[namespace].applied[path]
        self.release(HELM_RELEASE.body(metadata=deployment["metadata"], spec=spec))
        self._releases[path] = run
        return run

    def sync(self, namespace: str) -> None:
        """Sync an Application as a user would, even if its automated sync is off."""
        self._sync(namespace, fetch=True, is_forced=True)

    def read(self, obj: Object) -> Object | None:
        """Return an object's manifest at the head of the branch, or None if git does not have it."""
        if run := self._releases.get(_locate(obj)):
            return run.render(dig(self.read(obj | {"kind": HELM_RELEASE.kind}), "spec", "values", "image"))
        text = self.forge.read_files("main").get(_locate(obj))
        return yaml.safe_load(text) if text else None

    def push(self, files: dict[str, str], message: str) -> str:
        """Commit files as a user, and return the commit. The controller sees it at its next fetch."""
        return self.forge.push(files, message, author="Ann")

    def release(self, manifest: Object) -> None:
        """Commit a manifest and notify the controller, as a webhook would."""
        if _locate(manifest) in self._releases:
            values = {"spec": {"values": {"image": get_image(manifest)}}}
            manifest = merge(self.read(manifest | {"kind": HELM_RELEASE.kind}), values)
        self.push({_locate(manifest): _dump(manifest)}, f"Update {name_of(manifest)}")
        self._sync(str(namespace_of(manifest)), fetch=True)

    def merge(self, number: int) -> None:
        """Squash-merge a pull request if it is open and has no conflict."""
        before = self.forge.read_files("main")
        with suppress(ValueError):
            self.forge.merge(number)
        self._fixes |= {text for path, text in self.forge.read_files("main").items() if before.get(path) != text}

    def is_paused(self, obj: Object) -> bool:
        """Return True if the controller leaves a stored object alone."""
        if _locate(obj) in self._releases:
            return bool(dig(self.world.api.store.get(HELM_RELEASE, namespace_of(obj), name_of(obj)), "spec", "suspend"))
        spec = dig(self.world.api.store.get(self.kind, self.namespace, str(namespace_of(obj))), "spec") or {}
        if self.is_flux:
            return bool(spec.get("suspend")) or annotations_of(obj).get(f"{_FLUX}/reconcile") == "disabled"
        automated = dig(spec, "syncPolicy", "automated")
        return automated is None or automated.get("enabled") is False

    def _record_state(self, subject: str, state: str, initial: str = "") -> None:
        states = self.history[subject]
        if state != (states[-1][1] if states else initial):
            states.append((self.world.clock.elapsed(), state))

    def _sync_all(self) -> None:
        for number, request in enumerate(self.forge.requests, 1):
            self._record_state(f"pull request {number}", request.state.name.lower())
        has_changes, self._has_changes = self._has_changes, False
        for name, state in self._directories.items():
            is_running = self.is_flux and self.kustomizations[name].applied != state.fetched
            if has_changes or is_running or self.world.clock.elapsed() - state.fetched_at >= _FETCH_SECONDS:
                self._sync(name)
        for run in self._releases.values():
            release = self.world.api.store.get(HELM_RELEASE, namespace_of(run.chart), name_of(run.chart))
            self.is_deploying_fix = release is not None and bool(self._fixes) and _dump(release) in self._fixes
            run.reconcile()
            self.is_deploying_fix = False
            run.report()

    def _note_change(self, event: WatchEvent) -> None:
        self._has_changes |= event.kind.kind not in ("Event", "Incident", "Pod")

    def _sync(self, name: str, *, fetch: bool = False, is_forced: bool = False) -> None:
        state, api, now = self._directories[name], self.world.api, self.world.clock.elapsed()
        source = api.store.get(GIT_REPOSITORY if self.is_flux else APPLICATION, self.namespace, name)
        if source is None:
            return
        if fetch or now - state.fetched_at >= _FETCH_SECONDS or annotations_of(source).keys() & _REFRESH:
            if state.fetched != self.forge.branches["main"]:
                state.compared_at = format_time(self.world.clock.now())
            state.fetched, state.fetched_at = self.forge.branches["main"], now
        run = self.kustomizations[name]
        is_writing = not self.is_flux or run.advance(state.fetched, now, is_immediate=fetch)
        if state.built != (revision := run.written if self.is_flux else state.fetched):
            files, state.built = self.forge.read_files(revision).items(), revision
            state.declared = {path: yaml.safe_load(text) for path, text in files if path.startswith(f"{name}/")}
        if is_writing:
            self._create_and_prune(state, is_forced)
        resources, is_healthy = [], True
        for path, declared in state.declared.items():
            kind = _KINDS[declared["kind"]]
            if (live := api.store.get(kind, name, name_of(declared))) is None:
                continue
            if self._is_autoscaled(live):  # Teams leave this field to the autoscaler.
                declared["spec"]["replicas"] = live["spec"]["replicas"]
            is_paused = self.is_paused(live)
            self._record_state(f"{self.kind.kind} sync of {path}", "paused" if is_paused else "resumed", "resumed")
            if is_forced or (is_writing and not is_paused):
                live, state.synced = self._apply(state, path, live), state.fetched
            status = "Synced" if _select_fields(live) == _select_fields(declared) else "OutOfSync"
            resources.append({"group": kind.group, "kind": kind.kind, **declared["metadata"], "status": status})
            is_healthy &= is_rolled_out(live)
        self._report(name, resources, is_healthy)

    def _create_and_prune(self, state: _Directory, is_forced: bool) -> None:
        for path in sorted(state.declared.keys() ^ state.applied.keys()):
            obj = state.declared.get(path) or state.applied[path]
            kind, namespace = _KINDS[obj["kind"]], namespace_of(obj)
            live = self.world.api.store.get(kind, namespace, name_of(obj))
            if self.is_paused(live or obj) and not is_forced:
                continue
            if state.applied.pop(path, None) and live:
                self.world.api.delete(kind, namespace, name_of(obj))
            elif path in state.declared and live is None:
                self.world.apply(kind, namespace, self.mark(copy_json(obj)))

    def _is_autoscaled(self, obj: Object) -> bool:
        autoscalers = self.world.api.store.scan(HORIZONTAL_POD_AUTOSCALER, namespace_of(obj))
        targets = (hpa["spec"]["scaleTargetRef"] for hpa in autoscalers)
        return any((target["kind"], target["name"]) == (obj["kind"], name_of(obj)) for target in targets)

    def _apply(self, state: _Directory, path: str, live: Object) -> Object:
        declared = state.declared[path]
        previous, state.applied[path] = state.applied.get(path), declared
        if _select_fields(live) == _select_fields(declared):
            return live
        if previous == declared:
            self.reverted.append(path)
        new = copy_json(live | _select_fields(declared))
        if live["kind"] == HELM_RELEASE.kind and live["spec"].get("suspend"):
            new["spec"]["suspend"] = True
        if restarts := _find_restarts(live):
            new = merge(new, {"spec": {"template": {"metadata": {"annotations": restarts}}}})
        self.is_deploying_fix = (
            live["kind"] != HELM_RELEASE.kind and self.forge.read_files(state.built)[path] in self._fixes
        )
        at = _KINDS[live["kind"]], namespace_of(live), name_of(live)
        stored = self.world.api.change(*at, lambda _: new, manager=self.manager)
        self.is_deploying_fix = False
        return stored

    def _report(self, name: str, resources: list[Object], is_healthy: bool) -> None:
        state = self._directories[name]
        is_synced = all(entry["status"] == "Synced" for entry in resources)
        statuses: dict[Any, Object] = {
            APPLICATION: {
                "sync": {"revision": state.fetched, "status": "Synced" if is_synced else "OutOfSync"},
                "operationState": {"phase": "Succeeded", "syncResult": {"revision": state.synced}},
                "health": {"status": "Healthy" if is_healthy else "Progressing"},
                "resources": resources,
                "reconciledAt": state.compared_at,
            },
            GIT_REPOSITORY: {"artifact": {"revision": f"main@sha1:{state.fetched}"}},
            KUSTOMIZATION: {
                **self.kustomizations[name].report(self.world.clock.elapsed(), is_healthy=is_healthy),
                "inventory": {"entries": [{"id": "{namespace}_{name}_{group}_{kind}".format(**r)} for r in resources]},
            },
        }
        for kind, status in statuses.items():
            stored = self.world.api.store.get(kind, self.namespace, name)
            if stored and (stored.get("status") != status or annotations_of(stored).keys() & _REFRESH):
                patch = {"metadata": {"annotations": dict.fromkeys(_REFRESH)}, "status": status}
                self.world.api.store.put(kind, merge(copy_json(stored), patch))


class _ForgeClient:
    def __init__(self, gitops: SimulatedGitOps) -> None:
        self._gitops = gitops
        # A runtime protocol check does not see attributes from __getattr__.
        self.update_request = partial(self._write, "update_request")
        self.delete_branch = partial(self._write, "delete_branch")

    def __getattr__(self, name: str) -> Any:
        is_write = name in ("create_branch", "open_request", "close_request")
        return partial(self._write, name) if is_write else getattr(self._gitops.forge, name)

    async def _write(self, name: str, *args: Any) -> Any:
        gitops = self._gitops
        lost_response = gitops.world.faults.trigger(Call(service_account("executor"), "create", "forge", name=name))
        result = await getattr(gitops.forge, name)(*args)
        if name == "open_request" and all(known.number != result.number for known in gitops.requests):
            gitops.requests.append(result)
            for callback in gitops.on_request:
                callback(result)
        if lost_response is not None:
            raise lost_response
        return result


def _locate(obj: Object) -> str:
    return f"{namespace_of(obj)}/{obj['kind'].lower()}-{name_of(obj)}.yaml"


def _find_restarts(obj: Object) -> dict[str, str]:
    annotations = dig(obj, "spec", "template", "metadata", "annotations") or {}
    return {key: value for key, value in annotations.items() if key.endswith("/restartedAt")}


def _select_fields(obj: Object) -> Object:
    """Return the fields that git declares. A restart's annotation is not drift."""
    selected: Object = {key: obj[key] for key in ("spec", "data") if key in obj}
    restarts, annotations = _find_restarts(obj), dig(obj, "spec", "template", "metadata", "annotations")
    if restarts or annotations == {}:
        removal = None if restarts == annotations else dict.fromkeys(restarts)
        selected = merge(copy_json(selected), {"spec": {"template": {"metadata": {"annotations": removal}}}})
    undeclared = {ROLLOUT.kind: "restartAt", HELM_RELEASE.kind: "suspend"}.get(obj["kind"])
    return merge(copy_json(selected), {"spec": {undeclared: None}}) if undeclared else selected


def _dump(obj: Object) -> str:
    metadata = {"name": name_of(obj), "namespace": namespace_of(obj)}
    return yaml.safe_dump(_KINDS[obj["kind"]].body(metadata=metadata, **copy_json(_select_fields(obj))))
