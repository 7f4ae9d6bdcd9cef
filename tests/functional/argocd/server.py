"""Argo CD's repository server and application controller as local processes on a test control plane."""

from __future__ import annotations

import os
import socket
import subprocess
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from pathlib import Path

from charts import helm
from tests.conda import install_packages
from tests.controlplane import ControlPlane
from tests.functional.installed import wait

API = "/apis/argoproj.io/v1alpha1/namespaces/argocd"
_CRDS = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions"
_ACCOUNT = "argocd-application-controller"


@contextmanager
def run_argocd(plane: ControlPlane, folder: Path) -> Iterator[None]:
    """Run Argo CD with its logs in ``folder``. The controller's metrics port listens on every interface."""
    binaries = install_packages("argocd-cli==3.4.3", "redis-server") / "bin"
    _create_crds(plane)
    _create_settings(plane)
    with socket.create_server(("127.0.0.1", 0)) as first, socket.create_server(("127.0.0.1", 0)) as second:
        redis_port, repo_port = first.getsockname()[1], second.getsockname()[1]
    env = {
        "PATH": f"{helm.program().parent}:{os.environ['PATH']}",
        "HOME": str(folder),
        "TMPDIR": str(folder),
        "KUBECONFIG": str(plane.kubeconfig_for(f"argocd/{_ACCOUNT}")),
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
        start(_ACCOUNT, *common, f"--repo-server=127.0.0.1:{repo_port}", "--app-resync=15", "--app-resync-jitter=0")
        yield


def _is_open(port: int) -> bool:
    with socket.socket() as client:
        return client.connect_ex(("127.0.0.1", port)) == 0


def _create_crds(plane: ControlPlane) -> None:
    schema = {"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": True}}
    for kind in ("Application", "AppProject"):
        name = f"{kind.lower()}s.argoproj.io"
        spec = {
            "group": "argoproj.io",
            "scope": "Namespaced",
            "names": {"kind": kind, "plural": f"{kind.lower()}s"},
            "versions": [{"name": "v1alpha1", "served": True, "storage": True, "schema": schema}],
        }
        plane.request("POST", _CRDS, {"metadata": {"name": name}, "spec": spec})
        command = ["wait", "--for=condition=Established", f"crd/{name}", f"--kubeconfig={plane.kubeconfig}"]
        subprocess.run([str(plane.assets.kubectl), *command], check=True)


def _create_settings(plane: ControlPlane) -> None:
    plane.request("POST", "/api/v1/namespaces", {"metadata": {"name": "argocd"}})
    for plural, name, content in (
        ("serviceaccounts", _ACCOUNT, {}),
        ("configmaps", "argocd-cm", {}),
        ("secrets", "argocd-secret", {"stringData": {"server.secretkey": "test"}}),
    ):
        metadata = {"name": name, "labels": {"app.kubernetes.io/part-of": "argocd"}}
        plane.request("POST", f"/api/v1/namespaces/argocd/{plural}", {"metadata": metadata, **content})
    binding = {
        "metadata": {"name": _ACCOUNT},
        "roleRef": {"kind": "ClusterRole", "name": "cluster-admin"},
        "subjects": [{"kind": "ServiceAccount", "namespace": "argocd", "name": _ACCOUNT}],
    }
    plane.request("POST", "/apis/rbac.authorization.k8s.io/v1/clusterrolebindings", binding)
    project = {
        "apiVersion": "argoproj.io/v1alpha1",
        "kind": "AppProject",
        "metadata": {"name": "default"},
        "spec": {
            "sourceRepos": ["*"],
            "destinations": [{"server": "*", "namespace": "*"}],
            "clusterResourceWhitelist": [{"group": "*", "kind": "*"}],
        },
    }
    plane.request("POST", f"{API}/appprojects", project)
