"""Cluster add-ons from locally built images: CoreDNS, kube-state-metrics and metrics-server."""

from e2e.cluster.parts import images
from e2e.cluster.parts.controlplane import kubectl, kubectl_says
from e2e.cluster.parts.layout import MANIFESTS, ClusterError
from e2e.cluster.parts.progress import step, wait_for


def coredns() -> None:
    _deploy("coredns", images.COREDNS, "kube-system")


def kube_state_metrics() -> None:
    _deploy("kube-state-metrics", images.KUBE_STATE_METRICS, "monitoring")


def metrics_server() -> None:
    """Deploy metrics-server. Metrics appear after its second scrape, about 20 s later."""
    _deploy("metrics-server", images.METRICS_SERVER, "kube-system")


def _deploy(name: str, image: str, namespace: str) -> None:
    """Load the image, apply manifests/NAME.yaml and wait for availability. Raises ClusterError with diagnostics."""
    images.ensure(image)
    with step(f"deploying {name}"):
        kubectl("apply", "--server-side", "--filename", str(MANIFESTS / f"{name}.yaml"))
        deployment, where = f"deployment/{name}", f"--namespace={namespace}"
        available = ("wait", "--for=condition=Available", deployment, where, "--timeout=5s")
        wait_for(name, lambda: kubectl_says(*available), 90, lambda: _collect_diagnostics(deployment, where))


def _collect_diagnostics(deployment: str, where: str) -> str:
    """Return the pods, events and logs of an unavailable Deployment."""
    events = kubectl("get", "events", where, "--sort-by=.lastTimestamp")
    try:
        log = kubectl("logs", deployment, where, "--tail=15", "--previous")
    except ClusterError as error:
        log = str(error)
    return f"{kubectl('get', 'pods', where)}\n{events[-2000:]}\n{log[-2000:]}"
