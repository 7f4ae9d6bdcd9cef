"""Edits a source that cannot be rendered, by matching keys against the conventions of charts and overlays."""

from collections.abc import Collection, Iterator, Sequence
from dataclasses import dataclass, replace
from typing import Any

from incident_commander._core.ports import Object
from incident_commander._core.ports.forge import Commit, FileEdit
from incident_commander._facts.snapshot.evidence import reference
from incident_commander._fixes.gitops.culprit import Snapshot, iter_changes, take_snapshot
from incident_commander._fixes.gitops.documents import Keys, replace_scalar
from incident_commander._fixes.gitops.editable import require_unencrypted, require_unshared
from incident_commander._fixes.gitops.effective import list_changes
from incident_commander._fixes.gitops.fix_forward import identify_fixed_fields
from incident_commander._fixes.gitops.layers import Role, is_same_definition
from incident_commander._fixes.gitops.rendered_change import Draft, Intent
from incident_commander._fixes.gitops.scalars import FieldChange, Scalar, find_scalar
from incident_commander._fixes.gitops.side_effects import PIN_WARNING, exceeds_plan, is_version_pin
from incident_commander._fixes.gitops.source import Source, describe_declaration, list_workloads
from incident_commander._fixes.gitops.tree import Tree
from incident_commander.errors import Refusal


async def edit_by_matching(source: Source, head: Tree, intents: Sequence[Intent], healthy: str) -> Draft:
    """Edit the head of a branch. Raises ``Refusal`` unless exactly one unshared value matches each field."""
    draft = Draft(head)
    for intent in intents:
        await _require_applied(head, source, intent.obj)
        editor = _Editor(source, intent.obj, intent.changes, await take_snapshot(draft.tree, source, intent.obj))
        if intent.is_revert and intent.has_history:
            draft.culprit, edits = await editor.revert(healthy)
        else:
            edits = await editor.set_scalars()
        draft.tree = draft.tree.apply(edits)
        edited = await take_snapshot(draft.tree, source, intent.obj)
        draft.fixed_fields += identify_fixed_fields(intent.obj, editor.current.layers, edited.layers)
        draft.warnings += editor.warn_of_reach(edited)
    return draft


async def _require_applied(head: Tree, source: Source, obj: Object) -> None:
    applied = await take_snapshot(await head.checkout(source.revision), source, obj)
    if not applied.layers:
        location = "git" if source.pin else source.path or "."
        raise Refusal("SourceUnknown", f"no manifest in {location} declares {reference(obj)}")
    if not is_same_definition(applied.layers, (await take_snapshot(head, source, obj)).layers):
        raise Refusal("SourceChanged", f"the branch has a newer change to {reference(obj)} that is not deployed yet")


@dataclass(frozen=True, slots=True)
class _Editor:
    """Makes the changes of one step in the object's current definition."""

    source: Source
    obj: Object
    changes: list[FieldChange]
    current: Snapshot

    def _find(self, snapshot: Snapshot, change: FieldChange) -> Scalar | None:
        return find_scalar(snapshot.layers, change, self.obj, self.source.reconciler)

    def _explain_subchart(self, change: FieldChange) -> str:
        """Return the end of a refusal's message if a subchart is the reason that no scalar was found."""
        layers = self.current.layers
        if self._find(replace(self.current, layers=[replace(layer, subchart=None) for layer in layers]), change):
            return ": a global value also holds the live value, and only the template decides which one applies"
        section, problem = next((layer.subchart for layer in layers if layer.subchart), ("", ""))
        return problem and f": subchart {section} {problem}"

    def warn_of_reach(self, edited: Snapshot) -> Iterator[str]:
        """Yield a warning for each way in which the edit may affect other objects of the reconciler."""
        if any(map(is_version_pin, list_changes(self.obj, self.current.layers, edited.layers))):
            yield PIN_WARNING
        images = (self._find(self.current, change) for change in self.changes if change.keys[-1] == "image")
        is_indirect = any(image is None or image.layer.role is not Role.FIELDS for image in images)
        if is_indirect and len(list_workloads(self.source.reconciler)) > 1:
            yield "Other workloads that take their image from the same setting are rolled back too."

    async def set_scalars(self) -> list[FileEdit]:
        """Write each new value over the scalar that holds the old one."""
        tree = self.current.tree
        for change in self.changes:
            scalar = self._find(self.current, change)
            subject = f"{change} of {reference(self.obj)}"
            if scalar is None or not scalar.is_sufficient:
                detail = "" if scalar else self._explain_subchart(change)
                raise Refusal("SourceAmbiguous", f"no single value in the repository sets only {subject}{detail}")
            path = scalar.node.file
            if not path:
                raise Refusal("SourceAmbiguous", f"{subject} is set in {describe_declaration(self.source.reconciler)}")
            await require_unencrypted(tree, path)
            if not scalar.holds(scalar.change.old):
                raise Refusal(
                    "SourceAmbiguous",
                    f"{subject} differs from {path}: it is substituted, or was changed in the cluster",
                )
            if not isinstance(scalar.change.new, str | int):
                raise Refusal("SourceAmbiguous", f"{subject} has no new value that can be written to {path}")
            await require_unshared(self.current, self.source, path, [scalar.layer])
            text = (await tree.read_file(path)).text()
            tree = tree.apply([FileEdit(path, None, replace_scalar(text, scalar.node, scalar.change.new).encode())])
        return await self.current.tree.list_edits(tree, self.current.files)

    async def revert(self, healthy: str) -> tuple[Commit | None, list[FileEdit]]:
        """Restore the files from before the bad commit, or else write the old values back one by one."""
        culprit, good = await self._find_good_definition(healthy)
        if culprit is None or good is None:
            return None, await self.set_scalars()
        try:
            return culprit, await self._restore(culprit, good)
        except Refusal as refusal:
            try:
                return culprit, await self.set_scalars()
            except Refusal:
                raise refusal from None

    async def _find_good_definition(self, healthy: str) -> tuple[Commit | None, Snapshot | None]:
        """Find the newest definition with the values that the step restores, and the commit that replaced it."""
        scalars = [(change, self._find(self.current, change)) for change in self.changes]
        if any(scalar and scalar.holds(scalar.change.new) for _, scalar in scalars):
            return None, None
        visible = [(c, s) for c, s in scalars if (s.holds(s.change.old) if s else c.old is None)]
        has_values = any(scalar for _, scalar in visible)
        history = []
        async for commit, before in iter_changes(
            self.current.tree, self.source, self.obj, "" if has_values else healthy
        ):
            if not before.files:
                break
            pairs = [(self._find(before, change), scalar) for change, scalar in visible]
            if any(old or new for old, new in pairs) and all(not old or old.holds(old.change.new) for old, _ in pairs):
                return commit, before
            history.append((commit, before))
        # Templates, generators and version pins hide the values. Then only a single candidate is certain.
        return history[0] if healthy and len(history) == 1 and not has_values else (None, None)

    async def _restore(self, culprit: Commit, good: Snapshot) -> list[FileEdit]:
        tree = self.current.tree
        paths = {
            path
            for path in self.current.files | good.files
            if not is_same_definition(*([x for x in s.layers if x.node.file == path] for s in (self.current, good)))
        }
        edits = await tree.list_edits(good.tree, paths)
        committed = await tree.checkout(culprit.sha)
        for path in (edit.path for edit in edits):
            await require_unencrypted(tree, path)
            await require_unshared(self.current, self.source, path, [*self.current.layers, *good.layers])
            if tree.files.get(path) != committed.files.get(path):
                raise Refusal("SourceChanged", f"{path} was changed again after commit {culprit.sha[:7]}")
            if await self._read_remainder(self.current, path) != await self._read_remainder(good, path):
                raise Refusal(
                    "SourceAmbiguous", f"commit {culprit.sha[:7]} changed more in {path} than the plan would revert"
                )
        restored = await take_snapshot(tree.apply(edits), self.source, self.obj)
        if not is_same_definition(restored.layers, good.layers):
            raise Refusal("SourceAmbiguous", f"commit {culprit.sha[:7]} also moved files; revert it as a whole")
        if exceeds_plan(self.obj, self.current.layers, restored.layers, self.changes):
            raise Refusal("SourceAmbiguous", f"commit {culprit.sha[:7]} has changes that the plan does not revert")
        return edits

    async def _read_remainder(self, snapshot: Snapshot, path: str) -> object:
        """Return the content of a file without the parts that the step is about."""
        scopes = {("metadata",), ("kind",), ("apiVersion",), *(change.keys[:2] for change in self.changes)}
        has_all_values = all(self._find(self.current, change) for change in self.changes)
        scalars = (self._find(snapshot, change) for change in self.changes)
        owned = {scalar.node.keys for scalar in scalars if scalar and scalar.node.file == path}
        for layer in (layer for layer in snapshot.layers if layer.node.file == path):
            if layer.role is Role.FIELDS and not layer.at:
                owned.update((*layer.node.keys, *scope) for scope in scopes)
            elif layer.role is not Role.VALUES:
                owned.add(layer.node.keys)
            elif not has_all_values:
                owned.update(leaf.keys for _, leaf in layer.node.iter_leaves())
        if path not in snapshot.tree.files or () in owned:
            return []
        documents = await snapshot.tree.read_documents(path)
        return [rest for node in documents if (rest := _prune(node.value, node.keys, owned)) is not None]


def _prune(value: Any, keys: Keys, owned: Collection[Keys]) -> object:
    """Remove the owned nodes, and the collections that this leaves empty."""
    if keys in owned:
        return None
    if not value or not isinstance(value, dict | list):
        return value
    children = value.items() if isinstance(value, dict) else enumerate(value)
    rest = {key: kept for key, child in children if (kept := _prune(child, (*keys, key), owned)) is not None}
    return (rest if isinstance(value, dict) else list(rest.values())) or None
