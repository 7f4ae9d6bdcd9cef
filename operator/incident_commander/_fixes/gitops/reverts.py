"""Finds the commits that changed a rendered object, and the fewest of their lines whose reversal restores it."""

import posixpath
import re
from collections import Counter
from collections.abc import AsyncIterator, Collection, Iterator, Sequence
from dataclasses import dataclass, replace
from datetime import timedelta
from difflib import SequenceMatcher
from itertools import groupby, pairwise

from incident_commander._core.ports.forge import Commit, FileEdit, Forge
from incident_commander._facts.snapshot.citing import redact_and_truncate
from incident_commander._fixes.gitops.build import Rendering
from incident_commander._fixes.gitops.documents import Keys
from incident_commander._fixes.gitops.goal import Goal
from incident_commander._fixes.gitops.inputs import is_chart_part, is_template, list_dependencies
from incident_commander._fixes.gitops.manifests import Manifests
from incident_commander._fixes.gitops.objects import Identity, strip_hash
from incident_commander._fixes.gitops.source import join_path
from incident_commander._fixes.gitops.text_edits import Splice, apply_splices, read_text
from incident_commander._fixes.gitops.tree import Tree

MAX_COMMITS = 30
_MAX_PATHS = 24
_MAX_CLOCK_SKEW = timedelta(days=1)
_MAX_BISECTIONS = 4
_MAX_EXACT_LINES = 2000
_MAX_SPLIT_LINES = 40


@dataclass(frozen=True, slots=True)
class Revision:
    """A commit that changed an object's fields, with the builds before and after it."""

    commit: Commit
    before: Rendering | None
    after: Rendering
    changed: set[Keys]


async def find_newest(forge: Forge, commits: Collection[Commit]) -> Commit | None:
    """Order by ancestry, and by date only between branches, because rebased commits share one timestamp."""
    newest = None
    for commit in sorted(commits, key=lambda commit: commit.committed_at, reverse=True):
        if newest and newest.committed_at - commit.committed_at > _MAX_CLOCK_SKEW:
            break
        if newest is None or await forge.contains(commit.sha, newest.sha):
            newest = commit
    return newest


async def iter_revisions(manifests: Manifests, target: Identity, healthy: str = "") -> AsyncIterator[Revision]:
    """Yield the applied commits after ``healthy`` that changed the rendered object, newest first."""
    tree, forge = manifests.base.tree, manifests.base.tree.forge
    paths = _group_paths(tree, await _list_read_files(manifests))
    logs = [list(await forge.list_commits(manifests.source.revision, path, MAX_COMMITS)) for path in paths]
    after, broken = manifests.base, None
    for _ in range(MAX_COMMITS):
        commit = await find_newest(forge, dict.fromkeys(log[0] for log in logs if log))
        if commit is None or (healthy and await forge.contains(healthy, commit.sha)):
            break
        logs = [[other for other in log if other.sha != commit.sha] for log in logs]
        after = await manifests.try_render(await tree.checkout(commit.sha)) or after
        before = await manifests.try_render(await tree.checkout(commit.parent)) if commit.parent else None
        author, subject = redact_and_truncate(commit.author, 100), redact_and_truncate(commit.subject, 200)
        commit = replace(commit, author=author, subject=subject)
        if before is None:
            broken = broken or Revision(commit, None, after, set())
            continue
        broken, stem = None, (*target[:2], strip_hash(target.name))
        differences = await manifests.compare(before, after)
        if changed := {keys for key, keys in differences if (*key[:2], strip_hash(key.name)) == stem}:
            yield Revision(commit, before, after, changed)
    if broken:
        yield broken


async def _list_read_files(manifests: Manifests) -> list[str]:
    """Return the inputs, except files in a chart's directory without which the same objects are rendered."""
    base, tree = manifests.base, manifests.base.tree

    async def find_unread(paths: list[str], depth: int) -> list[str]:
        files = {path: tree.files[path] for path in tree.files.keys() - paths}
        build = await manifests.try_render(replace(tree, files=files))
        if build and not await manifests.compare(base, build):
            return paths
        halves = (paths[: len(paths) // 2], paths[len(paths) // 2 :]) if paths[1:] and depth < _MAX_BISECTIONS else ()
        return [path for half in halves for path in await find_unread(half, depth + 1)]

    inputs, named = base.list_inputs(), {path for build in base.iter_builds() for path in build.paths - build.bundled}
    # Removing an empty file proves nothing, and neither does removing one that Flux has already packaged.
    loose = [p for p in inputs if p not in named and not is_chart_part(tree, p) and await tree.read_bytes(p)]
    return sorted({*inputs} - {*await find_unread(loose, 0)}) if loose and not base.package_version else inputs


def _group_paths(tree: Tree, files: Sequence[str]) -> list[str]:
    """Return few enough paths to request the history of each, by merging the fullest directories first."""
    paths = {path.rpartition("templates/")[0] + "templates" if is_template(tree, path) else path for path in files}
    # The history of a directory with unread files has unrelated commits, so merging it is the last resort.
    mixed = {path[: match.start()] for path in tree.files.keys() - files for match in re.finditer("/", path)}
    while len(paths) > _MAX_PATHS and (parents := Counter(filter(None, map(posixpath.dirname, sorted(paths))))):
        parent = max(parents, key=lambda name: (name not in mixed, parents[name], name.count("/")))
        if parent in mixed and len(paths) <= 4 * _MAX_PATHS:
            break
        paths = {parent, *(path for path in paths if not path.startswith(f"{parent}/"))}
    return sorted(paths)[: 4 * _MAX_PATHS]


async def find_revert(goal: Goal) -> tuple[Commit | None, Rendering | None]:
    """Return the commit that replaced the planned values, and the build with just enough of it reversed."""
    revisions: list[tuple[Tree, Tree]] = []
    async for revision in iter_revisions(goal.manifests, goal.target):
        if revision.before and any(change.keys in revision.changed for change in goal.changes):
            revisions.append((revision.before.tree, revision.after.tree))
            # The parent of a merged commit lacks the branch's other changes, so it need not meet the goal itself.
            build = await _Revert(goal, revision.before).minimise(revisions)
            if build or goal.is_met(revision.before):
                return revision.commit, build
    return None, None


class _Revert:
    """Moves the start of a goal towards an earlier build."""

    def __init__(self, goal: Goal, good: Rendering) -> None:
        self._goal, self._good, self._tree = goal, good, goal.start.tree
        self._locks: dict[str, list[str]] = {}
        """Per chart, the lock file and archives that must agree with its dependencies."""
        self._referenced = goal.list_references(good)

    async def minimise(self, revisions: Sequence[tuple[Tree, Tree]]) -> Rendering | None:
        """Reverse the commits, and then leave out every hunk that the target does not need."""
        hunks = await self._list_hunks(revisions)
        if (best := await self._try(hunks)) is None:
            return None
        effects = set(await self._goal.list_side_effects(best))

        async def drop(group: Sequence[Splice], *, must_narrow: bool = False) -> bool:
            nonlocal best, effects, hunks
            rest = [hunk for hunk in hunks if hunk not in group]
            if not rest or rest == hunks or (build := await self._try(rest)) is None:
                return False
            remaining = set(await self._goal.list_side_effects(build))
            if not remaining <= effects or (must_narrow and remaining == effects):
                return False
            best, effects, hunks = build, remaining, rest
            return True

        async def bisect(group: Sequence[Splice]) -> None:
            if not await drop(group) and len(group) > 1:
                await bisect(group[: len(group) // 2])
                await bisect(group[len(group) // 2 :])

        count = 0
        while count != len(hunks):
            count = len(hunks)
            await bisect(hunks)
        # Adjacent lines can belong to different settings. They are separated only where that avoids a side effect.
        for hunk in list(hunks) if effects else ():
            if blocks := _split_blocks(hunk, await read_text(self._tree, hunk.path)):
                index = hunks.index(hunk)
                hunks[index : index + 1] = [block[0] for block in blocks]
                for block in blocks:
                    if effects:
                        await drop(block, must_narrow=True)
        return best

    async def _list_hunks(self, revisions: Sequence[tuple[Tree, Tree]]) -> list[Splice]:
        tree, good = self._tree, self._good.tree
        inputs = sorted({*self._goal.start.list_inputs(), *self._good.list_inputs()})
        paths = [path for path in inputs if tree.files.get(path) != good.files.get(path)]
        for chart in (posixpath.dirname(path) for path in inputs if posixpath.basename(path) == "Chart.yaml"):
            locks = [join_path(chart, name) for name in ("Chart.lock", "requirements.lock")]
            locks += [p for p in paths if posixpath.dirname(p) == join_path(chart, "charts") and p.endswith(".tgz")]
            if await list_dependencies(tree, chart) != await list_dependencies(good, chart):
                self._locks[chart] = [path for path in locks if path in paths]
                paths = [path for path in paths if path not in locks]
        hunks: list[Splice] = []
        for path in paths:
            added: set[str] = set()
            removed: set[str] = set()
            for pair in (pair for pair in revisions if pair[0].files.get(path) != pair[1].files.get(path)):
                before, after = [(await read_text(side, path)).splitlines(keepends=True) for side in pair]
                for old, new in _align(before, after):
                    removed.update(before[old])
                    added.update(after[new])
            if added or removed:
                current, wanted = await read_text(tree, path), await read_text(good, path)
                if path in good.files and path in tree.files and not path.endswith(".tgz"):
                    hunks += _reverse_lines(path, current, wanted, added, removed)
                else:
                    hunks.append(Splice(path, 0, len(current), wanted if path in good.files else None))
        return hunks

    async def _try(self, hunks: Sequence[Splice]) -> Rendering | None:
        tree, good = await apply_splices(self._tree, hunks), self._good.tree
        for chart, locks in self._locks.items():
            dependencies = await list_dependencies(tree, chart)
            if dependencies == await list_dependencies(good, chart):
                tree = tree.apply([FileEdit(path, None, await good.read_bytes(path)) for path in locks])
            elif locks and dependencies != await list_dependencies(self._tree, chart):
                return None
        build = await self._goal.manifests.try_render(tree)
        return build if build and self._goal.is_met(build) and self._referenced <= build.objects.keys() else None


def _align(old: Sequence[str], new: Sequence[str]) -> Iterator[tuple[slice, slice]]:
    """Yield the differing ranges of lines. Two lines with the same key form a range of their own."""
    is_large = len(old) + len(new) > _MAX_EXACT_LINES
    for tag, a, a_end, b, b_end in SequenceMatcher(None, old, new, is_large).get_opcodes():
        if tag == "equal":
            continue
        left, right = ([re.split("[:=]", line)[0] for line in lines] for lines in (old[a:a_end], new[b:b_end]))
        for inner, i, i_end, j, j_end in SequenceMatcher(None, left, right, is_large).get_opcodes():
            if inner == "equal":
                yield from (
                    (slice(a + i + n, a + i + n + 1), slice(b + j + n, b + j + n + 1)) for n in range(i_end - i)
                )
            else:
                yield slice(a + i, a + i_end), slice(b + j, b + j_end)


def _reverse_lines(path: str, current: str, good: str, added: set[str], removed: set[str]) -> Iterator[Splice]:
    """Yield the hunks from the current text to the good one, without the lines of unrelated commits."""
    lines, wanted = current.splitlines(keepends=True), good.splitlines(keepends=True)
    codes = set(map(_strip_comment, added)) - {""}
    for old, new in _align(lines, wanted):
        start, text = sum(map(len, lines[: old.start])), "".join(line for line in wanted[new] if line in removed)
        if len(lines[old]) == len(wanted[new]) == 1:
            line = lines[old.start]
            if text and line not in added:  # A later commit edited this line too, perhaps only its comment.
                line, text = _strip_comment(line), _strip_comment(text)
            if text:
                yield Splice(path, start, start + len(line), text)
            continue
        for is_added, run in groupby(lines[old], lambda line: line in added or _strip_comment(line) in codes):
            end = start + sum(map(len, run))
            if is_added:
                yield Splice(path, start, end, text)
                text = ""
            start = end
        if text:
            yield Splice(path, start, start, text)


def _strip_comment(line: str) -> str:
    return line.partition(" #")[0].rstrip()


def _split_blocks(hunk: Splice, text: str) -> list[list[Splice]]:
    """Split a hunk into lines, and return each one with the lines that are nested in it."""
    deleted, inserted = (part.splitlines(keepends=True) for part in (text[hunk.start : hunk.end], hunk.text or ""))
    if hunk.text is None or not 1 < len(deleted) + len(inserted) <= _MAX_SPLIT_LINES:
        return []
    starts = [hunk.start + sum(map(len, deleted[:index])) for index in range(len(deleted) + 1)]
    deletions = [Splice(hunk.path, start, end, "") for start, end in pairwise(starts)]
    insertions = [Splice(hunk.path, hunk.end, hunk.end, line) for line in inserted]
    blocks = []
    for lines, splices in ((deleted, deletions), (inserted, insertions)):
        depths = [len(line) - len(line.lstrip()) + line.lstrip().startswith("- ") for line in lines]
        for index, depth in enumerate(depths):
            end = next((n for n in range(index + 1, len(lines)) if depths[n] <= depth), len(lines))
            blocks.append(splices[index:end])
    return blocks
