"""The files of a repository at one commit, read on demand."""

from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass, field, replace

from incident_commander._core.ports.forge import FileEdit, Forge, compute_blob_id, read_blobs
from incident_commander._fixes.gitops.documents import Node
from incident_commander.errors import Refusal

MAX_FILES_READ = 600
"""Bounds the share of the forge's rate limit that one analysis can use."""


@dataclass(frozen=True, slots=True)
class Tree:
    """``files`` maps paths to blob IDs. Trees derived from one another share what they have read."""

    forge: Forge
    files: Mapping[str, str] = field(default_factory=dict)
    _blobs: dict[str, bytes] = field(default_factory=dict, repr=False)
    _documents: dict[tuple[str, str], list[Node]] = field(default_factory=dict, repr=False)
    _listings: dict[str, Mapping[str, str]] = field(default_factory=dict, repr=False, compare=False)
    _requested: set[str] = field(default_factory=set, repr=False, compare=False)
    _revision: str = field(default="", repr=False, compare=False)

    async def checkout(self, revision: str) -> Tree:
        """Return the tree of a commit. An empty revision, the parent of the first commit, has no files."""
        if revision not in self._listings:
            self._listings[revision] = await self.forge.list_files(revision) if revision else {}
        return replace(self, files=self._listings[revision], _revision=revision)

    def apply(self, edits: Sequence[FileEdit]) -> Tree:
        """Return the tree as it would be after the edits."""
        files = dict(self.files)
        for edit in edits:
            if edit.after is None:
                del files[edit.path]
            else:
                files[edit.path] = compute_blob_id(edit.after)
                self._blobs[files[edit.path]] = edit.after
        return replace(self, files=files)

    def list_directory(self, directory: str) -> list[str]:
        """Return the paths of all files below a directory."""
        return sorted(path for path in self.files if not directory or path.startswith(f"{directory}/"))

    def list_changed(self, other: Tree) -> list[str]:
        """Return the paths whose content differs in another tree."""
        return sorted(path for path in {*self.files, *other.files} if self.files.get(path) != other.files.get(path))

    async def list_edits(self, other: Tree, paths: Collection[str]) -> list[FileEdit]:
        """Return the edits that give some paths the content that they have in another tree."""
        changed = (path for path in self.list_changed(other) if path in paths)
        return [FileEdit(path, await self.read_bytes(path), await other.read_bytes(path)) for path in changed]

    async def read_many(self, paths: Collection[str]) -> dict[str, bytes]:
        """Return the content of those files that exist, with as few requests as the forge allows."""
        blobs = {path: self.files[path] for path in sorted(paths) if path in self.files}
        if missing := {*blobs.values()} - self._blobs.keys():
            self._blobs.update(await read_blobs(self.forge, self._revision, missing))
        return {path: self._blobs[blob] for path, blob in blobs.items()}

    async def read_bytes(self, path: str) -> bytes | None:
        """Return a file's content, or None if it does not exist."""
        blob = self.files.get(path)
        if blob is None:
            return None
        if blob not in self._blobs:
            if len(self._requested) >= MAX_FILES_READ:
                raise Refusal("SourceUnreadable", f"the source consists of more than {MAX_FILES_READ} files")
            self._requested.add(blob)
            self._blobs[blob] = await self.forge.read_blob(blob)
        return self._blobs[blob]

    async def read_file(self, path: str) -> Node:
        """Return a file as one string. Raises ``Refusal`` (``SourceUnreadable``) if it does not exist."""
        content = await self.read_bytes(path)
        if content is None:
            raise Refusal("SourceUnreadable", f"{path} is not a regular file in the repository")
        return Node(path, (), content.decode(errors="surrogateescape"))

    async def read_documents(self, path: str) -> list[Node]:
        """Return the YAML documents of a file."""
        key = (path, self.files.get(path, ""))
        if key not in self._documents:
            self._documents[key] = (await self.read_file(path)).parse()
        return self._documents[key]
