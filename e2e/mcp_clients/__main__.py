"""Complete one fix with each official MCP client: Python from a pod, and TypeScript from this machine."""

import asyncio
import json
import sys
from collections.abc import Callable, Coroutine
from contextlib import AsyncExitStack
from dataclasses import replace
from functools import partial
from pathlib import Path
from tempfile import TemporaryDirectory

from e2e.harness import chart, scenario
from e2e.harness.api import INCIDENTS, Json
from e2e.harness.cluster import BASE_ADDONS, bring_up, take_down
from e2e.harness.commands import run
from e2e.harness.entrypoint import run_suite
from e2e.harness.manifests import OUT
from e2e.harness.people import build_binding
from e2e.harness.stage import Stage
from e2e.harness.suite import Suite, prepare
from e2e.harness.waiting import Failure, NotYet, Teller, wait_for
from incident_commander._processes.console.mcp_http.tokens import AUDIENCE
from incident_commander.api.names import OPERATOR_NAMESPACE
from tests.controlplane.pki import Authority

HERE = Path(__file__).parent
_HOST = f"mcp.{OPERATOR_NAMESPACE}.svc"
_HOST_SERVICE_ADDRESS = "10.96.0.43"
_FIX_SECONDS = 420


async def main() -> int:
    """Run the acceptance test. Raises ``Failure``."""
    say = Teller()
    (template,) = scenario.find(["approve"])
    teams = [replace(template, name=name, folder=HERE) for name in ("python", "typescript")]
    async with AsyncExitStack() as stack:
        cluster = await bring_up(say, addons=BASE_ADDONS)
        stack.push_async_callback(take_down, cluster, say)
        suite = await prepare(stack, cluster, teams, say, by_chart=True)
        stack.push_async_callback(save_log)
        folder = Path(stack.enter_context(TemporaryDirectory()))
        authority = Authority(folder)
        url = await enable_server(suite, authority)
        in_pod, on_host = map(suite.stage, teams)
        await asyncio.gather(
            play(in_pod, partial(run_python_client, in_pod, authority)),
            play(on_host, partial(run_typescript_client, on_host, authority, url, folder / "token")),
        )
        await suite.operator.alive()
    say("passed")
    return 0


async def enable_server(suite: Suite, authority: Authority) -> str:
    """Upgrade the release with the MCP server, and return its URL for clients on this machine."""
    # The certificate needs an address before the chart's Service has one, so this machine uses a Service of its own.
    address = _HOST_SERVICE_ADDRESS
    tls = authority.issue("mcp", "mcp", alternative_names=[f"DNS:{_HOST}", f"IP:{address}"])
    data = {"tls.crt": tls.certificate.read_text(), "tls.key": tls.key.read_text()}
    ports, selector = [{"port": 443, "targetPort": "mcp"}], {"app.kubernetes.io/component": "mcp"}
    spec = {"clusterIP": address, "ports": ports, "selector": selector}
    await suite.api.apply(
        [
            build_object("Secret", OPERATOR_NAMESPACE, "mcp-tls", stringData=data),
            build_object("Service", OPERATOR_NAMESPACE, "mcp-for-host", spec=spec),
        ]
    )
    await chart.install(suite.say, settings=["mcp.enabled=true,mcp.tls.secretName=mcp-tls"])
    return f"https://{address}/mcp"


async def play(stage: Stage, run_client: Callable[[], Coroutine[None, None, str]]) -> None:
    """Break a release, let the client propose a fix, approve that as a user, and check the verdict."""
    subjects = [{"kind": "ServiceAccount", "name": "assistant", "namespace": stage.namespace}]
    bindings = [build_binding(stage.namespace, role, subjects) for role in ("view", "incident-proposer")]
    await stage.api.apply([build_object("ServiceAccount", stage.namespace, "assistant"), *bindings])
    await stage.deploy("web")
    await stage.roll_out("web", image=stage.variables["MISSING_IMAGE"])
    incident = await stage.incident()
    await stage.phase(incident, ["Escalated"])
    async with asyncio.TaskGroup() as group:
        client = group.create_task(run_client())
        group.create_task(approve(stage))
    result = json.loads(client.result().splitlines()[-1])
    stage.check(result["verdict"] == "Remediated", "the client receives the verdict Remediated", str(result))
    stage.check(result["progress"] > 0, "the client receives progress", str(result))
    await stage.available("web")


async def approve(stage: Stage) -> None:
    """Approve the namespace's fix once it awaits approval."""

    async def find_waiting_fix() -> Json:
        for fix in await stage.api.items(f"{INCIDENTS}/namespaces/{stage.namespace}/fixproposals"):
            if fix.get("status", {}).get("phase") == "AwaitingApproval":
                return fix
        raise NotYet("no FixProposal awaits approval")

    fix = await wait_for("the client's fix", find_waiting_fix, seconds=_FIX_SECONDS, say=stage.say)
    names = [fix["spec"][key].removeprefix("system:serviceaccount:") for key in ("author", "submittedBy")]
    expected = [f"{stage.namespace}:assistant", f"{OPERATOR_NAMESPACE}:mcp"]
    stage.check(names == expected, "the fix names its author and the server", str(names))
    await stage.cli("approve", fix["status"]["incident"], "--yes")


async def run_python_client(stage: Stage, authority: Authority) -> str:
    """Run client.py in a pod whose only credential is a projected token for the MCP server, and return its log."""
    files = {"client.py": (HERE / "client.py").read_text(), "ca.crt": authority.certificate.read_text()}
    sources = [{"configMap": {"name": "assistant"}}, {"serviceAccountToken": {"audience": AUDIENCE, "path": "token"}}]
    arguments = [f"https://{_HOST}/mcp", "/mcp/ca.crt", "/mcp/token", stage.namespace, stage.variables["IMAGE"]]
    container = {
        "name": "client",
        "image": chart.IMAGE,
        "imagePullPolicy": "IfNotPresent",
        "command": ["python", "/mcp/client.py", *arguments],
        "volumeMounts": [{"name": "mcp", "mountPath": "/mcp"}],
    }
    spec = {
        "serviceAccountName": "assistant",
        "automountServiceAccountToken": False,
        "restartPolicy": "Never",
        "containers": [container],
        "volumes": [{"name": "mcp", "projected": {"sources": sources}}],
    }
    build = partial(build_object, namespace=stage.namespace, name="assistant")
    await stage.api.apply([build("ConfigMap", data=files), build("Pod", spec=spec)])

    async def read_final_phase() -> str:
        phase = (await stage.api.get(f"/api/v1/namespaces/{stage.namespace}/pods/assistant"))["status"]["phase"]
        if phase not in ("Succeeded", "Failed"):
            raise NotYet(phase)
        return str(phase)

    phase = await wait_for("the client's pod to exit", read_final_phase, seconds=_FIX_SECONDS, say=stage.say)
    log = (await run("kubectl", "logs", f"--namespace={stage.namespace}", "assistant")).out
    if phase == "Failed":
        raise Failure(f"the Python client failed: {log}")
    return log


async def run_typescript_client(stage: Stage, authority: Authority, url: str, token_file: Path) -> str:
    """Run client.js on this machine, and return its output."""
    token = await run("kubectl", "create", "token", "assistant", "-n", stage.namespace, f"--audience={AUDIENCE}")
    token_file.write_text(token.out)
    command = "node", str(HERE / "client.js"), url, str(token_file), stage.namespace, stage.variables["IMAGE"]
    return (await run(*command, env={"NODE_EXTRA_CA_CERTS": str(authority.certificate)}, seconds=_FIX_SECONDS)).out


def build_object(kind: str, namespace: str, name: str, **content: object) -> Json:
    """Return a manifest of the core API group."""
    return {"apiVersion": "v1", "kind": kind, "metadata": {"name": name, "namespace": namespace}, **content}


async def save_log() -> None:
    """Save the MCP server's log."""
    log = await run("kubectl", "logs", f"--namespace={OPERATOR_NAMESPACE}", "deployment/mcp", check=False)
    (OUT / "logs" / "mcp.log").write_text(log.said)


if __name__ == "__main__":
    sys.exit(run_suite(main()))
