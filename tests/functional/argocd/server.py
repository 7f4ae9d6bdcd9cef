"""Argo CD's repository server and application controller as local processes on a test control plane."""

import json
import os
import socket
import subprocess
from collections.abc import Iterable, Iterator
from contextlib import ExitStack, contextmanager
from pathlib import Path

from charts import helm
from incident_commander.api import kinds
from tests.conda import install_packages
from tests.controlplane import ControlPlane
from tests.functional.installed import wait
from tests.ports import free_port
from tests.rendering import install_tools

API = "/apis/argoproj.io/v1alpha1/namespaces/argocd"
ACCOUNT = "argocd-application-controller"


@contextmanager
def run_argocd(plane: ControlPlane, folder: Path, resync_seconds: int = 15) -> Iterator[None]:
    """Install and run Argo CD with its logs in ``folder``."""
    install_argocd(str(plane.assets.kubectl), plane.kubeconfig)
    with run_servers(plane.kubeconfig_for(f"argocd/{ACCOUNT}"), folder, resync_seconds):
        yield


@contextmanager
def run_servers(kubeconfig: Path, folder: Path, resync_seconds: int = 15) -> Iterator[None]:
    """Run Argo CD's processes. The controller's metrics port listens on every interface."""
    binaries = install_packages("argocd-cli==3.4.3", "redis-server") / "bin"
    redis_port, repo_port = free_port(), free_port()
    env = {
        "PATH": f"{helm.program().parent}:{install_tools()}:{os.environ['PATH']}",
        "HOME": str(folder),
        "TMPDIR": str(folder),
        "KUBECONFIG": str(kubeconfig),
        "ARGOCD_FAKE_IN_CLUSTER": "true",
        "ARGOCD_GPG_ENABLED": "false",
    }
    with ExitStack() as stack:

        def start(name: str, binary: str, *options: str) -> None:
            log = stack.enter_context((folder / f"{name}.log").open("w"))
            process = subprocess.Popen(
                [binaries / binary, *options],
                env=env | {"ARGOCD_BINARY_NAME": name},
                cwd=folder,
                stdout=log,
                stderr=log,
            )
            stack.enter_context(process)
            stack.callback(process.kill)

        common = ("argocd", f"--redis=127.0.0.1:{redis_port}", "--metrics-port=0")
        start("redis", "redis-server", "--bind", "127.0.0.1", "--port", str(redis_port), "--save", "")
        start(
            "argocd-repo-server", *common, "--address=127.0.0.1", "--metrics-address=127.0.0.1", f"--port={repo_port}"
        )
        wait(f"Argo CD has not started (logs: {folder})", lambda: all(map(_is_open, (redis_port, repo_port))), 120)
        start(
            ACCOUNT,
            *common,
            f"--repo-server=127.0.0.1:{repo_port}",
            f"--app-resync={resync_seconds}",
            "--app-resync-jitter=0",
            "--namespace=argocd",
        )
        yield


def _is_open(port: int) -> bool:
    with socket.socket() as client:
        return client.connect_ex(("127.0.0.1", port)) == 0


def install_argocd(kubectl: str, kubeconfig: Path) -> None:
    """Apply the CRDs, settings and permissions that the processes need."""

    def run(*arguments: str, items: Iterable[dict] = ()) -> None:
        manifests = json.dumps({"apiVersion": "v1", "kind": "List", "items": list(items)})
        subprocess.run([kubectl, f"--kubeconfig={kubeconfig}", *arguments], input=manifests, text=True, check=True)

    crds = [_build_crd(kind) for kind in ("Application", "AppProject")]
    run("apply", "--server-side", "--filename=-", items=crds)
    run("wait", "--for=jsonpath={.status.acceptedNames.kind}", "--filename=-", items=crds)
    run("wait", "--for=condition=Established", "--filename=-", items=crds)  # It fails while there are no conditions.
    run("apply", "--server-side", "--filename=-", items=_build_settings())


def _build_crd(kind: str) -> dict:
    schema = {"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": True}}
    spec = {
        "group": "argoproj.io",
        "scope": "Namespaced",
        "names": {"kind": kind, "plural": f"{kind.lower()}s"},
        "versions": [{"name": "v1alpha1", "served": True, "storage": True, "schema": schema}],
    }
    return kinds.CUSTOM_RESOURCE_DEFINITION.body(metadata={"name": f"{kind.lower()}s.argoproj.io"}, spec=spec)


def _build_settings() -> Iterator[dict]:
    yield kinds.NAMESPACE.body(metadata={"name": "argocd"})
    for kind, name, content in (
        (kinds.SERVICE_ACCOUNT, ACCOUNT, {}),
        (kinds.CONFIG_MAP, "argocd-cm", {}),
        (kinds.SECRET, "argocd-secret", {"stringData": {"server.secretkey": "test"}}),
    ):
        metadata = {"name": name, "namespace": "argocd", "labels": {"app.kubernetes.io/part-of": "argocd"}}
        yield kind.body(metadata=metadata, **content)
    yield kinds.CLUSTER_ROLE_BINDING.body(
        metadata={"name": ACCOUNT},
        roleRef={"apiGroup": kinds.CLUSTER_ROLE.group, "kind": "ClusterRole", "name": "cluster-admin"},
        subjects=[{"kind": "ServiceAccount", "namespace": "argocd", "name": ACCOUNT}],
    )
    yield {
        "apiVersion": "argoproj.io/v1alpha1",
        "kind": "AppProject",
        "metadata": {"name": "default", "namespace": "argocd"},
        "spec": {
            "sourceRepos": ["*"],
            "destinations": [{"server": "*", "namespace": "*"}],
            "clusterResourceWhitelist": [{"group": "*", "kind": "*"}],
        },
    }
