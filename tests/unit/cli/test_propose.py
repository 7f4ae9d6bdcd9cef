"""Proposed fixes through the command line, the MCP server and the REST API."""

import json
import shlex
from pathlib import Path

import pytest
from mcp import Client

from incident_commander._cli.mcp_session import open_server
from incident_commander._cli.options import ConnectionOptions
from incident_commander._cli.work.gather import Addresses
from incident_commander._cli.work.session import CommandContext, Session
from incident_commander._processes.user_requests.fix_proposals import client
from incident_commander.api import kinds
from incident_commander.api.fix_proposal.preview import FixPreview, PreviewRefusal
from tests.unit.cli.stage import Ran, Stage, words
from tests.unit.processes.console.rest.harness import Identity, connect, fetch, read_problem
from tests.unit.processes.user_requests.fixes import REQUEST, STEP, FixCluster, finish

PATCH = "cm web -p 'data: {a: b}' --reason moved"
REFUSED = FixPreview(refusals=[PreviewRefusal(reason="Frozen", message="a freeze window is open")])


@pytest.fixture(autouse=True)
def _poll_without_delay(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(client, "_PREVIEW_POLL_SECONDS", (0,))


def run(cluster: FixCluster, arguments: str, stdin: str = "") -> Ran:
    return Stage(cluster).run("propose", *shlex.split(arguments), answer=stdin)


@pytest.mark.parametrize(
    ("verdict", "code"), [("NoHarm", 0), (None, 6), ("Unverified", 8), ("Refused", 9), ("Rejected", 10), ("Undone", 11)]
)
def test_exit_code_and_json_give_the_verdict(verdict: str | None, code: int) -> None:
    ran = run(FixCluster(verdict and finish(verdict)), f"{PATCH} -y -o json --timeout 0s")
    assert (ran.code, json.loads(ran.out)["result"].get("verdict")) == (code, verdict)


def test_patch_restart_and_check_are_submitted_once_unless_repeated_on_purpose() -> None:
    counts = {"source": "http", "seconds": 60, "requests": 120, "failures": 30}
    cluster = FixCluster(finish("Remediated", before={"target": {"name": "Deployment/web", "requests": [counts]}}))
    command = f"""{PATCH} --restart deploy/web --check 'max(up{{a!="1"}})>=1' -y"""
    ran = run(cluster, command)
    assert "2.0/s, 25.0% errors no data" in words(ran.out)
    assert "+b\\x1b[2J" in ran.out
    assert "already submitted" in run(cluster, command).out
    (spec,) = (fix["spec"] for fix in cluster.fixes)
    assert [step.get("action") for step in spec["steps"]] == [None, "RestartRollout"]
    assert spec["checks"] == [{"name": "check-1", "query": 'max(up{a!="1"})', "operator": ">=", "threshold": "1"}]
    assert (run(cluster, f"{command} --again").code, len(cluster.fixes)) == (0, 2)


@pytest.mark.parametrize(
    ("requests", "client_errors", "text"), [(0, 190, "3.2/s, 190 client errors"), (2, 0, "0.033/s"), (0, 0, "0.0/s")]
)
def test_the_request_rate_is_zero_only_without_requests(requests: int, client_errors: int, text: str) -> None:
    counts = {"source": "http", "seconds": 60, "requests": requests, "clientErrors": client_errors}
    cluster = FixCluster(finish("Remediated", before={"target": {"name": "Deployment/web", "requests": [counts]}}))
    assert text in words(run(cluster, f"{PATCH} -y").out)


@pytest.mark.parametrize(("is_likely", "start"), [(True, "A refusal"), (False, "If the")])
async def test_the_next_step_reflects_a_predicted_refusal(is_likely: bool, start: str) -> None:
    cluster, where = FixCluster(), ConnectionOptions()
    cluster.preview = FixPreview(notes=["a note"], is_refusal_likely=is_likely)
    context = CommandContext(Session(), await Stage(cluster).connect(where), where)
    async with open_server(context, Addresses(), "ops", None, propose_fixes=True) as server:
        preview = await server.call_tool("preview_fix", {"namespace": "shop", "steps": [STEP]})
    assert preview.structured_content["next"].startswith(start)


def test_dry_run_decline_and_refusal_submit_nothing() -> None:
    cluster = FixCluster()
    codes = [run(cluster, f"{PATCH} --dry-run").code, run(cluster, PATCH, "n\n").code]
    cluster.preview = REFUSED
    assert (*codes, run(cluster, f"{PATCH} -y").code, cluster.fixes) == (0, 1, 9, [])


@pytest.mark.parametrize("encoding", ["utf-8-sig", "utf-16"])
def test_exported_manifest_from_windows(tmp_path: Path, encoding: str) -> None:
    text = "kind: ConfigMap\nmetadata: {name: web, namespace: other, resourceVersion: '7', managedFields: []}\n"
    (tmp_path / "cm").write_text(f"{text}data:\n  a: |\n    é\n    b\n", encoding, newline="\r\n")
    cluster, command = FixCluster(), f"-f {tmp_path}/cm --reason x -y --no-wait"
    cluster.put(kinds.CONFIG_MAP, kinds.CONFIG_MAP.body(metadata={"name": "web", "namespace": "other"}))
    assert (run(cluster, command).code, run(cluster, f"{command} -n shop").code) == (0, 2)
    manifest = json.loads(cluster.fixes[0]["spec"]["steps"][0]["patch"])
    assert (manifest["data"], [*manifest["metadata"]]) == ({"a": "é\nb\n"}, ["name", "namespace", "resourceVersion"])
    assert cluster.fixes[0]["metadata"]["namespace"] == "other"


@pytest.mark.parametrize(("status", "code"), [(finish("Undone"), 0), (finish("Remediated", reason="UndoRefused"), 9)])
def test_fix_proposal_file_is_submitted_as_the_caller_and_withdrawn(status: dict, code: int) -> None:
    cluster, step = FixCluster(status), "{target: {kind: Pod, name: web}, action: DeletePod}"
    run(cluster, "-f - -y", f"kind: FixProposal\nspec: {{author: bob, reason: stuck, steps: [{step}]}}")
    assert run(cluster, f"--withdraw {cluster.fixes[0]['metadata']['name']} -y").code == code
    assert (cluster.fixes[0]["spec"]["author"], cluster.fixes[0]["spec"]["withdrawn"]) == (cluster.user, True)


def test_the_output_distinguishes_an_undo_from_a_refused_one() -> None:
    def show(status: dict) -> str:
        return words(run(FixCluster(status), f"{PATCH} -y --timeout 0s").out)

    after = {"target": {"name": "Deployment/web", "requests": [{"source": "http", "seconds": 60, "requests": 120}]}}
    assert "Undoing: it failed" in show({"phase": "Undoing", "message": "undoing: it failed"})
    assert "WITH THE FIX" in show(finish("Undone", after=after))
    refused = show(finish("NoHarm", reason="UndoRefused", after=after))
    assert ("still applied" in refused, "NoHarm" in refused, "BEFORE" in refused) == (True, False, False)


@pytest.mark.parametrize(
    ("arguments", "message"),
    [
        ("--restart deploy/web", "--reason"),
        ("deploy/web --action Reboot --dry-run", "RestartRollout"),
        ("web -p 'a: b' --dry-run", "KIND/NAME"),
        ("cm/web -p '{a' --dry-run", "YAML or JSON"),
        ("--withdraw fix-1 --dry-run", "exclude"),
    ],
)
def test_invalid_arguments(arguments: str, message: str) -> None:
    ran = run(cluster := FixCluster(), arguments)
    assert (ran.code, cluster.writes) == (2, 0)
    assert message in words(ran.err)


async def test_mcp_tools_propose_and_withdraw_but_never_approve() -> None:
    cluster, where = FixCluster({"phase": "AwaitingApproval", "incident": "web-crash"}), ConnectionOptions()
    context = CommandContext(Session(), await Stage(cluster).connect(where), where)
    async with (
        open_server(context, Addresses(), "ops", "https://console.example", propose_fixes=True) as server,
        Client(server) as mcp,
    ):
        tools = (await mcp.list_tools()).tools
        fix = (await mcp.call_tool("propose_fix", {"namespace": "shop", **REQUEST})).structured_content
        cluster.preview, cluster.writable, cluster.fixes[0]["status"] = REFUSED, {"incidents"}, finish("Withdrawn")
        refused = await mcp.call_tool("preview_fix", {"namespace": "shop", "steps": [STEP]})
        misspelt = await mcp.call_tool("preview_fix", {"namespace": "shop", "steps": [STEP | {"type": "merge"}]})
        await mcp.call_tool("undo_fix", {"namespace": "shop", "name": fix["name"]})
    assert {tool.name for tool in tools if not tool.annotations.read_only_hint} == {"propose_fix", "undo_fix"}
    assert (fix["finished"], fix["url"]) == (False, "https://console.example/incidents/shop/web-crash")
    assert "warning" not in fix
    assert refused.is_error
    assert "approve fixes" in refused.structured_content["warning"]
    assert "steps.0.type" in misspelt.content[0].text
    assert cluster.fixes[0]["spec"]["withdrawn"]


async def test_mcp_tools_take_a_new_snapshot_after_waiting_for_a_fix() -> None:
    cluster, where = FixCluster(finish("Remediated")), ConnectionOptions()
    cluster.put(kinds.NAMESPACE, kinds.NAMESPACE.body(metadata={"name": "shop"}))
    context, shop = CommandContext(Session(), await Stage(cluster).connect(where), where), {"namespace": "shop"}
    async with open_server(context, Addresses(), "ops", None, propose_fixes=True) as server:
        fix = (await server.call_tool("propose_fix", shop | REQUEST)).structured_content
        before = await server.call_tool("list_workloads", shop)
        cluster.put(kinds.DEPLOYMENT, kinds.DEPLOYMENT.body(metadata=shop | {"name": "restored"}))
        await server.call_tool("wait_for_fix", shop | {"name": fix["name"]})
        after = await server.call_tool("list_workloads", shop)
    assert [len(result.structured_content["rows"]) for result in (before, after)] == [1, 2]


async def test_rest_routes_act_as_the_caller() -> None:
    cluster, path = FixCluster(), "/api/v1/namespaces/shop/fixproposals"
    async with connect(Identity(cluster)) as http:
        assert (await http.post(f"{path}/preview", json=REQUEST)).json()["steps"]
        first, retry = [await http.post(path, json=REQUEST) for _ in range(2)]
        assert (first.status_code, retry.status_code) == (201, 200)
        assert await fetch(http, f"{path}/{first.json()['name']}") == retry.json()
        await http.post(f"{path}/{first.json()['name']}/withdraw", json={})
        assert read_problem(await http.post(path, json=REQUEST | {"author": "bob"})) == (422, "InvalidRequest")
        assert read_problem(await http.post(path.replace("shop", "other"), json=REQUEST)) == (403, "Forbidden")
    assert [(fix["spec"]["author"], fix["spec"]["withdrawn"]) for fix in cluster.fixes] == [("ann", True)]


def test_the_preview_warns_about_leftovers() -> None:
    cluster = FixCluster()
    cluster.preview.steps[0] = cluster.preview.steps[0].model_copy(update={"leftovers": "It keeps data.mode"})
    assert "Warning: It keeps data.mode" in run(cluster, f"{PATCH} --dry-run").out
