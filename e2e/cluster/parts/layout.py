"""The local cluster's directories, addresses, ports and names."""

import os
import subprocess
import sys
from pathlib import Path

from tests.controlplane.commands import Ports

ROOT = Path(__file__).resolve().parents[3]
HERE = ROOT / "e2e" / "cluster"
MANIFESTS = HERE / "manifests"
STATE = Path(os.environ.get("INCIDENT_COMMANDER_CLUSTER") or "/var/lib/incident-commander-cluster")

NODE_NAME = "ic-node"
# Assigned to `lo`, so the API server is reachable from pods but not from other hosts.
NODE_ADDRESS = "10.250.0.1"
SERVICE_RANGE, APISERVER_SERVICE, DNS_SERVICE = "10.96.0.0/16", "10.96.0.1", "10.96.0.10"
POD_RANGE, NODE_POD_RANGE, FAKE_POD_RANGE = "10.244.0.0/16", "10.244.0.0/24", "10.244.128.0/17"

PORTS = Ports(etcd=12379, etcd_peer=12380, apiserver=16443, controller_manager=12257)
SCHEDULER_PORT, PROXY_METRICS_PORT, PROXY_HEALTH_PORT = 12259, 12249, 12256
KUBELET_PORT, KUBELET_HEALTH_PORT = 10250, 12248
PROMETHEUS_PORT, ALERTMANAGER_PORT, KWOK_PORT = 19090, 19093, 12247

APISERVER_URL = f"https://{NODE_ADDRESS}:{PORTS.apiserver}"
PROMETHEUS_URL = f"http://127.0.0.1:{PROMETHEUS_PORT}"
ALERTMANAGER_URL = f"http://127.0.0.1:{ALERTMANAGER_PORT}"

# With `up --disk` the folder is a file system of its own, in this file.
DISK = STATE.with_name(f"{STATE.name}.disk")
KUBECONFIG = STATE / "kubeconfig"
AUDIT_FOLDER = STATE / "audit"
PKI_FOLDER = STATE / "pki"
LOG_FOLDER = STATE / "logs"
PID_FOLDER = STATE / "pids"
POD_LOG_FOLDER = STATE / "pod-logs"
MONITORING_CONFIG = STATE / "monitoring-config"
PROMETHEUS_CONFIG, PROMETHEUS_DATA = STATE / "prometheus.json", STATE / "prometheus"

# cAdvisor looks for containerd only here; without it container metrics lose their labels.
CONTAINERD_RUN = Path("/run/containerd")
CONTAINERD_SOCKET = CONTAINERD_RUN / "containerd.sock"


class ClusterError(Exception):
    """A cluster operation failed."""


def cache_folder() -> Path:
    """Return the cache directory, which outlives the cluster."""
    return Path(os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache") / "incident-commander"


def module_bin(module: str) -> Path:
    """Return a module's bin directory, whether or not it is installed."""
    command = [sys.executable, str(HERE / "binaries"), module, "--where"]
    return Path(run(command).strip())


def run(command: list[str], *, stdin: str | None = None) -> str:
    """Return a command's output. Raises ClusterError if it fails or is missing."""
    try:
        return subprocess.run(command, input=stdin, check=True, capture_output=True, text=True).stdout
    except FileNotFoundError as error:
        raise ClusterError(f"{command[0]} is not installed") from error
    except subprocess.CalledProcessError as error:
        said = (error.stderr or error.stdout or "").strip()[-2000:]
        raise ClusterError(f"`{' '.join(command[:6])}` failed with {error.returncode}: {said}") from error
