"""The setup hook refuses a preset or an upgrade that would apply more without approval than the user chose."""

import pytest

from incident_commander.api import kinds
from tests.unit.cli.doctor.test_detection import build_deployment
from tests.unit.cli.stage import Stage, words

FULL = ("FIX_PROPOSALS", "PROMETHEUS_URL", "DETECTOR_CHANGE_ANALYSIS")


def check(preset, mode, deployments=None):
    stage = Stage()
    kind = kinds.REMEDIATION_POLICY
    stage.cluster.put(kind, kind.body(metadata={"name": "shop-policy"}, spec={"mode": mode}))
    for name, settings in (deployments or {}).items():
        stage.cluster.put(kinds.DEPLOYMENT, build_deployment(name, *settings))
    return stage.run("preset", "check", preset)


def test_approve_names_the_policies_in_mode_auto():
    ran = check("approve", "Auto")
    assert ran.code == 1
    assert "shop-policy" in words(ran.err)
    assert "preset=auto" in words(ran.err)
    assert check("approve", "Approve").code == 0


@pytest.mark.parametrize(
    "deployments",
    [
        {"coordinator": ["LOG_LEVEL"]},
        {"all-in-one": ["LOG_LEVEL"]},
        {"coordinator": FULL, "detector": ()},
        {"coordinator": FULL, "scanner": ()},
        {"coordinator": FULL[1:], "detector": (), "scanner": ()},
        {"coordinator": FULL[:2], "detector": (), "scanner": ()},
    ],
)
def test_an_upgrade_adds_no_source_of_fixes_under_a_policy_in_mode_auto(deployments):
    ran = check("auto", "Auto", deployments)
    assert ran.code == 1
    assert "without approval under shop-policy" in words(ran.err)
    assert check("auto", "Approve", deployments).code == 0
    assert check("observe", "Auto", deployments).code == 0


@pytest.mark.parametrize(
    "deployments",
    [
        {},
        {"coordinator": ["PRESET"]},
        {"coordinator": FULL[:1], "detector": ()},
        {"coordinator": FULL, "detector": (), "scanner": ()},
    ],
)
def test_a_policy_in_mode_auto_stays_if_the_chart_turns_nothing_on(deployments):
    assert check("auto", "Auto", deployments).code == 0
