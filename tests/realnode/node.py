"""A real node for a control plane: scheduler, kubelet, kube-proxy and DNS as anywhere, with processes for containers.

What the kubelet says about probes, mounts, restarts and evictions is the kubelet's own. `apart` first: all of it has a
network, mounts and processes of its own, so that nothing of this machine is touched, and all is gone when we end.
"""

import contextlib
import json
import os
import shutil
import subprocess
import sys
import time
from collections.abc import Iterator, Sequence
from pathlib import Path

from tests.controlplane.assets import Assets, find
from tests.controlplane.scheduler import scheduling
from tests.controlplane.server import ApiError, ControlPlane, ControlPlaneError

HERE = Path(__file__).parent
_CLUSTER = HERE.parents[1] / "e2e" / "cluster"
_APART = "INCIDENT_COMMANDER_APART"
NAME, ADDRESS, DNS = "worker-1", "10.99.0.1", "10.96.0.10"
SECOND, _BEYOND = "worker-2", "10.99.0.2"
OUTSIDE = {"payments.example.com": "203.0.113.10", "maps.example.com": "203.0.113.11"}
"""Hosts that no cluster knows: whatever listens on their address here stands for them."""
_ROUTES = "net.ipv4.ip_forward=1 net.ipv4.conf.all.rp_filter=0 net.ipv4.conf.default.rp_filter=0"
_OWN = f"""set -e
hostname control-plane
mount -t tmpfs tmpfs /mnt
mkdir /mnt/containers
for place in /run /var/lib /var/log; do
  mkdir -p /mnt$place/upper /mnt$place/work
  mount -t overlay overlay -o lowerdir=$place,upperdir=/mnt$place/upper,workdir=/mnt$place/work $place
done
mkdir -p /var/lib/kubelet
mount -t tmpfs -o size=1g tmpfs /var/lib/kubelet
for setting in vm/overcommit_memory vm/panic_on_oom kernel/panic kernel/panic_on_oops; do
  copy=$(mktemp --tmpdir=/mnt)
  cat /proc/sys/$setting > $copy
  mount --bind $copy /proc/sys/$setting
done
ip link set lo up
for address in {ADDRESS} {DNS} {" ".join(OUTSIDE.values())}; do ip addr add $address/32 dev lo; done
ip link add outside type veth peer name nowhere
for end in outside nowhere; do ip link set $end up; done
ip neigh add 169.254.1.1 lladdr ee:ee:ee:ee:ee:ee dev outside
ip route add default via 169.254.1.1 dev outside onlink
sysctl -qw {_ROUTES}
"""
_OF_SECOND = f"""set -e
for place in /run /var/lib/kubelet /var/log /mnt/containers; do mount -t tmpfs tmpfs $place; done
ip link set lo up
ip link add uplink type veth peer name {SECOND} netns 1
ip addr add {_BEYOND}/32 dev uplink
ip link set uplink up
ip route add {ADDRESS} dev uplink
ip route add default via {ADDRESS}
sysctl -qw {_ROUTES}
nsenter --target 1 --net sh -ec '
ip link set {SECOND} up
ip route add {_BEYOND} dev {SECOND} src {ADDRESS}
ip route add 10.245.0.0/16 via {_BEYOND}'
echo ready
exec sleep infinity
"""
_OFTEN = {"scrape_interval": "5s", "scrape_timeout": "4s"}
_KUBELET = {
    "apiVersion": "kubelet.config.k8s.io/v1beta1",
    "kind": "KubeletConfiguration",
    "authentication": {"anonymous": {"enabled": True}, "webhook": {"enabled": False}},
    "authorization": {"mode": "AlwaysAllow"},
    "cgroupDriver": "cgroupfs",
    "cgroupsPerQOS": False,
    "enforceNodeAllocatable": [],
    "failCgroupV1": False,
    "failSwapOn": False,
    "clusterDNS": [DNS],
    "clusterDomain": "cluster.local",
    "containerRuntimeEndpoint": "unix:///run/processes.sock",
    "nodeStatusUpdateFrequency": "5s",
    "volumeStatsAggPeriod": "5s",
    "evictionPressureTransitionPeriod": "30s",
    "evictionHard": {"nodefs.available": "5%"},
}


def apart() -> None:
    """Start this program again in a network, mounts and processes of its own, unless it is there. Needs root."""
    if os.environ.get(_APART) is None:
        command = [
            "unshare",
            "--net",
            "--mount",
            "--uts",
            "--pid",
            "--fork",
            "--kill-child",
            "--mount-proc",
            *sys.orig_argv,
        ]
        os.execvpe(command[0], command, os.environ | {_APART: "1"})
    subprocess.run(["sh", "-c", _OWN], check=True)


@contextlib.contextmanager
def real_node(*image: Path) -> Iterator[ControlPlane]:
    """A control plane with this node, ready for pods. ``image``: folders that every container finds laid over its /."""
    assets = find()
    if not isinstance(assets, Assets):
        raise ControlPlaneError(str(assets))
    flags = ["--bind-address=0.0.0.0", f"--advertise-address={ADDRESS}", "--endpoint-reconciler-type=lease"]
    flags += ["--kubelet-preferred-address-types=InternalIP"]
    patient = ["--node-monitor-grace-period=2m"]  # a node that was silent for 50 s would be given up
    with (
        ControlPlane(assets, apiserver_flags=flags, controller_manager_flags=patient) as plane,
        scheduling(plane),
        contextlib.ExitStack() as running,
    ):
        folder, built = plane.folder, assets.kube_apiserver.parent
        Path("/mnt/image/usr/local/bin").mkdir(parents=True, exist_ok=True)
        # An overlay may not be made of folders of which one holds the other.
        for layer in image:
            shutil.copytree(layer, "/mnt/image", dirs_exist_ok=True)
        # A program that elects a leader, as operators do.
        shutil.copy(built / "kube-scheduler", "/mnt/image/usr/local/bin/kube-scheduler")
        running.enter_context(
            _running(folder, "coredns", [str(_built("coredns") / "coredns"), "-conf", str(_corefile(plane))])
        )
        running.enter_context(_node(plane, _runtime(folder), NAME, ADDRESS, "10.244"))
        try:
            yield plane
        finally:
            subprocess.run(["ip", "-all", "netns", "delete"], check=False)
            Path("/run/processes.sock").unlink()


@contextlib.contextmanager
def second_node(plane: ControlPlane) -> Iterator[None]:
    """One more node, at the other end of a cable, which the first node knows by the second one's name."""
    command = ["unshare", "--net", "--mount", "sh", "-c", _OF_SECOND]
    with subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, text=True) as keeper:
        try:
            assert keeper.stdout is not None
            if not keeper.stdout.readline():
                raise ControlPlaneError(f"there is no room for {SECOND}")
            there = ["nsenter", f"--target={keeper.pid}", "--net", "--mount"]
            with _node(plane, plane.folder / "runtime", SECOND, _BEYOND, "10.245", there):
                yield
        finally:
            keeper.kill()


@contextlib.contextmanager
def _node(
    plane: ControlPlane, runtime: Path, name: str, address: str, pods: str, there: Sequence[str] = ()
) -> Iterator[None]:
    """Runtime, kubelet and kube-proxy of a node; ready for pods, whose addresses begin with ``pods``."""
    built, folder = plane.assets.kube_apiserver.parent, plane.folder / name
    folder.mkdir()
    config = json.loads(plane.kubeconfig.read_text(encoding="utf-8"))
    config["clusters"][0]["cluster"] |= {
        "server": plane.url.replace("127.0.0.1", ADDRESS),
        "tls-server-name": "localhost",
    }
    kubeconfig = f"--kubeconfig={_write(folder / 'kubeconfig', json.dumps(config))}"
    named = f"--hostname-override={name}"
    settings = _write(folder / "kubelet.json", json.dumps(_KUBELET | {"address": address}))
    with contextlib.ExitStack() as running:
        for program, command in {
            "runtime": [str(runtime), "/run/processes.sock", "/mnt/containers", "/mnt/image", pods],
            "kubelet": [str(built / "kubelet"), f"--config={settings}", kubeconfig, named, f"--node-ip={address}"],
            "kube-proxy": [
                str(built / "kube-proxy"),
                kubeconfig,
                named,
                "--proxy-mode=iptables",
                "--conntrack-max-per-core=0",
            ],
        }.items():
            running.enter_context(_running(folder, program, [*there, *command]))
        _wait(plane, name)
        yield


@contextlib.contextmanager
def _running(folder: Path, name: str, command: list[str]) -> Iterator[None]:
    with (folder / f"{name}.log").open("ab") as log:
        process = subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=log, stderr=log)
    (folder / f"{name}.pid").write_text(str(process.pid))
    try:
        yield
    finally:
        process.kill()
        process.wait()


def prometheus(plane: ControlPlane) -> str:
    """The address of a Prometheus that asks every pod for /metrics, until all of it ends."""
    labels = {"__meta_kubernetes_namespace": "namespace", "__meta_kubernetes_pod_name": "pod"}
    port = "__meta_kubernetes_pod_container_port_number"
    no_http = {"source_labels": [port], "regex": "5432|5672|6379", "action": "drop"}
    pods = {
        "job_name": "pods",
        "kubernetes_sd_configs": [{"role": "pod", "kubeconfig_file": str(plane.kubeconfig)}],
        "relabel_configs": [no_http, *({"source_labels": [s], "target_label": to} for s, to in labels.items())],
    }
    config = _write(plane.folder / "prometheus.yml", json.dumps({"global": _OFTEN, "scrape_configs": [pods]}))
    command = [str(_built("prometheus") / "prometheus"), f"--config.file={config}"]
    command += [f"--storage.tsdb.path={plane.folder / 'series'}", f"--web.listen-address={ADDRESS}:9090"]
    with (plane.folder / "prometheus.log").open("ab") as log:
        subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=log, stderr=log)
    return f"http://{ADDRESS}:9090"


def _runtime(folder: Path) -> Path:
    """Build the runtime with the modules of the kubelet itself."""
    program, module = folder / "runtime", _CLUSTER / "modules" / "kubernetes"
    sources = [str(path) for path in sorted(HERE.glob("*.go"))]
    environment = os.environ | {"CGO_ENABLED": "0", "GOWORK": "off"}
    command = ["go", "build", "-mod=readonly", "-trimpath", "-o", str(program), *sources]
    subprocess.run(command, cwd=module, env=environment, check=True)
    return program


def _built(module: str) -> Path:
    command = [sys.executable, str(_CLUSTER / "binaries"), module, "--where"]
    return Path(subprocess.run(command, capture_output=True, text=True, check=True).stdout.strip())


def _corefile(plane: ControlPlane) -> Path:
    hosts = "\n".join(f"    {address} {host}" for host, address in OUTSIDE.items())
    cluster = f"kubernetes cluster.local {{\n  kubeconfig {plane.kubeconfig} default\n }}"
    text = f".:53 {{\n bind {DNS}\n errors\n {cluster}\n hosts {{\n{hosts}\n    fallthrough\n }}\n}}\n"
    return _write(plane.folder / "Corefile", text)


def _write(path: Path, text: str) -> Path:
    path.write_text(text, encoding="utf-8")
    return path


def _ready(plane: ControlPlane, name: str) -> bool:
    try:
        node = plane.request("GET", f"/api/v1/nodes/{name}")
    except ApiError:
        return False
    return not node["spec"].get("taints") and any(
        c["type"] == "Ready" and c["status"] == "True" for c in node["status"].get("conditions", [])
    )


def _wait(plane: ControlPlane, name: str) -> None:
    until = time.monotonic() + 60
    while not _ready(plane, name):
        if time.monotonic() > until:
            said = (plane.folder / name / "kubelet.log").read_text(errors="replace")[-3000:]
            raise ControlPlaneError(f"{name} did not get ready:\n{said}")
        time.sleep(0.5)


if __name__ == "__main__":
    apart()
    sys.exit(subprocess.call(sys.argv[1:]))
