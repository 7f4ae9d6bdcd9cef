"""Doctor's checks of the web console."""

import json
from dataclasses import replace
from types import SimpleNamespace
from unittest.mock import AsyncMock

import pytest

from incident_commander._cli.checks.console import check_console, list_expected_permissions, probe_console
from incident_commander._cli.checks.facts import Facts, Permission, Unread
from incident_commander.api import kinds
from incident_commander.errors import Forbidden, Unavailable
from tests.unit.cli.stage import NOW

ISSUER = "https://id.example"


def build_facts(**settings: str) -> Facts:
    env = [{"name": f"INCIDENT_COMMANDER_CONSOLE_{name}", "value": value} for name, value in settings.items()]
    deployment = {"spec": {"template": {"spec": {"containers": [{"env": env}]}}}}
    return Facts(NOW, "operator", "ann", objects={kinds.DEPLOYMENT.resource: [deployment]})


def respond(status: int, body: object) -> SimpleNamespace:
    return SimpleNamespace(status=status, body=json.dumps(body).encode())


async def test_no_findings_without_a_console() -> None:
    assert [*check_console(build_facts()), *await probe_console(AsyncMock(), AsyncMock(), build_facts())] == []


@pytest.mark.parametrize(
    ("verb", "resource", "result", "verdict"),
    [
        ("watch", kinds.INCIDENT.resource, True, "OK"),
        ("watch", kinds.INCIDENT.resource, False, "FAIL"),
        ("patch", kinds.INCIDENT.resource, True, "FAIL"),
        ("impersonate", "groups", True, "FAIL"),
        ("create", kinds.SUBJECT_ACCESS_REVIEW.resource, False, "FAIL"),
        ("list", "secrets", Unread("forbidden"), "UNKNOWN"),
    ],
)
def test_permissions(verb: str, resource: str, result: bool | Unread, verdict: str) -> None:
    facts = build_facts(AUTH="impersonation")
    permission = Permission("system:serviceaccount:operator:console", verb, resource)
    (finding,) = check_console(replace(facts, permissions=list_expected_permissions(facts) | {permission: result}))
    assert finding.verdict == verdict


@pytest.mark.parametrize(
    ("response", "log", "verdicts"),
    [
        (respond(200, {"issuer": ISSUER}), '{"reason": "IssuerNotTrusted"}', ["OK", "OK", "WARN"]),
        (respond(200, {"issuer": f"{ISSUER}/"}), "", ["OK", "FAIL", "SKIPPED"]),
        (respond(404, "not found"), "", ["WARN", "FAIL", "SKIPPED"]),
        (Unavailable("no such host"), Forbidden("no logs"), ["WARN", "SKIPPED", "SKIPPED"]),
    ],
)
async def test_url_issuer_and_login(response: object, log: object, verdicts: list[str]) -> None:
    cluster, client = AsyncMock(), AsyncMock()
    cluster.list.return_value = [{"metadata": {"name": "console-1"}}]
    cluster.logs.side_effect, client.get.side_effect = [log], [response, response]
    facts = build_facts(AUTH="token", URL="https://console.example", OIDC_ISSUER=ISSUER)
    assert [finding.verdict for finding in await probe_console(cluster, client, facts)] == verdicts
