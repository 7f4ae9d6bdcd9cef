"""The objects and permissions of each preset, with and without the values that `doctor` writes."""

import json
from itertools import product

import pytest
import yaml

from charts.helm import CHART, NAMESPACE, HelmError, template
from e2e.harness.install import render_opt_ins
from e2e.trial.installation import list_settings
from incident_commander.api import kinds
from incident_commander.api.policy import DEFAULT_ACTIONS
from incident_commander.api.presets import Preset, build_policy
from incident_commander.settings import Settings
from tests.chart.test_console import read_env
from tests.chart.test_doctor_values import render
from tests.controlplane import ApiError, ControlPlane
from tests.functional.installed import MERGE_PATCH, apply_manifests, install, wait
from tests.unit.cli.doctor.stacks import discover, server

PROMETHEUS = server("metrics", "prom/prometheus", port=9090, pod_port=9090)
ALERTMANAGER = server("alerts", "prom/alertmanager", port=9093, pod_port=9093)
NEEDS = yaml.safe_load((CHART / "files/actions.yaml").read_text())


async def render_preset(preset, folder, objects=(*PROMETHEUS, *ALERTMANAGER)):
    setup = await discover(list(objects), preset=preset)
    return setup, render(setup, folder)[1]


def expand(rules):
    return {
        entry for rule in rules for entry in product(*(rule.get(k, ()) for k in ("apiGroups", "resources", "verbs")))
    }


def list_deployments(manifests):
    return {m["metadata"]["name"] for m in manifests if m["kind"] == "Deployment"}


def read_settings(manifests):
    (coordinator,) = (m for m in manifests if (m["kind"], m["metadata"]["name"]) == ("Deployment", "coordinator"))
    return Settings.from_environment(read_env(coordinator))


def list_outside_writes(manifests):
    """Return the writes that any binding grants outside the operator's namespace, except to its own resources."""
    roles = {(m["kind"], m["metadata"]["name"]): m["rules"] for m in manifests if m["kind"].endswith("Role")}
    bindings = [m for m in manifests if m["kind"].endswith("RoleBinding")]
    return {
        (group, resource, verb)
        for binding in bindings
        if binding["metadata"].get("namespace") != NAMESPACE
        for group, resource, verb in expand(roles[binding["roleRef"]["kind"], binding["roleRef"]["name"]] or [])
        if verb not in ("get", "list", "watch") and group != "incidentcommander.io"
    }


async def test_observe_detects_and_forecasts_but_cannot_write_to_workloads(tmp_path):
    _, manifests = await render_preset(Preset.OBSERVE, tmp_path)
    assert list_deployments(manifests) >= {"detector", "scanner"}
    written = {resource for _, resource, _ in list_outside_writes(manifests)}
    assert written == {"events", "tokenreviews", "subjectaccessreviews"}


@pytest.mark.parametrize("preset", [Preset.APPROVE, Preset.AUTO])
async def test_the_permissions_are_those_of_the_presets_actions(preset, tmp_path):
    _, manifests = await render_preset(preset, tmp_path)
    (role,) = (m for m in manifests if m["metadata"]["name"] == "incident-commander-actions")
    assert expand(role["rules"]) == expand(rule for action in DEFAULT_ACTIONS for rule in NEEDS[action])
    assert expand(role["rules"]) <= list_outside_writes(manifests)


def test_a_bare_chart_detects_and_changes_no_node_or_volume(rendered):
    assert list_deployments(rendered) & {"detector", "scanner"} == {"detector"}
    written = {resource for _, resource, _ in list_outside_writes(rendered)}
    assert "deployments" in written
    assert not written & {"nodes", "persistentvolumeclaims"}
    settings, defaults = read_settings(rendered), Settings.from_environment({})
    assert settings.preset is defaults.preset is Preset.AUTO
    assert settings.disabled_actions == defaults.disabled_actions
    assert settings.revert_objects is defaults.revert_objects is True


@pytest.mark.parametrize(
    ("objects", "running", "missing"),
    [(PROMETHEUS, {"detector", "scanner"}, "no silences"), (ALERTMANAGER, {"detector"}, "no release analysis")],
)
async def test_doctor_reports_what_the_cluster_cannot_support(objects, running, missing, tmp_path):
    setup, manifests = await render_preset(None, tmp_path, objects)
    assert list_deployments(manifests) & {"detector", "scanner"} == running
    assert any(missing in finding.message for finding in setup.findings)


@pytest.mark.parametrize("preset", Preset)
async def test_doctor_adds_only_the_preset_to_what_it_found(preset, tmp_path):
    setup, manifests = await render_preset(preset, tmp_path)
    assert setup.values == (await discover([*PROMETHEUS, *ALERTMANAGER])).values | {"preset": preset}
    assert read_settings(manifests).preset is preset


@pytest.mark.parametrize(
    "setting",
    [
        "gitOps.repositories[0]={url: 'https://github.com/a/b', provider: GitHub, namespaces: [shop], credentials: a}",
        "customResourceFields={clusters.postgresql.cnpg.io: {fields: [/spec/instances]}}",
    ],
)
def test_observe_rejects_a_value_that_grants_writes(setting):
    path, _, value = setting.partition("=")
    with pytest.raises(HelmError, match=r"grants write permissions, which the preset observe forbids"):
        template("--set=preset=observe,actions.SetField=true", f"--set-json={path}={json.dumps(yaml.safe_load(value))}")


@pytest.mark.apiserver
def test_approve_admits_no_policy_in_mode_auto(control_plane_assets):
    path = kinds.REMEDIATION_POLICY.path()

    def explain_denial(method, path, body, content_type="application/json"):
        try:
            plane.request(method, f"{path}?dryRun=All", body, content_type)
        except ApiError as error:
            return str(error)
        return ""

    with ControlPlane(control_plane_assets) as plane:
        install(plane)
        automatic = build_policy(Preset.AUTO, "automatic", ["shop"])
        assert explain_denial("POST", path, automatic) == ""
        apply_manifests(plane, render_opt_ins("preset=approve"))
        wait("the policy is not enforced", lambda: "preset=auto" in explain_denial("POST", path, automatic))
        plane.request("POST", path, build_policy(Preset.APPROVE, "asking", ["shop"]))
        assert "preset=auto" in explain_denial("PATCH", f"{path}/asking", {"spec": {"mode": "Auto"}}, MERGE_PATCH)


def test_the_trial_installs_the_preset():
    text = template("--set=prometheus.url=http://prometheus:9090", *(f"--set={s}" for s in list_settings()))
    assert list_deployments(filter(None, yaml.load_all(text, yaml.CSafeLoader))) >= {"detector", "scanner", "console"}


@pytest.mark.parametrize("preset", Preset)
async def test_doctor_asks_for_a_destination_if_the_preset_sends_requests_for_approval(preset):
    setup = await discover([*PROMETHEUS, *ALERTMANAGER], preset=preset)
    is_advised = any("notifications.destinations" in finding.advice for finding in setup.findings)
    assert is_advised is (preset is not Preset.OBSERVE)
