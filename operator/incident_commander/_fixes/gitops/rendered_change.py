"""Edits a branch step by step, and accepts an edit only if it renders the planned object."""

from collections.abc import Sequence
from contextlib import suppress
from dataclasses import dataclass, field, replace

from incident_commander._core.ports import Object
from incident_commander._core.ports.forge import Commit
from incident_commander._facts.snapshot.citing import redact_and_truncate
from incident_commander._fixes.gitops.build import NeedsClusterValues, Rendering
from incident_commander._fixes.gitops.editable import require_unencrypted
from incident_commander._fixes.gitops.environments.readers import Readers
from incident_commander._fixes.gitops.faults import Comparison
from incident_commander._fixes.gitops.goal import Goal
from incident_commander._fixes.gitops.layers import split_image
from incident_commander._fixes.gitops.manifests import Differences, Manifests, Tools
from incident_commander._fixes.gitops.new_values import set_values
from incident_commander._fixes.gitops.objects import Identity, has_value, identify, is_metadata
from incident_commander._fixes.gitops.reverts import find_revert
from incident_commander._fixes.gitops.scalars import FieldChange, flatten_object
from incident_commander._fixes.gitops.source import Source
from incident_commander._fixes.gitops.text_edits import write_text
from incident_commander._fixes.gitops.tree import Tree
from incident_commander.errors import Refusal

MAX_LISTED = 32
_MAX_ENTRY_LENGTH = 700


@dataclass(frozen=True, slots=True)
class Intent:
    """The field changes that one step makes to a live object."""

    obj: Object
    changes: list[FieldChange]
    is_revert: bool
    has_history: bool = True
    """False for a dry run, whose values no commit has."""


@dataclass(slots=True)
class Draft:
    """An edited tree and what is known about its effect. See ``RepositoryChange`` for the fields."""

    tree: Tree
    culprit: Commit | None = None
    warnings: list[str] = field(default_factory=list)
    fixed_fields: list[str] = field(default_factory=list)
    is_rendered: bool = False
    other_changes: list[str] = field(default_factory=list)
    environments: list[str] = field(default_factory=list)


async def edit_by_rendering(tools: Tools, source: Source, head: Tree, intents: Sequence[Intent]) -> Draft:
    """Edit the head of a branch. Raises ``Refusal``, including ``NotRenderable``."""
    namespace = identify(intents[0].obj).namespace
    manifests, draft = Manifests(tools, source, namespace), Draft(head, is_rendered=True)
    await manifests.open(await head.checkout(source.revision))
    build = start = await manifests.render(head)
    goals = [
        Goal(manifests, start, identify(intent.obj), await _check_applied(manifests, start, intent))
        for intent in intents
    ]
    readers = Readers(manifests, start)
    await readers.load()
    for index, (intent, planned) in enumerate(zip(intents, goals, strict=True)):
        goal = Goal(manifests, build, planned.target, planned.changes)
        if not intent.is_revert or not intent.has_history:
            build = await set_values(goal, readers, is_revert=intent.is_revert)
        elif not goal.is_met(build):
            draft.culprit, build = await _revert(goal, readers)
            goal, build = await _keep_secrets(goal, build, readers)
            goals[index] = replace(planned, changes=goal.changes)
    if not all(goal.is_met(build) for goal in goals):
        raise Refusal("SourceAmbiguous", "the plan's steps need different values for the same setting")
    for path in head.list_changed(build.tree):
        await require_unencrypted(head, path)
    first, *others = [await goal.list_side_effects(build) for goal in goals]
    effects = {at: change for at, change in first.items() if all(at in other for other in others)}
    for intent in intents:
        comparison = Comparison(manifests, intent.obj, start, build)
        draft.fixed_fields += comparison.identify_fix([change.keys for change in intent.changes])
    draft.tree, draft.other_changes = build.tree, _describe(effects, namespace)
    draft.environments = [redact_and_truncate(name) for name in await readers.list_affected(build)]
    if len(draft.environments) > MAX_LISTED:
        draft.environments[MAX_LISTED - 1 :] = [f"{len(draft.environments) - MAX_LISTED + 1} more"]
    if possible := readers.list_possibly_affected(build):
        names = "; ".join(map(redact_and_truncate, possible[:3]))
        names += f"; and {len(possible) - 3} more" if possible[3:] else ""
        draft.warnings.append(f"Another environment may also read an edited file. Check before you merge: {names}.")
    if _changes_secret(await manifests.compare(start, build)):
        draft.warnings.append("This edit changes a Secret. Do not merge it if that restores a rotated credential.")
    if unread := " or ".join(
        sorted({kind for other in build.iter_builds() for kind in other.unread} & {"ConfigMap", "Secret"})
    ):
        draft.warnings.append(f"Values from a {unread} could not be read. Check that they do not override this edit.")
    return draft


async def _check_applied(manifests: Manifests, head: Rendering, intent: Intent) -> list[FieldChange]:
    """Return the changes that belong in git, after checking that the branch renders their live values."""
    target, applied = identify(intent.obj), manifests.base
    if not (rendered := flatten_object(applied.find(target))):
        if applied.has_unread_values:
            raise NeedsClusterValues(f"{target} is not rendered without the values that could not be read")
        raise Refusal("SourceUnknown", f"no manifest in {manifests.source.path or '.'} declares {target}")
    if target in applied.duplicates:
        raise Refusal("SourceAmbiguous", f"{target} is declared more than once")
    scopes = {change.keys[:2] for change in intent.changes}
    if any(key == target and keys[:2] in scopes for key, keys in await manifests.compare(applied, head)):
        raise Refusal("SourceChanged", f"the branch has a newer change to {target} that is not deployed yet")
    changes = [change for change in intent.changes if has_value(rendered, change.keys, change.old)]
    if changes != intent.changes:
        await manifests.detect_random_values()
    for change in intent.changes:
        # A label or annotation may depend on a lookup, or come from another controller.
        is_incidental = is_metadata(change.keys) or manifests.is_random(target, change.keys)
        if change not in changes and not (changes and is_incidental):
            if applied.has_unread_values and _is_partly_rendered(change, str(rendered.get(change.keys))):
                raise NeedsClusterValues(f"{change} of {target} may depend on a value that could not be read")
            raise Refusal(
                "SourceAmbiguous",
                f"{change} of {target} differs from what revision {manifests.source.revision[:7]} renders: it was"
                " changed in the cluster, or comes from a value outside the repository",
            )
    return changes


def _is_partly_rendered(change: FieldChange, rendered: str) -> bool:
    """Return True if a value still has a variable, or is an image that differs from the live one only in its name."""
    is_image = change.keys[-1] == "image"
    return "${" in rendered or (is_image and split_image(rendered)[1:] == split_image(str(change.old))[1:])


async def _revert(goal: Goal, readers: Readers) -> tuple[Commit | None, Rendering]:
    """Reverse the bad commit's lines, or write the old values back if that has fewer side effects."""
    culprit, build = await find_revert(goal)
    if build is None:
        build = await set_values(goal, readers, is_revert=culprit is not None)
        replaced = {key.kind for key in goal.start.objects if key.name in [change.old for change in goal.changes]}
        if missing := replaced - {key.kind for key in goal.list_references(build)}:
            raise Refusal(
                "SourceChanged", f"the branch no longer has the {min(missing)} that {goal.target} used before"
            )
        return culprit, build
    if effects := set(await goal.list_side_effects(build)):
        with suppress(Refusal):
            narrower = await set_values(goal, readers, is_revert=True)
            has_references = all(key in narrower.objects for key in goal.list_references(build))
            if has_references and set(await goal.list_side_effects(narrower)) < effects:
                return culprit, narrower
    # A file that the commit added goes with its last reference.
    earlier, tree = await build.tree.checkout(culprit.parent if culprit else ""), build.tree
    for path in (tree.files.keys() & goal.start.list_inputs()) - {*build.list_inputs(), *earlier.files}:
        tree = tree if readers.list_file_readers(path) else write_text(tree, path, None)
    return culprit, await goal.manifests.render(tree)


async def _keep_secrets(goal: Goal, build: Rendering, readers: Readers) -> tuple[Goal, Rendering]:
    """Leave out the checksums that would revert a Secret, which a rollback in the cluster does not change either."""
    checksums = [change for change in goal.changes if change.keys[-3:-1] == ("metadata", "annotations")]
    if checksums and _changes_secret(await goal.manifests.compare(goal.start, build)):
        for omitted in (*([change] for change in checksums), checksums):
            narrower = replace(goal, changes=[change for change in goal.changes if change not in omitted])
            with suppress(Refusal):
                edited = (await _revert(narrower, readers))[1] if narrower.changes else build
                if not _changes_secret(await goal.manifests.compare(goal.start, edited)):
                    return narrower, edited
    return goal, build


def _changes_secret(differences: Differences) -> bool:
    """Return True if the content of a Secret differs, or that of a source such as a SealedSecret."""
    return any(
        key.kind.endswith("Secret") and keys[0] != "metadata" and not is_metadata(keys) for key, keys in differences
    )


def _describe(effects: Differences, namespace: str) -> list[str]:
    """List the changed objects. Raises ``Refusal`` if a plan cannot hold them all."""
    objects: dict[Identity, list[FieldChange]] = {}
    for (key, _), change in effects.items():
        objects.setdefault(key, []).append(change)
    entries = [
        f"{redact_and_truncate(str(key))}: {_describe_object(changes)}"
        for key, changes in objects.items()
        if key.namespace in (namespace, "")
    ]
    if hidden := len(objects) - len(entries):
        entries.append(f"{hidden} {'object' if hidden == 1 else 'objects'} outside namespace {namespace}")
    if len(entries) > MAX_LISTED:
        raise Refusal("SourceAmbiguous", f"the edit would change {len(objects)} other objects; make it manually")
    return entries


def _describe_object(changes: list[FieldChange]) -> str:
    for change in changes:
        if change.keys == ("kind",):
            return "removed" if change.new is None else "created"
    parts: list[str] = []
    for change in sorted(changes, key=lambda change: is_metadata(change.keys)):
        is_public = change.keys[0] == "spec" and (
            change.keys[-1] in ("image", "replicas") or change.keys[-3:-2] == ("resources",)
        )
        values = " → ".join("unset" if value is None else str(value) for value in (change.old, change.new))
        part = redact_and_truncate(f"{change} {values}" if is_public else str(change))
        if len(", ".join([*parts, part])) > _MAX_ENTRY_LENGTH:
            return f"{', '.join(parts)} and {len(changes) - len(parts)} more fields"
        parts.append(part)
    return ", ".join(parts)
