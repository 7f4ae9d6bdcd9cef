"""An in-memory git repository with pull requests, which implements ``ports.forge.Forge``."""

from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass, field

from incident_commander._core.ports import Clock
from incident_commander._core.ports.forge import Commit, FileEdit, PullRequest, RequestState, compute_blob_id
from incident_commander.errors import ForgeRefused, ForgeUnavailable


@dataclass(slots=True)
class SimulatedRequest:
    """A pull request as the forge stores it."""

    number: int
    branch: str
    base: str
    title: str
    body: str
    state: RequestState = RequestState.OPEN
    merge_commit: str = ""
    comments: list[str] = field(default_factory=list)


class SimulatedForge:
    """The synchronous methods are what users do. The port's methods fail while ``available`` is False."""

    def __init__(self, clock: Clock, url: str = "https://git.example.com/acme/deploy") -> None:
        self.url = url
        self.available = True
        self.branches: dict[str, str] = {}
        self.commits: dict[str, Commit] = {}
        self.requests: list[SimulatedRequest] = []
        self._clock = clock
        self._trees: dict[str, dict[str, str]] = {"": {}}
        self._blobs: dict[str, bytes] = {}

    def push(
        self, files: Mapping[str, str | bytes | None], message: str, *, author: str = "Dana", branch: str = "main"
    ) -> str:
        """Commit files to a branch and return the commit's SHA. None deletes a file."""
        parent = self.branches.get(branch, "")
        tree = {path: blob for path, blob in self._trees[parent].items() if path not in files}
        for path, text in files.items():
            if text is not None:
                content = text.encode() if isinstance(text, str) else text
                tree[path] = compute_blob_id(content)
                self._blobs[tree[path]] = content
        sha = compute_blob_id(f"{self.url} {len(self.commits)}".encode())
        subject = message.partition("\n")[0]
        self.commits[sha] = Commit(sha, parent, author, subject, self._clock.now(), f"{self.url}/commit/{sha}")
        self._trees[sha], self.branches[branch] = tree, sha
        return sha

    def read_files(self, revision: str) -> dict[str, str]:
        """Return the text of every file at a commit or branch."""
        tree = self._trees[self.branches.get(revision, revision)]
        return {path: self._blobs[blob].decode() for path, blob in tree.items()}

    def merge(self, number: int) -> str:
        """Squash-merge a request and return the new commit. Raises ``ValueError`` if it is closed or conflicts."""
        request = self.requests[number - 1]
        if request.state is not RequestState.OPEN:
            raise ValueError(f"request {number} cannot be merged")
        commit = self.commits[self.branches[request.branch]]
        old, new, base = map(self.read_files, (commit.parent, commit.sha, request.base))
        paths = self._list_changed(commit)
        if any(base.get(p) not in (old.get(p), new.get(p)) for p in paths):
            raise ValueError(f"request {number} cannot be merged")
        request.merge_commit = self.push({path: new.get(path) for path in paths}, request.title, branch=request.base)
        request.state = RequestState.MERGED
        return request.merge_commit

    def close(self, number: int) -> None:
        """Close a request without merging it."""
        self.requests[number - 1].state = RequestState.CLOSED

    async def get_default_branch(self) -> str:
        """Return ``main``."""
        self._require_available()
        return "main"

    async def get_head(self, branch: str) -> str | None:
        """Return the branch's newest commit."""
        self._require_available()
        return self.branches.get(branch)

    async def list_files(self, revision: str) -> Mapping[str, str]:
        """Return blob IDs by path."""
        self._require_available()
        if revision not in self.commits:
            raise ForgeRefused("ForgeRefused", f"there is no commit {revision}")
        return self._trees[revision]

    async def read_blob(self, blob: str) -> bytes:
        """Return a file's content."""
        self._require_available()
        return self._blobs[blob]

    async def prefetch_blobs(self, revision: str, blobs: Collection[str]) -> Mapping[str, bytes]:
        """Return the commit's files among the blobs."""
        return {blob: self._blobs[blob] for blob in sorted({*blobs} & {*(await self.list_files(revision)).values()})}

    async def list_commits(self, revision: str, path: str, limit: int) -> Sequence[Commit]:
        """Return the newest commits that changed the path."""
        commits = self._iter_ancestors(revision)
        return [c for c in commits if any(f"{p}/".startswith(f"{path}/") for p in self._list_changed(c))][:limit]

    async def contains(self, revision: str, commit: str) -> bool:
        """Return True if the commit is in the revision's history."""
        return any(ancestor.sha == commit for ancestor in self._iter_ancestors(revision))

    async def create_branch(self, branch: str, base: str, message: str, edits: Sequence[FileEdit]) -> None:
        """Create a branch with the edits, unless it has them."""
        self._require_available()
        tree = self._trees[self.branches.get(branch) or self.branches[base]]
        contents = [self._blobs.get(tree.get(edit.path, "")) for edit in edits]
        if branch in self.branches:
            if contents != [edit.after for edit in edits]:
                raise ForgeRefused("BranchTaken", f"branch {branch} exists with other content")
        elif contents != [edit.before for edit in edits]:
            raise ForgeRefused("SourceChanged", f"the files changed on {base}")
        else:
            self.branches[branch] = self.branches[base]
            self.push({edit.path: edit.after for edit in edits}, message, author="incident-commander", branch=branch)

    async def find_request(self, branch: str, base: str) -> PullRequest | None:
        """Return the branch's request."""
        self._require_available()
        number = next((r.number for r in self.requests if (r.branch, r.base) == (branch, base)), None)
        return None if number is None else await self.get_request(number)

    async def open_request(self, branch: str, base: str, title: str, body: str) -> PullRequest:
        """Open a request, unless the branch has one."""
        if request := await self.find_request(branch, base):
            return request
        self.requests.append(SimulatedRequest(len(self.requests) + 1, branch, base, title, body))
        return await self.get_request(len(self.requests))

    async def get_request(self, number: int) -> PullRequest:
        """Return a request's state."""
        self._require_available()
        request = self.requests[number - 1]
        return PullRequest(number, f"{self.url}/pulls/{number}", request.state, request.merge_commit)

    async def close_request(self, number: int, comment: str) -> PullRequest:
        """Close a request if it is open."""
        self._require_available()
        request = self.requests[number - 1]
        if request.state is RequestState.OPEN:
            request.state = RequestState.CLOSED
            request.comments.append(comment)
        return await self.get_request(number)

    async def update_request(self, number: int, body: str) -> None:
        """Replace a request's description."""
        self._require_available()
        self.requests[number - 1].body = body

    async def delete_branch(self, branch: str, number: int) -> None:
        """Delete the branch of a finished request, unless commits were added to it."""
        self._require_available()
        request, head = self.requests[number - 1], self.branches.get(branch)
        is_finished = request.branch == branch and request.state is not RequestState.OPEN
        if head and is_finished and await self.contains(self.branches[request.base], self.commits[head].parent):
            del self.branches[branch]

    def _require_available(self) -> None:
        if not self.available:
            raise ForgeUnavailable(f"{self.url} is unreachable")

    def _iter_ancestors(self, revision: str) -> Iterator[Commit]:
        self._require_available()
        while commit := self.commits.get(revision):
            yield commit
            revision = commit.parent

    def _list_changed(self, commit: Commit) -> list[str]:
        return sorted({path for path, _ in self._trees[commit.sha].items() ^ self._trees[commit.parent].items()})
