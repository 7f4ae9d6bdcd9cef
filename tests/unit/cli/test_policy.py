"""The policy command: its manifests, and its account of what they allow."""

import re

import jsonschema
import pytest
import yaml
from incident_commander._reporting.views.policy_effects import derive_effects, list_changes

from charts.helm import ROOT
from incident_commander._fixes.planning.approval.table import RULES, iter_active_rules
from incident_commander._fixes.planning.runbooks import builtin_runbooks
from incident_commander.api.policy import RemediationPolicy, RemediationPolicySpec
from incident_commander.api.presets import Preset, build_policy
from tests.unit.cli.stage import Stage

LABEL_COMMAND = "kubectl label namespace shop incidentcommander.io/managed=true"
FIXES = {runbook.metadata.name: runbook for runbook in builtin_runbooks() if list_changes(runbook)}


def run(preset, *namespaces):
    return Stage().run("policy", "--preset", preset, *(f"--namespace={name}" for name in namespaces or ["shop"]))


def read_sections(preset):
    """Map the title of each list in the comments to the words in it."""
    lists = re.findall(r"^# (.*):\n((?:# [- ] .*\n)+)", run(preset).out, re.MULTILINE)
    return {title: set(re.findall(r"[\w-]+", text)) for title, text in lists}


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
        assert policy["spec"]["escalateSevereHarm"] is (preset != "observe")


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


def test_observe_runs_nothing():
    sections = read_sections("observe")
    assert sections["Automatically"] == sections["With approval"] == {"-", "Nothing"}
    assert sections["Never"] >= FIXES.keys()


def test_approve_runs_nothing_automatically():
    sections = read_sections("approve")
    assert sections["Automatically"] == {"-", "Nothing"}
    assert sections["With approval"] >= {"rollback-bad-rollout", "restart-before-exhaustion", "clear-failed-job"}
    assert sections["Never"] >= {"drain-sick-node", "grow-full-volume", "Secret"}


def test_auto_lists_each_runbook_once_and_the_rules_that_apply():
    sections = read_sections("auto")
    automatic, with_approval, never = (
        sections[title] & FIXES.keys()
        for title in ("Automatically, unless a rule below applies", "With approval", "Never")
    )
    assert sorted([*automatic, *with_approval, *never]) == sorted(FIXES)
    assert "rollback-bad-rollout" in automatic
    assert never >= {"clear-failed-job", "rerun-failed-cron-job"}
    always_ask = {name for name, fix in FIXES.items() if "always needs" in fix.spec.description.lower()}
    assert with_approval >= {*always_ask, "restart-before-exhaustion"}
    assert {rule.code for rule in RULES} - sections["With approval, if these rules show a risk or a weak cause"] == {
        "IdleMigrationTool",
        "MeasuredHarm",
    }


def test_auto_waives_only_the_rule_that_recorded_logs_answer():
    policy = RemediationPolicy.model_validate(build_policy(Preset.AUTO, "shop", ["shop"]))
    default = policy.model_copy(update={"spec": RemediationPolicySpec()})
    waived = set(iter_active_rules(default)) - set(iter_active_rules(policy))
    assert [rule.code for rule in waived] == ["IdleMigrationTool"]


def test_the_effects_follow_the_policy():
    manifest = build_policy(Preset.AUTO, "shop", ["shop"])
    manifest["spec"] |= {"revertHarmfulEdits": True, "prevention": "Observe", "actions": ["RestartRollout"]}
    effects = derive_effects(RemediationPolicy.model_validate(manifest), FIXES.values())
    assert "HarmfulEdit" not in effects.approval_rules
    assert FIXES["restart-leaking-workload"] in effects.automatic
    assert all(FIXES[name] in effects.never for name in ("restart-before-exhaustion", "rollback-bad-rollout"))


@pytest.mark.parametrize(("preset", "is_automatic"), [("approve", False), ("auto", True)])
def test_the_comments_state_what_safe_fixes_do_in_the_presets_mode(preset, is_automatic):
    comments = run(preset).out.partition("# With safeFixes:")[2].partition("# Never:")[0]
    assert ("Helm" in comments, "300 s" in comments, "without a page" in comments) == (True, is_automatic, is_automatic)
