"""The port for a git hosting service: GitHub, GitLab or Gitea. It cannot merge, or write to an existing branch."""

import enum
import hashlib
from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass, field
from datetime import datetime
from typing import Protocol, runtime_checkable

from incident_commander.errors import ForgeRefused

MAX_CHECKOUT_BYTES = 16 * 2**20
MAX_BLOB_REQUESTS = 600


@dataclass(frozen=True, slots=True)
class Commit:
    """A commit. ``parent`` is its first parent, or empty. ``author`` and ``subject`` are untrusted text."""

    sha: str
    parent: str
    author: str
    subject: str
    committed_at: datetime
    url: str


@dataclass(frozen=True, slots=True)
class FileEdit:
    """A file's content before and after a change. None means that the file does not exist."""

    path: str
    before: bytes | None = field(repr=False)
    after: bytes | None = field(repr=False)


class RequestState(enum.StrEnum):
    """The state of a pull request. Closed means closed without a merge."""

    OPEN = "Open"
    MERGED = "Merged"
    CLOSED = "Closed"


@dataclass(frozen=True, slots=True)
class PullRequest:
    """A pull or merge request. ``merge_commit`` is its commit on the base branch, whatever the merge method."""

    number: int
    url: str
    state: RequestState
    merge_commit: str = ""


class Forge(Protocol):
    """One repository. A ``revision`` is a full commit SHA.

    Every method raises ``ForgeUnavailable``, which is worth a retry, or ``ForgeRefused``, which is not. Every write can
    be repeated after a crash or a lost response.
    """

    async def get_default_branch(self) -> str:
        """Return the branch that ``HEAD`` names."""
        ...

    async def get_head(self, branch: str) -> str | None:
        """Return the branch's newest commit, or None if there is no such branch."""
        ...

    async def list_files(self, revision: str) -> Mapping[str, str]:
        """Return the blob ID of every regular file, by path."""
        ...

    async def read_blob(self, blob: str) -> bytes:
        """Return a file's content by its blob ID."""
        ...

    async def list_commits(self, revision: str, path: str, limit: int) -> Sequence[Commit]:
        """Return the newest commits up to ``revision`` that changed a file or directory, newest first."""
        ...

    async def contains(self, revision: str, commit: str) -> bool:
        """Return True if ``commit`` is ``revision`` or one of its ancestors."""
        ...

    async def create_branch(self, branch: str, base: str, message: str, edits: Sequence[FileEdit]) -> None:
        """Create a branch with one commit on top of the branch ``base``, unless it already has the edits.

        Raises ``ForgeRefused`` if a file on ``base`` is not as ``FileEdit.before`` (``SourceChanged``), or if the
        branch exists with other content (``BranchTaken``).
        """
        ...

    async def find_request(self, branch: str, base: str) -> PullRequest | None:
        """Return the request from this repository's ``branch`` into ``base``, in any state."""
        ...

    async def open_request(self, branch: str, base: str, title: str, body: str) -> PullRequest:
        """Open a request, or return the one that ``find_request`` finds, even if it is closed."""
        ...

    async def get_request(self, number: int) -> PullRequest:
        """Return a request by its number."""
        ...

    async def close_request(self, number: int, comment: str) -> PullRequest:
        """Close an open request with a comment. Return its final state, which may be Merged."""
        ...


@runtime_checkable
class BulkReader(Protocol):
    """An optional capability of a ``Forge``; see ``read_blobs``."""

    async def prefetch_blobs(self, revision: str, blobs: Collection[str]) -> Mapping[str, bytes]:
        """Return the blobs that are available without one request each."""
        ...


@runtime_checkable
class RequestEditor(Protocol):
    """An optional capability of a ``Forge``; see ``update_request`` and ``delete_branch``."""

    async def update_request(self, number: int, body: str) -> None:
        """Replace a request's description."""
        ...

    async def delete_branch(self, branch: str, number: int) -> None:
        """Delete the branch of a closed or merged request, unless commits were added to it."""
        ...


class Forges(Protocol):
    """The repositories that an administrator has allowed, by namespace."""

    def connect(self, namespace: str, url: str) -> Forge:
        """Return the repository with this clone URL. Raises ``Refusal`` (``RepositoryNotAllowed``)."""
        ...


async def read_blobs(forge: Forge, revision: str, blobs: Collection[str]) -> dict[str, bytes]:
    """Return files of a commit by blob ID. Raises ``ForgeRefused`` (``SourceUnreadable``) above the limits."""
    contents = dict(await forge.prefetch_blobs(revision, blobs)) if isinstance(forge, BulkReader) else {}
    missing, size = sorted({*blobs} - contents.keys()), sum(map(len, contents.values()))
    while size <= MAX_CHECKOUT_BYTES:
        if not missing:
            return contents
        if len(missing) > MAX_BLOB_REQUESTS:
            problem = f"the source has over {MAX_BLOB_REQUESTS} files, and the repository's archive is unavailable"
            raise ForgeRefused("SourceUnreadable", f"{problem} or too large")
        blob = missing.pop()
        contents[blob] = await forge.read_blob(blob)
        size += len(contents[blob])
    raise ForgeRefused("SourceUnreadable", f"the source's files exceed {MAX_CHECKOUT_BYTES // 2**20} MiB")


async def update_request(forge: Forge, number: int, body: str) -> None:
    """Replace a request's description, if the forge supports that."""
    if isinstance(forge, RequestEditor):
        await forge.update_request(number, body)


async def delete_branch(forge: Forge, branch: str, number: int) -> None:
    """Delete the branch of a finished request, if the forge supports that and no commits were added."""
    if isinstance(forge, RequestEditor):
        await forge.delete_branch(branch, number)


def compute_blob_id(content: bytes) -> str:
    """Return the ID that git gives to a file with this content."""
    return hashlib.sha1(b"blob %d\0%b" % (len(content), content), usedforsecurity=False).hexdigest()
