"""The chart accepts each preset's values, and grants the permissions that the preset's policy needs."""

from itertools import product

import pytest
import yaml

from charts.helm import CHART, NAMESPACE, HelmError, template
from e2e.trial.installation import list_settings
from incident_commander._cli.doctor.setup import format_values
from incident_commander.api.presets import Preset, build_policy
from incident_commander.settings import Settings
from tests.chart.test_doctor_values import render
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
    setup, manifests = await render_preset(Preset.OBSERVE, tmp_path)
    assert list_deployments(manifests) >= {"detector", "scanner"}
    assert setup.values["detector"] == {"enabled": True, "releaseAnalysis": True, "changeAnalysis": True}
    written = {resource for _, resource, _ in list_outside_writes(manifests)}
    assert written == {"events", "tokenreviews", "subjectaccessreviews"}


@pytest.mark.parametrize("preset", [Preset.APPROVE, Preset.AUTO])
async def test_the_permissions_are_those_of_the_policies_actions(preset, tmp_path):
    setup, manifests = await render_preset(preset, tmp_path)
    own, widest = (build_policy(p, "shop", ["shop"])["spec"]["actions"] for p in (preset, Preset.APPROVE))
    (role,) = (m for m in manifests if m["metadata"]["name"] == "incident-commander-actions")
    assert expand(role["rules"]) == expand(rule for action in widest for rule in NEEDS[action])
    assert expand(rule for action in own for rule in NEEDS[action]) <= list_outside_writes(manifests)
    assert setup.values["actions"].keys() == NEEDS.keys()
    assert all(setup.values["actions"][action] for action in own)


@pytest.mark.parametrize(("objects", "running"), [([], set()), (PROMETHEUS, {"scanner"}), (ALERTMANAGER, {"detector"})])
async def test_what_the_cluster_cannot_support_stays_off_with_a_warning(objects, running, tmp_path):
    setup, manifests = await render_preset(Preset.APPROVE, tmp_path, objects)
    assert list_deployments(manifests) & {"detector", "scanner"} == running
    assert any("detector.releaseAnalysis" in finding.message for finding in setup.findings)
    assert "Off, because it needs" in format_values(setup)


async def test_only_a_preset_adds_comments_and_it_keeps_the_discovered_values():
    plain, preset = [await discover([*PROMETHEUS, *ALERTMANAGER], preset=p) for p in (None, Preset.AUTO)]
    assert "#" not in format_values(plain)
    assert format_values(preset).startswith(format_values(plain))
    assert yaml.safe_load(format_values(preset)) == preset.values
    assert "  # Forecast what will run out, in all namespaces.\n  enabled: true\n" in format_values(preset)


async def test_the_coordinator_knows_the_switches_that_it_reports(tmp_path):
    _, manifests = await render_preset(Preset.OBSERVE, tmp_path)
    (pod,) = (m for m in manifests if (m["kind"], m["metadata"]["name"]) == ("Deployment", "coordinator"))
    (container,) = pod["spec"]["template"]["spec"]["containers"]
    settings = Settings.from_environment({env["name"]: env["value"] for env in container["env"] if "value" in env})
    assert (settings.executor_read_only, settings.detector_enabled) == (True, True)
    assert (settings.detector_release_analysis, settings.detector_change_analysis) == (True, True)


def test_read_only_rejects_a_value_that_grants_writes():
    with pytest.raises(HelmError, match=r"executor\.revertObjects grants write permissions"):
        template("--set=executor.readOnly=true,executor.revertObjects=true")


def test_the_trial_installs_the_preset():
    text = template("--set=prometheus.url=http://prometheus:9090", *(f"--set={s}" for s in list_settings()))
    assert list_deployments(filter(None, yaml.load_all(text, yaml.CSafeLoader))) >= {"detector", "scanner", "console"}


@pytest.mark.parametrize("preset", Preset)
async def test_doctor_asks_for_a_destination_if_the_preset_sends_requests_for_approval(preset):
    setup = await discover([*PROMETHEUS, *ALERTMANAGER], preset=preset)
    is_advised = any("notifications.destinations" in finding.advice for finding in setup.findings)
    assert is_advised is (preset is not Preset.OBSERVE)
