"""Each identity mode against the real API server, admission policies and operator."""

import json
from collections.abc import AsyncIterator, Iterator
from contextlib import asynccontextmanager

import httpx
import pytest

from incident_commander._adapters.kubernetes.transport import Identity, Transport
from incident_commander._processes.console.identity import reviews
from incident_commander._processes.console.stream import subscription
from incident_commander.api import kinds
from incident_commander.errors import ConfigurationError
from tests.controlplane import ControlPlane
from tests.controlplane.stub_prometheus import StubPrometheus
from tests.functional.console.accounts import bind_role, create_account, create_console_account, read_token
from tests.functional.console.server import run_console
from tests.functional.house import House
from tests.functional.installed import MERGE_PATCH
from tests.functional.operator.case import Case
from tests.unit.processes.console.harness import SESSION, describe, open_stream, receive, wait_for_close
from tests.unit.processes.console.provider import ANN, serve_provider
from tests.unit.processes.console.rest.harness import VIEWS, fetch

OTHER = "other-team"


@pytest.fixture(scope="module")
def other_incident(house: House) -> Iterator[str]:
    house.namespace(OTHER)
    house.plane.request("POST", kinds.INCIDENT.path(OTHER), kinds.INCIDENT.body(metadata={"name": "payroll"}, spec={}))
    yield kinds.INCIDENT.path(OTHER, "payroll")

    def is_idle() -> bool:
        incidents = house.plane.request("GET", kinds.INCIDENT.path())["items"]
        return all(incident.get("status", {}).get("phase") != "Verifying" for incident in incidents)

    house.wait("the approved fixes finish before other tests use the operator", is_idle)


@asynccontextmanager
async def log_in(plane: ControlPlane, mode: str, namespace: str) -> AsyncIterator[tuple[httpx.AsyncClient, str, str]]:
    """Yield the client, name and RoleBinding of an approver in one namespace."""
    if mode == "impersonation":
        binding = bind_role(plane, "incident-approver", "sre", namespace, "Group")
        user, groups = f"oidc:{ANN}", ("sre", "staff")
        options = {"oidc_username_prefix": "oidc:", "impersonate_users": (user,), "impersonate_groups": groups}
        async with (
            serve_provider() as provider,
            run_console(
                create_console_account(plane, user, *groups), auth=mode, **options, **provider.settings
            ) as client,
        ):
            provider.claims = {"groups": [*groups, "system:masters"]}
            assert await provider.log_in(client) == "/ops"
            yield client, user, binding
        return
    user, kubeconfig = create_account(plane, namespace)
    binding, links = bind_role(plane, "incident-approver", user, namespace), []
    # In token mode the console has an administrator's certificate, which would override the token if it were sent.
    async with run_console(
        plane.kubeconfig if mode == "token" else kubeconfig, None, links.append, auth=mode
    ) as client:
        assert (await client.post(SESSION, json={"token": "wrong"})).status_code == 401
        await client.post(SESSION, json={"token": links[0].partition("=")[2] if links else read_token(kubeconfig)})
        yield client, user, binding


async def assert_sees_only(client: httpx.AsyncClient, namespace: str, name: str) -> None:
    own_views = (f"incidents/{namespace}/{name}{view}" for view in VIEWS)
    for path in ("incidents", "health", "status", *own_views):
        text = json.dumps(await fetch(client, f"/api/v1/{path}"))
        assert (OTHER in text, "payroll" in text) == (False, False), path
    for query, total in (({}, 1), ({"q": "payroll"}, 0), ({"namespace": OTHER}, 0)):
        page = await fetch(client, "/api/v1/incidents", **query)
        assert (page["total"], page["counts"]["total"], page["counts"]["namespaces"]) == (total, 1, {namespace: 1})
    other_views = (f"incidents/{OTHER}/payroll{view}" for view in (*VIEWS, "/report"))
    for path in ("statistics", "statistics/report", "agents", "policies", *other_views):
        assert (await client.get(f"/api/v1/{path}")).status_code == 403, path
    assert (await client.post(f"/api/v1/incidents/{OTHER}/payroll/claim", json={"uid": "1"})).status_code == 403


@pytest.mark.parametrize("mode", ["kubeconfig", "token", "impersonation"])
async def test_a_user_approves_as_themselves_and_sees_one_namespace(
    house: House, prometheus: StubPrometheus, other_incident: str, monkeypatch: pytest.MonkeyPatch, mode: str
) -> None:
    monkeypatch.setattr(reviews, "CACHE_SECONDS", 0.5)
    monkeypatch.setattr(subscription, "RECHECK_SECONDS", 0.2)
    case, plane = Case(house, prometheus, mode="Approve"), house.plane
    case.fire()
    incident = case.await_phase("AwaitingApproval")
    name = incident["metadata"]["name"]
    approve = f"/api/v1/incidents/{case.namespace}/{name}/approve"
    body = {"uid": incident["metadata"]["uid"], "planDigest": incident["status"]["plan"]["digest"]}
    async with (
        log_in(plane, mode, case.namespace) as (client, user, binding),
        open_stream(client.headers["origin"], client) as stream,
    ):
        assert describe(await receive(stream)) == ["snapshot", name]
        await assert_sees_only(client, case.namespace, name)
        plane.request("PATCH", other_incident, {"metadata": {"labels": {"mode": mode}}}, MERGE_PATCH)
        for stale in ({"uid": "recreated"}, {"planDigest": "sha256:" + "0" * 64}):
            assert (await client.post(approve, json=body | stale)).status_code == 409
        response = await client.post(approve, json=body)
        assert response.status_code == 200, response.text
        phase = ""
        while phase != "Verifying":
            batch = await receive(stream)
            assert set(describe(batch)) == {f"upsert {name}"}
            phase = batch["events"][-1]["incident"]["phase"]
        case.mend()
        plane.request("DELETE", binding)
        assert await wait_for_close(stream) == 4403
        assert (await fetch(client, "/api/v1/incidents"))["total"] == 0
    assert (house.incident(case.namespace)["spec"]["approval"]["approver"], case.image()) == (user, "app:1")
    writers = {
        entry.get("impersonatedUser", entry["user"])["username"]
        for entry in plane.audit_entries(case.since)
        if (entry.get("userAgent"), entry["verb"]) == ("incident-commander-console", "patch")
    }
    assert writers == {user}


async def test_a_token_is_never_sent_with_a_client_certificate(house: House) -> None:
    transport = await Transport.connect(str(house.plane.kubeconfig))
    with pytest.raises(ConfigurationError, match="without_credentials"):
        await transport.send(Identity(token="token"), "GET", "/version")


async def test_a_kubeconfig_without_permissions_fails_at_start(house: House) -> None:
    with pytest.raises(ConfigurationError, match="CONSOLE_NAMESPACES"):
        async with run_console(create_account(house.plane, "default")[1]):
            pass
