"""Model-written GitHub and GitLab servers, compared with their API descriptions but never with the real services."""

import base64
import io
import re
import tarfile
from urllib.parse import unquote

from aiohttp import web
from joserfc import jwt

from incident_commander._adapters.forges.objects import DIRECTORY, build_trees
from incident_commander._core.ports.forge import RequestState, compute_blob_id
from incident_rehearsal._simulator.clock import EPOCH
from incident_rehearsal._simulator.forge import SimulatedForge, SimulatedRequest

TOKEN = "token-of-the-fake"
MAX_PAGE_SIZE = 20


class Fake:
    """Serves one repository. ``failures`` are sent first, one per request."""

    def __init__(self, clock):
        self.clock, self.git = clock, SimulatedForge(clock)
        self.failures, self.calls, self.token = [], [], TOKEN
        self.export_ignore, self.responses = set(), {}

    async def handle(self, request):
        self.calls.append(request.path)
        if self.failures:
            return self.failures.pop(0)
        body = await request.json() if request.can_read_body else {}
        if request.path == "/api/v3/app/installations/7/access_tokens":
            return web.json_response(self.issue_token(request.headers["Authorization"].split()[1], body), status=201)
        if request.path.startswith("/_codeload/"):
            assert "Authorization" not in request.headers
            return self.archive(request.url.name)
        self.origin = request.url.origin()
        if request.headers["Authorization"] != f"Bearer {self.token}":
            raise web.HTTPUnauthorized(text=f"bad credentials {request.headers['Authorization'].split()[1]}")
        for suffix, response in self.responses.items():
            if request.path.endswith(suffix):
                return web.json_response(**response)
        match = re.fullmatch(rf"{self.PREFIX}/?(.*)", request.rel_url.raw_path)
        try:
            result = match and await self.route(
                [request.method, *map(unquote, match[1].split("/"))], request.query, body
            )
        except LookupError:
            result = None
        if result is None:
            raise web.HTTPNotFound
        if isinstance(result, web.Response):
            return result
        if isinstance(result, list):
            size, page = min(MAX_PAGE_SIZE, int(request.query.get("per_page", 20))), int(request.query.get("page", 1))
            result = result[(page - 1) * size : page * size]
        return web.json_response(result, status=201 if request.method == "POST" else 200)

    async def read_blob(self, sha):
        return {"encoding": "base64", "content": base64.encodebytes(await self.git.read_blob(sha)).decode()}

    def archive(self, sha):
        with tarfile.open(fileobj=(buffer := io.BytesIO()), mode="w:gz") as tar:
            for path, text in self.git.read_files(sha).items():
                if path not in self.export_ignore:
                    member = tarfile.TarInfo(f"deploy-{sha}/{path}")
                    member.size = len(text.encode())
                    tar.addfile(member, io.BytesIO(text.encode()))
        return web.Response(body=buffer.getvalue())

    async def list_request_commits(self, number):
        request, commits = self.git.requests[int(number) - 1], []
        sha = self.git.branches.get(request.branch)
        while sha and not await self.git.contains(self.git.branches[request.base], sha):
            commits.append(sha)
            sha = self.git.commits[sha].parent
        return commits

    def create_branch(self, branch, start, files, message, conflict):
        if branch in self.git.branches:
            raise conflict
        self.git.branches[branch] = start
        return self.git.push(files, message, branch=branch)

    def open(self, branch, base, title, body, conflict):
        if any((r.branch, r.state) == (branch, RequestState.OPEN) for r in self.git.requests):
            raise conflict
        self.git.requests.append(SimulatedRequest(len(self.git.requests) + 1, branch, base, title, body))
        return self.render(self.git.requests[-1])


class FakeGitHub(Fake):
    PREFIX = "/api/v3/repos/acme/deploy"

    def __init__(self, clock):
        super().__init__(clock)
        self.objects, self.app_key = {}, None

    def issue_token(self, assertion, body):
        claims, now = jwt.decode(assertion, self.app_key, ["RS256"]).claims, self.clock.now().timestamp()
        assert claims["iat"] <= now < claims["exp"] <= now + 600
        assert (claims["iss"], body["repositories"]) == ("42", ["deploy"])
        self.token = f"installation-{now}"
        return {"token": self.token}

    async def route(self, route, query, body):  # noqa: C901 one case per endpoint
        git = self.git
        match route:
            case ["GET", ""]:
                return {"default_branch": "main"}
            case ["GET", "branches", name]:
                return {"commit": {"sha": git.branches[name]}}
            case ["GET", "git", "trees", sha]:
                files = [{"path": p, "mode": "100644", "sha": b} for p, b in (await git.list_files(sha)).items()]
                return {"tree": [{"path": "apps", "mode": "040000", "sha": sha}, *files], "truncated": False}
            case ["GET", "git", "blobs", sha]:
                return await self.read_blob(sha)
            case ["GET", "git", "commits", sha]:
                return {"tree": {"sha": f"tree-{sha}"}}
            case ["GET", "commits"]:
                return [
                    {
                        "sha": c.sha,
                        "html_url": c.url,
                        "parents": [{"sha": c.parent}] if c.parent else [],
                        "commit": {"author": {"name": c.author}, "message": f"{c.subject}\n\nDetails"},
                    }
                    for c in await git.list_commits(query["sha"], query["path"], 1000)
                ]
            case ["GET", "compare", pair]:
                return {"ahead_by": int(not await git.contains(*(git.commits[sha].sha for sha in pair.split("..."))))}
            case ["POST", "git", "blobs" | "trees" | "commits"]:
                self.objects[sha := compute_blob_id(repr(body).encode())] = body
                return {"sha": sha}
            case ["POST", "git", "refs"]:
                commit = self.objects[body["sha"]]
                tree, (start,) = self.objects[commit["tree"]], commit["parents"]
                assert tree["base_tree"] == f"tree-{start}"
                files = {
                    e["path"]: e["sha"] and base64.b64decode(self.objects[e["sha"]]["content"]) for e in tree["tree"]
                }
                branch = body["ref"].split("refs/heads/")[1]
                sha = self.create_branch(branch, start, files, commit["message"], web.HTTPUnprocessableEntity)
                return {"ref": body["ref"], "object": {"sha": sha}}
            case ["GET", "pulls"]:
                matches = [r for r in git.requests if f"acme:{r.branch}" == query["head"]]
                return [self.render(r) for r in matches if query.get("state") == "all" or r.state is RequestState.OPEN]
            case ["POST", "pulls"]:
                return self.open(body["head"], body["base"], body["title"], body["body"], web.HTTPUnprocessableEntity)
            case ["GET", "tarball", sha]:
                raise web.HTTPFound(f"{self.origin}/_codeload/{sha}")
            case ["DELETE", "git", "refs", "heads", *name]:
                del git.branches["/".join(name)]
                raise web.HTTPNoContent
            case ["GET", "pulls", number, "commits"]:
                return [
                    {"sha": sha, "commit": {"committer": {"date": git.commits[sha].committed_at.isoformat()}}}
                    for sha in await self.list_request_commits(number)
                ]
            case ["GET" | "PATCH", "pulls", number]:
                if "body" in body:
                    await git.update_request(int(number), body["body"])
                if body.get("state") == "closed":
                    git.close(int(number))
                return self.render(git.requests[int(number) - 1])
            case ["POST", "issues", number, "comments"]:
                git.requests[int(number) - 1].comments.append(body["body"])
                return body

    def render(self, request):
        return {
            "number": request.number,
            "created_at": EPOCH.isoformat(),
            "html_url": f"{self.git.url}/pull/{request.number}",
            "state": "open" if request.state is RequestState.OPEN else "closed",
            "merged_at": "2026-03-01T12:00:00Z" if request.merge_commit else None,
            "merge_commit_sha": request.merge_commit or "f" * 40,
            "head": {"ref": request.branch, "repo": {"id": 1}},
            "base": {"ref": request.base, "repo": {"id": 1}},
        }


def iter_entries(trees, tree, prefix=""):
    for name, (mode, sha) in trees[tree].items():
        yield {"path": prefix + name, "mode": mode, "id": sha}
        if mode == DIRECTORY:
            yield from iter_entries(trees, sha, f"{prefix}{name}/")


class FakeGitLab(Fake):
    PREFIX = "/api/v4/projects/acme%2Fdeploy"

    async def route(self, route, query, body):  # noqa: C901 one case per endpoint
        git = self.git
        match route:
            case ["GET", ""]:
                return {"default_branch": "main"}
            case ["GET", "repository", "branches", name]:
                return {"commit": {"id": git.branches[name]}}
            case ["GET", "repository", "tree"]:
                trees = build_trees({p: ("100644", b) for p, b in (await git.list_files(query["ref"])).items()})
                entries = list(iter_entries(trees, next(reversed(trees))))
                is_recursive = query["recursive"] == "true"
                return [e for e in entries if is_recursive or e["path"].rpartition("/")[0] == query["path"]]
            case ["GET", "repository", "blobs", sha]:
                return await self.read_blob(sha)
            case ["GET", "repository", "commits"]:
                return [
                    {
                        "id": c.sha,
                        "web_url": c.url,
                        "parent_ids": c.parent.split(),
                        "author_name": c.author,
                        "title": c.subject,
                    }
                    for c in await git.list_commits(query["ref_name"], query["path"], 1000)
                ]
            case ["GET", "repository", "merge_base"]:
                first, second = query.getall("refs[]")
                if not {first, second} <= git.commits.keys():
                    raise web.HTTPBadRequest
                while not await git.contains(second, first):
                    first = git.commits[first].parent
                return {"id": first}
            case ["POST", "repository", "commits"]:
                start, actions = body["start_sha"], body["actions"]
                assert all((a["action"] == "create") != (a["file_path"] in git.read_files(start)) for a in actions)
                files = {
                    a["file_path"]: None if a["action"] == "delete" else base64.b64decode(a["content"]) for a in actions
                }
                sha = self.create_branch(body["branch"], start, files, body["commit_message"], web.HTTPBadRequest)
                return {"id": sha}
            case ["GET", "merge_requests"]:
                fork = self.render(SimulatedRequest(99, "", "", "", "")) | {"source_project_id": 2}
                return [fork, *(self.render(r) for r in git.requests if r.branch == query["source_branch"])]
            case ["POST", "merge_requests"]:
                keys = ("source_branch", "target_branch", "title", "description")
                return self.open(*(body[key] for key in keys), web.HTTPConflict)
            case ["GET", "repository", "archive.tar.gz"]:
                return self.archive(query["sha"])
            case ["DELETE", "repository", "branches", name]:
                del git.branches[name]
                raise web.HTTPNoContent
            case ["GET", "merge_requests", number, "commits"]:
                return [
                    {"id": sha, "committed_date": git.commits[sha].committed_at.isoformat()}
                    for sha in await self.list_request_commits(number)
                ]
            case ["GET" | "PUT", "merge_requests", number]:
                if "description" in body:
                    await git.update_request(int(number), body["description"])
                if body.get("state_event") == "close":
                    git.close(int(number))
                return self.render(git.requests[int(number) - 1])
            case ["POST", "merge_requests", number, "notes"]:
                git.requests[int(number) - 1].comments.append(body["body"])
                return body

    def render(self, request):
        return {
            "iid": request.number,
            "created_at": EPOCH.isoformat(),
            "web_url": f"{self.git.url}/-/merge_requests/{request.number}",
            "state": "opened" if request.state is RequestState.OPEN else request.state.lower(),
            "sha": self.git.branches.get(request.branch),
            "merge_commit_sha": None,
            "squash_commit_sha": request.merge_commit or None,
            "source_branch": request.branch,
            "source_project_id": 1,
            "target_project_id": 1,
        }
