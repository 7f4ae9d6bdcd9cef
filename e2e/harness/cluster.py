"""Selects the cluster in KUBECONFIG, or starts and stops the local cluster."""

import os
from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path

from e2e.cluster.parts import layout, processes
from e2e.harness.api import Api
from e2e.harness.commands import run
from e2e.harness.streaming import stream
from e2e.harness.waiting import Failure, NotYet, Teller, wait_for

MONITORING = Path(__file__).resolve().parents[1] / "monitoring"
OUTAGE_IMAGE = "docker.io/local/outage:1"
WORKLOAD_IMAGE = "docker.io/library/busybox:1.37"
_COMMANDS = layout.HERE
BASE_ADDONS = ("prometheus", "alertmanager", "kube-state-metrics")
_ADDONS = (*BASE_ADDONS, "fake-nodes", "metrics-server")
_UP_SECONDS = 45 * 60
"""With a cold cache Kubernetes is built first."""
_DOWN_SECONDS = 180
MARK = {"incidentcommander.io/e2e": "true"}
"""The label on objects that the suite creates."""


@dataclass(frozen=True)
class Cluster:
    """The cluster under test. ``audit_log`` is None if the audit log is not readable."""

    kubeconfig: Path
    local: bool
    ours: bool
    """True if the suite started the cluster and must stop it."""
    image: str
    outage_image: str
    """The image with PostgreSQL and Python, built from ``images/outage``."""
    missing_image: str | None
    """An image that does not exist in its registry. None selects the suite's empty registry."""
    audit_log: Path | None


async def bring_up(say: Teller, *more: str, addons: Sequence[str] = _ADDONS) -> Cluster:
    """Return the cluster to use, or raise ``Failure``. ``more`` lists extra add-ons for the local cluster."""
    named = os.environ.get("KUBECONFIG")
    if named and Path(named).resolve() != layout.KUBECONFIG.resolve():
        context = (await run("kubectl", "config", "current-context")).out.strip()
        server = (
            await run("kubectl", "config", "view", "--minify", "--output=jsonpath={.clusters[0].cluster.server}")
        ).out
        say(f"cluster: {server}, context {context} of KUBECONFIG={named}")
        audit = os.environ.get("E2E_AUDIT_LOG")
        return Cluster(
            kubeconfig=Path(named.split(os.pathsep)[0]),
            local=False,
            ours=False,
            image=os.environ.get("E2E_IMAGE", WORKLOAD_IMAGE),
            outage_image=os.environ.get("E2E_OUTAGE_IMAGE", OUTAGE_IMAGE),
            missing_image=os.environ.get("E2E_MISSING_IMAGE", "docker.io/library/busybox:no-such-tag") or None,
            audit_log=Path(audit) if audit else None,
        )
    if is_abandoned():
        say("removing a local cluster whose processes have all exited")
        await stream(str(_COMMANDS / "down"), seconds=_DOWN_SECONDS)
    ours = not layout.STATE.exists()
    say("cluster: the project's local one" + ("" if ours else ", which is up already"))
    extras = ",".join((*addons, *more))
    command = [str(_COMMANDS / "up"), "--with", extras, "--monitoring-config", str(MONITORING)]
    cluster = Cluster(
        kubeconfig=layout.KUBECONFIG,
        local=True,
        ours=ours,
        image="docker.io/local/busybox:1",
        outage_image=OUTAGE_IMAGE,
        missing_image=None,
        audit_log=layout.AUDIT_FOLDER / "audit.log",
    )
    complete = False
    try:
        if code := await stream(*command, seconds=_UP_SECONDS):
            raise Failure(f"the local cluster failed to start (exit code {code}); the reason is above")
        complete = True
    finally:
        if not complete:
            await take_down(cluster, say)
    os.environ["KUBECONFIG"] = str(layout.KUBECONFIG)
    return cluster


def is_abandoned() -> bool:
    """Return True if a local cluster was started and none of its processes runs, as after a reboot.

    Its objects would otherwise come back with it and distort the results.
    """
    names = processes.names()
    return bool(names) and all(processes.pid_of(name) is None for name in names)


async def have_outage_image(cluster: Cluster, say: Teller) -> None:
    """Build and load the outage image on the local cluster. Other clusters must pull or preload it."""
    if not cluster.local:
        return
    say(f"building {OUTAGE_IMAGE}")
    context = Path(__file__).resolve().parents[1] / "images" / "outage"
    if code := await stream(str(_COMMANDS / "load-image"), OUTAGE_IMAGE, "--build", str(context), seconds=_UP_SECONDS):
        raise Failure(f"{OUTAGE_IMAGE} failed to build or load (exit code {code}); the reason is above")


async def take_down(cluster: Cluster, say: Teller) -> None:
    """Stop the cluster if the suite started it and KEEP is unset."""
    if not cluster.ours:
        return
    if os.environ.get("KEEP"):
        say(f"KEEP is set: the cluster stays, KUBECONFIG={cluster.kubeconfig}; `e2e/cluster/down` ends it")
        return
    await stream(str(_COMMANDS / "down"), seconds=_DOWN_SECONDS)


async def take_possession(api: Api, namespace: str, say: Teller) -> None:
    """Label the operator namespace as the suite's. Fail if the cluster has another installation."""

    async def ended() -> None:
        found = await api.find(f"/api/v1/namespaces/{namespace}")
        if found is not None and "deletionTimestamp" in found["metadata"]:
            raise NotYet("it is being deleted")

    await wait_for(f"namespace {namespace} of an earlier run to be gone", ended, seconds=120, say=say)
    found = await api.find(f"/api/v1/namespaces/{namespace}")
    crd = await api.find("/apis/apiextensions.k8s.io/v1/customresourcedefinitions/incidents.incidentcommander.io")
    ours = found is not None and MARK.items() <= (found["metadata"].get("labels") or {}).items()
    if not ours and (found is not None or crd is not None):
        raise Failure(
            f"Incident Commander is already installed: its CRDs or namespace {namespace} exist and the suite did not "
            "create them. Set KUBECONFIG to another cluster, or remove that installation"
        )
    labels = {**MARK, "pod-security.kubernetes.io/enforce": "restricted"}
    body = {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": namespace, "labels": labels}}
    await api.apply([body])
