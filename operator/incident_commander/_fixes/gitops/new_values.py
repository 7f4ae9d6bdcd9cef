"""Finds the value that decides a field by its effect, and changes or overrides it.

The planned value is its own marker, so it passes the same schemas and template functions as the final edit.
"""

import posixpath
import re
from collections.abc import AsyncIterator, Awaitable, Callable, Iterator, Sequence
from contextlib import suppress
from dataclasses import replace
from functools import reduce
from itertools import pairwise
from typing import Any

from incident_commander._core.ports import Object
from incident_commander._core.ports.renderer import HelmRequest
from incident_commander._fixes.gitops.build import Rendering
from incident_commander._fixes.gitops.documents import Keys, Node, format_scalar
from incident_commander._fixes.gitops.editable import require_unencrypted
from incident_commander._fixes.gitops.environments.readers import Readers
from incident_commander._fixes.gitops.goal import Goal
from incident_commander._fixes.gitops.inputs import MANIFEST_SUFFIXES, is_chart, is_template
from incident_commander._fixes.gitops.layers import split_image
from incident_commander._fixes.gitops.objects import is_equal, merge_values, nest
from incident_commander._fixes.gitops.overrides import iter_patches, iter_value_overrides, reveals_live_values
from incident_commander._fixes.gitops.scalars import FieldChange, flatten_object
from incident_commander._fixes.gitops.source import describe_declaration
from incident_commander._fixes.gitops.text_edits import Splice, apply_splices, read_text
from incident_commander._fixes.gitops.tree import Tree
from incident_commander.api.phrases import find_common_prefix
from incident_commander.api.quantity import parse_quantity
from incident_commander.errors import Refusal

_QUANTITY = r"\d[\d.]{0,19}(?:e\d{1,2}|[mkMGT]|[KMGT]i)?"
_MAX_CANDIDATES = 512


async def set_values(goal: Goal, readers: Readers, *, is_revert: bool = False) -> Rendering:
    """Return a build with the planned values. Only a revert may affect other environments. Raises ``Refusal``."""
    build = goal.start
    # A label or checksum usually follows from one of the other fields.
    for planned in sorted(goal.changes, key=lambda change: ("metadata" in change.keys, "requests" in change.keys)):
        if not replace(goal, changes=[planned]).is_met(build):
            for change in _split_change(planned):
                build = await _Search(goal, replace(goal, start=build, changes=[change]), readers, is_revert).run()
    if not goal.is_met(build):
        raise Refusal(
            "SourceAmbiguous", f"one setting decides several fields of {goal.target} that the plan sets apart"
        )
    return build


def _split_change(change: FieldChange) -> Iterator[FieldChange]:
    """Change an image's name, tag and digest one by one, because each may be a separate setting."""
    old, new = split_image(str(change.old)), split_image(str(change.new))
    if change.keys[-1] != "image" or list(map(bool, old)) != list(map(bool, new)):
        yield change
        return
    stages = ((*new[:index], *old[index:]) for index in range(4))
    images = [name + (tag and f":{tag}") + (digest and f"@{digest}") for name, tag, digest in stages]
    yield from (FieldChange(change.keys, a, b) for a, b in pairwise(images) if a != b)


class _Search:
    """Looks for the narrowest edit that changes one field."""

    def __init__(self, step: Goal, goal: Goal, readers: Readers, is_revert: bool) -> None:
        self._step, self._goal, self._readers, self._is_revert = step, goal, readers, is_revert
        self._change, self._tree = goal.changes[0], goal.start.tree

    async def run(self) -> Rendering:
        """Return the first proposal without side effects, or else the one with the fewest."""
        subject = f"{self._change} of {self._goal.target}"
        if not isinstance(self._change.new, str | int):
            raise Refusal("SourceAmbiguous", f"no recent commit can be reversed to restore {subject}")
        accepted: list[tuple[tuple[bool, int], Rendering]] = []
        refusal = None
        earlier = await self._step.list_side_effects(self._goal.start)
        async for tree in self._propose():
            build = await self._goal.manifests.try_render(tree)
            if build is None or not self._goal.is_met(build):
                continue
            try:
                await self._require_editable(build)
            except Refusal as error:
                refusal = refusal or error
                continue
            effects = await self._step.list_side_effects(build)
            may_be_shared = not self._is_revert and bool(self._readers.list_possibly_affected(build))
            if effects.keys() <= earlier.keys() and not may_be_shared:
                return build
            if not any(change.new is None and key in build.objects for (key, _), change in effects.items()):
                accepted.append(((may_be_shared, len(effects)), build))
        if accepted:
            return min(accepted, key=lambda entry: entry[0])[1]
        raise refusal or Refusal(
            "SourceAmbiguous",
            f"no value in the repository sets {subject}; it is fixed in a chart template, or set in"
            f" {describe_declaration(self._goal.start.reconciler)}",
        )

    async def _require_editable(self, build: Rendering) -> None:
        paths = self._tree.list_changed(build.tree)
        for path in paths:
            await require_unencrypted(self._tree, path)
        if not self._is_revert and (others := await self._readers.list_affected(build)):
            raise Refusal(
                "SourceShared",
                f"{paths[0]} also configures {', '.join(others[:3])}; give this environment its own values file or"
                " overlay, which can override the value",
            )

    async def _propose(self) -> AsyncIterator[Tree]:
        """Yield edits in order of preference: in place, as an override, and last in a chart's defaults."""
        goal, tree, defaults = self._goal, self._tree, []

        async def render(splices: Sequence[Splice]) -> Rendering | None:
            return await goal.manifests.try_render(await apply_splices(tree, splices))

        is_found = False
        for old, new in _list_spellings(self._change):
            async for splice in self._bisect([] if is_found else await self._find_tokens(old, new), render):
                is_found, (directory, name) = True, posixpath.split(splice.path)
                if name == "values.yaml" and is_chart(tree, directory) and not self._is_revert:
                    defaults.append(await apply_splices(tree, [splice]))
                else:
                    yield await apply_splices(tree, [splice])
        if self._is_revert:
            return
        request = goal.start.origins.get(goal.target)
        if isinstance(request, HelmRequest):
            async for values in self._find_values(request):
                if await reveals_live_values(goal.start, request, values, self._change.new):
                    continue
                async for edited in iter_value_overrides(goal.start, request, values, self._readers):
                    yield edited
        else:
            async for edited in iter_patches(goal.start, goal.target, self._change, self._readers):
                yield edited
        for edited in defaults:
            yield edited

    async def _bisect[T](
        self, candidates: Sequence[T], render: Callable[[Sequence[T]], Awaitable[Rendering | None]]
    ) -> AsyncIterator[T]:
        """Yield each candidate that meets the goal alone. One render rules out a whole group without an effect."""
        if not candidates:
            return
        goal, keys, build = self._goal, self._change.keys, await render(candidates)
        if len(candidates) == 1:
            if build and goal.is_met(build):
                yield candidates[0]
            return
        obj = build.find(goal.target) if build else {}
        if not obj or flatten_object(obj).get(keys) != flatten_object(goal.start.find(goal.target)).get(keys):
            for half in (candidates[: len(candidates) // 2], candidates[len(candidates) // 2 :]):
                async for candidate in self._bisect(half, render):
                    yield candidate

    async def _find_tokens(self, old: Any, new: Any) -> list[Splice]:
        """Return a replacement for each occurrence of a value outside comments and chart templates."""
        keys, splices = self._change.keys, []
        token = _QUANTITY if "resources" in keys else re.escape(str(old))
        pattern = re.compile(rf"(?m)(?<!\S)#.*|(?:(?<![\w.-])|(?<=:-))({token})(?![\w.-])")
        for path in self._goal.start.list_inputs():
            if is_template(self._tree, path) or path.endswith(
                (".tgz", ".md", ".lock", ".schema.json", "gotk-components.yaml")
            ):
                continue
            text = await read_text(self._tree, path)
            for match in (match for match in pattern.finditer(text) if match[1] and is_equal(keys, match[1], str(old))):
                start, end = match.span()
                is_whole = text[start - 2 : start] in (": ", "- ") and text[end : end + 1] in " ,}\r\n"
                is_number = "resources" in keys and (match[1] + str(new)).replace(".", "").isdecimal()
                is_yaml = is_whole and not is_number and path.endswith(MANIFEST_SUFFIXES)
                splices.append(Splice(path, start, end, format_scalar(new, None) if is_yaml else str(new)))
        return splices[:_MAX_CANDIDATES]

    async def _find_values(self, request: HelmRequest) -> AsyncIterator[Object]:
        """Yield the Helm values that meet the goal when they are added to the release."""
        goal, change = self._goal, self._change
        values = await goal.start.read_values(request)

        async def render(group: Sequence[tuple[Keys, Any]]) -> Rendering | None:
            return await goal.manifests.try_render(self._tree, _build_values(values, group))

        leaves = [leaf for _, leaf in Node("", (), values).iter_leaves()]
        candidates = [
            (leaf.keys, new)
            for old, new in _list_spellings(change)
            for leaf in leaves
            if is_equal(change.keys, str(leaf.value), str(old))
        ]
        async for candidate in self._bisect(candidates[:_MAX_CANDIDATES], render):
            for entry in self._widen(*candidate):
                yield _build_values(values, [entry])
        # A value that is unset, or whose default is in a template, can only be tried under its usual keys.
        unset = [(keys, change.new) for keys in dict.fromkeys(_iter_usual_keys(values, change.keys, ()))]
        async for candidate in self._bisect([c for c in unset if c not in candidates][:_MAX_CANDIDATES], render):
            for entry in self._widen(*candidate):
                yield _build_values(values, [entry])

    def _widen(self, keys: Keys, value: Any) -> Iterator[tuple[Keys, Any]]:
        """Yield a value alone, and then with the container's other resources, whose defaults it may disable."""
        yield keys, value
        field = self._change.keys
        if "resources" in field and keys[-2:] == field[-2:]:
            current = Node("", (), self._goal.start.find(self._goal.target)).get(*field[:-2]).value
            yield keys[:-2], merge_values(current, nest(keys[-2:], value))


def _list_spellings(change: FieldChange) -> list[tuple[Any, Any]]:
    """Return the old and the new value in each form that a file may hold."""
    pairs = [(change.old, change.new)] if isinstance(change.old, str | int) and change.old != "" else []
    if pairs and change.keys[-1] == "image":
        parts = zip(split_image(change.old), split_image(change.new), strict=True)
        for old, new in ((old, new) for old, new in parts if old and new and old != new):
            cut = len(re.sub(r"[^/:]*$", "", find_common_prefix(old, new)))
            pairs += [(old, new), (old[cut:], new[cut:]), (old.removeprefix("v"), new.removeprefix("v"))]
    elif pairs and "resources" in change.keys:
        for unit in ("1m",) if change.keys[-1] == "cpu" else ("1Mi", "1Gi"):
            with suppress(ValueError):
                before, after = (parse_quantity(str(value)) / parse_quantity(unit) for value in pairs[0])
                pairs += [(int(before), int(after))] if before % 1 == after % 1 == 0 else []
    return list(dict.fromkeys(pairs))


def _iter_usual_keys(values: Any, field: Keys, at: Keys) -> Iterator[Keys]:
    """Yield the keys under which each section of the values that describes a workload might set the field."""
    if not isinstance(values, dict | list):
        return
    markers = {"resources", "image", "global", "replicas", "replicaCount", "containers"}
    if isinstance(values, dict) and (not at or values.keys() & markers):
        yield (*at, *field[-3 if "resources" in field else -1 :])
        if field[-1] == "replicas":
            yield (*at, "replicaCount")
    for key, child in values.items() if isinstance(values, dict) else enumerate(values):
        if "resources" in field and (
            str(key).endswith("Resources") or (at[-1:] == ("resources",) and key not in ("limits", "requests"))
        ):
            yield (*at, key, *field[-2:])
        yield from _iter_usual_keys(child, field, (*at, key))


def _build_values(current: Object, entries: Sequence[tuple[Keys, Any]]) -> Object:
    """Return the smallest values that set the entries. Helm replaces a list as a whole, so its items are repeated."""

    def assign(override: Any, existing: Any, keys: Keys, value: Any) -> Any:
        if not keys:
            return value
        key, child = keys[0], Node("", (), existing).get(keys[0]).value
        if isinstance(existing, list) and isinstance(key, int):
            items = override if isinstance(override, list) else existing
            return [assign(item, child, keys[1:], value) if index == key else item for index, item in enumerate(items)]
        override = override if isinstance(override, dict) else {}
        return override | {key: assign(override.get(key), child, keys[1:], value)}

    return reduce(lambda override, entry: assign(override, current, *entry), entries, {})
