"""One reconciler's build at one revision, and the calls to Helm and Kustomize that it is made of."""

import hashlib
import json
import re
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from functools import reduce

from incident_commander._core.ports import Object
from incident_commander._core.ports.renderer import (
    HelmRequest,
    KustomizeRequest,
    Renderer,
    RenderFailure,
    RenderRefusal,
    RenderRequest,
)
from incident_commander._facts.kube import fields
from incident_commander._fixes.gitops.documents import Node
from incident_commander._fixes.gitops.inputs import Inputs, find_kustomization, is_template, list_dependencies, relate
from incident_commander._fixes.gitops.objects import Identity, find_identity, identify, merge_values
from incident_commander._fixes.gitops.source import join_path
from incident_commander._fixes.gitops.tree import Tree
from incident_commander.errors import ForgeUnavailable, Refusal

MAX_RENDERS = 200
_VALUES_TEMPLATE = b"""apiVersion: v1
kind: EffectiveValues
metadata: {name: values}
values: {{ toJson .Values }}
"""


class NotRenderable(Refusal):
    """There is no renderer, or it cannot fetch a chart or base."""

    def __init__(self, message: str) -> None:
        super().__init__(RenderFailure.NOT_FETCHABLE.value, message)


class NeedsClusterValues(NotRenderable):
    """The applied revision cannot be reproduced, and may depend on a Secret or Helm's ``lookup``."""


class InvalidSource(Refusal):
    """A revision or a proposed edit does not build."""


class IncompleteSource(InvalidSource):
    """A chart does not build, possibly for lack of a value that only the cluster has."""


@dataclass(slots=True)
class Runner:
    """Calls the renderer once per distinct input, and at most ``max_renders`` times."""

    renderer: Renderer | None
    max_renders: int = MAX_RENDERS
    _results: dict[bytes, list[Object]] = field(default_factory=dict)
    _count: int = 0

    async def run(self, files: Mapping[str, bytes], request: RenderRequest, *, is_fresh: bool = False) -> list[Object]:
        """Return the rendered objects. Raises ``Refusal``, or ``ForgeUnavailable`` if a retry may succeed."""
        if self.renderer is None:
            raise NotRenderable("no renderer is installed")
        settings = [getattr(request, name, ()) for name in ("values", "post_renderers")]
        settings += [parameter.value for parameter in getattr(request, "parameters", ())]
        blobs = sorted((path, hashlib.sha256(content).digest()) for path, content in files.items())
        key = hashlib.sha256(repr((blobs, request, settings)).encode()).digest()
        if key in self._results and not is_fresh:
            return self._results[key]
        self._count += 1
        if self._count > self.max_renders:
            raise Refusal(RenderFailure.OVER_LIMIT.value, f"no edit was found within {self.max_renders} renders")
        try:
            objects = await self.renderer.render(files, request)
        except RenderRefusal as refusal:
            if refusal.failure is RenderFailure.UNAVAILABLE:
                raise ForgeUnavailable(str(refusal)) from refusal
            if refusal.failure is RenderFailure.NOT_FETCHABLE:
                raise NotRenderable(str(refusal)) from refusal
            if refusal.failure is RenderFailure.INVALID:
                raise InvalidSource(refusal.reason, str(refusal)) from refusal
            raise
        self._results.setdefault(key, objects)
        return objects


@dataclass(slots=True)
class Rendering:
    """The objects that a reconciler would apply from a tree, and where they come from."""

    runner: Runner
    tree: Tree
    reconciler: Object
    namespace: str
    """The namespace of objects that declare none."""
    parent: Rendering | None = None
    extra_values: Object = field(default_factory=dict)
    """Helm values to try on top of the declared ones."""
    is_fresh: bool = False
    """True if cached output of Helm must not be used."""
    api_versions: tuple[str, ...] = ()
    kube_version: str = ""
    objects: dict[Identity, Object] = field(default_factory=dict)
    origins: dict[Identity, RenderRequest] = field(default_factory=dict)
    duplicates: set[Identity] = field(default_factory=set)
    paths: set[str] = field(default_factory=set)
    bundled: set[str] = field(default_factory=set)
    """The paths that are inputs only because they are in a chart's directory."""
    value_files: list[str] = field(default_factory=list)
    """The Helm values files, including optional ones that do not exist."""
    settings: set[Identity] = field(default_factory=set)
    """The objects that hold the reconciler's values, variables or chart version."""
    providers: list[Rendering] = field(default_factory=list)
    """The builds other than the parent's that declare such objects."""
    unread: set[str] = field(default_factory=set)
    """The kinds of such objects that could not be read."""
    package_version: str = ""
    """The chart's version, if Flux ignores changes to ``paths`` until the version changes."""
    pinned: dict[str, str] = field(default_factory=dict)
    """Blobs laid over the tree, such as each pinned tag or commit under its own directory. They are not edited."""

    @property
    def checkout(self) -> Tree:
        """The tree together with the pinned files."""
        return replace(self.tree, files={**self.tree.files, **self.pinned}) if self.pinned else self.tree

    @property
    def has_unread_values(self) -> bool:
        """Whether values or variables of this build, or of one that configures it, could not be read."""
        return any(build.unread for build in self.iter_builds())

    def iter_builds(self) -> Iterator[Rendering]:
        """Yield this build and those that configure it."""
        yield self
        for other in filter(None, (self.parent, *self.providers)):
            yield from other.iter_builds()

    def list_inputs(self) -> list[str]:
        """Return every file that can affect the objects."""
        return sorted({path for build in self.iter_builds() for path in build.paths})

    def find(self, identity: Identity) -> Object:
        """Return a rendered object, or an empty one."""
        key = find_identity(self.objects, identity)
        return self.objects[key] if key else {}

    def add(self, objects: Sequence[Object], origin: RenderRequest | None = None) -> None:
        """Add the objects of one source. They replace those of earlier sources."""
        seen = set()
        for obj in (item for document in objects for item in fields.items(document, "items") or [document]):
            key = identify(obj, self.namespace)
            key = key._replace(name=key.name or fields.text(obj, "metadata", "generateName"))
            if key in seen:
                self.duplicates.add(key)
            if key.kind:
                seen.add(key)
                self.objects[key] = obj
                self.origins.pop(key, None)
                self.origins |= {key: origin} if origin else {}

    async def read_manifests(self, paths: Sequence[str]) -> list[Object]:
        """Return the maps in YAML files."""
        self.paths |= self.tree.files.keys() & paths
        await self.checkout.read_many(paths)
        try:
            documents = [node for path in paths for node in await self.checkout.read_documents(path)]
        except Refusal as refusal:
            raise InvalidSource(refusal.reason, str(refusal)) from refusal
        return [node.value for node in documents if isinstance(node.value, dict)]

    async def run_kustomize(self, directory: str, overrides: Object, resources: Sequence[str] = ()) -> list[Object]:
        """Build a directory after editing its kustomization, as both GitOps tools do, or generating one."""
        path = find_kustomization(self.checkout, directory)
        declared = await self.read_manifests([path]) if path else []
        spec: Object = dict(declared[0]) if declared else {"resources": [relate(name, directory) for name in resources]}
        overrides = {key: value for key, value in overrides.items() if value}
        for key, value in overrides.items():
            if isinstance(value, list) and isinstance(spec.get(key), list):
                added = {fields.text(item, "name") or index: item for index, item in enumerate(value)}
                kept = [_override_entry(item, added.pop(fields.text(item, "name"), item)) for item in spec[key]]
                spec[key] = kept + [item for item in added.values() if key == "patches" or item not in kept]
            else:
                spec[key] = merge_values(spec.get(key), value)
        if "images" in overrides:
            spec["images"] = [_override_entry({}, image) for image in spec["images"]]
        inputs = Inputs(self.checkout, {path})
        await inputs.add_references(Node(path, (), spec), directory)
        files = await self._read(inputs)
        if overrides or not path:
            files[path or join_path(directory, "kustomization.yaml")] = dump_json(spec).encode()
        is_fresh = self.is_fresh and any(b"helmCharts" in content for content in files.values())
        request = KustomizeRequest(directory, self.kube_version, self.api_versions)
        return await self.runner.run(files, request, is_fresh=is_fresh)

    async def add_chart(self, request: HelmRequest) -> None:
        """Render a chart and add its objects."""
        extra = (dump_json(self.extra_values),) if self.extra_values else ()
        probe = replace(request, values=request.values + extra)
        files = await self._read_chart(request)
        try:
            self.add(await self.runner.run(files, probe, is_fresh=self.is_fresh), request)
        except InvalidSource as error:
            if self.has_unread_values or await self._may_call_lookup(request, files):
                raise IncompleteSource(error.reason, str(error)) from error
            raise

    async def _may_call_lookup(self, request: HelmRequest, files: Mapping[str, bytes]) -> bool:
        """Return True if a template calls ``lookup``, or if remote or packed templates might."""
        if not isinstance(request.chart, str) or await list_dependencies(self.checkout, request.chart):
            return True
        return any(
            path.endswith(".tgz") or (re.search(rb"\blookup\s", content) and is_template(self.checkout, path))
            for path, content in files.items()
        )

    async def read_values(self, request: HelmRequest) -> Object:
        """Return a release's values, with the defaults of packed and remote charts, by rendering one more template."""
        inline = [node.value for text in request.values for node in Node("", (), text).parse()]
        declared: Object = reduce(merge_values, [*await self.read_manifests(request.value_files), *inline], {})
        chart, files, section = request.chart, await self._read_chart(request), []
        if not isinstance(chart, str):
            dependency = {"name": chart.name, "repository": chart.repository, "version": chart.version or "*"}
            wrapper = {"apiVersion": "v2", "name": "wrapper", "version": "1.0.0", "dependencies": [dependency]}
            values = dump_json({chart.name: declared, "global": fields.mapping(declared, "global")})
            parameters = tuple(replace(p, name=f"{chart.name}.{p.name}") for p in request.parameters)
            request = replace(request, chart="wrapper", value_files=(), values=(values,), parameters=parameters)
            section = [chart.name]
            chart, files = "wrapper", {"wrapper/Chart.yaml": dump_json(wrapper).encode()}
        files[join_path(chart, "templates/effective-values.yaml")] = _VALUES_TEMPLATE
        try:
            objects = await self.runner.run(files, replace(request, post_renderers=(), skip_schema_validation=True))
        except InvalidSource, NotRenderable:
            return declared
        dumps = (fields.mapping(obj, "values", *section) for obj in objects if obj.get("kind") == "EffectiveValues")
        return next(dumps, declared)

    async def _read_chart(self, request: HelmRequest) -> dict[str, bytes]:
        inputs = Inputs(self.checkout)
        if isinstance(request.chart, str):
            await inputs.add_chart(request.chart)
        inputs.named.update(request.value_files)
        return await self._read(inputs)

    async def _read(self, inputs: Inputs) -> dict[str, bytes]:
        self.bundled = (self.bundled | (inputs.bundled - self.paths)) - inputs.named
        self.paths |= inputs.paths & self.tree.files.keys()
        return await self.checkout.read_many(inputs.paths) if self.runner.renderer else {}


def _override_entry(old: object, new: object) -> object:
    """Replace an entry of a kustomization's list. As in ``kustomize edit set image``, ``*`` keeps a field."""
    if not isinstance(new, dict):
        return new
    return {key: fields.text(old, key) if value == "*" else value for key, value in new.items()}


def dump_json(value: object) -> str:
    """Return JSON that Go's YAML parser reads, which rejects escaped surrogate pairs."""
    return json.dumps(value, ensure_ascii=False, default=str)
