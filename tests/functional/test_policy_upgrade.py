"""Policies that were stored under an earlier CRD, on a real API server that then gets the current one."""

import copy
import shlex
import subprocess
import time

import pytest
import yaml

from incident_commander._fixes.planning.policy import parse_stored_policy
from incident_commander.api import kinds
from incident_commander.api.policy import RemediationPolicySpec
from incident_commander.api.removed_settings import advise_removal, list_removed_settings
from tests.controlplane.server import ApiError
from tests.functional.installed import ROOT

pytestmark = pytest.mark.apiserver

CRD = yaml.safe_load((ROOT / "crds/remediationpolicies.yaml").read_text())
CRD_PATH = f"/apis/apiextensions.k8s.io/v1/customresourcedefinitions/{CRD['metadata']['name']}"
EARLIER_SPEC = yaml.safe_load("""
type: object
x-kubernetes-preserve-unknown-fields: true
properties:
  prevention: {type: string, default: Observe}
  detection: {type: string, default: Alerts}
  userEdits: {type: string, default: RequireApproval}
  releaseAnalysis: {type: string, default: Disabled}
  workers: {type: object, default: {}, properties: {detection: {type: boolean}}}
  consensus: {type: object, default: {}, properties: {maxRounds: {type: integer, default: 3}}}
  safeFixes:
    type: object
    default: {}
    properties: {enabled: {type: boolean}, waitSeconds: {type: integer, default: 300}}
""")
PLAIN = {"mode": "Auto", "match": {"namespaces": ["shop"]}, "actions": ["RollbackRollout"]}
PRESET = PLAIN | {
    "detection": "Watch",
    "releaseAnalysis": "Enabled",
    "workers": {"detection": True},
    "safeFixes": {"enabled": True},
}
STORED = {
    "plain": PLAIN,
    "preset": PRESET,
    "cautious": PRESET | {"approval": {"forMeasuredHarm": True}, "limits": {"deleteEmptyDirData": False}},
    "reapplied": PLAIN,
    "patched": PLAIN,
}


def apply(plane, path, manifest, options=""):
    query = f"?fieldManager=test&fieldValidation=Strict{options}"
    return plane.request("PATCH", path + query, manifest, "application/apply-patch+yaml")


def apply_policy(plane, name, spec, options=""):
    manifest = kinds.REMEDIATION_POLICY.body(metadata={"name": name}, spec=spec)
    return apply(plane, kinds.REMEDIATION_POLICY.path(None, name), manifest, options)


def read_policy(plane, name):
    return plane.request("GET", kinds.REMEDIATION_POLICY.path(None, name))


def install(plane, crd, default_detection):
    """Apply the CRD, and wait until the API server uses its defaults."""
    apply(plane, CRD_PATH, crd)
    deadline = time.monotonic() + 60
    while time.monotonic() < deadline:
        try:
            if apply_policy(plane, "probe", PLAIN, "&dryRun=All")["spec"]["detection"] == default_detection:
                return
        except ApiError as error:
            if error.status != 404:
                raise
        time.sleep(0.2)
    pytest.fail("the API server does not serve the CRD")


@pytest.fixture(scope="module")
def stored(control_plane):
    """Return each policy's spec as it was stored before the upgrade of the CRD."""
    earlier = copy.deepcopy(CRD)
    earlier["spec"]["versions"][0]["schema"]["openAPIV3Schema"]["properties"]["spec"] = EARLIER_SPEC
    install(control_plane, earlier, "Alerts")
    specs = {name: apply_policy(control_plane, name, spec)["spec"] for name, spec in STORED.items()}
    install(control_plane, CRD, "Watch")
    return specs


@pytest.mark.parametrize(("name", "mode"), [("plain", "Approve"), ("cautious", "Approve"), ("preset", "Auto")])
def test_removed_settings_survive_the_upgrade_and_decide_the_mode(control_plane, stored, name, mode):
    path = kinds.REMEDIATION_POLICY.path(None, name)
    control_plane.request("PATCH", path, {"metadata": {"labels": {"team": "shop"}}}, "application/merge-patch+json")
    policy = read_policy(control_plane, name)
    assert list_removed_settings(policy["spec"]) == list_removed_settings(stored[name]) != []
    assert policy["spec"]["safeFixes"] == stored[name]["safeFixes"]
    assert parse_stored_policy(policy).spec.mode == mode


@pytest.mark.usefixtures("stored")
def test_applying_the_unchanged_manifest_again_does_not_raise_the_mode(control_plane):
    assert parse_stored_policy(apply_policy(control_plane, "reapplied", PLAIN)).spec.mode == "Approve"


def test_the_advised_command_restores_mode_auto(control_plane, stored):
    if control_plane.assets.kubectl is None:
        pytest.skip("there is no kubectl beside this control plane")
    arguments = shlex.split(advise_removal("patched", stored["patched"]).partition("run kubectl ")[2])
    cache = f"--cache-dir={control_plane.folder / 'cache'}"
    command = [control_plane.assets.kubectl, f"--kubeconfig={control_plane.kubeconfig}", cache, *arguments]
    subprocess.run(command, check=True)
    policy = read_policy(control_plane, "patched")
    spec = parse_stored_policy(policy).spec
    assert list_removed_settings(policy["spec"]) == []
    assert (spec.mode, spec.actions, spec.detection) == ("Auto", ["RollbackRollout"], "Alerts")


@pytest.mark.usefixtures("stored")
@pytest.mark.parametrize("mode", ["Observe", "Approve", "Auto"])
def test_a_minimal_policy_is_accepted_and_gets_the_models_defaults(control_plane, mode):
    minimal = {"mode": mode, "match": {"namespaces": ["shop"]}}
    policy = apply_policy(control_plane, mode.lower(), minimal)
    assert list_removed_settings(policy["spec"]) == []
    assert parse_stored_policy(policy).spec == RemediationPolicySpec.model_validate(minimal)
