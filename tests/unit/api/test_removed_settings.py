"""A stored policy with removed settings is never more automatic than its author chose, and says what to do."""

import json
import random
import shlex
from collections import Counter
from datetime import UTC, datetime

import pytest

from incident_commander._cli.checks.facts import Facts
from incident_commander._cli.checks.install_checks import CHECKS
from incident_commander._cli.checks.scope import check_removed_settings
from incident_commander._core.ports import PatchType
from incident_commander._fixes.planning.policy import parse_stored_policy
from incident_commander._processes.coordinator.policy_status import PolicyReviewer
from incident_commander.api import kinds
from incident_commander.api.removed_settings import REMOVED_SETTINGS, advise_removal, list_removed_settings
from incident_rehearsal._campaign.inputs.loading import load_inputs
from incident_rehearsal._campaign.inputs.manifests import InputError
from incident_rehearsal._simulator.world import World

FIRST = {"mode": "Auto", "actions": ["RollbackRollout"], "consensus": {"maxRounds": 3, "roundSeconds": 60}}
"""The stored spec under the first release's defaults."""
DEFAULT = FIRST | {
    "prevention": "Observe",
    "userEdits": "RequireApproval",
    "detection": "Alerts",
    "releaseAnalysis": "Disabled",
    "safeFixes": {"waitSeconds": 300},
    "workers": {},
}
"""The same manifest under the last defaults that had these settings."""
DETECTION = {"detection": "Watch", "releaseAnalysis": "Enabled", "workers": {"detection": True}}
SAFE_FIXES = {"safeFixes": {"enabled": True, "waitSeconds": 300}}
PRESET = DEFAULT | DETECTION | SAFE_FIXES | {"escalateSevereHarm": True, "approval": {"forMeasuredHarm": False}}
WAIVERS = {"userEdits": "Override", "revertHarmfulEdits": True, "restoreLastWorkingState": True}
STORED = {
    "first release": (FIRST, "Approve"),
    "defaults": (DEFAULT, "Approve"),
    "waivers without safe fixes": (DEFAULT | DETECTION | WAIVERS, "Approve"),
    "safe fixes off": (PRESET | {"safeFixes": {"enabled": False}}, "Approve"),
    "approval for measured harm": (PRESET | {"approval": {"forMeasuredHarm": True}}, "Approve"),
    "fewer rounds": (PRESET | {"consensus": {"maxRounds": 2}}, "Approve"),
    "releases only reported": (PRESET | {"releaseAnalysis": "Report"}, "Approve"),
    "workers not watched": (PRESET | {"workers": {}}, "Approve"),
    "unreadable safe fixes": (PRESET | {"safeFixes": {"enabled": "no"}}, "Approve"),
    "preset auto": (PRESET, "Auto"),
    "preset auto with waivers": (PRESET | WAIVERS | {"limits": {"deleteEmptyDirData": True}}, "Auto"),
    "more rounds": (PRESET | {"consensus": {"maxRounds": 5}}, "Auto"),
    "safe fixes on alerts": (DEFAULT | SAFE_FIXES, "Auto"),
    "mode Approve": (DEFAULT | {"mode": "Approve"}, "Approve"),
    "mode Observe": (PRESET | {"mode": "Observe"}, "Observe"),
}
MINIMAL = {"mode": "Auto", "match": {"namespaces": ["shop"]}}
PATCH_COMMAND = "kubectl patch rpol shop --type=merge -p"


def build_manifest(spec):
    return kinds.REMEDIATION_POLICY.body(metadata={"name": "shop"}, spec=spec)


def read_spec(spec):
    return parse_stored_policy(build_manifest(spec)).spec


@pytest.mark.parametrize(("spec", "mode"), STORED.values(), ids=STORED)
def test_a_stored_policy_keeps_its_mode_only_if_it_allowed_as_much(spec, mode):
    assert (read_spec(spec).mode, read_spec(spec).actions) == (mode, spec["actions"])


def generate_spec(rng):
    """Return the preset with some fields changed to any value that a release accepted."""
    choices = {
        "mode": ["Observe", "Approve", "Auto"],
        "detection": ["Alerts", "Watch"],
        "releaseAnalysis": ["Disabled", "Report", "Enabled"],
        "userEdits": ["RequireApproval", "Override"],
        "revertHarmfulEdits": [False, True],
        "restoreLastWorkingState": [False, True],
        "safeFixes": [{}, {"enabled": False}, {"enabled": True, "waitSeconds": 86400}],
        "workers": [{}, {"detection": False, "automaticFixes": True}, {"detection": True}],
        "approval": [{}, {"forMeasuredHarm": False}, {"forMeasuredHarm": True}],
        "consensus": [{"maxRounds": rounds} for rounds in range(1, 6)],
    }
    spec = PRESET | {key: rng.choice(values) for key, values in choices.items() if rng.random() < 0.4}
    later_fields = ("safeFixes", "workers", "releaseAnalysis", "detection")
    unknown = later_fields[: rng.choice([0, 0, 0, 1, 2, 3, 4])]
    return {key: value for key, value in spec.items() if key not in unknown}


def list_chosen_automation(spec):
    """Return what the spec let the releases that had its settings do without an approval."""
    allowed = {
        "fix": True,
        "revert an ordinary edit": spec.get("safeFixes", {}).get("enabled"),
        "revert for measured harm": not spec["approval"].get("forMeasuredHarm"),
        "plan a third time": spec["consensus"]["maxRounds"] >= 3,
        "act on failing pods": spec.get("detection") == "Watch",
        "act on a release": spec.get("releaseAnalysis") == "Enabled",
        "act on a queue": spec.get("workers", {}).get("detection"),
    }
    return {name for name, is_allowed in allowed.items() if is_allowed and spec["mode"] == "Auto"}


def list_current_automation(spec):
    fixes = {"fix", "revert an ordinary edit", "revert for measured harm", "plan a third time"}
    detected = {"act on failing pods", "act on a release", "act on a queue"} if spec.detection == "Watch" else set()
    return fixes | detected if spec.mode == "Auto" else set()


def test_no_stored_policy_is_more_automatic_than_its_author_chose():
    rng, modes = random.Random(1), Counter()
    for stored in (generate_spec(rng) for _ in range(2000)):
        spec = read_spec(stored)
        assert list_current_automation(spec) <= list_chosen_automation(stored), stored
        modes[stored["mode"], spec.mode.value] += 1
    assert modes.keys() == {("Observe", "Observe"), ("Approve", "Approve"), ("Auto", "Approve"), ("Auto", "Auto")}


async def test_the_advised_patch_deletes_every_removed_setting_and_nothing_else():
    spec = STORED["preset auto with waivers"][0] | {"approval": {"forMeasuredHarm": True, "expiresAfterSeconds": 60}}
    assert list_removed_settings(spec) == list(REMOVED_SETTINGS)
    world = World(1)
    world.apply(kinds.REMEDIATION_POLICY, None, build_manifest(spec))
    patch = json.loads(shlex.split(advise_removal("shop", spec).partition(PATCH_COMMAND)[2])[0])
    patched = await world.cluster().patch(kinds.REMEDIATION_POLICY, None, "shop", patch, patch_type=PatchType.MERGE)
    assert list_removed_settings(patched["spec"]) == []
    assert read_spec(patched["spec"]).to_json() == read_spec(spec).to_json() | {"mode": "Auto"}


@pytest.mark.parametrize(
    ("spec", "status", "reason", "text"),
    [
        (DEFAULT, "False", "RemovedSettings", "the policy runs in mode Approve"),
        (PRESET, "True", "RemovedSettings", "they have no effect"),
        (PRESET | {"detection": "Alerts"}, "False", "RemovedSettings", "are no longer judged; set detection: Watch"),
        (MINIMAL, "True", "Accepted", "mode Auto"),
    ],
)
async def test_the_status_names_the_effect_and_the_step(spec, status, reason, text):
    world = World(1)
    world.apply(kinds.REMEDIATION_POLICY, None, build_manifest(spec))
    await PolicyReviewer(world.cluster(), world.clock).review_all()
    stored = await world.cluster().get(kinds.REMEDIATION_POLICY, None, "shop")
    (accepted,) = (condition for condition in stored["status"]["conditions"] if condition["type"] == "Accepted")
    assert (accepted["status"], accepted["reason"], text in accepted["message"]) == (status, reason, True)
    assert accepted["message"].endswith(advise_removal("shop", spec)) is (spec is not MINIMAL)


@pytest.mark.parametrize(("spec", "effect"), [(DEFAULT, "runs in mode Approve"), (PRESET, "have no effect")])
def test_doctor_warns_about_each_policy_with_removed_settings(spec, effect):
    policies = [build_manifest(spec), build_manifest(MINIMAL)]
    objects = {kinds.REMEDIATION_POLICY.resource: policies}
    facts = Facts(datetime(2026, 3, 1, tzinfo=UTC), "incident-commander", "admin", objects=objects)
    (finding,) = check_removed_settings(facts)
    assert check_removed_settings in CHECKS
    assert all(text in str(finding) for text in ("WARN", "safeFixes, userEdits", effect, PATCH_COMMAND))


def test_rehearse_refuses_a_policy_that_would_not_run_in_its_mode(tmp_path):
    path = tmp_path / "policy.json"
    path.write_text(json.dumps(build_manifest(PRESET)))
    assert [policy.spec.mode for policy in load_inputs(policies=path).inputs.policies] == ["Auto"]
    path.write_text(json.dumps(build_manifest(DEFAULT)))
    with pytest.raises(InputError, match=r"policy\.json.*were removed: safeFixes.*CHANGELOG\.md"):
        load_inputs(policies=path)
