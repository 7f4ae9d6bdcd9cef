"""Test the console in Chromium against the image and the chart, with token pass-through and with impersonation."""

import asyncio
import json
import os
import secrets
import sys
from contextlib import AsyncExitStack
from dataclasses import replace
from pathlib import Path
from tempfile import TemporaryDirectory

from e2e.cluster.parts import layout
from e2e.console.model import start_model
from e2e.console.servers import start_provider, start_proxy
from e2e.harness import chart, scenario
from e2e.harness.api import Json
from e2e.harness.cluster import bring_up, take_down
from e2e.harness.commands import run
from e2e.harness.entrypoint import run_suite
from e2e.harness.manifests import OUT, ROOT
from e2e.harness.operator import PROGRAMS
from e2e.harness.stage import Stage
from e2e.harness.streaming import stream
from e2e.harness.suite import Suite, prepare
from e2e.harness.waiting import Failure, Teller
from incident_commander.api.names import OPERATOR_NAMESPACE
from tests.controlplane.pki import Authority

USERS = {
    "oncall@example.com": {"groups": ["shop", "unlisted"]},
    "viewer@example.com": {"groups": []},
    "sre@example.com": {"groups": ["sre"]},
}
_FEATURE_GATE = "ConstrainedImpersonation"


async def main() -> int:
    """Run the acceptance test. Raises ``Failure``."""
    say = Teller()
    binaries = (await run(str(layout.HERE / "binaries"), "kubernetes", seconds=3600)).out.strip()
    is_constrained = _FEATURE_GATE in (await run(f"{binaries}/kube-apiserver", "--help")).out
    if is_constrained:
        os.environ["E2E_FEATURE_GATES"] = f"{_FEATURE_GATE}=true"
    (template,) = scenario.find(["approve"])
    teams = [replace(template, name=name, folder=Path(__file__).parent) for name in ("shop", "bank")]
    async with AsyncExitStack() as stack:
        cluster = await bring_up(say)
        stack.push_async_callback(take_down, cluster, say)
        suite = await prepare(stack, cluster, teams, say, by_chart=True)
        stack.push_async_callback(save_logs)
        authority = Authority(Path(stack.enter_context(TemporaryDirectory())))
        url, values = await prepare_login(stack, suite, authority)
        values += await start_model(stack)
        await upgrade(say, values)
        shop, bank = map(suite.stage, teams)
        await grant_access(suite, shop.namespace, bank.namespace)
        shop_incident, bank_incident = await asyncio.gather(break_release(shop), break_release(bank))
        os.environ |= {
            "CONSOLE_URL": url,
            "E2E_SHOP_INCIDENT": f"{shop.namespace}/{shop_incident}",
            "E2E_BANK_INCIDENT": f"{bank.namespace}/{bank_incident}",
        }

        await run_specs("token")
        await check_doctor(shop, authority, {"Console login": "WARN"})

        values += [
            f"console.auth=impersonation,console.impersonation.constrained={json.dumps(is_constrained)}",
            f"console.impersonation.users={{{','.join(USERS)}}},console.impersonation.groups={{shop,sre}}",
            "console.replicas=2",
        ]
        await upgrade(say, values)
        await run_specs("impersonation")
        await check_doctor(shop, authority, {})
        await suite.operator.alive()
    say(f"passed, with {'constrained' if is_constrained else 'unconstrained'} impersonation")
    return 0


async def prepare_login(stack: AsyncExitStack, suite: Suite, authority: Authority) -> tuple[str, list[str]]:
    """Start the proxy and the OIDC provider. Return the console's URL and its chart values."""
    tls = authority.issue("server", "server", alternative_names=["DNS:localhost", f"IP:{layout.NODE_ADDRESS}"])
    url, client_secret = await start_proxy(stack, tls, suite.api), secrets.token_hex()
    client = {"clientId": "console", "clientSecret": client_secret, "redirectUris": [f"{url}/auth/callback"]}
    issuer = await start_provider(stack, tls, {**client, "users": USERS}, suite.say)
    data = {"key": secrets.token_hex(), "client-secret": client_secret, "ca.crt": authority.certificate.read_text()}
    metadata = {"name": "console", "namespace": OPERATOR_NAMESPACE}
    await suite.api.apply([{"apiVersion": "v1", "kind": "Secret", "metadata": metadata, "stringData": data}])
    return url, [
        f"console.enabled=true,console.url={url},console.oidc.issuer={issuer},console.oidc.clientId=console",
        *(f"console.{secret}.name=console" for secret in ("session.keySecret", "oidc.clientSecret", "oidc.caSecret")),
        "console.ingress.enabled=true,gateway.autoscaling.enabled=true,gateway.autoscaling.maxReplicas=2",
    ]


async def upgrade(say: Teller, values: list[str]) -> None:
    """Upgrade the release, and wait until only the new console pods receive traffic."""
    await chart.install(say, settings=values)
    await run("kubectl", "rollout", "status", "deployment/console", f"--namespace={OPERATOR_NAMESPACE}", seconds=180)


async def grant_access(suite: Suite, shop: str, bank: str) -> None:
    """Bind the chart's roles. The group `unlisted` has access to the bank, so the console must drop that group."""

    def bind(role: str, namespace: str | None, kind: str, name: str) -> Json:
        return {
            "apiVersion": "rbac.authorization.k8s.io/v1",
            "kind": "RoleBinding" if namespace else "ClusterRoleBinding",
            "metadata": {"name": f"{role}-{name}", "namespace": namespace},
            "roleRef": {"kind": "Role" if namespace == OPERATOR_NAMESPACE else "ClusterRole", "name": role},
            "subjects": [{"kind": kind, "name": name}],
        }

    readers = (f"incident-commander-{data}-reader" for data in ("status", "records", "changes"))
    await suite.api.apply(
        [
            bind("incident-approver", shop, "Group", "shop"),
            bind("incident-approver", shop, "ServiceAccount", "default"),
            bind("incident-viewer", shop, "User", "viewer@example.com"),
            bind("incident-approver", bank, "Group", "unlisted"),
            *(bind(role, None, "Group", "sre") for role in ("view", "incident-verifier", "incident-reporter")),
            *(bind(role, OPERATOR_NAMESPACE, "Group", "sre") for role in readers),
        ]
    )


async def break_release(stage: Stage) -> str:
    """Roll out a missing image, and return the name of the Incident once it awaits approval."""
    await stage.deploy("web")
    await stage.roll_out("web", image=stage.variables["MISSING_IMAGE"])
    name = await stage.incident()
    await stage.phase(name, ["AwaitingApproval"])
    return name


async def run_specs(mode: str) -> None:
    """Run console/e2e/MODE.spec.ts."""
    playwright = str(ROOT / "console/node_modules/.bin/playwright")
    options = [f"--config={ROOT / 'console/e2e'}", f"--output={OUT / 'console' / mode}"]
    if await stream(playwright, "test", *options, f"{mode}.spec.ts", seconds=1200):
        raise Failure(f"the {mode} specs failed; screenshots and logs are in {OUT}")


async def check_doctor(stage: Stage, authority: Authority, exceptions: dict[str, str]) -> None:
    """Assert that doctor's console checks are OK, apart from the given verdicts."""
    env = {"SSL_CERT_FILE": str(authority.certificate)}
    report = await run(f"{PROGRAMS}/incident-commander", "doctor", "-o", "json", env=env, check=False, seconds=180)
    checks = [check for check in json.loads(report.out)["checks"] if check["check"].startswith("Console")]
    expected = dict.fromkeys(("Console RBAC", "Console URL", "Console OIDC issuer"), "OK") | exceptions
    verdicts = {check["check"]: check["verdict"] for check in checks}
    stage.check(verdicts == expected, f"doctor reports {expected}", str(checks))


async def save_logs() -> None:
    """Save the logs of the current console and investigator pods."""
    selector = "--selector=app.kubernetes.io/component in (console,investigator)"
    logs = await run("kubectl", "logs", f"--namespace={OPERATOR_NAMESPACE}", selector, "--tail=-1", check=False)
    (OUT / "logs" / "console.log").write_text(logs.said)


if __name__ == "__main__":
    sys.exit(run_suite(main()))
