"""One contract for a real Gitea, fakes of GitHub and GitLab, and the simulator's forge."""

import asyncio
import inspect
import subprocess
from contextlib import AsyncExitStack
from dataclasses import replace
from datetime import UTC, datetime, timedelta
from types import SimpleNamespace

import pytest
from aiohttp import web
from aiohttp.test_utils import RawTestServer
from joserfc.jwk import RSAKey

from incident_commander._adapters.forges import HttpForges
from incident_commander._adapters.forges.objects import unpack_archive
from incident_commander._core.ports.forge import FileEdit, RequestState, delete_branch, read_blobs, update_request
from incident_commander._core.ports.forge_access import Access
from incident_commander._fixes.gitops.change import RepositoryChange
from incident_commander._fixes.gitops.repositories import Repository
from incident_commander._fixes.gitops.request import submit
from incident_commander.errors import ForgeRefused, ForgeUnavailable
from incident_rehearsal._simulator.clock import EPOCH, VirtualClock
from incident_rehearsal._simulator.forge import SimulatedForge
from tests.functional.forges.fakes import TOKEN, FakeGitHub, FakeGitLab
from tests.gitea import run_gitea

PATH = "apps/web #1/größe.yaml"
EDITS = (FileEdit(PATH, b"v: 2\r\n", b"v: 1\r\n"), FileEdit("new", None, b"new"), FileEdit("apps/0", b"0", None))


@pytest.fixture
async def connect(tmp_path):
    """Start a provider's server. Return the adapter, and the fake or the Gitea repository."""

    async def start(provider):
        clock, token = VirtualClock(), TOKEN
        if provider == "Gitea":
            gitea = stack.enter_context(run_gitea(tmp_path))
            server, token = await gitea.create_repository("deploy"), gitea.operator_token
            url = server.url
        else:
            server = {"GitHub": FakeGitHub, "GitLab": FakeGitLab}[provider](clock)
            url = str((await stack.enter_async_context(RawTestServer(server.handle))).make_url("/acme/deploy"))
        (tmp_path / "secret").mkdir()
        (tmp_path / "secret/token").write_text(f"{token}\n")
        repository = Repository(url=url, provider=provider, namespaces=["shop"], credentials="secret")
        forges = HttpForges([repository], tmp_path, clock)
        stack.push_async_callback(forges.close)
        return forges.connect("shop", f"{url}.git"), server

    async with AsyncExitStack() as stack:
        yield start


async def resolve(result):
    return await result if inspect.isawaitable(result) else result


@pytest.mark.parametrize("provider", ["Gitea", "GitHub", "GitLab", "simulated"])
async def test_contract(connect, provider):
    forge, server = [SimulatedForge(VirtualClock())] * 2 if provider == "simulated" else await connect(provider)
    team = getattr(server, "git", server)
    first = await resolve(team.push({PATH: "v: 1\r\n", **{f"apps/{n}": str(n) for n in range(26)}}, "Add"))
    bad = await resolve(team.push({PATH: "v: 2\r\n"}, "Release\n\nDetails"))
    head = await resolve(team.push({"README": "text"}, "Unrelated"))

    assert await forge.get_head(await forge.get_default_branch()) == head
    assert await forge.get_head("no/branch") is None
    files = await forge.list_files(bad)
    assert (len(files), await forge.read_blob(files[PATH])) == (27, b"v: 2\r\n")
    assert (await forge.prefetch_blobs(bad, files.values()))[files["apps/7"]] == b"7"
    commits = await forge.list_commits(head, PATH, 5)
    assert [(c.sha, c.parent, c.author, c.subject) for c in commits] == [
        (bad, first, "Dana", "Release"),
        (first, "", "Dana", "Add"),
    ]
    assert [c.url[-40:] for c in await forge.list_commits(head, "apps", 1)] == [bad]
    pairs = [(head, bad), (bad, bad), (bad, head), (head, "1" * 40), ("1" * 40, head), ("", head)]
    assert [await forge.contains(*pair) for pair in pairs] == [True, True, False, False, False, False]

    stale = [replace(EDITS[0], before=b"v: 3\r\n")]
    for branch, edits, reason in (("fix/stale", stale, "SourceChanged"), ("main", EDITS, "BranchTaken")):
        with pytest.raises(ForgeRefused) as refused:
            await forge.create_branch(branch, "main", "Fix", edits)
        assert refused.value.reason == reason

    change = RepositoryChange("", "main", EDITS)
    await forge.create_branch("fix/a", "main", "Fix", EDITS)
    assert await forge.find_request("fix/a", "main") is None
    request = await submit(forge, change, "fix/a", "Fix", "Body")
    assert (request.number, request.state, request.merge_commit) == (1, RequestState.OPEN, "")
    assert await forge.open_request("fix/a", "main", "Fix", "Body") == request
    await update_request(forge, 1, "New")
    assert ((await team.call("GET", "pulls/1"))["body"] if provider == "Gitea" else team.requests[0].body) == "New"
    await delete_branch(forge, "fix/a", 1)
    assert await forge.get_head("fix/a")
    closed = replace(request, state=RequestState.CLOSED)
    assert [await forge.close_request(1, "Recovered") for _ in range(2)] == [closed, closed]
    for branch in ("main", "fix/a", "fix/a"):
        await delete_branch(forge, branch, 1)
    assert await submit(forge, change, "fix/a", "Fix", "Body") == closed
    assert await forge.get_head("fix/a") is None

    assert (await submit(forge, change, "fix/b", "Fix", "Body")).number == 2
    assert await forge.get_head("main") == head
    await resolve(team.merge(2))
    merged = await forge.close_request(2, "Too late")
    assert (merged.state, merged.merge_commit) == (RequestState.MERGED, await forge.get_head("main"))
    assert await submit(forge, change, "fix/b", "Fix", "Body") == merged
    files = await forge.list_files(merged.merge_commit)
    assert [files.get(e.path) and await forge.read_blob(files[e.path]) for e in EDITS] == [e.after for e in EDITS]

    await submit(forge, RepositoryChange("", "main", (FileEdit("c", None, b"c"),)), "fix/c", "Fix", "Body")
    await forge.close_request(3, "Recovered")
    amended = await resolve(team.push({"c": "reviewed"}, "Amend", branch="fix/c"))
    await delete_branch(forge, "fix/c", 3)
    assert await forge.get_head("fix/c") == amended


async def test_gitea_recovers_from_an_interrupted_commit(connect, tmp_path):
    """A dropped connection kills Gitea's push after the ref is written, and before its hook records the branch."""
    forge, team = await connect("Gitea")
    await team.push({PATH: "v: 2\r\n", "apps/0": "0"}, "Add")
    await forge.create_branch("fix/a-complete", "main", "Fix", EDITS)
    await forge.create_branch("other", "main", "Other", [*EDITS, FileEdit("extra", None, b"x")])
    git = ["git", "-C", tmp_path / "data/gitea-repositories/acme/deploy.git"]
    for branch, start in (("fix/a", "fix/a-complete"), ("fix/b", "other")):
        await asyncio.to_thread(subprocess.check_call, [*git, "branch", branch, start])
    change = RepositoryChange("", "main", EDITS)

    with pytest.raises(ForgeRefused) as refused:
        await submit(forge, change, "fix/b", "Fix", "Body")
    assert refused.value.reason == "BranchTaken"
    assert await team.call("GET", "git/refs/heads/fix/b")

    request = await submit(forge, change, "fix/a", "Retry", "Body")
    assert await forge.get_head("fix/a")
    await team.merge(request.number)
    assert await team.read("new") == "new"


async def test_gitea_keeps_a_branch_that_the_previous_executor_finishes_first(connect, monkeypatch):
    """Deleting the branch would close its pull request, which looks like a reviewer's rejection."""
    forge, team = await connect("Gitea")
    await team.push({PATH: "v: 2\r\n", "apps/0": "0"}, "Add")
    change, earlier = RepositoryChange("", "main", EDITS), []

    async def finish_earlier_attempt(revision):
        monkeypatch.undo()
        earlier.extend([await submit(forge, change, "fix/a", "First", "Body"), await forge.get_head("fix/a")])
        return await forge.list_files(revision)

    monkeypatch.setattr(forge, "list_files", finish_earlier_attempt)
    assert [await submit(forge, change, "fix/a", "Second", "Body"), await forge.get_head("fix/a")] == earlier


@pytest.mark.parametrize("provider", ["GitHub", "GitLab"])
async def test_a_checkout_takes_few_requests_and_includes_files_that_the_archive_omits(connect, provider):
    forge, fake = await connect(provider)
    fake.export_ignore = {"apps/3/3"}
    for files in ({f"apps/{n % 90 // 6}/{n}": str(n) for n in range(700)} | {"apps/3/3": "x"}, {"apps/0/0": "new"}):
        sha, fake.calls = fake.git.push(files, "Change"), []
        listed = await forge.list_files(sha)
        blobs = await read_blobs(forge, sha, listed.values())
        assert {path: blobs[blob].decode() for path, blob in listed.items()} == fake.git.read_files(sha)
        assert len(fake.calls) < 10


@pytest.mark.parametrize("status", [429, 200, 302])
async def test_a_checkout_works_without_an_archive(connect, status):
    forge, fake = await connect("GitLab")
    other_origin = "ftp://127.0.0.1/archive"
    fake.responses["archive.tar.gz"] = {"data": "", "status": status, "headers": {"Location": other_origin}}
    sha = fake.git.push({f"apps/{n}/file": str(n) for n in range(30)}, "Add")
    assert len(await read_blobs(forge, sha, (await forge.list_files(sha)).values())) == 30


async def test_a_forge_without_optional_capabilities_works_within_limits():
    git = SimulatedForge(VirtualClock())
    sha, forge = git.push({"small": "a", "large": bytes(2**24)}, "Add"), SimpleNamespace(read_blob=git.read_blob)
    files = await git.list_files(sha)
    await update_request(forge, 1, "Body")
    await delete_branch(forge, "fix", 1)
    assert await read_blobs(forge, sha, [files["small"]]) == {files["small"]: b"a"}
    for blobs, problem in ((files.values(), "16 MiB"), ([str(n) for n in range(601)], "600 files")):
        with pytest.raises(ForgeRefused, match=problem):
            await read_blobs(forge, sha, blobs)


def test_an_archive_yields_the_tree_id_that_git_computes(tmp_path):
    script = """git init -q; mkdir -p a/b; echo 1 > a/b/ü; echo 2 > a.txt; echo 3 > a0; chmod +x a0; ln -s a0 link
        git add .; git write-tree; git archive --format=tar.gz --prefix=top/ $(git write-tree)"""
    tree, _, archive = subprocess.check_output(["/bin/sh", "-ec", script], cwd=tmp_path).partition(b"\n")
    assert unpack_archive(archive, ())[1][tree.decode()].keys() == {"a", "a.txt", "a0", "link"}
    assert all(tree.decode() not in unpack_archive(archive[:size], ())[1] for size in range(0, 100, 7))


def test_github_with_data_residency_has_its_own_api_host(tmp_path):
    repository = Repository(url="https://acme.ghe.com/a/b", provider="GitHub", namespaces=["shop"], credentials="s")
    forge = HttpForges([repository], tmp_path, VirtualClock()).connect("shop", repository.url)
    assert str(forge._build_url("")) == "https://api.acme.ghe.com/repos/a/b"


async def test_a_branch_with_additional_changes_is_not_adopted(connect):
    forge, fake = await connect("GitLab")
    fake.git.branches["fix"] = fake.git.push({PATH: EDITS[0].before}, "Add")
    fake.git.push({PATH: EDITS[0].after, "other": "unsigned"}, "Fix", branch="fix")
    with pytest.raises(ForgeRefused, match="other content"):
        await forge.create_branch("fix", "main", "Fix", EDITS[:1])


@pytest.mark.parametrize(
    ("status", "headers", "seconds"),
    [
        (429, {"Retry-After": "30"}, 30),
        (403, {"x-ratelimit-remaining": "0", "x-ratelimit-reset": str(int(EPOCH.timestamp()) + 900)}, 900),
        (403, {}, 60),
    ],
)
async def test_nothing_is_sent_during_a_rate_limit(connect, status, headers, seconds):
    forge, fake = await connect("GitHub")
    fake.failures.append(web.Response(status=status, headers=headers, text="secondary rate limit"))
    for _ in range(2):
        with pytest.raises(ForgeUnavailable) as limited:
            await forge.get_default_branch()
    assert (limited.value.retry_after, len(fake.calls)) == (seconds, 1)
    fake.clock.advance(seconds)
    assert await forge.get_default_branch() == "main"


@pytest.mark.parametrize(
    ("status", "text", "error"),
    [
        (502, "", ForgeUnavailable),
        (200, "<html>", ForgeUnavailable),
        (200, "[]", ForgeUnavailable),
        (301, "", ForgeRefused),
    ],
)
async def test_an_unexpected_response_is_an_error_and_no_redirect_is_followed(connect, status, text, error):
    forge, fake = await connect("GitLab")
    fake.failures.append(web.Response(status=status, text=text, headers={"Location": fake.PREFIX}))
    with pytest.raises(error):
        await forge.get_default_branch()


async def test_a_rejected_token_is_not_quoted_and_can_be_rotated(connect, tmp_path):
    forge, fake = await connect("GitLab")
    fake.token = "rotated"
    with pytest.raises(ForgeRefused, match="401") as refused:
        await forge.get_default_branch()
    assert TOKEN not in str(refused.value)
    assert (isinstance(refused.value, ForgeUnavailable), refused.value.retry_after) == (True, 0)
    (tmp_path / "secret/token").write_text("rotated")
    assert await forge.get_default_branch() == "main"


async def test_a_github_app_reuses_and_renews_its_token(connect, tmp_path):
    forge, fake = await connect("GitHub")
    fake.app_key = RSAKey.generate_key()
    for key, value in {"appId": b"42", "installationId": b"7", "privateKey": fake.app_key.as_pem(private=True)}.items():
        (tmp_path / "secret" / key).write_bytes(value)
    for expected in (1, 1, 2):
        assert await forge.get_default_branch() == "main"
        assert sum(path.endswith("access_tokens") for path in fake.calls) == expected
        fake.clock.advance(1800)
    fake.token = "revoked"
    assert await forge.get_default_branch() == "main"
    fake.failures = [web.Response(status=401) for _ in range(3)]  # The new token has not replicated yet.
    assert await forge.get_default_branch() == "main"
    assert sum(path.endswith("access_tokens") for path in fake.calls) == 3


def build_rule(kind, operator="", pattern="", negate=False):
    return {"type": kind, "parameters": {"operator": operator, "pattern": pattern, "negate": negate}}


@pytest.mark.parametrize(
    ("provider", "path", "rules", "advice"),
    [
        ("GitHub", "fix/1", [build_rule("branch_name_pattern", "starts_with", "f.x")], "branchPrefix"),
        ("GitHub", "fix/1", [build_rule("branch_name_pattern", "regex", "^f.x/")], None),
        ("GitHub", "fix/1", [build_rule("creation")], "bypass"),
        ("GitHub", "main", [build_rule("creation"), build_rule("branch_name_pattern", "regex", "main")], None),
        ("GitHub", "main", [build_rule("commit_message_pattern", "contains", "Fix", True)], "commitMessage"),
        ("GitHub", "main", [build_rule("required_signatures")], "GitHub App"),
        ("GitLab", "push_rule", None, None),
        ("GitLab", "push_rule", {"commit_message_regex": r"^OPS-\d+$", "branch_name_regex": "("}, None),
        ("GitLab", "push_rule", {"branch_name_regex": "^hotfix/"}, "branchPrefix"),
        ("GitLab", "push_rule", {"commit_message_negative_regex": "OPS"}, "commitMessage"),
        ("GitLab", "push_rule", {"reject_non_dco_commits": True}, "Signed-off-by"),
    ],
)
async def test_a_violated_push_rule_names_the_setting(connect, provider, path, rules, advice):
    forge, fake = await connect(provider)
    fake.responses = {"fix/1": {"data": []}, "main": {"data": []}, path: {"data": rules}}
    access = await forge.inspect_access("fix/1", "", "Fix\n\nOPS-1")
    assert [advice in violation for violation in access.violations] == ([True] if advice else [])


@pytest.mark.parametrize("expiry", ["2030-01-02 00:00:00 UTC", "2030-01-01 19:00:00 -0500", "2030-01-02"])
async def test_a_read_only_token_and_its_expiry_are_reported_and_unreadable_rules_are_unverified(connect, expiry):
    forge, fake = await connect("GitHub" if " " in expiry else "GitLab")
    permissions = {"push": False, "project_access": {"access_level": 30}}
    fake.responses = {
        "deploy": {
            "data": {"default_branch": "main", "permissions": permissions},
            "headers": {"github-authentication-token-expiration": expiry},
        },
        "personal_access_tokens/self": {"data": {"scopes": ["read_api"], "expires_at": expiry}},
        "push_rule": {"status": 403},
    }
    access = await forge.inspect_access("fix/1", "", "Fix")
    assert (len(access.denials), access.expires_at) == (1, datetime(2030, 1, 2, tzinfo=UTC))
    assert "rules" in access.unverified[-1]


async def test_the_check_predicts_whether_gitea_accepts_the_commit(connect, tmp_path):
    forge, team = await connect("Gitea")
    await team.push({"a": "a"}, "Add")
    for rule in ({"rule_name": "*"}, {"rule_name": "{a,locked}/**"}, {"rule_name": "signed/*", "enable_push": True}):
        await team.call("POST", "branch_protections", rule | {"require_signed_commits": "enable_push" in rule})
    assert await forge.inspect_access("fix/1", "", "Fix") == Access()
    await forge.create_branch("fix/1", "main", "Fix", EDITS[1:2])
    for branch, problem in (("locked/1", "branchPrefix"), ("signed/1", "signed"), ("fix/2", "write:repository")):
        if branch == "fix/2":
            (tmp_path / "secret/token").write_text(team.server.read_only_token)
        access = await forge.inspect_access(branch, "", "Fix")
        assert [problem in text for text in access.denials + access.violations] == [True]
        with pytest.raises((ForgeRefused, ForgeUnavailable)):  # Gitea returns 500 if its hook rejects a commit.
            await forge.create_branch(branch, "main", "Fix", EDITS[1:2])


@pytest.mark.parametrize("provider", ["GitHub", "GitLab"])
async def test_a_branch_whose_only_commit_a_reviewer_amended_is_not_deleted(connect, provider):
    forge, fake = await connect(provider)
    git, base = fake.git, fake.git.push({"a": "a"}, "Add")
    await submit(forge, RepositoryChange("", "main", (FileEdit("a", b"a", b"b"),)), "fix", "Fix", "Body")
    git.branches["fix"] = base
    amended = git.push({"a": "reviewed"}, "Fix", branch="fix")
    git.commits[amended] = replace(git.commits[amended], committed_at=EPOCH + timedelta(minutes=1))
    await forge.close_request(1, "Recovered")
    await delete_branch(forge, "fix", 1)
    assert await forge.get_head("fix") == amended
