"""Key rotation, uninstallation, reinstallation and the documented commands."""

import base64
import json
from pathlib import Path

from e2e.harness import chart
from e2e.harness.api import Json, incidents
from e2e.harness.commands import run
from e2e.harness.pages import IMAGE, SHOP
from e2e.harness.waiting import NotYet, wait_for
from e2e.lifecycle.context import Context
from e2e.lifecycle.outage import UPGRADED, Outage
from incident_commander.api.names import OPERATOR_NAMESPACE
from tests.controlplane.pki import Authority

_ROTATED = Outage("e2e-rotated")
_TLS = "gateway-web"
_IGNORED_KINDS = ("events", "componentstatuses", "bindings", "podmetrics", "nodemetrics")


async def check_rotation(context: Context) -> None:
    """Check that the agent signs with a new key after rotation while the old key stays listed."""

    async def read_key_ids() -> set[str]:
        return {key["keyId"] for key in (await context.read_specs("agents"))["diagnosis"]["publicKeys"]}

    old = await read_key_ids()
    await context.run_cli("keys", "rotate", "diagnosis", "--namespace", OPERATOR_NAMESPACE)
    await run("kubectl", "rollout", "status", "deployment/agent-diagnosis", "-n", OPERATOR_NAMESPACE, seconds=130)
    new = await read_key_ids()
    context.check(len(new) == len(old) + 1 and old < new, "the Agent lists the old key and the new one")
    await _ROTATED.start(context)
    incident = await _ROTATED.check_remediated(context)
    votes = {vote["agent"]: vote for vote in incident["status"]["consensus"]["votes"]}
    context.check(len(votes) == 6, "all six votes are valid", sorted(votes))
    (signature,) = json.loads(votes["diagnosis"]["envelope"])["signatures"]
    context.check({signature["keyid"]} == new - old, "the next vote is signed with the new key")


async def check_uninstall(context: Context) -> None:
    """Check that an uninstall removes the whole release and keeps Incidents and keys."""
    keys = await context.read_keys()
    path = f"{incidents(_ROTATED.namespace)}/{(await _ROTATED.read_incident(context))['metadata']['name']}"
    await context.run_helm("uninstall", "--wait")
    await wait_for_uninstall(context)
    context.check(await context.api.find(path) is not None, "the Incidents are kept")
    context.check(await context.read_keys() == keys, "the keys are kept")
    await context.api.delete(path)
    context.check(await context.api.find(path) is None, "an Incident can be deleted without the operator")


async def check_reinstall(context: Context) -> None:
    """Check that a reinstallation reuses the keys, and that HTTPS and the single-pod mode work."""
    keys = await context.read_keys()
    await context.api.apply([_build_tls_secret(context.docs.private)])
    for setting in (f"gateway.tls.secretName={_TLS}", "allInOne.enabled=true"):
        await chart.install(context.log, settings=[setting])
        context.check(await context.read_keys() == keys, f"an installation with {setting} keeps every key")
        await context.check_release()
    await context.run_helm("uninstall", "--wait")
    await context.docs.removes()
    namespaces = [outage.namespace for outage in (*UPGRADED, _ROTATED)]
    await run("kubectl", "delete", "namespace", *namespaces, "--wait=false")
    await wait_for_deletion(context, *namespaces, OPERATOR_NAMESPACE)


async def check_docs(context: Context) -> None:
    """Run the documented installation, operations and removal on a clean cluster."""
    await run("buildah", "tag", chart.IMAGE, IMAGE)
    await context.load_image(IMAGE)
    await context.docs.installs()
    await context.docs.try_modes()
    await context.docs.sends_its_alerts()
    await context.docs.operates()
    await context.docs.uninstalls()
    await context.docs.removes()
    await wait_for_deletion(context, SHOP, OPERATOR_NAMESPACE)
    context.log(f"✓ {len(context.docs.pasted)} command blocks behave as documented")


async def wait_for_deletion(context: Context, *namespaces: str) -> None:
    """Wait until the namespaces no longer exist."""

    async def poll() -> None:
        if remaining := [name for name in namespaces if await context.api.find(f"/api/v1/namespaces/{name}")]:
            raise NotYet(", ".join(remaining))

    await wait_for("the namespaces to be deleted", poll, seconds=180, say=context.log)


async def wait_for_uninstall(context: Context) -> None:
    """Wait until every object of the release is deleted."""
    await wait_for("the release's objects to be deleted", lambda: _poll_release(context), seconds=120, say=context.log)


async def _poll_release(context: Context) -> None:
    """Raise ``NotYet`` while any release object or terminating pod remains."""
    all_kinds = (await run("kubectl", "api-resources", "--verbs=list", "--output=name")).out.split()
    kinds = ",".join(kind for kind in all_kinds if not kind.startswith(_IGNORED_KINDS))
    selector = f"--selector=app.kubernetes.io/instance={chart.RELEASE}"
    remaining = (await run("kubectl", "get", kinds, "-A", selector, "--output=name", seconds=120)).out.split()
    pods = await context.api.items(f"/api/v1/namespaces/{OPERATOR_NAMESPACE}/pods")
    remaining += [f"Terminating {pod['metadata']['name']}" for pod in pods if "deletionTimestamp" in pod["metadata"]]
    if remaining:
        raise NotYet(", ".join(remaining[:8]))


def _build_tls_secret(folder: Path) -> Json:
    """Build a TLS Secret for the gateway in cert-manager's format."""
    pair = Authority(folder / "pki").issue("gateway", "gateway", alternative_names=["DNS:gateway"])
    files = {"tls.crt": pair.certificate, "tls.key": pair.key}
    data = {name: base64.b64encode(file.read_bytes()).decode() for name, file in files.items()}
    meta = {"name": _TLS, "namespace": OPERATOR_NAMESPACE}
    return {"apiVersion": "v1", "kind": "Secret", "metadata": meta, "type": "kubernetes.io/tls", "data": data}
