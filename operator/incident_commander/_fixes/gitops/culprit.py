"""Finds the commits that changed an object's definition. The synced revision is often a later, unrelated one."""

from collections.abc import AsyncIterator, Sequence
from contextlib import suppress
from dataclasses import dataclass, replace

from incident_commander._core.ports import Object
from incident_commander._core.ports.forge import Commit, Forge
from incident_commander._facts.snapshot.citing import redact_and_truncate
from incident_commander._facts.snapshot.evidence import reference
from incident_commander._fixes.gitops.build import NotRenderable
from incident_commander._fixes.gitops.definition import load_definition
from incident_commander._fixes.gitops.faults import PLANNED, RENDERED, Comparison, identify_field
from incident_commander._fixes.gitops.fix_forward import (
    can_fix,
    can_template_fix,
    changes_data,
    changes_diagnosed_setting,
    changes_fault,
    list_changed_faults,
    list_configs,
    list_known_changes,
)
from incident_commander._fixes.gitops.kustomize import KUSTOMIZATION_FILES, Build
from incident_commander._fixes.gitops.layers import Layer, is_same_definition
from incident_commander._fixes.gitops.manifests import Manifests, Tools
from incident_commander._fixes.gitops.objects import identify
from incident_commander._fixes.gitops.pause import Hold
from incident_commander._fixes.gitops.reverts import find_newest, iter_revisions
from incident_commander._fixes.gitops.scalars import FieldChange, find_scalar, flatten_object
from incident_commander._fixes.gitops.source import Source, join_path
from incident_commander._fixes.gitops.templates import Chart, list_literal_edits
from incident_commander._fixes.gitops.tree import Tree

_MAX_COMMITS = 20


@dataclass(frozen=True, slots=True)
class Snapshot:
    """An object's definition in one tree, and the Kustomize directories that were read to find it."""

    tree: Tree
    layers: list[Layer]
    directories: list[str]

    @property
    def files(self) -> set[str]:
        """The files that hold the layers."""
        return {layer.node.file for layer in self.layers} - {""}


async def take_snapshot(tree: Tree, source: Source, obj: Object) -> Snapshot:
    """Read the object's definition from a tree."""
    build = Build(tree)
    return Snapshot(tree, await load_definition(build, source, obj), build.directories)


async def iter_changes(tree: Tree, source: Source, obj: Object, healthy: str) -> AsyncIterator[tuple[Commit, Snapshot]]:
    """Yield each commit after ``healthy`` that changed the definition, with the definition before it, newest first."""
    forge, revision = tree.forge, source.revision
    current = await take_snapshot(await tree.checkout(revision), source, obj)
    latest: dict[str, Commit] = {}
    for _ in range(_MAX_COMMITS):
        # A kustomization that has no layer now may have had one that the commit removed.
        overlays = {join_path(d, name) for layer in current.layers for d in layer.via for name in KUSTOMIZATION_FILES}
        for path in sorted((current.files | (overlays & current.tree.files.keys())) - latest.keys()):
            latest.update((path, commit) for commit in await forge.list_commits(revision, path, 1))
        commit = await find_newest(forge, list(dict.fromkeys(latest.values())))
        if commit is None or (healthy and await forge.contains(healthy, commit.sha)):
            return
        after = await take_snapshot(await tree.checkout(commit.sha), source, obj)
        current = await take_snapshot(await tree.checkout(commit.parent), source, obj)
        if not is_same_definition(after.layers, current.layers):
            author, subject = redact_and_truncate(commit.author, 100), redact_and_truncate(commit.subject, 200)
            yield replace(commit, author=author, subject=subject), current
        revision, latest = commit.parent, {path: other for path, other in latest.items() if other != commit}


async def find_culprit(
    forge: Forge, source: Source, obj: Object, healthy: str = "", *, tools: Tools | None = None
) -> Commit | None:
    """Return the newest applied commit that changed the object's definition after the revision ``healthy``."""
    if tools and source.revision:
        with suppress(NotRenderable):
            manifests = Manifests(tools, source, identify(obj).namespace)
            if (await manifests.open(await Tree(forge).checkout(source.revision))).find(identify(obj)):
                async for revision in iter_revisions(manifests, identify(obj), healthy):
                    return revision.commit
            return None
    async for commit, _ in iter_changes(Tree(forge), source, obj, healthy):
        return commit
    return None


async def _compare(
    forge: Forge, source: Source, objects: Sequence[Object], revisions: tuple[str, str], tools: Tools | None
) -> list[Comparison]:
    """Render the objects at two commits. Raises ``Refusal``, including ``NotRenderable``."""
    manifests = Manifests(tools or Tools(), source, identify(objects[0]).namespace if objects else "")
    old = await manifests.open(await Tree(forge).checkout(revisions[0]), is_applied=False)
    new = await manifests.render(await old.tree.checkout(revisions[1]))
    manifests.require_settings_applied(new)
    await manifests.compare(old, new)
    return [Comparison(manifests, obj, old, new) for obj in objects]


async def _compare_held(
    forge: Forge, source: Source, objects: Sequence[Object], hold: Hold, tools: Tools | None
) -> list[Comparison]:
    """Render a hold's faulty and fetched revisions. Return nothing if its faults have to be matched by name."""
    prefixes = {fault[: len(RENDERED)] for fault in hold.fixed_fields}
    try:
        if prefixes & {RENDERED, PLANNED}:
            return await _compare(forge, source, objects, (hold.revision, source.fetched), tools)
    except NotRenderable:
        if RENDERED in prefixes:
            raise
    return []


def _match_planned_faults(source: Source, obj: Object, old: list[Layer], new: list[Layer], hold: Hold) -> set[str]:
    """Return the IDs of the patched fields whose value, matched by name, differs between two definitions."""
    changed = set()
    for keys, value in flatten_object(obj).items():
        if (fault := PLANNED + identify_field(identify(obj), keys)) in hold.fixed_fields:
            before, after = (find_scalar(x, FieldChange(keys, "", value), obj, source.reconciler) for x in (old, new))
            if (
                after
                and not after.holds(before.node.value if before else None)
                and (before or after.holds(after.change.new))
            ):
                changed.add(fault)
    return changed


async def retains_fault(
    forge: Forge,
    source: Source,
    objects: Sequence[Object],
    hold: Hold,
    *,
    is_merged: bool = False,
    tools: Tools | None = None,
) -> bool:
    """Return True if the fetched revision still has values that were seen to fail. Raises ``Refusal``.

    Any of the fields that the fix changes may be the faulty one, unless reviewers have merged a part of the fix.
    """
    comparisons, tree = await _compare_held(forge, source, objects, hold, tools), Tree(forge)
    changed = {fault for comparison in comparisons for fault in comparison.list_fixed(hold.fixed_fields, hold.cause)}
    for obj in () if comparisons else objects:
        trees = [await tree.checkout(revision) for revision in (hold.revision, source.fetched)]
        old, new = [(await take_snapshot(side, source, obj)).layers for side in trees]
        changed |= _match_planned_faults(source, obj, old, new, hold)
        if changes_diagnosed_setting(obj, old, new, hold.fixed_fields, hold.cause):
            return False
        changed |= list_changed_faults(obj, old, new, hold.fixed_fields)
    if not hold.fixed_fields:
        return not is_merged
    return not (changed if is_merged else changed.issuperset(hold.fixed_fields))


async def has_fix(
    forge: Forge, source: Source, objects: Sequence[Object], hold: Hold, *, tools: Tools | None = None
) -> bool:
    """Return True if the fetched revision has the hold's fix or a possible fix-forward. Raises ``Refusal``."""
    if comparisons := await _compare_held(forge, source, objects, hold, tools):
        return any(comparison.may_fix(hold.fixed_fields, hold.cause) for comparison in comparisons)
    faulty = await Tree(forge).checkout(hold.revision)
    fetched = await faulty.checkout(source.fetched)

    async def read(obj: Object) -> tuple[list[Layer], list[Layer]]:
        return (await take_snapshot(faulty, source, obj)).layers, (await take_snapshot(fetched, source, obj)).layers

    async def read_chart(tree: Tree, layers: list[Layer]) -> Chart:
        return Chart([await tree.read_file(layer.node.file) for layer in layers if layer.is_template], layers)

    for obj in objects:
        old, new = await read(obj)
        if changes_fault(obj, old, new, hold.fixed_fields):
            return True
        charts = None
        if [x.node for x in old if x.is_template] != [x.node for x in new if x.is_template]:
            charts = await read_chart(faulty, old), await read_chart(fetched, new)
        if can_fix(obj, old, list_known_changes(obj, old, new, charts), hold.fixed_fields, hold.cause):
            return True
        if charts and can_template_fix(obj, old, list_literal_edits(obj, *charts), hold.fixed_fields, hold.cause):
            return True
        for config, keys in list_configs(obj, new, hold.cause):
            # In a ConfigMap that has the fault, only the faulty keys matter.
            if reference(config) not in map(reference, objects) and changes_data(config, *await read(config), keys):
                return True
    return False


async def has_changed(
    forge: Forge, source: Source, obj: Object, old: str, new: str, *, tools: Tools | None = None
) -> bool:
    """Return True if the object's own definition differs between two commits. Raises ``Refusal``."""
    if tools:
        with suppress(NotRenderable):
            return any(side.list_changes() for side in await _compare(forge, source, [obj], (old, new), tools))
    before = await take_snapshot(await Tree(forge).checkout(old), source, obj)
    after = await take_snapshot(await before.tree.checkout(new), source, obj)
    return not is_same_definition(before.layers, after.layers)
