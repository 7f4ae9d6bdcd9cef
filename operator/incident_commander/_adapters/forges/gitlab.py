"""GitLab's API v4."""

import asyncio
from collections.abc import AsyncIterator, Mapping, Sequence
from contextlib import suppress
from datetime import datetime
from urllib.parse import quote

from yarl import URL

from incident_commander._adapters.forges.base import RestForge, encode_content, name_operation, require_text
from incident_commander._adapters.forges.client import HttpRefused
from incident_commander._adapters.forges.objects import DIRECTORY, MAX_ENTRIES, Entries, build_trees
from incident_commander._adapters.forges.push_rules import check_gitlab_rules
from incident_commander._core.ports import Object
from incident_commander._core.ports.forge import Commit, FileEdit, PullRequest, RequestState
from incident_commander._core.ports.forge_access import Access
from incident_commander._facts.kube import fields
from incident_commander.errors import ForgeRefused

_MAX_DIRECTORY_LISTINGS = 16
_DEVELOPER_LEVEL = 30


class GitLab(RestForge):
    """Needs a project access token with the scope ``api`` and the Developer role."""

    _API_PATH = "/api/v4"
    _BRANCHES = "repository/branches"
    _BLOBS = "repository/blobs"
    _REQUESTS = "merge_requests"
    _ARCHIVE = "repository/archive.tar.gz?include_lfs_blobs=false&sha={}"
    _directories: Mapping[str, Entries] = {}
    """The trees of the commit that was listed last, by ID."""

    async def update_request(self, number: int, body: str) -> None:
        """Replace a merge request's description."""
        await self._call("PUT", f"merge_requests/{number}", {"description": body})

    async def find_request(self, branch: str, base: str) -> PullRequest | None:
        """Return the branch's merge request. The filter also matches branches of that name in forks."""
        query = {"source_branch": branch, "target_branch": base, "state": "all", "per_page": 100}
        async for entry in self._iter_pages(self._REQUESTS, query):
            if entry.get("source_project_id") == entry.get("target_project_id"):
                return self._parse_request(entry)
        return None

    async def inspect_access(self, branch: str, base: str, message: str) -> Access:
        """Check the role, the token and the push rules. GitLab Free has no push rules, and returns 404."""
        access, project, _ = await self._inspect_repository()
        keys = ("project_access", "group_access")
        level = max(fields.integer(project, "permissions", key, "access_level") or 0 for key in keys)
        if level < _DEVELOPER_LEVEL:  # The response omits a role that comes from an invited group.
            await self._inspect_token(access, project, "the Developer role")
        try:
            token, _ = await self._exchange("GET", URL(self._api) / "personal_access_tokens/self")
        except HttpRefused:
            access.unverified.append("the token's scope and expiry")
        else:
            if "api" not in fields.get_strings(token, "scopes"):
                access.denials.append("the token needs the scope api")
            with suppress(ValueError):
                access.expires_at = datetime.fromisoformat(f"{fields.text(token, 'expires_at')}T00:00Z")
        try:
            check_gitlab_rules(access, await self._get_optional("push_rule"), branch, message)
        except HttpRefused:
            access.unverified.append("push rules, which only Maintainers can read")
        return access

    def _locate_repository(self) -> str:
        return f"projects/{quote(self._name, safe='')}"

    async def _iter_tree(self, revision: str) -> AsyncIterator[Object]:
        """List only the directories that neither the previous commit nor the archive has.

        GitLab returns 100 entries per request, and five archives per minute.
        """
        files = await self._walk(revision, self._directories) if self._directories else None
        if files is None and len(trees := (await self._read_archive(revision, ()))[1]) > 1:
            files = await self._walk(revision, trees)
        if files is None:
            files = await self._list_directory(revision, "", recursive=True)
        self._directories = await asyncio.to_thread(build_trees, files)
        for path, (mode, sha) in files.items():
            yield {"path": path, "mode": mode, "id": sha}

    async def _walk(self, revision: str, known: Mapping[str, Entries]) -> Entries | None:
        """Return the commit's entries by path, or None if too many of its directories are unknown."""
        files: Entries = {}
        pending, listings = [("", "")], 0
        while pending:
            directory, tree = pending.pop()
            listings += tree not in known
            if listings > _MAX_DIRECTORY_LISTINGS:
                return None
            entries = known[tree] if tree in known else await self._list_directory(revision, directory)
            files |= {directory + name: entry for name, entry in entries.items()}
            pending += [(f"{directory}{name}/", sha) for name, (mode, sha) in entries.items() if mode == DIRECTORY]
            if len(files) > MAX_ENTRIES:
                raise ForgeRefused("SourceUnreadable", f"{self._name} has more than {MAX_ENTRIES} files")
        return files

    async def _list_directory(self, revision: str, directory: str, *, recursive: bool = False) -> Entries:
        query = {"ref": revision, "path": directory.rstrip("/"), "recursive": str(recursive).lower(), "per_page": 100}
        return {
            require_text(e, "path").removeprefix(directory): (require_text(e, "mode"), require_text(e, "id"))
            async for e in self._iter_pages("repository/tree", query)
        }

    def _iter_commits(self, revision: str, path: str, page_size: int) -> AsyncIterator[Object]:
        return self._iter_pages("repository/commits", {"ref_name": revision, "path": path, "per_page": page_size})

    async def _is_ancestor(self, commit: str, revision: str) -> bool:
        try:
            base = await self._get_optional("repository/merge_base", {"refs[]": [commit, revision]})
        except HttpRefused as error:
            if error.status != 400:  # the status for an unknown commit
                raise
            return False
        return fields.text(base, "id") == commit

    async def _commit(self, branch: str, base: str, start: str, message: str, edits: Sequence[FileEdit]) -> None:
        actions = [
            {"action": name_operation(e), "file_path": e.path, "content": encode_content(e), "encoding": "base64"}
            for e in edits
        ]
        body = {"branch": branch, "start_sha": start, "commit_message": message, "actions": actions}
        await self._call("POST", "repository/commits", body)

    async def _close(self, number: int, comment: str) -> None:
        await self._call("PUT", f"merge_requests/{number}", {"state_event": "close"})
        await self._call("POST", f"merge_requests/{number}/notes", {"body": comment})

    def _build_request(self, branch: str, base: str, title: str, body: str) -> Object:
        return {"source_branch": branch, "target_branch": base, "title": title, "description": body}

    def _parse_request(self, entry: Object) -> PullRequest:
        number, url = fields.integer(entry, "iid") or 0, require_text(entry, "web_url")
        if entry.get("state") == "merged":
            # A fast-forward merge has no merge commit.
            commit = entry.get("merge_commit_sha") or entry.get("squash_commit_sha") or require_text(entry, "sha")
            return PullRequest(number, url, RequestState.MERGED, commit)
        return PullRequest(number, url, RequestState.CLOSED if entry.get("state") == "closed" else RequestState.OPEN)

    def _parse_commit(self, entry: Object) -> Commit:
        return Commit(
            require_text(entry, "id"),
            fields.text(entry, "parent_ids", 0),
            fields.text(entry, "author_name"),
            fields.text(entry, "title"),
            fields.moment(entry, "committed_date") or self._client.clock.now(),
            fields.text(entry, "web_url"),
        )
