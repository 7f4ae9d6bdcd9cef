"""Makes the fixtures of what is wrong with one of two real nodes, or between them; a Prometheus watches.

``python -m e2e.captures.two_nodes [NAME...]``, as root on Linux, with Node, Debian's postgresql and
prometheus-node-exporter, and ``e2e/cluster/binaries prometheus``.
"""

import json
import os
import signal
import subprocess
import sys
import time
from collections.abc import Callable
from datetime import datetime, timedelta
from typing import Any

from e2e.captures.recorded_cluster import Cluster
from e2e.captures.recorded_programs import get_healthz, measure_nodes, pod_of, record_alone, run, settled
from e2e.captures.stores import postgres, worker
from tests.realnode.node import NAME, SECOND

_BEFORE, _AFTER = 100, 150
_STALE = timedelta(seconds=40)
_SHOP = {
    "prices": (NAME, []),
    "stock": (SECOND, []),
    "orders": (NAME, ["prices", "stock"]),
    "catalogue": (SECOND, ["prices"]),
    "gateway": (SECOND, ["orders", "catalogue"]),
}
"""On which node each service is, and whom it asks before it answers."""


def link_narrow(cluster: Cluster) -> None:
    """A bandwidth limit of one pod is far too low: its packets wait in front of it."""
    _shop(cluster)
    address = pod_of(cluster, "orders")["status"]["podIP"]
    limit = ["root", "tbf", "rate", "256kbit", "burst", "3000", "latency", "5s"]
    subprocess.run(["tc", "-n", f"pod-{address}", "qdisc", "add", "dev", "eth0", *limit], check=True)
    subprocess.run(["tc", "qdisc", "add", "dev", _cable_of(address), *limit], check=True)
    time.sleep(_AFTER)


def link_lossy(cluster: Cluster) -> None:
    """The cable between two nodes loses one packet in ten."""
    _shop(cluster)
    lose = ["-m", "statistic", "--mode", "random", "--probability", "0.1", "-j", "DROP"]
    for table, way in (("PREROUTING", "-i"), ("POSTROUTING", "-o")):
        subprocess.run(["iptables", "-t", "mangle", "-A", table, way, SECOND, *lose], check=True)
    time.sleep(_AFTER)


def link_lossy_for_long(cluster: Cluster) -> None:
    """The same five minutes after it began: as long as rates are taken over."""
    link_lossy(cluster)
    time.sleep(_AFTER)


def proxy_away(cluster: Cluster) -> None:
    """kube-proxy has ended on one node: callers there look for pods that have been replaced since."""
    _without_proxy(cluster, "python3", "/app/ask.py")


def proxy_away_and_unreachable(cluster: Cluster) -> None:
    """The same in a network that says at once when a pod is gone, to a caller that says whom it did not reach."""
    subprocess.run(["ip", "route", "add", "unreachable", "10.244.0.0/16"], check=True)
    _without_proxy(cluster, "node", "/app/ask.mjs")


def _without_proxy(cluster: Cluster, *asking: str) -> None:
    run(cluster, "orders", ["python3", "/app/serve.py"], readinessProbe=get_healthz(), pod=_on(NAME))
    postgres(cluster, "stock-db", pod=_on(NAME))
    for node, asks, books in ((NAME, "app", "intake"), (SECOND, "shop", "returns")):
        run(cluster, asks, [*asking, "http://orders:8080/"], port=0, readinessProbe=get_healthz(), pod=_on(node))
        worker(cluster, books, "stock-db", pod=_on(node), MIGRATE="yes")
    settled(cluster, "returns", seconds=10)
    _end(cluster, "kube-proxy")
    for name in ("orders", "stock-db"):
        pods = f"/api/v1/namespaces/{cluster.namespace}/pods"
        cluster.plane.request("DELETE", f"{pods}/{pod_of(cluster, name)['metadata']['name']}")
    settled(cluster, "stock-db", seconds=40)


def kubelet_away(cluster: Cluster) -> None:
    """A kubelet has ended a moment ago, and nobody has noticed yet: only its lease is not renewed."""
    run(cluster, "web", ["python3", "/app/serve.py"], readinessProbe=get_healthz(), pod=_on(SECOND))
    settled(cluster, "web", seconds=20)
    _end(cluster, "kubelet")

    def leases() -> Any:
        return cluster.plane.request("GET", "/apis/coordination.k8s.io/v1/namespaces/kube-node-lease/leases")

    cluster.wait(lambda: _renewed(leases(), NAME) - _renewed(leases(), SECOND) > _STALE, "the silence")
    cluster.by_hand["objects/node-leases.json"] = json.dumps(leases(), separators=(",", ":"))


TWO_NODES: dict[str, tuple[Callable[[Cluster], None], str]] = {
    made.__name__.replace("_", "-"): (made, cause)
    for made, cause in (
        (link_narrow, "NetworkLatency"),
        (link_lossy, "PacketLoss"),
        (link_lossy_for_long, "PacketLoss"),
        (proxy_away, "KubeProxyDown"),
        (proxy_away_and_unreachable, "KubeProxyDown"),
        (kubelet_away, "KubeletDown"),
    )
}
"""By name of the fixture, how it is made and the cause that it has."""


def _shop(cluster: Cluster) -> None:
    """Services that ask each other, two customers, and who measures the nodes, all at work for a while."""
    measure_nodes(cluster, "--collector.netstat")
    for name, (node, asked) in _SHOP.items():
        asks = [word for other in asked for word in ("--asks", f"http://{other}:8080/")]
        command = ["python3", "/app/serve.py", "--size", "4096", *asks]
        run(cluster, name, command, readinessProbe=get_healthz(), pod=_on(node))
    for name in ("shop", "app"):
        ask = ["python3", "/app/ask.py", "http://gateway:8080/", "--pause", "0.3", "--timeout", "5"]
        run(cluster, name, ask, port=0, readinessProbe=get_healthz(), pod=_on(NAME))
    settled(cluster, "app", seconds=_BEFORE)


def _renewed(leases: Any, node: str) -> datetime:
    """When its kubelet was there for the last time."""
    lease = next(lease for lease in leases["items"] if lease["metadata"]["name"] == node)
    return datetime.fromisoformat(lease["spec"]["renewTime"])


def _end(cluster: Cluster, program: str) -> None:
    """On the second node."""
    os.kill(int((cluster.plane.folder / SECOND / f"{program}.pid").read_text()), signal.SIGKILL)


def _on(node: str) -> dict[str, Any]:
    return {"nodeSelector": {"kubernetes.io/hostname": node}}


def _cable_of(address: str) -> str:
    """The node's end of a pod's cable."""
    route = subprocess.run(["ip", "route", "get", address], capture_output=True, text=True, check=True).stdout.split()
    return route[route.index("dev") + 1]


if __name__ == "__main__":
    chosen = {name: TWO_NODES[name][0] for name in sys.argv[1:] or TWO_NODES}
    sys.exit(record_alone(chosen, measured=True, two_nodes=True))
