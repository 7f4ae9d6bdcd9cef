"""The end-to-end suite's exemptions for unused permissions, compared with the roles that it installs."""

from charts.helm import NAMESPACE
from e2e.harness.grants import granted, listed, shipped
from e2e.harness.install import FIX_PROPOSALS, REVERT_OBJECTS, render_opt_ins
from e2e.harness.scanner import render_detector_rbac


def test_every_exemption_covers_a_granted_permission():
    optional = [
        obj
        for obj in (*render_detector_rbac(), *render_opt_ins(REVERT_OBJECTS, FIX_PROPOSALS))
        if "Role" in obj["kind"]
    ]
    roles, bindings = ([obj for obj in optional if obj["kind"].endswith(kind)] for kind in ("Role", "Binding"))
    permissions = shipped() | granted(roles, bindings, NAMESPACE)
    assert [exemption for exemption in listed() if not any(map(exemption.covers, permissions))] == []
