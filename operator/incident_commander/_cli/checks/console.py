"""Checks of the web console: its permissions, its URL and its OIDC login."""

import json
from collections.abc import Iterator
from contextlib import suppress

from incident_commander._adapters.kubernetes.service_proxy import ServiceClient
from incident_commander._cli.checks.facts import Facts, Permission, Unread
from incident_commander._cli.checks.finding import Finding, fail, ok, skipped, unknown, warn
from incident_commander._cli.checks.inputs import find_env_value, read
from incident_commander._cli.checks.needs import service_account
from incident_commander._core.ports import Cluster
from incident_commander._facts.kube import fields
from incident_commander.api import kinds

_MAX_LOG_LINES = 500
_UNTRUSTED_ISSUER = "IssuerNotTrusted"
"""The reason that the console logs when the API server rejects a valid ID token."""


def list_expected_permissions(facts: Facts) -> dict[Permission, bool]:
    """Return the permissions that the console needs (True) and must not have (False), if it is installed."""
    if (mode := _get_setting(facts, "AUTH")) is None:
        return {}
    user, incidents = service_account(facts.namespace, "console"), kinds.INCIDENT.resource
    expected = {
        Permission(user, "list", incidents): True,
        Permission(user, "watch", incidents): True,
        Permission(user, "patch", incidents): False,
        Permission(user, "list", "secrets"): False,
        Permission(user, "impersonate", "users"): False,
        Permission(user, "impersonate", "groups"): False,
    }
    if mode == "impersonation":
        expected[Permission(user, "create", kinds.SUBJECT_ACCESS_REVIEW.resource)] = True
    return expected


def check_console(facts: Facts) -> Iterator[Finding]:
    """Check the console's permissions, and yield the results of ``probe_console``."""
    check, expected = "Console RBAC", list_expected_permissions(facts)
    errors = [result.message for result in map(facts.permissions.get, expected) if isinstance(result, Unread)]
    problems = [
        f"{'cannot' if is_needed else 'can'} {permission.verb} all {permission.resource}"
        for permission, is_needed in expected.items()
        if facts.permissions.get(permission) is (not is_needed)
    ]
    if problems:
        advice = "restore ClusterRole incident-commander-console with `helm upgrade`, and remove any other binding"
        yield fail(check, f"ServiceAccount console {', '.join(problems)}", advice)
    elif errors:
        yield unknown(check, errors[0], "request `create` permission on subjectaccessreviews")
    elif expected:
        yield ok(check, "the console can watch Incidents, and cannot decide under its own identity")
    yield from facts.console


async def probe_console(cluster: Cluster, client: ServiceClient, facts: Facts) -> list[Finding]:
    """Probe the console's URL and OIDC issuer, if they are configured."""
    mode, findings = _get_setting(facts, "AUTH"), []
    if mode and (url := _get_setting(facts, "URL")):
        findings.append(await _probe_url(client, url))
    if issuer := _get_setting(facts, "OIDC_ISSUER"):
        findings.append(await _probe_issuer(client, issuer))
        if mode == "token":
            findings.append(await _check_login_logs(cluster, facts.namespace, issuer))
    return findings


def _get_setting(facts: Facts, name: str) -> str | None:
    return find_env_value(facts.list_objects(kinds.DEPLOYMENT), f"INCIDENT_COMMANDER_CONSOLE_{name}")


async def _probe_url(client: ServiceClient, url: str) -> Finding:
    check, advice = "Console URL", "check console.url, its DNS record and certificate, and the Ingress or HTTPRoute"
    response = await read(lambda: client.get(f"{url.rstrip('/')}/readyz"))
    if isinstance(response, Unread):
        return warn(check, f"unreachable from here: {response.message}", advice)
    if response.status != 200:
        return warn(check, f"{url} returned {response.status} for /readyz", advice)
    return ok(check, f"{url} is ready")


async def _probe_issuer(client: ServiceClient, issuer: str) -> Finding:
    check, url = "Console OIDC issuer", f"{issuer.rstrip('/')}/.well-known/openid-configuration"
    response = await read(lambda: client.get(url))
    if isinstance(response, Unread):
        advice = "check console.oidc.issuer; for a private CA, run doctor with SSL_CERT_FILE"
        return skipped(check, f"unreachable from here: {response.message}", advice)
    advertised = None
    with suppress(ValueError, KeyError, TypeError):
        advertised = json.loads(response.body)["issuer"]
    if advertised == issuer:
        return ok(check, f"{issuer} serves its discovery document")
    problem = f"names the issuer {advertised}" if advertised else f"returned {response.status} without an issuer"
    return fail(check, f"{url} {problem}", "set console.oidc.issuer to the exact issuer, including any trailing slash")


async def _check_login_logs(cluster: Cluster, namespace: str, issuer: str) -> Finding:
    """Look for rejected ID tokens. Kubernetes has no API that lists the issuers it trusts."""

    async def read_logs() -> list[str]:
        pods = await cluster.list(kinds.POD, namespace, labels="app.kubernetes.io/component=console")
        return [await cluster.logs(namespace, fields.name(pod), "console", tail_lines=_MAX_LOG_LINES) for pod in pods]

    check, logs = "Console login", await read(read_logs)
    if isinstance(logs, Unread):
        return skipped(check, logs.message, f"check that `kubectl logs deployment/console -n {namespace}` works")
    if any(_UNTRUSTED_ISSUER in log for log in logs):
        return warn(
            check,
            f"a login failed because the cluster does not trust the issuer {issuer}",
            "configure the API server with this issuer and client ID, or set console.auth=impersonation; "
            "restarting the console clears this warning",
        )
    return skipped(
        check, "the log shows no rejected ID token", "log in once to test that the cluster trusts the issuer"
    )
