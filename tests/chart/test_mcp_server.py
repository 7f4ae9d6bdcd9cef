"""MCP over HTTP with the chart's RBAC and admission, on a real API server and through the official client."""

import asyncio
import contextlib
import json
import re
import time
from collections import Counter
from datetime import UTC, datetime
from functools import partial

import httpx
import httpx2
import pytest
import yaml
from aiohttp import test_utils, web
from joserfc import jwt
from joserfc.jwk import ECKey
from mcp import Client
from mcp.client.streamable_http import streamable_http_client

from charts.helm import HelmError
from incident_agents._investigation.scope import Sources
from incident_commander._cli.mcp_http import open_http_app
from incident_commander._cli.mcp_session import ToolOptions
from incident_commander._cli.options import ConnectionOptions
from incident_commander._cli.work.session import CommandContext, Session, connect
from incident_commander._core.ports import PatchType, Query, Series, Span
from incident_commander._core.ports.log_store import LogQuery, StoredLine
from incident_commander._processes.console.identity.settings import ConsoleSettings
from incident_commander._processes.console.mcp_http import dispatch
from incident_commander._processes.console.mcp_http.app import Endpoint
from incident_commander._processes.console.mcp_http.tokens import AUDIENCE
from incident_commander._processes.console.rest.server import build_server, open_listener
from incident_commander._processes.gateway.authentication import User
from incident_commander._processes.runtime.caller_ports.cluster import CallerCluster
from incident_commander._processes.runtime.caller_ports.stores import limit_sources
from incident_commander.api import kinds
from incident_commander.api.change_query import CHANGE_QUERY
from incident_commander.api.fix_proposal import FIX_PROPOSAL
from incident_commander.api.names import OPERATOR_NAMESPACE
from incident_commander.errors import Forbidden, Invalid, MetricsUnavailable, TracesUnavailable
from incident_rehearsal._simulator.prometheus.recorded import RecordedPrometheus
from tests.chart.test_console import read_env, render
from tests.chart.test_fix_proposals import PATH, build_fix, explain_denial
from tests.controlplane import ControlPlane
from tests.controlplane.hollow_kubelet import HollowKubelet
from tests.functional.installed import MERGE_PATCH, Installed, install, wait
from tests.unit.cli.stage import incident

ENABLED = "mcp.enabled=true,mcp.tls.secretName=tls"
SERVER = f"system:serviceaccount:{OPERATOR_NAMESPACE}:mcp"
MARKERS = {"shop": "marigold", "bank": "zeppelin"}
KEY = ECKey.generate_key(parameters={"kid": "1"})
PING = {"jsonrpc": "2.0", "id": 1, "method": "ping"}
STEP = {"target": "deployment/web", "patch": {"spec": {"replicas": 2}}}
apiserver = pytest.mark.apiserver


def test_the_server_is_off_by_default_and_needs_tls(rendered):
    assert not [m for m in rendered if "mcp" in m["metadata"]["name"] or ":mcp'" in str(m)]
    with pytest.raises(HelmError, match="requires TLS"):
        render("mcp.enabled=true")


def test_the_chart_gives_the_server_the_providers_address_but_no_secret():
    oidc = "console.url=https://a.example,console.oidc.issuer=https://id.example:5556,console.oidc.clientId=console"
    manifests = render(ENABLED, oidc, "console.oidc.clientSecret.name=oidc,mcp.oidc.users={*@example.com}")
    ConsoleSettings.from_environment(
        read_env(manifests["Deployment/mcp"]) | {"INCIDENT_COMMANDER_CONSOLE_AUTH": "impersonation"}
    ).check("0.0.0.0")
    volumes = manifests["Deployment/mcp"]["spec"]["template"]["spec"]["volumes"]
    assert [volume["secret"]["secretName"] for volume in volumes if "secret" in volume] == ["tls"]
    policy = manifests["NetworkPolicy/mcp"]["spec"]
    assert [policy[side][0]["ports"][0]["port"] for side in ("ingress", "egress")] == [8443, 5556]


def furnish(installed, namespace, marker):
    """Create a namespace in which every kind of data contains the marker."""

    def create(kind, name, **body):
        body = kind.body(metadata={"name": name}, **body)
        return installed.plane.request("POST", kind.path(namespace if kind.namespaced else None), body)

    create(kinds.NAMESPACE, namespace)
    create(kinds.SERVICE_ACCOUNT, "assistant")
    create(kinds.CONFIG_MAP, "web", data={"MODE": marker})
    for name in ("web", marker):
        pod = {"metadata": {"labels": {"app": name}}, "spec": {"containers": [{"name": "app", "image": f"{marker}:1"}]}}
        create(kinds.DEPLOYMENT, name, spec={"selector": {"matchLabels": {"app": name}}, "template": pod})
    stored = json.loads(json.dumps(incident(message=marker).to_json()).replace('"shop"', f'"{namespace}"'))
    for name in ("web-crash", marker):
        create(kinds.INCIDENT, name, spec=stored["spec"] | {"description": marker})
    for role in ("incident-proposer", "reader"):
        installed.allow(name_assistant(namespace), role, namespace)
    author = installed.service_account("assistant", namespace)
    fix = build_fix(name_assistant(namespace), metadata={"name": "fix"}, reason=marker)
    author.request("POST", FIX_PROPOSAL.path(namespace), fix)


def name_assistant(namespace):
    return f"system:serviceaccount:{namespace}:assistant"


@pytest.fixture(scope="module")
def cluster(control_plane_assets):
    with ControlPlane(control_plane_assets) as plane, contextlib.closing(Installed(plane)) as installed:
        install(plane)
        chosen = [
            m for name, m in render(ENABLED).items() if name.startswith(("Validating", "Cluster", "Role", "ServiceA"))
        ]
        chosen = [m for m in chosen if "helm.sh/hook" not in m["metadata"].get("annotations", {})]
        rules = [{"apiGroups": [""], "resources": ["events", "namespaces", "pods/log"], "verbs": ["list", "get"]}]
        chosen.append(kinds.CLUSTER_ROLE.body(metadata={"name": "reader"}, rules=rules))
        applied = installed.kubectl(
            "apply", "--server-side", "--force-conflicts", "-f", "-", stdin=yaml.dump_all(chosen)
        )
        assert applied.returncode == 0, applied.stderr
        probe = installed.administrator(), "POST", FIX_PROPOSAL.path("default"), build_fix()
        wait("the policy is not enforced", lambda: "spec.author must be" in explain_denial(*probe))
        with HollowKubelet(plane):
            for namespace, marker in MARKERS.items():
                furnish(installed, namespace, marker)
            yield installed


class Stores:
    """A log store and a trace store that serve every namespace to any client."""

    async def list_services(self):
        return ["web", *MARKERS.values()]

    async def search(self, query, *_):
        if isinstance(query, LogQuery):
            return [StoredLine(query.end, "web-old", "app", f"ERROR {MARKERS[query.namespace]} failed")]
        now = time.time()
        return [Span(m, m, "", m, m, "server", now - 300, 1, namespace=ns) for ns, m in MARKERS.items()]


@pytest.fixture
async def server(cluster):
    """The server's own context and sources."""
    where = ConnectionOptions(str(cluster.plane.kubeconfig_for(f"{OPERATOR_NAMESPACE}/mcp")))
    connection, now = await connect(where), time.time()
    points = [(now + offset, 1.0) for offset in range(-600, 600, 15)]
    series = [Series({"__name__": "orders", "namespace": ns, "shelf": m}, points) for ns, m in MARKERS.items()]
    sources = Sources(connection.cluster, RecordedPrometheus(series), Stores(), traces=Stores())
    yield CommandContext(Session(), connection, where), sources
    await connection.close()


@contextlib.asynccontextmanager
async def serve(server, login=None):
    with open_listener("127.0.0.1", 0) as listener:
        url = f"http://127.0.0.1:{listener.getsockname()[1]}/mcp"
        async with open_http_app(
            *server, Endpoint(url, login or ConsoleSettings(), url), ToolOptions(None, True)
        ) as app:
            http = build_server(app)
            task = asyncio.create_task(http.serve([listener]))
            try:
                yield url
            finally:
                http.should_exit = True
                await task


def issue_token(cluster, namespace, audience=AUDIENCE, name="assistant"):
    path, spec = kinds.SERVICE_ACCOUNT.path(namespace, name, "token"), {"audiences": [audience] if audience else []}
    return cluster.plane.request("POST", path, {"spec": spec})["status"]["token"]


@contextlib.asynccontextmanager
async def open_client(url, token):
    async with (
        httpx2.AsyncClient(headers={"Authorization": f"Bearer {token}"}, timeout=60, trust_env=False) as http,
        Client(streamable_http_client(url, http_client=http)) as client,
    ):
        yield client


async def post(url, token, body=PING, **headers):
    headers |= {"Accept": "application/json, text/event-stream"} | (
        {"Authorization": f"Bearer {token}"} if token else {}
    )
    async with httpx.AsyncClient(trust_env=False, timeout=60) as http:
        return await http.post(url, json=body, headers=headers)


def build_arguments(tool, namespace):
    """Return a value for each required argument. A new one fails here, so that every tool stays covered."""
    values = {"kind": "deployment", "objects": "configmap/web", "promql": "orders", "reason": "Why not."}
    values |= {"steps": [STEP], "name": "fix" if tool.name.endswith("_fix") else "web-crash"}
    required = {name: values[name] for name in tool.input_schema.get("required", ()) if name != "namespace"}
    return required | {"namespace": namespace} | ({"seconds": 0} if tool.name == "wait_for_fix" else {})


@apiserver
async def test_no_tool_tells_a_caller_about_another_namespace(cluster, server):
    async def call_all(client, namespace, *, reads_only):
        tools = [t for t in (await client.list_tools()).tools if not reads_only or not t.name.endswith("_fix")]
        return {t.name: str((await client.call_tool(t.name, build_arguments(t, namespace))).content) for t in tools}

    async with (
        serve(server) as url,
        open_client(url, issue_token(cluster, "bank")) as bank,
        open_client(url, issue_token(cluster, "shop")) as shop,
    ):
        allowed = await call_all(bank, "bank", reads_only=True)  # It also fills every cache.
        refused, absent = [await call_all(shop, name, reads_only=False) for name in ("bank", "nowhere")]
        own = await call_all(shop, "shop", reads_only=True)
        attempts = [
            ("list_incidents", {}),
            ("query_metrics", {"promql": 'orders{namespace="bank"} or {__name__=~".+"} or sum by (shelf) (orders)'}),
            ("query_metrics", {"promql": 'orders{namespace=~".+"}'}),
            ("read_manifests", {"objects": "configmap/bank/web"}),
            ("get_objects", {"kind": "configmap", "name": "../../bank/configmaps/web"}),
            ("get_objects", {"kind": "namespace"}),
        ]
        others = [str((await shop.call_tool(*attempt)).content) for attempt in attempts]
    shown = {name for name, text in allowed.items() if MARKERS["bank"] in text}
    assert {
        "list_incidents",
        "list_workloads",
        "read_manifests",
        "read_logs",
        "query_metrics",
        "summarise_traces",
    } <= shown
    assert MARKERS["shop"] in own["query_metrics"]
    assert MARKERS["shop"] in others[0]
    assert MARKERS["bank"] not in str([refused, own, others])
    assert "bank" not in str(own)
    for name in refused:  # Not even the namespace's existence shows.
        assert count_words(refused[name]) == count_words(absent[name].replace("nowhere", "bank")), name


def count_words(text):
    """Ignore times, result numbers, and the order of gaps from concurrent reads."""
    return Counter(re.findall("[a-z]+", text))


@apiserver
async def test_a_guess_at_a_value_is_not_confirmed(cluster, server):
    async with serve(server) as url, open_client(url, issue_token(cluster, "shop")) as shop:

        async def guess(value):
            manifest = kinds.CONFIG_MAP.body(metadata={"name": "web", "namespace": "bank"}, data={"MODE": value})
            step = {"target": "configmap/web", "patch": manifest, "patchType": "manifest"}
            return (await shop.call_tool("preview_fix", {"namespace": "bank", "steps": [step]})).content[0].text

        assert 'cannot get resource "configmaps"' in await guess(MARKERS["bank"])
        assert await guess(MARKERS["bank"]) == await guess("wrong")


@apiserver
async def test_the_ports_refuse_what_a_careless_tool_would_request(server):
    user, now = User(name_assistant("shop"), "", {"username": name_assistant("shop")}), datetime.now(UTC)
    caller = CallerCluster(server[1].cluster, user, SERVER)
    shop, bank = (limit_sources(server[1], caller, namespace) for namespace in MARKERS)
    for promql in ("orders", 'orders{namespace="bank"}', 'orders{namespace=~"shop|bank"}'):
        with pytest.raises(MetricsUnavailable):
            await shop.metrics.query(Query("any", promql), now)
    mixed = 'orders{namespace="shop"} or orders or orders{namespace="bank"}'
    assert [series.labels["shelf"] for series in await shop.metrics.query(Query("any", mixed), now)] == [
        MARKERS["shop"]
    ]
    assert await shop.traces.list_services() == ["web", MARKERS["shop"]]
    assert {span.namespace for span in await shop.traces.search("web", now, now, 9)} == {"shop"}
    with pytest.raises(TracesUnavailable):
        await bank.traces.search("web", now, now, 9)
    with pytest.raises(Invalid):
        await caller.get(kinds.CONFIG_MAP, "shop", "../../bank/configmaps/web")
    approval = {"spec": {"approval": {}}}
    for request in (
        partial(shop.log_store.search, LogQuery("bank", now, now)),
        partial(caller.list, kinds.CONFIG_MAP, OPERATOR_NAMESPACE),
        partial(caller.list, kinds.INCIDENT),
        partial(caller.create, kinds.TOKEN_REVIEW, None, {}),
        partial(caller.create, FIX_PROPOSAL, "bank", build_fix()),
        partial(caller.create, FIX_PROPOSAL, "shop", build_fix(targets=["ServiceAccount/default"])),
        partial(caller.patch, kinds.INCIDENT, "shop", "web-crash", approval, patch_type=PatchType.MERGE),
    ):
        with pytest.raises(Forbidden, match=r"assistant cannot|the MCP server"):
            await request()


@apiserver
async def test_the_server_names_the_caller_and_withdraws_only_its_fixes(cluster, server):
    cluster.allow("ada", "incident-proposer", "shop")
    ada, bot = (
        CallerCluster(server[1].cluster, User(n, "", {"username": n}), SERVER) for n in ("ada", name_assistant("shop"))
    )
    stored = await ada.create(FIX_PROPOSAL, "shop", build_fix("somebody-else"))
    assert (stored["spec"]["author"], stored["spec"]["submittedBy"]) == ("ada", SERVER)
    withdrawal = FIX_PROPOSAL, "shop", stored["metadata"]["name"], {"spec": {"withdrawn": True}}
    with pytest.raises(Forbidden, match="only its author"):
        await bot.patch(*withdrawal, patch_type=PatchType.MERGE)
    assert (await ada.patch(*withdrawal, patch_type=PatchType.MERGE))["spec"]["withdrawn"]
    spec = {"requester": {"username": "root"}, "since": "2027-01-01T00:00:00Z", "publicKey": "a" * 64}
    query = await ada.create(CHANGE_QUERY, "shop", CHANGE_QUERY.body(metadata={"generateName": "q-"}, spec=spec))
    assert query["spec"]["requester"]["username"] == "ada"


@apiserver
def test_only_the_server_records_another_author(cluster):
    mcp, bot, author = (
        cluster.service_account("mcp"),
        cluster.service_account("assistant", "shop"),
        name_assistant("shop"),
    )
    for client, fix, denial in (
        (bot, build_fix("ada"), "spec.author must be"),
        (bot, build_fix(author, submittedBy=SERVER), "set by the MCP server only"),
        (bot, build_fix("ada", submittedBy=author), "set by the MCP server only"),
        (cluster.administrator(), build_fix("ada", submittedBy=SERVER), "set by the MCP server only"),
        (mcp, build_fix("ada"), "set by the MCP server only"),
        (mcp, build_fix(SERVER, submittedBy=SERVER), "own ServiceAccounts"),
        (mcp, build_fix(SERVER.replace(":mcp", ":executor"), submittedBy=SERVER), "own ServiceAccounts"),
    ):
        assert denial in explain_denial(client, "POST", PATH, fix)
    path = f"{PATH}/{mcp.request('POST', PATH, build_fix(author, submittedBy=SERVER))['metadata']['name']}"
    for client in (mcp, bot):
        for spec in ({"submittedBy": None}, {"author": "ada"}):
            assert "cannot be changed" in explain_denial(client, "PATCH", path, {"spec": spec})
    assert "only its author" in explain_denial(mcp, "PATCH", f"{PATH}/fix", {"spec": {"withdrawn": True}})
    for verb, resource in (
        ("patch", kinds.INCIDENT.resource),
        ("patch", "deployments.apps"),
        ("get", "secrets"),
        ("impersonate", "users"),
    ):
        assert not mcp.may(verb, resource, "shop")


@apiserver
def test_the_author_cannot_approve(cluster):
    path, plan = kinds.INCIDENT.path("default", "own"), incident().to_json()["status"]["plan"]
    plan["fixProposal"] = {"name": "fix", "uid": "1", "author": "ada", "reason": "", "submittedBy": SERVER}
    body = kinds.INCIDENT.body(metadata={"name": "own"}, spec={"description": "slow"})
    cluster.plane.request("POST", kinds.INCIDENT.path("default"), body)
    status = {"phase": "AwaitingApproval", "plan": plan}
    cluster.service_account("coordinator").request("PATCH", f"{path}/status", {"status": status}, MERGE_PATCH)

    def approve(user):
        cluster.allow(user, "incident-approver", "default")
        approval = {"planDigest": plan["digest"], "decision": "Approve", "approver": user}
        return explain_denial(cluster.user(user), "PATCH", path, {"spec": {"approval": approval}})

    assert "another user must approve" in approve("ada")
    assert approve("bob") == ""


@apiserver
async def test_a_revoked_permission_also_ends_the_snapshot(cluster, server):
    cluster.plane.request("POST", kinds.SERVICE_ACCOUNT.path("shop"), {"metadata": {"name": "guest"}})
    user = "system:serviceaccount:shop:guest"
    cluster.allow(user, "incident-proposer", "shop")
    async with serve(server) as url, open_client(url, issue_token(cluster, "shop", name="guest")) as guest:
        assert not (await guest.call_tool("list_workloads", {})).is_error
        cluster.plane.request("DELETE", kinds.ROLE_BINDING.path("shop", f"{user}-incident-proposer"))
        wait("the binding still applies", lambda: not cluster.user(user).may("list", "pods", "shop"))
        assert (await guest.call_tool("list_workloads", {})).is_error


def sign(key=KEY, **claims):
    return jwt.encode({"alg": "ES256", "kid": "1"}, {"exp": int(time.time()) + 600} | claims, key)


@apiserver
async def test_requests_are_refused_with_the_next_step(cluster, server):
    token = issue_token(cluster, "shop")
    async with serve(server) as url:
        assert (await post(url, token)).status_code == 200
        for wrong, problem in (
            (None, "no bearer token"),
            ("opaque", "not a JWT"),
            (issue_token(cluster, "shop", None), "another audience"),
            (sign(aud=AUDIENCE, exp=1), "has expired"),
            (sign(aud=AUDIENCE), "is invalid"),
        ):
            response = await post(url, wrong)
            assert (response.status_code, response.headers["www-authenticate"][:6]) == (401, "Bearer")
            assert problem in response.text
            assert f"--audience {AUDIENCE}" in response.text
        with pytest.raises(BaseException) as raised:  # noqa: PT011 (the SDK wraps it in exception groups)
            async with open_client(url, sign(aud=AUDIENCE, exp=1)):
                pass
        assert "kubectl create token" in repr(raised.value)
        assert (await post(url, token, Origin=url.removesuffix("/mcp"))).status_code == 200
        for origin in ("https://other.example", "null"):
            assert [(await post(url, t, Origin=origin)).status_code for t in (token, None)] == [403, 403]
        large = await post(url, token, PING | {"params": {"a": "a" * 530_000}})
        assert (large.status_code, "512 KiB" in large.text) == (413, True)


@apiserver
async def test_waits_are_capped_report_progress_and_are_limited_per_caller(cluster, server, monkeypatch):
    monkeypatch.setattr("incident_commander._cli.mcp_http.MAX_WAIT_SECONDS", 5)
    monkeypatch.setattr(dispatch, "MAX_CONCURRENT_CALLS", 1)
    monkeypatch.setattr(dispatch, "MAX_CALLS_PER_MINUTE", 1)
    messages, started = [], asyncio.Event()

    async def record(progress, total, message):
        messages.append(message)
        started.set()

    async with (
        serve(server) as url,
        open_client(url, issue_token(cluster, "bank")) as bank,
        open_client(url, issue_token(cluster, "shop")) as shop,
    ):
        arguments = {"namespace": "shop", "name": "fix", "seconds": 600}
        waiting = asyncio.create_task(shop.call_tool("wait_for_fix", arguments, progress_callback=record))
        await started.wait()
        assert "1 concurrent calls" in (await shop.call_tool("list_incidents", {})).content[0].text
        assert not (await waiting).structured_content["finished"]
        assert "calls per minute; retry in" in (await shop.call_tool("list_incidents", {})).content[0].text
        assert not (await bank.call_tool("list_incidents", {})).is_error
    assert "fix is in phase Pending" in messages


@apiserver
async def test_a_person_signs_in_with_the_consoles_provider(cluster, server):
    async def respond(request):
        endpoints = dict.fromkeys(("authorization_endpoint", "token_endpoint", "jwks_uri"), f"{issuer}/keys")
        return web.json_response({"issuer": issuer, **endpoints, "keys": [KEY.as_dict(private=False)]})

    cluster.allow("ann@example.com", "incident-viewer", "shop")
    app = web.Application()
    app.router.add_get("/{path:.*}", respond)
    async with test_utils.TestServer(app) as provider:
        issuer = f"http://127.0.0.1:{provider.port}"
        login = ConsoleSettings(oidc_issuer=issuer, oidc_client_id="console", impersonate_users=("*@example.com",))
        async with serve(server, login) as url, httpx.AsyncClient(trust_env=False) as http:
            address = (await post(url, None)).headers["www-authenticate"].split('resource_metadata="')[1].split('"')[0]
            metadata = (await http.get(address)).json()
            assert (metadata["resource"], metadata["authorization_servers"]) == (url, [issuer])
            claims = {"iss": issuer, "aud": url, "email": "ann@example.com", "email_verified": True}
            for change, status in (
                ({"aud": "console"}, 401),
                ({"exp": 1}, 401),
                ({"key": ECKey.generate_key()}, 401),
                ({"email_verified": False}, 401),
                ({"email": "eve@other.example"}, 403),
            ):
                assert (await post(url, sign(**claims | change))).status_code == status, change
            async with open_client(url, sign(**claims)) as ann:
                results = [await ann.call_tool("list_incidents", {"namespace": name}) for name in MARKERS]
            assert [result.is_error for result in results] == [False, True]
