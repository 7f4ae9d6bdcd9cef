"""Computes the change to a repository that has the same effect as a plan's steps."""

import hashlib
import json
import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace

from incident_commander._core.ports import Object
from incident_commander._core.ports.forge import Commit, FileEdit, Forge
from incident_commander._fixes.actions.write import RESTORING_ACTIONS
from incident_commander._fixes.gitops.build import NeedsClusterValues, NotRenderable
from incident_commander._fixes.gitops.diff import format_diff, list_changed_lines
from incident_commander._fixes.gitops.manifests import Tools
from incident_commander._fixes.gitops.matched_change import edit_by_matching
from incident_commander._fixes.gitops.rendered_change import Intent, edit_by_rendering
from incident_commander._fixes.gitops.repositories import normalise_url
from incident_commander._fixes.gitops.scalars import list_field_changes
from incident_commander._fixes.gitops.source import IMAGE_UPDATER_WARNING, Source
from incident_commander._fixes.gitops.tree import Tree
from incident_commander.api.plan import Plan, Step
from incident_commander.errors import ForgeRefused, Refusal

_UNPROVEN_WARNING = (
    "This edit is unproven: it was matched by name and not rendered, because {}."
    " Check that it takes effect, and which other objects it changes."
)


@dataclass(frozen=True, slots=True)
class RepositoryChange:
    """Edits to the head of a branch. ``culprit`` is the commit that they revert, if any."""

    url: str
    branch: str
    edits: tuple[FileEdit, ...]
    culprit: Commit | None = None
    warnings: tuple[str, ...] = ()
    diff: str = ""
    """The changed lines, with every value hidden that the plan itself would not show."""
    fixed_fields: tuple[str, ...] = ()
    """The IDs of the fields that the edits change."""
    is_rendered: bool = False
    """True if rendering showed that the edits yield the planned objects."""
    other_changes: tuple[str, ...] = ()
    """Each object that changes beyond the plan, with its fields. Objects in other namespaces are only counted."""
    environments: tuple[str, ...] = ()
    """The other environments that read an edited file."""

    @property
    def digest(self) -> str:
        """Identifies the exact content before and after. Commits to other files do not change it."""
        files = [
            [
                edit.path,
                *(None if text is None else hashlib.sha256(text).hexdigest() for text in (edit.before, edit.after)),
            ]
            for edit in self.edits
        ]
        return (
            "sha256:" + hashlib.sha256(json.dumps([normalise_url(self.url), self.branch, files]).encode()).hexdigest()
        )


async def compute_change(
    forge: Forge, source: Source, steps: Sequence[tuple[Step, Object]], healthy: str = "", *, tools: Tools | None = None
) -> RepositoryChange:
    """Translate steps, each with its live target, into file edits. Raises ``Refusal`` rather than guess.

    ``healthy`` is the last revision at which the workload was healthy, if known. Without ``tools``, nothing is
    rendered.
    """
    intents = []
    for step, obj in steps:
        if step.target.kind == "Pod" or not (changes := list_field_changes(step, obj)):
            continue
        if not all(operation.path for operation in step.operations):
            raise Refusal("SourceUnknown", f"step {step.name} creates or deletes an object, which has no file to edit")
        intents.append(Intent(obj, changes, step.parameters.get("action", step.action) in RESTORING_ACTIONS))
    return await translate_intents(forge, source, intents, healthy, tools)


def require_proven(plan: Plan, change: RepositoryChange) -> None:
    """Refuse a proposed fix whose edit was only matched by name, since it may change more than was checked."""
    if plan.is_proposed_fix and not change.is_rendered:
        message = "a proposed fix needs an edit that rendering has proven; make this change in the repository."
        raise Refusal("SourceUnknown", " ".join([message, *change.warnings[:1]]))


async def translate_intents(
    forge: Forge, source: Source, intents: Sequence[Intent], healthy: str, tools: Tools | None
) -> RepositoryChange:
    """Find the edits by rendering, or by name if the renderer, a chart or its values are unavailable."""
    branch = source.branch or await forge.get_default_branch()
    revision = await forge.get_head(branch)
    if revision is None:
        raise Refusal("SourcePinned", f"{branch} is not a branch of {source.url}, so a merge would not be deployed")
    source = replace(source, revision=source.revision or revision)
    head = await Tree(forge).checkout(revision)
    if tools is None or not intents:
        draft = await edit_by_matching(source, head, intents, healthy)
    else:
        try:
            draft = await edit_by_rendering(tools, source, head, intents)
        except NotRenderable as obstacle:
            try:
                draft = await edit_by_matching(source, head, intents, healthy)
            except ForgeRefused:
                raise
            except Refusal as refusal:
                raise Refusal(refusal.reason, f"{refusal}; the source was not rendered: {obstacle}") from refusal
            cause = "a chart or base cannot be fetched" if tools.renderer else "no renderer is installed"
            if isinstance(obstacle, NeedsClusterValues):
                cause = "the deployed revision could not be reproduced; it may need values from a Secret or lookup"
            draft.warnings.insert(0, _UNPROVEN_WARNING.format(cause))
    edits = await head.list_edits(draft.tree, head.list_changed(draft.tree))
    if not edits:
        raise Refusal("SourceUnknown", "the plan changes nothing that the repository declares")
    changes = [change for intent in intents for change in intent.changes]
    if any(change.keys[-1] == "image" for change in changes):
        draft.warnings += (*source.warnings, *_warn_of_automation(edits, draft.culprit, source))
    return RepositoryChange(
        source.url,
        branch,
        tuple(edits),
        draft.culprit,
        tuple(draft.warnings),
        format_diff(edits, changes),
        tuple(draft.fixed_fields),
        draft.is_rendered,
        tuple(draft.other_changes),
        tuple(draft.environments),
    )


def _warn_of_automation(edits: Sequence[FileEdit], culprit: Commit | None, source: Source) -> Iterator[str]:
    if any("$imagepolicy" in line for edit in edits for line in list_changed_lines(edit)):
        yield "Flux image automation will commit the bad tag again unless you suspend it or narrow the ImagePolicy."
    traces = " ".join([culprit.author if culprit else "", *(edit.path for edit in edits)])
    if not source.warnings and re.search(r"\.argocd-source|image-updater", traces):
        yield IMAGE_UPDATER_WARNING
