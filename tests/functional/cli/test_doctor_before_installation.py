"""The doctor against an API server on which the operator is not installed, or only its CRDs are."""

from __future__ import annotations

import pytest

from tests.controlplane import ControlPlane
from tests.functional.cli.test_doctor import doctor
from tests.functional.installed import established, manifests, wait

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
