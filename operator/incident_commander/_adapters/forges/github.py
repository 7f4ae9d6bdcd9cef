"""GitHub's REST API, with a token or as a GitHub App."""

from collections.abc import AsyncIterator, Sequence
from contextlib import suppress
from datetime import datetime
from urllib.parse import quote

from joserfc import jwt
from joserfc.errors import JoseError
from joserfc.jwk import RSAKey
from yarl import URL

from incident_commander._adapters.forges.base import RestForge, encode_content, require_text
from incident_commander._adapters.forges.client import HttpRefused
from incident_commander._adapters.forges.push_rules import check_github_rules
from incident_commander._core.ports import Object
from incident_commander._core.ports.forge import FileEdit, PullRequest
from incident_commander._core.ports.forge_access import Access
from incident_commander._facts.kube import fields
from incident_commander.errors import ForgeRefused

_HEADERS = {"Accept": "application/vnd.github+json", "X-GitHub-Api-Version": "2022-11-28"}
_TOKEN_REUSE_SECONDS = 50 * 60
"""An installation token is valid for an hour."""
_TOKEN_REPLICATION_SECONDS = 5


class GitHub(RestForge):
    """Needs write access to Contents and Pull requests."""

    _API_PATH = "/api/v3"
    _ARCHIVE = "tarball/{}"
    _installation_token = ""
    _renew_at = 0.0

    async def find_request(self, branch: str, base: str) -> PullRequest | None:
        """Return the branch's request. GitHub ignores a ``head`` filter that lacks the owner."""
        query = {"head": f"{self._name.partition('/')[0]}:{branch}", "base": base, "state": "all", "per_page": 100}
        async for entry in self._iter_pages("pulls", query):
            is_own = fields.value(entry, "head", "repo", "id") == fields.value(entry, "base", "repo", "id")
            if is_own and fields.text(entry, "head", "ref") == branch:
                return self._parse_request(entry)
        return None

    async def inspect_access(self, branch: str, base: str, message: str) -> Access:
        """Check the token and the rulesets. An App gets no token unless it has both write permissions."""
        access, repository, headers = await self._inspect_repository()
        is_app, base = bool(self._client.read_credential("appId", required=False)), base or repository["default_branch"]
        if not is_app:
            await self._inspect_token(access, repository, "write access to Contents")
            access.unverified.append("whether classic branch protection requires signed commits")
            if "X-OAuth-Scopes" not in headers:
                access.unverified.append("the token's write access to Pull requests")
            with suppress(ValueError):
                expiry = headers.get("GitHub-Authentication-Token-Expiration", "").replace("UTC", "+0000")
                access.expires_at = datetime.strptime(expiry, "%Y-%m-%d %H:%M:%S %z")
        try:
            own, inherited = [
                fields.items(await self._call("GET", f"rules/branches/{quote(name, safe='')}", query={"per_page": 100}))
                for name in (branch, base)
            ]
        except HttpRefused:
            access.unverified.append("rulesets")
        else:
            check_github_rules(access, own, inherited, branch, message, is_app=is_app)
        return access

    async def _iter_tree(self, revision: str) -> AsyncIterator[Object]:
        tree = await self._call("GET", f"git/trees/{revision}", query={"recursive": "1"})
        if fields.flag(tree, "truncated"):
            raise ForgeRefused("SourceUnreadable", f"{self._name} has more files than GitHub lists in one tree")
        for entry in fields.items(tree, "tree"):
            yield entry

    def _iter_commits(self, revision: str, path: str, page_size: int) -> AsyncIterator[Object]:
        return self._iter_pages("commits", {"sha": revision, "path": path, "per_page": page_size})

    async def _is_ancestor(self, commit: str, revision: str) -> bool:
        comparison = await self._get_optional(f"compare/{revision}...{commit}", {"per_page": 1})
        return fields.integer(comparison, "ahead_by") == 0

    async def _commit(self, branch: str, base: str, start: str, message: str, edits: Sequence[FileEdit]) -> None:
        """Create the ref last. The commit names no author, which is the condition for GitHub to sign it for an App."""
        modes = {entry.get("path"): entry.get("mode") async for entry in self._iter_tree(start)}
        entries = []
        for edit in edits:
            blob = {"content": encode_content(edit), "encoding": "base64"}
            sha = None if edit.after is None else await self._create("blobs", blob)
            entries.append({"path": edit.path, "mode": modes.get(edit.path, "100644"), "type": "blob", "sha": sha})
        base_tree = require_text(await self._call("GET", f"git/commits/{start}"), "tree", "sha")
        tree = await self._create("trees", {"base_tree": base_tree, "tree": entries})
        commit = await self._create("commits", {"message": message, "tree": tree, "parents": [start]})
        await self._call("POST", "git/refs", {"ref": f"refs/heads/{branch}", "sha": commit})

    async def _create(self, collection: str, body: Object) -> str:
        return require_text(await self._call("POST", f"git/{collection}", body), "sha")

    async def _delete(self, branch: str) -> None:
        await self._call("DELETE", f"git/refs/heads/{quote(branch)}")

    async def _prepare_retry(self, delay: float) -> None:
        """Discard a rejected installation token, unless it may still be replicating."""
        if self._client.clock.now().timestamp() > self._renew_at - _TOKEN_REUSE_SECONDS + _TOKEN_REPLICATION_SECONDS:
            self._renew_at = 0.0
        await super()._prepare_retry(delay)

    async def _build_headers(self) -> dict[str, str]:
        app = self._client.read_credential("appId", required=False)
        if not app:
            return _HEADERS | await super()._build_headers()
        now = int(self._client.clock.now().timestamp())
        if now >= self._renew_at:
            self._installation_token = await self._create_token(app, now)
            self._renew_at = now + _TOKEN_REUSE_SECONDS
        return _HEADERS | {"Authorization": f"Bearer {self._installation_token}"}

    async def _create_token(self, app: str, now: int) -> str:
        """Exchange the App's key for a token that is limited to this repository."""
        try:
            key = RSAKey.import_key(self._client.read_credential("privateKey"))
            # Backdated to allow for clock skew. GitHub accepts a lifetime of at most ten minutes.
            assertion = jwt.encode({"alg": "RS256"}, {"iss": app, "iat": now - 60, "exp": now + 480}, key)
        except JoseError, ValueError, TypeError:
            raise ForgeRefused("ForgeRefused", f"the privateKey of GitHub App {app} is not a PEM RSA key") from None
        url = URL(self._api) / "app/installations" / self._client.read_credential("installationId") / "access_tokens"
        scope = {
            "repositories": [self._name.partition("/")[2]],
            "permissions": {"contents": "write", "pull_requests": "write"},
        }
        headers = _HEADERS | {"Authorization": f"Bearer {assertion}"}
        return require_text(await self._client.send("POST", url, headers, scope), "token")
