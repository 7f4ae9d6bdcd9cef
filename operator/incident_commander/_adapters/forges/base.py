"""Shared forge behaviour: caching, paging and idempotent writes. The defaults are GitHub's and Gitea's."""

import asyncio
import base64
from abc import ABC, abstractmethod
from collections.abc import AsyncIterator, Collection, Mapping, Sequence
from contextlib import suppress
from datetime import timedelta
from typing import Any
from urllib.parse import quote

from yarl import URL

from incident_commander._adapters.forges.client import Client, HttpRefused
from incident_commander._adapters.forges.objects import Entries, unpack_archive
from incident_commander._core.ports import Object
from incident_commander._core.ports.cache import TTLCache
from incident_commander._core.ports.forge import Commit, FileEdit, PullRequest, RequestState, compute_blob_id
from incident_commander._core.ports.forge_access import Access
from incident_commander._facts.kube import fields
from incident_commander._fixes.gitops.repositories import Repository
from incident_commander.errors import ForgeRefused, ForgeUnavailable

MAX_PAGES = 200
_CACHE_TIME = timedelta(minutes=10)
_MIN_BLOBS_FOR_ARCHIVE = 12
_ARCHIVE_TIMEOUT_SECONDS = 15
_UNAUTHORIZED_DELAYS_SECONDS = (1, 2, 2)
"""A new GitHub token can be rejected for a few seconds, until it has replicated."""


class RestForge(ABC):
    """Implements ``ports.forge.Forge``. Trees and blobs are immutable, so they are cached."""

    _API_PATH: str
    _BRANCHES = "branches"
    _BLOBS = "git/blobs"
    _REQUESTS = "pulls"
    _ARCHIVE = "archive/{}.tar.gz"

    def __init__(self, repository: Repository, client: Client) -> None:
        self._client, self._clone_url = client, repository.url
        url = URL(repository.url)
        has_api_host = url.host == "github.com" or (url.host or "").endswith(".ghe.com")
        default = f"https://api.{url.host}" if has_api_host else f"{url.origin()}{self._API_PATH}"
        self._api = repository.api_url or default
        # A server under a sub-path has that prefix in both URLs.
        prefix = URL(self._api).path.removesuffix(self._API_PATH).rstrip("/")
        self._name = url.path.removeprefix(f"{prefix}/").strip("/").removesuffix(".git")
        self._trees: TTLCache[str, Mapping[str, str]] = TTLCache(client.clock.now, 8)
        self._skip_archives_until = client.clock.now()

    async def get_default_branch(self) -> str:
        """Return the branch that ``HEAD`` names."""
        return require_text(await self._call("GET", ""), "default_branch")

    async def get_head(self, branch: str) -> str | None:
        """Return the branch's newest commit, or None."""
        if ".." in branch:
            return None
        response = await self._get_optional(f"{self._BRANCHES}/{quote(branch, safe='')}")
        if response is None:
            await self.get_default_branch()  # A repository that the credentials cannot see also returns 404.
            return None
        return fields.text(response, "commit", "id") or require_text(response, "commit", "sha")

    async def list_files(self, revision: str) -> Mapping[str, str]:
        """Return blob IDs by path, without symbolic links and submodules."""
        files = self._trees.get(revision)
        if files is None:
            files = {
                require_text(entry, "path"): fields.text(entry, "id") or require_text(entry, "sha")
                async for entry in self._iter_tree(quote(revision, safe=""))
                if fields.text(entry, "mode").startswith("100")
            }
            self._trees.put(revision, files, self._client.clock.now() + _CACHE_TIME)
        return files

    async def read_blob(self, blob: str) -> bytes:
        """Return a file's content, checked against its ID."""
        content = self._client.blobs.get(blob)
        if content is None:
            response = await self._call("GET", f"{self._BLOBS}/{quote(blob, safe='')}")
            with suppress(ValueError):
                content = base64.b64decode(fields.text(response, "content"))
            if content is None or compute_blob_id(content) != blob:
                raise ForgeRefused("SourceUnreadable", f"{self._name}: the API did not return all of blob {blob}")
            self._client.blobs.update({blob: content})
        return content

    async def prefetch_blobs(self, revision: str, blobs: Collection[str]) -> Mapping[str, bytes]:
        """Return the cached blobs and, if many are missing, those in the commit's archive."""
        contents = {blob: content for blob in blobs if (content := self._client.blobs.get(blob)) is not None}
        if len(missing := {*blobs} - contents.keys()) >= _MIN_BLOBS_FOR_ARCHIVE:
            unpacked, _ = await self._read_archive(quote(revision, safe=""), missing)
            contents |= {blob: unpacked[blob] for blob in missing & unpacked.keys()}
        return contents

    async def list_commits(self, revision: str, path: str, limit: int) -> Sequence[Commit]:
        """Return the newest commits that changed the path."""
        commits = []
        async for entry in self._iter_commits(revision, path, min(limit, 50)):
            commits.append(self._parse_commit(entry))
            if len(commits) == limit:
                break
        return commits

    async def contains(self, revision: str, commit: str) -> bool:
        """Return True if the commit is in the revision's history. An unknown commit is not."""
        if not (revision.isalnum() and commit.isalnum()):
            return False
        return revision == commit or await self._is_ancestor(commit, revision)

    async def create_branch(self, branch: str, base: str, message: str, edits: Sequence[FileEdit]) -> None:
        """Create the branch and its commit in one step, so that a crash leaves both or neither."""
        head = await self.get_head(branch)
        if head is None:
            start = await self.get_head(base)
            if start is None or not await self._has_content(start, {edit.path: edit.before for edit in edits}):
                raise ForgeRefused("SourceChanged", f"the files changed on {base} after the fix was computed")
            try:
                await self._commit(branch, base, start, message, edits)
                return
            except HttpRefused:
                # An earlier request whose response was lost may have finished in the meantime.
                if (head := await self.get_head(branch)) is None:
                    raise
        await self._require_only_edits(branch, head, base, edits)

    async def open_request(self, branch: str, base: str, title: str, body: str) -> PullRequest:
        """Open a request unless one exists. The APIs reject only a duplicate of a request that is still open."""
        if request := await self.find_request(branch, base):
            return request
        try:
            return self._parse_request(
                await self._call("POST", self._REQUESTS, self._build_request(branch, base, title, body))
            )
        except HttpRefused:
            if request := await self.find_request(branch, base):
                return request
            raise

    async def get_request(self, number: int) -> PullRequest:
        """Return a request by its number."""
        return self._parse_request(await self._call("GET", f"{self._REQUESTS}/{number}"))

    async def close_request(self, number: int, comment: str) -> PullRequest:
        """Close the request before commenting, so that a retry never comments twice."""
        request = await self.get_request(number)
        if request.state is not RequestState.OPEN:
            return request
        try:
            await self._close(number, comment)
        except HttpRefused:
            if (await self.get_request(number)).state is RequestState.OPEN:
                raise
        return await self.get_request(number)

    async def update_request(self, number: int, body: str) -> None:
        """Replace a request's description."""
        await self._call("PATCH", f"pulls/{number}", {"body": body})

    async def delete_branch(self, branch: str, number: int) -> None:
        """Delete the branch of a finished request if its head is the request's only commit, and was not amended."""
        entry = await self._call("GET", f"{self._REQUESTS}/{number}")
        is_own = branch == (fields.text(entry, "head", "ref") or fields.text(entry, "source_branch"))
        if is_own and self._parse_request(entry).state is not RequestState.OPEN:
            commits = fields.items(await self._call("GET", f"{self._REQUESTS}/{number}/commits"))
            only = self._parse_commit(commits[0]) if len(commits) == 1 else None
            opened_at = fields.moment(entry, "created_at")
            if only and opened_at and only.committed_at <= opened_at and only.sha == await self.get_head(branch):
                await self._delete(branch)

    def count_requests(self) -> int:
        """Return the number of requests sent with these credentials."""
        return self._client.request_count

    @abstractmethod
    async def find_request(self, branch: str, base: str) -> PullRequest | None:
        """Return the branch's request in any state, ignoring those from forks."""

    @abstractmethod
    def _iter_tree(self, revision: str) -> AsyncIterator[Object]: ...

    @abstractmethod
    def _iter_commits(self, revision: str, path: str, page_size: int) -> AsyncIterator[Object]: ...

    @abstractmethod
    async def _is_ancestor(self, commit: str, revision: str) -> bool: ...

    @abstractmethod
    async def _commit(self, branch: str, base: str, start: str, message: str, edits: Sequence[FileEdit]) -> None: ...

    async def _require_only_edits(self, branch: str, head: str, base: str, edits: Sequence[FileEdit]) -> None:
        if not await self._has_content(head, {edit.path: edit.after for edit in edits}, exclusively=base):
            raise ForgeRefused("BranchTaken", f"branch {branch} of {self._name} exists with other content; delete it")

    async def _close(self, number: int, comment: str) -> None:
        await self._call("PATCH", f"pulls/{number}", {"state": "closed"})
        await self._call("POST", f"issues/{number}/comments", {"body": comment})

    async def _inspect_token(self, access: Access, repository: Object, permission: str) -> None:
        """Check write access. The API reports the account's permissions, which a token may not have."""
        if fields.flag(repository, "permissions", "push") is False:
            access.denials.append("the account has no write access to the repository")
        elif (is_allowed := await self._client.is_push_allowed(self._clone_url)) is None:
            access.unverified.append("the token's write access")
        elif not is_allowed:
            access.denials.append(f"the token may not push; it needs {permission}")

    async def _inspect_repository(self) -> tuple[Access, Object, Mapping[str, str]]:
        repository, headers = await self._exchange("GET", self._build_url(""))
        require_text(repository, "default_branch")
        return Access(["the repository is archived"] if repository.get("archived") else []), repository, headers

    async def _delete(self, branch: str) -> None:
        await self._call("DELETE", f"{self._BRANCHES}/{quote(branch, safe='')}")

    async def _read_archive(
        self, revision: str, wanted: Collection[str]
    ) -> tuple[dict[str, bytes], dict[str, Entries]]:
        """Return blobs and trees from a commit's archive. After a failure, callers use the slower API for a while."""
        archive, now = b"", self._client.clock.now()
        if now >= self._skip_archives_until:
            url, headers = self._build_url(self._ARCHIVE.format(revision)), await self._build_headers()
            with suppress(ForgeUnavailable, TimeoutError):
                archive = await asyncio.wait_for(self._client.download(url, headers), _ARCHIVE_TIMEOUT_SECONDS)
            if not archive:
                self._skip_archives_until = now + timedelta(minutes=1)
        blobs, trees = await asyncio.to_thread(unpack_archive, archive, wanted)
        self._client.blobs.update(blobs)
        return blobs, trees

    def _build_request(self, branch: str, base: str, title: str, body: str) -> Object:
        return {"head": branch, "base": base, "title": title, "body": body}

    def _parse_request(self, entry: Object) -> PullRequest:
        number, url = fields.integer(entry, "number") or 0, require_text(entry, "html_url")
        # On GitHub, an unmerged request also has a merge_commit_sha: that of a test merge.
        if entry.get("merged_at"):
            return PullRequest(number, url, RequestState.MERGED, require_text(entry, "merge_commit_sha"))
        return PullRequest(number, url, RequestState.CLOSED if entry.get("state") == "closed" else RequestState.OPEN)

    def _parse_commit(self, entry: Object) -> Commit:
        return Commit(
            require_text(entry, "sha"),
            fields.text(entry, "parents", 0, "sha"),
            fields.text(entry, "commit", "author", "name"),
            fields.text(entry, "commit", "message").partition("\n")[0],
            fields.moment(entry, "commit", "committer", "date") or self._client.clock.now(),
            fields.text(entry, "html_url"),
        )

    async def _has_content(self, revision: str, contents: Mapping[str, bytes | None], exclusively: str = "") -> bool:
        """Check files at a commit. With ``exclusively``, it must add nothing else to that branch."""
        files = await self.list_files(revision)
        if any(files.get(path) != (None if text is None else compute_blob_id(text)) for path, text in contents.items()):
            return False
        if not exclusively:
            return True
        commits = await self.list_commits(revision, min(contents), 1)
        if not commits or not await self.contains(await self.get_head(exclusively) or "", commits[0].parent):
            return False
        return all(path in contents for path, _ in files.items() ^ (await self.list_files(commits[0].parent)).items())

    def _locate_repository(self) -> str:
        return f"repos/{self._name}"

    async def _build_headers(self) -> dict[str, str]:
        return {"Authorization": f"Bearer {self._client.read_credential('token')}"}

    async def _call(self, method: str, path: str, body: object = None, query: Mapping[str, Any] | None = None) -> Any:
        return (await self._exchange(method, self._build_url(path).with_query(query), body))[0]

    def _build_url(self, path: str) -> URL:
        return URL(f"{self._api}/{self._locate_repository()}/{path}".rstrip("/"), encoded=True)

    async def _exchange(self, method: str, url: URL, body: object = None) -> tuple[Any, Mapping[str, str]]:
        """Send a request. After a 401, which has no effect, retry with the current credentials."""
        for delay in _UNAUTHORIZED_DELAYS_SECONDS:
            try:
                return await self._client.exchange(method, url, await self._build_headers(), body)
            except HttpRefused as error:
                if error.status != 401:
                    raise
            await self._prepare_retry(delay)
        return await self._client.exchange(method, url, await self._build_headers(), body)

    async def _prepare_retry(self, delay: float) -> None:
        await self._client.clock.sleep(delay)

    async def _get_optional(self, path: str, query: Mapping[str, Any] | None = None) -> Any:
        try:
            return await self._call("GET", path, query=query)
        except HttpRefused as error:
            if error.status != 404:
                raise
            return None

    async def _iter_pages(self, path: str, query: Mapping[str, Any], *keys: str) -> AsyncIterator[Object]:
        """Yield a listing's items. Servers cap the page size, so only a page shorter than the first is the last."""
        size = 1
        for page in range(1, MAX_PAGES + 1):
            paged = {**query, "page": page}
            # Gitea and GitLab return 404 for a page past the end of some listings.
            response = await (self._call("GET", path, query=paged) if page == 1 else self._get_optional(path, paged))
            items = fields.items(response, *keys)
            for item in items:
                yield item
            if len(items) < size or fields.flag(response, "truncated") is False:
                return
            size = len(items)
        raise ForgeRefused("SourceUnreadable", f"{self._name}: {path} has more than {MAX_PAGES} pages")


def require_text(response: object, *keys: str) -> str:
    """Return a string from a response. Raises ``ForgeUnavailable`` if it is missing."""
    if text := fields.text(response, *keys):
        return text
    raise ForgeUnavailable(f"the forge's response has no {'.'.join(keys)}; check the provider and apiUrl")


def name_operation(edit: FileEdit) -> str:
    """Return the name that GitLab and Gitea use for this kind of edit."""
    return "create" if edit.before is None else "delete" if edit.after is None else "update"


def encode_content(edit: FileEdit) -> str:
    """Return the new content in base64, which no API normalises."""
    return base64.b64encode(edit.after or b"").decode()
