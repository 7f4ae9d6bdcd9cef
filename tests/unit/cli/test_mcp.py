"""The MCP server, through the official SDK's client."""

import json
import sys
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from datetime import UTC, datetime
from pathlib import Path
from typing import Any

import pytest
from aiohttp import test_utils, web
from mcp import Client, StdioServerParameters

from generators.investigation import unpack_bundle
from incident_agents._investigation.tools import TOOLS
from incident_commander._cli.mcp_session import create_bundle_server, open_server
from incident_commander._cli.options import ConnectionOptions
from incident_commander._cli.work.gather import Addresses
from incident_commander._cli.work.session import CommandContext, Session
from incident_commander._processes.console import mcp
from incident_commander._processes.console.truncation import truncate_json
from incident_commander.api import kinds
from incident_commander.api.names import OPERATOR_NAMESPACE
from incident_commander.errors import Forbidden
from tests.unit.cli.stage import Stage, incident, words
from tests.unit.core.consensus.council import plan
from tests.unit.processes.user_requests.fixes import FixCluster

REF = {"namespace": "shop", "name": "web-crash"}
PASSWORD = "hunter2hunter2"
LEAK = f"cannot reach postgres://app:{PASSWORD}@db/shop"
INCIDENT_TOOLS = {"show_incident", "get_timeline", "list_changes", "find_similar", "verify_certificate", "get_report"}


@asynccontextmanager
async def connect(stage: Stage) -> AsyncIterator[Client]:
    where = ConnectionOptions(None, None, None)
    context = CommandContext(Session(now=lambda: stage.now), await stage.connect(where), where)
    async with (
        open_server(context, Addresses(), OPERATOR_NAMESPACE, "https://console.example/") as server,
        Client(server) as client,
    ):
        yield client


async def call(client: Client, tool: str, **arguments: Any) -> Any:
    result = await client.call_tool(tool, arguments)
    assert not result.is_error, result.content
    assert json.loads(result.content[0].text) == result.structured_content
    return result.structured_content


async def test_tools_redact_link_and_never_write() -> None:
    stage, stored = Stage.of(), incident(message=LEAK).to_json()
    stored["status"]["timeline"][0]["message"] = stored["status"]["hypotheses"][0]["summary"] = LEAK
    stage.cluster.put(kinds.INCIDENT, stored)
    async with connect(stage) as client:
        tools = (await client.list_tools()).tools
        results = {tool: await call(client, tool, **REF) for tool in INCIDENT_TOOLS}
    assert {tool.name for tool in tools} == INCIDENT_TOOLS | {"list_incidents", "diagnose", *TOOLS}
    assert all(tool.annotations.read_only_hint and tool.description for tool in tools)
    assert {result["url"] for result in results.values()} == {"https://console.example/incidents/shop/web-crash"}
    assert all("cannot reach" in str(results[tool]) for tool in ("show_incident", "get_timeline", "get_report"))
    assert PASSWORD not in str(results)
    assert results["verify_certificate"]["result"] == "Verified"
    assert stage.cluster.writes == 0


async def test_a_brief_incident_keeps_the_diagnosis_and_plan() -> None:
    async with connect(Stage.of(incident())) as client:
        full, brief = [await call(client, "show_incident", **REF, brief=flag) for flag in (False, True)]
    assert {"votes", "timeline"} <= full.keys() - brief.keys()
    assert brief["plan"] == [step["summary"] for step in full["plan"]["steps"]]
    assert brief["hypotheses"][0]["summary"] == full["hypotheses"][0]["summary"]


async def test_a_large_brief_incident_is_small_and_keeps_decisions() -> None:
    stage, stored = Stage.of(), incident().to_json()
    status, at = stored["status"], stored["status"]["timeline"][0]["at"]
    alert = {"status": "firing", "labels": {"alertname": "Down"}, "startsAt": at, "generatorURL": "http://prom/graph"}
    stored["spec"]["alerts"] = [alert | {"fingerprint": f"{n:016x}"} for n in range(15)]
    status["hypotheses"] = [status["hypotheses"][0] | {"summary": "word " * 200}] * 3
    status["gaps"] = [f"{n} {'word ' * 50}" for n in range(8)]
    reasons = ("CauseFound", *["RejectedByPerson"] * 20)
    status["timeline"] = [{"at": at, "actor": "ann", "reason": r, "message": f"{LEAK} " * 9} for r in reasons]
    stage.cluster.put(kinds.INCIDENT, stored)
    async with connect(stage) as client:
        brief = await call(client, "show_incident", **REF, brief=True)
    assert len(str(brief)) < 4700
    assert (brief["alerts"], brief["diagnosedAt"]) == ("Down (15 firing)", at)
    assert "cannot reach" in brief["decisions"][0]
    assert PASSWORD not in str(brief)


async def test_replaced_plan_fails_verification() -> None:
    async with connect(Stage.of(incident(of=plan("web:3")))) as client:
        assert (await call(client, "verify_certificate", **REF))["result"] == "Failed"


async def test_diagnose_uses_the_requested_namespace() -> None:
    stage = Stage.of()
    claim = {
        "metadata": {"name": "data", "namespace": "other", "uid": "1", "creationTimestamp": "2020-01-01T00:00:00Z"},
        "spec": {"storageClassName": "missing-class"},
        "status": {"phase": "Pending"},
    }
    stage.cluster.put(kinds.PERSISTENT_VOLUME_CLAIM, kinds.PERSISTENT_VOLUME_CLAIM.body(**claim))
    event = {
        "metadata": {"name": "data.1", "namespace": "other"},
        "involvedObject": {"kind": "PersistentVolumeClaim", "name": "data", "namespace": "other", "uid": "1"},
        "type": "Warning",
        "reason": "ProvisioningFailed",
        "message": 'storageclass.storage.k8s.io "missing-class" not found',
        "lastTimestamp": datetime.now(UTC).isoformat(),
    }
    stage.cluster.put(kinds.EVENT, kinds.EVENT.body(**event))
    async with connect(stage) as client:
        report = await call(client, "diagnose", namespace="other", target="pvc/data")
    assert "missing-class" in str(report["hypotheses"][0])


async def test_size_limit_does_not_skip_rows(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(mcp, "MAX_RESULT_BYTES", 2500)
    stage, stored, names = Stage.of(), incident().to_json(), [f"web-{index}" for index in range(9)]
    for name in names:
        stage.cluster.put(kinds.INCIDENT, stored | {"metadata": stored["metadata"] | {"name": name}})
    stage.cluster.put(kinds.INCIDENT, stored | {"status": {"phase": "FromANewerVersion"}})
    async with connect(stage) as client:
        pages = [await call(client, "list_incidents")]
        while cursor := pages[-1]["nextCursor"]:
            pages.append(await call(client, "list_incidents", cursor=cursor))
        assert (await call(client, "list_incidents", search="web-3"))["total"] == 1
        assert (await call(client, "show_incident", namespace="shop", name="web-3"))["truncated"]
    assert len(pages) > 1
    assert [item["name"] for page in pages for item in page["items"]] == names[::-1]
    assert "shop/web-crash" in pages[0]["gaps"][0]


async def test_errors_are_redacted_and_explained() -> None:
    stage = Stage.of()
    stage.cluster.refuse["list", kinds.INCIDENT.resource] = Forbidden(LEAK)
    async with connect(stage) as client:
        for tool, arguments, expected in (
            ("list_incidents", {}, "request this permission"),
            ("list_incidents", {"cursor": "?"}, "nextCursor"),
            ("show_incident", REF, "not found"),
            ("show_incident", REF | {"name": "../secrets"}, "pattern"),
            ("diagnose", {"namespace": "shop", "target": "storefront"}, "must be KIND/NAME"),
            ("read_logs", {"namespace": "typo"}, "there is no namespace typo"),
            ("diagnose", {"namespace": "typo"}, "there is no namespace typo"),
            ("diagnose", {"namespace": "shop", "target": "secret/db"}, "not a supported target kind"),
        ):
            result = await client.call_tool(tool, arguments)
            assert result.is_error
            assert expected in result.content[0].text
            assert PASSWORD not in result.content[0].text


@pytest.mark.parametrize(
    "value", ["é" * 9000, ["line"] * 9000, [["x" * 900] * 20] * 20], ids=["text", "list", "nested"]
)
def test_truncation_keeps_short_fields(value: Any) -> None:
    result = truncate_json({"name": "web", "value": value}, 5000)
    assert len(json.dumps(result)) <= 5000
    assert (result["name"], result["truncated"], bool(result["value"])) == ("web", True, True)


async def test_errors_name_no_flag_that_a_tool_lacks() -> None:
    stage = Stage.of()
    stage.cluster.refuse["list", kinds.INCIDENT.resource] = Forbidden("forbidden")
    async with connect(stage) as client:
        for tool, arguments in (("list_incidents", {}), ("show_incident", REF)):
            result = await client.call_tool(tool, arguments)
            assert result.is_error
            assert not {"--context;", "-n", "-A`,"} & set(str(result.content).replace("'", " ").split())


def test_missing_extra_and_invalid_url_are_usage_errors(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setitem(sys.modules, "mcp", None)
    for arguments, expected in (((), "[mcp]"), (("--console-url=console",), "--console-url")):
        result = Stage.of().run("mcp", *arguments)
        assert (result.code, result.out) == (2, "")
        assert expected in words(result.err)


async def test_stdio_server_works_with_access_to_one_namespace(tmp_path: Path) -> None:
    async def list_incidents(request: web.Request) -> web.Response:
        if request.path.endswith("/namespaces/shop/incidents"):
            return web.json_response({"metadata": {}, "items": [incident().to_json()]})
        return web.json_response({"kind": "Status", "reason": "Forbidden", "message": "forbidden"}, status=403)

    async with test_utils.RawTestServer(list_incidents) as api_server:
        kubeconfig = {
            "current-context": "test",
            "contexts": [{"name": "test", "context": {"cluster": "test", "user": "test", "namespace": "shop"}}],
            "clusters": [{"name": "test", "cluster": {"server": str(api_server.make_url(""))}}],
            "users": [{"name": "test", "user": {"token": "test"}}],
        }
        (tmp_path / "kubeconfig").write_text(json.dumps(kubeconfig))
        command = str(Path(sys.executable).with_name("incident-commander"))
        server = StdioServerParameters(command=command, args=["mcp", f"--kubeconfig={tmp_path}/kubeconfig"])
        async with Client(server) as client:
            page = await call(client, "list_incidents", state="attention")
    assert [item["name"] for item in page["items"]] == ["web-crash"]
    assert "only shop" in page["gaps"][0]


async def test_cited_events_have_a_date() -> None:
    with unpack_bundle("django-hung-replica") as bundle:
        async with Client(create_bundle_server(bundle)) as client:
            report, suspects = await call(client, "diagnose"), await call(client, "rank_suspects")
    for text in (report["hypotheses"][0]["evidence"][0]["value"], suspects["rows"][0]["evidence"][0]):
        assert "(last seen 2026-12-28T10:51:52Z)" in text


async def test_bundle_server_has_typed_tools_and_a_concise_diagnosis() -> None:
    async with Client(create_bundle_server(Path(__file__).parents[1] / "released/data/bundle")) as client:
        schemas = {tool.name: tool.output_schema for tool in (await client.list_tools()).tools}
        workloads, logs = await call(client, "list_workloads"), await call(client, "read_logs", pod="checkout")
        concise, verbose = await call(client, "diagnose"), await call(client, "diagnose", verbose=True)
        assert "takes pod, container" in (await client.call_tool("read_logs", {"name": "checkout"})).content[0].text
        assert "unknown argument" in (await client.call_tool("diagnose", {"unknown": 1})).content[0].text
        invalid = await client.call_tool("query_metrics", {})
    assert invalid.is_error
    assert "Field required; query_metrics takes" in invalid.content[0].text
    assert "pydantic" not in invalid.content[0].text
    assert "$ref" in schemas["diagnose"]["properties"]["hypotheses"]["items"]
    assert set(schemas) == {"diagnose", *TOOLS}
    assert all("$ref" in schemas[name]["properties"]["rows"]["items"] for name in TOOLS)
    assert (workloads["rows"][0]["object"], logs["id"]) == ("Deployment/store/checkout", "R2")
    assert logs["rows"]
    assert "no log lines were read from" in concise["gaps"][-1]
    assert concise["hypotheses"] == verbose["hypotheses"]
    assert (concise["ruledOut"], concise["omitted"]["ruledOut"]) == ([], len(verbose["ruledOut"]))


@pytest.mark.parametrize("options", [{}, {"show_configuration": True}])
async def test_bundle_server_shows_files_only_on_request(options) -> None:
    with unpack_bundle("django-nginx-typo") as bundle:
        async with Client(create_bundle_server(bundle, **options)) as client:
            manifest = await call(client, "read_manifests", objects="configmap/nginx")
    assert ("proxy_set_header Host" in json.dumps(manifest)) == bool(options)


async def test_the_core_set_has_ten_tools_and_instructions_that_name_no_other() -> None:
    stage, where = Stage(FixCluster()), ConnectionOptions()
    context = CommandContext(Session(), await stage.connect(where), where)
    async with open_server(context, Addresses(), "ops", None, propose_fixes=True, core_tools=True) as server:
        assert {tool.name for tool in await server.list_tools()} == mcp.CORE_TOOLS
        assert not [name for name in TOOLS.keys() - mcp.CORE_TOOLS if name in server.instructions]


@pytest.mark.parametrize("at_start", [False, True])
async def test_expired_credentials_give_every_tool_the_way_to_renew_them(at_start: bool) -> None:
    async def reject(*_: Any, **__: Any) -> None:
        raise Forbidden("401 Unauthorized", status=401, reason="Unauthorized")

    stage, where = Stage.of(), ConnectionOptions()
    stage.cluster.put(kinds.NAMESPACE, kinds.NAMESPACE.body(metadata={"name": "shop"}))
    if at_start:
        stage.cluster.create = reject
    context = CommandContext(Session(), await stage.connect(where), where)
    async with (
        open_server(context, Addresses(), "ops", None, propose_fixes=at_start) as server,
        Client(server) as client,
    ):
        assert (await client.call_tool("list_workloads", {"namespace": "shop"})).is_error == at_start
        stage.cluster.get = stage.cluster.list = reject
        for tool in ("list_incidents", "diagnose", "list_workloads"):
            result = await client.call_tool(tool, {"namespace": "shop"})
            assert result.is_error
            assert "`kubectl create token`" in result.content[0].text
            assert "restart this server" in result.content[0].text
