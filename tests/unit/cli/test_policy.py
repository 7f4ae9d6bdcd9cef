"""The policy command prints one complete manifest for each namespace."""

import jsonschema
import pytest
import yaml

from charts.helm import ROOT
from incident_commander.api.presets import Preset
from tests.unit.cli.stage import Stage

LABEL_COMMAND = "kubectl label namespace shop incidentcommander.io/managed=true"


def run(preset, *namespaces):
    return Stage().run("policy", "--preset", preset, *(f"--namespace={name}" for name in namespaces or ["shop"]))


def forbid_unknown_fields(schema):
    if "properties" in schema:
        schema["additionalProperties"] = False
        for child in schema["properties"].values():
            forbid_unknown_fields(child)
    return schema


@pytest.mark.parametrize("preset", Preset)
def test_the_output_has_one_valid_policy_per_namespace_and_no_namespace_object(preset):
    crd = yaml.safe_load((ROOT / "crds/remediationpolicies.yaml").read_text())
    schema = forbid_unknown_fields(crd["spec"]["versions"][0]["schema"]["openAPIV3Schema"]["properties"]["spec"])
    policies = list(yaml.safe_load_all(run(preset, "shop,no", "1e3", "shop").out))
    assert [policy["spec"]["match"] for policy in policies] == [{"namespaces": [n]} for n in ("shop", "no", "1e3")]
    assert len({policy["metadata"]["name"] for policy in policies}) == 3
    for policy in policies:
        jsonschema.validate(policy["spec"], schema)
        assert (policy["kind"], policy["spec"]["mode"].lower()) == ("RemediationPolicy", preset)
        assert policy["spec"].keys() == {"mode", "match"}


def test_another_preset_replaces_the_policy():
    assert len({yaml.safe_load(run(preset).out)["metadata"]["name"] for preset in Preset}) == 1


@pytest.mark.parametrize("preset", Preset)
def test_the_label_is_shown_even_through_a_pipe_unless_it_is_not_needed(preset):
    ran = run(preset)
    assert (LABEL_COMMAND in ran.out, LABEL_COMMAND in ran.err) == (preset != "observe",) * 2


@pytest.mark.parametrize("namespace", ["", "shop,", "*", "Shop", "shop\n", "a; b", "kube-system", "incident-commander"])
def test_a_wrong_or_protected_namespace_prints_no_policy(namespace):
    ran = run("auto", namespace)
    assert (ran.code, ran.out) == (2, "")
    assert "--namespace" in ran.err
