"""Renders a chart with the values files that no known reconciler reads. Each may be the only trace of a cluster."""

import posixpath
import re
from collections.abc import AsyncIterator, Collection, Mapping, Sequence
from dataclasses import dataclass, replace
from itertools import zip_longest

from incident_commander._core.ports import Object
from incident_commander._core.ports.renderer import HelmRequest
from incident_commander._facts.kube import fields
from incident_commander._fixes.gitops.build import Rendering
from incident_commander._fixes.gitops.documents import Node
from incident_commander._fixes.gitops.inputs import (
    find_chart,
    is_chart_part,
    parse_valid_documents,
    read_valid_documents,
)
from incident_commander._fixes.gitops.kustomize import KUSTOMIZATION_FILES
from incident_commander._fixes.gitops.source import join_path
from incident_commander._fixes.gitops.tree import Tree
from incident_commander.errors import ForgeRefused, Refusal

_MANIFEST = re.compile(rb"(?ms)(?=.*^kind:).*^(apiVersion|metadata):")


@dataclass(frozen=True, slots=True)
class Variant:
    """A release as another cluster may install it."""

    build: Rendering
    request: HelmRequest
    file: str = ""
    """The values file that sets it apart."""
    is_near: bool = True
    """False if the file is neither in the chart nor parallel to a values file, and so may be another chart's."""
    undecided: tuple[str, ...] = ()
    """The values files that it seems to replace, but may also extend."""

    async def render(self, tree: Tree) -> list[Object] | None:
        """Return the release's objects, or None if it does not render."""
        build = Rendering(self.build.runner, tree, {}, self.build.namespace, pinned=self.build.pinned)
        try:
            await build.add_chart(self.request)
        except ForgeRefused:
            raise
        except Refusal:
            return None
        return list(build.objects.values())


def list_possible_values(tree: Tree, files: Mapping[str, bytes]) -> set[str]:
    """Return the YAML files that are not manifests, hidden, or a chart's own parts and test values."""
    return {
        path
        for path, content in files.items()
        if not ("/." in f"/{path}" or posixpath.basename(path) in KUSTOMIZATION_FILES or _MANIFEST.match(content))
        if not is_chart_part(tree, path) and not path.startswith(join_path(find_chart(tree, path) or "", "ci") + "/")
    }


async def iter_variants(build: Rendering, request: HelmRequest, unread: Collection[str]) -> AsyncIterator[Variant]:
    """Yield a variant for each unread file that has the release's keys or changes what it renders."""
    tree = build.checkout
    defaults = join_path(request.chart, "values.yaml") if isinstance(request.chart, str) else ""
    own = {path: await _read_keys(tree, path) for path in request.value_files if path != defaults}
    inline = (node.value for text in request.values for node in parse_valid_documents(Node("", (), text)))
    known = (await _read_keys(tree, defaults)).union(*own.values(), *map(fields.mapping, inline))
    charts = {None, request.chart, *(find_chart(tree, path) for path in own)}
    for path in sorted(path for path in unread if find_chart(tree, path) in charts):
        keys, replaced = await _read_keys(tree, path), _list_replaced(list(own), path)
        is_near = find_chart(tree, path) == request.chart or any(_count_differences(path, p) == 1 for p in own)
        kept = tuple(name for name in request.value_files if name not in replaced)
        overlap = max((len(keys & own[name]) for name in replaced), default=0)
        is_alike = overlap >= max([bool(keys), *(len(keys & other) for other in own.values())])
        undecided = replaced if is_near and not (is_alike and replaced[-1:] == tuple(own)[-1:]) else ()
        variant = Variant(build, replace(request, value_files=(*kept, path)), path, is_near, undecided)
        if keys & known or (is_near and not keys):
            yield variant
        elif is_near:
            objects = await variant.render(tree)
            if objects is None or objects != await Variant(build, replace(request, value_files=kept)).render(tree):
                yield variant


def _list_replaced(own: Sequence[str], path: str) -> tuple[str, ...]:
    """Return the values files whose place a file takes: the last of the closest ones, and its companions.

    If ``us/app.yaml`` replaces ``eu/app.yaml``, that environment does not read ``eu/size.yaml`` either.
    """
    if not own:
        return ()
    words = {name: set(re.split(r"[/._-]", posixpath.splitext(name)[0])) for name in (*own, path)}
    closest = max(reversed(own), key=lambda name: (_count_differences(name, path) == 1, len(words[name] & words[path])))
    marks = words[closest] - words[path]  # Without any, the file extends the other: eu.yaml and eu-west.yaml.
    return tuple(name for name in own if marks and marks <= words[name])


def _count_differences(first: str, second: str) -> int:
    return sum(a != b for a, b in zip_longest(first.split("/"), second.split("/")))


async def _read_keys(tree: Tree, path: str) -> set[str]:
    return {key for node in await read_valid_documents(tree, path) for key in fields.mapping(node.value)}
