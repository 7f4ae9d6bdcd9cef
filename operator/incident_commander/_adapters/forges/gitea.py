"""Gitea's API v1."""

from collections.abc import AsyncIterator, Sequence
from urllib.parse import quote

from incident_commander._adapters.forges.base import RestForge, encode_content, name_operation
from incident_commander._adapters.forges.client import HttpRefused
from incident_commander._adapters.forges.push_rules import check_gitea_rules
from incident_commander._core.ports import Object
from incident_commander._core.ports.forge import FileEdit, PullRequest, compute_blob_id
from incident_commander._core.ports.forge_access import Access
from incident_commander._facts.kube import fields

_NO_DETAILS = {"stat": "false", "verification": "false", "files": "false"}


class Gitea(RestForge):
    """Needs a token with the scopes ``write:repository`` and ``write:issue``."""

    _API_PATH = "/api/v1"

    async def find_request(self, branch: str, base: str) -> PullRequest | None:
        """Return the branch's request. A head without an owner means this repository."""
        entry = await self._get_optional(f"pulls/{quote(base, safe='')}/{quote(branch)}")
        return None if entry is None else self._parse_request(entry)

    async def inspect_access(self, branch: str, base: str, message: str) -> Access:
        """Check the token, which never expires, and the branch protection."""
        access, repository, _ = await self._inspect_repository()
        await self._inspect_token(access, repository, "the scope write:repository")
        if repository.get("has_pull_requests") is False:
            access.denials.append("pull requests are disabled in the repository's settings")
        try:
            rules = fields.items(await self._call("GET", "branch_protections"))
        except HttpRefused:
            access.unverified.append("branch protection, which only repository administrators can read")
            return access
        urls = [self._build_url(f"signing-key.{kind}") for kind in ("gpg", "pub")] if rules else []
        keys = [await self._client.download(url, await self._build_headers()) for url in urls]
        check_gitea_rules(access, rules, branch, base or repository["default_branch"], can_sign=any(keys))
        return access

    def _iter_tree(self, revision: str) -> AsyncIterator[Object]:
        return self._iter_pages(f"git/trees/{revision}", {"recursive": "true"}, "tree")

    def _iter_commits(self, revision: str, path: str, page_size: int) -> AsyncIterator[Object]:
        return self._iter_pages("commits", {"sha": revision, "path": path, "limit": page_size, **_NO_DETAILS})

    async def _is_ancestor(self, commit: str, revision: str) -> bool:
        comparison = await self._get_optional(f"compare/{revision}...{commit}", _NO_DETAILS)
        return fields.integer(comparison, "total_commits") == 0

    async def _commit(self, branch: str, base: str, start: str, message: str, edits: Sequence[FileEdit]) -> None:
        if await self._recover_earlier_commit(branch, base, edits):
            return
        files = [
            {
                "operation": name_operation(edit),
                "path": edit.path,
                "content": encode_content(edit),
                "sha": "" if edit.before is None else compute_blob_id(edit.before),
            }
            for edit in edits
        ]
        await self._call("POST", "contents", {"branch": base, "new_branch": branch, "message": message, "files": files})

    async def _recover_earlier_commit(self, branch: str, base: str, edits: Sequence[FileEdit]) -> bool:
        """Return True if an earlier commit of these edits has finished. Delete the ref of an interrupted one.

        Gitea kills its push when the client disconnects. The branch API then returns 404, but the ref blocks a retry.
        """
        for ref in fields.items(await self._get_optional(f"git/refs/heads/{quote(branch)}")):  # matches by prefix
            if ref.get("ref") == f"refs/heads/{branch}":
                await self._require_only_edits(branch, fields.text(ref, "object", "sha"), base, edits)
                if await self.get_head(branch):
                    return True  # deleting the branch would close its pull request
                await self._delete(branch)
        return False
