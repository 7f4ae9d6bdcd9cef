"""The doctor against an API server on which the operator is not installed, or only its CRDs are."""

import subprocess
from pathlib import Path

import pytest
import yaml

from tests.controlplane import ControlPlane
from tests.functional.cli.test_doctor import COMMAND, doctor
from tests.functional.installed import established, manifests, wait
from tests.unit.cli.doctor.test_preview import workload

CRDS = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions"

pytestmark = pytest.mark.apiserver


def test_it_asks_for_what_an_installation_needs(control_plane: ControlPlane) -> None:
    checks = doctor(control_plane, expect=0)
    assert checks["API server"]["verdict"] == "OK"
    assert checks["Kubernetes"]["verdict"] == "OK"
    assert checks["Your permissions"]["verdict"] == "OK", checks["Your permissions"]
    assert checks["Resources"]["verdict"] == "SKIPPED"
    assert "docs/install.md" in checks["Resources"]["advice"]
    assert not {"RBAC", "Heartbeats", "Quorum", "Gateway"} & set(checks)


def test_values_and_the_preview_need_no_operator(control_plane: ControlPlane, tmp_path: Path) -> None:
    def run(*arguments: str) -> str:
        command = [str(COMMAND), "doctor", "--kubeconfig", str(control_plane.kubeconfig), *arguments]
        return subprocess.run(command, capture_output=True, text=True, timeout=120, check=True).stdout

    values = tmp_path / "values.yaml"
    assert f"-f {values} --kubeconfig" in run("--image", "example.com/ic:1.0", "--write-values", str(values))
    assert yaml.safe_load(values.read_text()) == {"image": {"repository": "example.com/ic", "tag": "1.0"}}
    control_plane.request("POST", "/api/v1/namespaces", {"metadata": {"name": "shop"}})
    control_plane.request("POST", "/apis/apps/v1/namespaces/shop/deployments", workload())
    (web,) = yaml.safe_load(run("-n", "shop", "-o", "yaml"))["preview"]["workloads"]
    assert (web["mode"], web["alerts"], web["outages"]["oomKill"]["response"]) == ("Observe", None, "recommend")


@pytest.mark.parametrize("backend", ["slice", "endpoints", "selector"])
def test_a_service_without_a_selector_is_explained(control_plane: ControlPlane, backend: str) -> None:
    core, slices = "/api/v1/namespaces/default", "/apis/discovery.k8s.io/v1/namespaces/default/endpointslices"
    ports, selector = [{"port": 9090}], {"app": "absent"} if backend == "selector" else {}
    for name in ("alertmanager", "prometheus"):
        meta = {"metadata": {"name": name, "labels": {"kubernetes.io/service-name": name}}}
        control_plane.request("POST", f"{core}/services", meta | {"spec": {"ports": ports, "selector": selector}})
        if backend == "slice":
            control_plane.request("POST", slices, meta | {"addressType": "IPv4", "ports": ports, "endpoints": []})
        elif backend == "endpoints":
            control_plane.request("POST", f"{core}/endpoints", meta)
    checks = doctor(control_plane, expect=0)
    for name in ("alertmanager", "prometheus"):
        control_plane.request("DELETE", f"{core}/services/{name}")
    for name in ("alertmanager", "prometheus"):
        check = checks[name.title()]
        assert (f"Service default/{name} has no selector" in check["message"]) != bool(selector), check["message"]
        assert selector or "not found" not in check["message"]
        assert (f"--{name}-url http://HOST:PORT" in check["advice"]) != bool(selector)


def test_crds_alone_are_told_from_an_installation(control_plane: ControlPlane) -> None:
    """Comes last: the CRDs stay."""
    for crd in manifests("crds"):
        control_plane.request("POST", CRDS, crd)
    wait("the CRDs are served", lambda: established(control_plane))
    checks = doctor(control_plane, expect=0)
    assert checks["Resources"]["verdict"] == "OK"
    assert checks["Installation"]["verdict"] == "WARN"
    assert "the CRDs are installed but the chart is not" in checks["Installation"]["message"]
    assert "helm install" in checks["Installation"]["advice"]
    assert not {"RBAC", "Heartbeats", "Quorum", "Gateway", "Admission"} & set(checks)
