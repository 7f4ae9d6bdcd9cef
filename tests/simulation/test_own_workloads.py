"""Rehearsal results for a team's own policies and manifests."""

import asyncio

import pytest
import yaml

from incident_commander.api.policy import Mode
from incident_rehearsal._campaign.generate import generate_trial
from incident_rehearsal._campaign.inputs.baseline import UNHEALTHY, exclude_unhealthy
from incident_rehearsal._campaign.inputs.loading import load_inputs
from incident_rehearsal._campaign.model import Inputs, Verdict
from incident_rehearsal._campaign.run import run_trial
from incident_rehearsal._simulator.system import build_policy
from tests.simulation.test_fault_families import compose
from tests.unit.cli.doctor.test_preview import FLUX, deploy, preview, workload
from tests.unit.rehearsal.campaign.test_inputs import DEPLOYMENT, POLICY

PROBED = DEPLOYMENT.replace("replicas: 2", "replicas: 3") + "          readinessProbe: {httpGet: {port: 80}}"
TRACKED = DEPLOYMENT.replace("{name: web}", "{name: web, labels: {kustomize.toolkit.fluxcd.io/name: apps}}")


@pytest.fixture
def load(tmp_path):
    def load(*documents):
        path = tmp_path / "inputs.yaml"
        path.write_text("\n---\n".join(documents))
        return load_inputs(policies=path, workloads=path, opt_in=True)

    return load


@pytest.mark.parametrize(("mode", "pauses"), [("PullRequest", []), ("Mitigate", ["paused", "resumed"])])
def test_pull_requests_are_merged_and_traced(load, mode, pauses):
    inputs = load(f"{POLICY}  gitOps: {mode}", TRACKED).inputs
    result = run_trial(compose("missing-image", inputs=inputs), inputs, trace=True)
    assert (result.fixable, result.verdict, result.violations) == (True, Verdict.RESTORED, ())
    events = [line.split()[-1] for line in result.trace if " git: " in line]
    assert events == [*pauses[:1], "open", "merged", *pauses[1:]]


def test_a_fix_that_was_allowed_but_not_required_restores_the_workload(load):
    inputs = load(POLICY.replace("RollbackRollout", "DeletePod"), PROBED).inputs
    result = run_trial(compose("hung-pod", "overwritten-tag", inputs=inputs), inputs)
    assert (result.fixable, result.verdict) == (False, Verdict.RESTORED)


def test_an_outage_that_another_runbook_fixed_has_no_blocked_fix():
    inputs = Inputs(policies=(build_policy(Mode.AUTO, actions=["DeletePod"]),))
    result = run_trial(compose("hung-pod", inputs=inputs), inputs)
    assert (result.actions, result.blocks) == (("DeletePod",), ())


@pytest.mark.parametrize(("policy", "gets_stuck"), [("OrderedReady", True), ("Parallel", False)])
def test_only_an_ordered_statefulset_gets_a_stuck_rollback(load, policy, gets_stuck):
    inputs = load(POLICY, DEPLOYMENT.replace("Deployment", "StatefulSet") + f"  podManagementPolicy: {policy}").inputs
    families = {fault.family for seed in range(100) for fault in generate_trial(seed, inputs).faults}
    assert ("stuck-statefulset-rollback" in families) == gets_stuck


@pytest.mark.parametrize(("probe", "is_unhealthy"), [("readinessProbe", True), ("livenessProbe", False)])
def test_a_probe_of_an_undeclared_port_has_no_result(load, probe, is_unhealthy):
    loaded = exclude_unhealthy(load(POLICY, DEPLOYMENT + f"          {probe}: {{tcpSocket: {{port: admin}}}}"))
    assert (UNHEALTHY in loaded.not_simulated) == is_unhealthy


def test_detection_that_another_policy_disables_gets_a_warning(load):
    watching = POLICY.replace("shop", "watching")
    assert not load(watching, DEPLOYMENT).warnings
    (warning,) = load(watching, POLICY + "  detection: Alerts", DEPLOYMENT).warnings
    assert "detection: Alerts" in warning


def test_a_mutable_tag_decides_instead_of_the_expired_approval(load):
    inputs = load(POLICY, DEPLOYMENT.replace("web:1", "web:latest") + "  strategy: {type: Recreate}").inputs
    result = run_trial(compose("missing-image", inputs=inputs), inputs)
    (block,) = (block for block in result.blocks if block.deciding)
    assert (block.reason, block.field) == ("MutableImage", "")
    assert "pin a digest" in block.message


@pytest.mark.parametrize(("is_owned", "field"), [(True, ""), (False, "spec.gitOps")])
def test_doctor_and_rehearse_give_the_same_advice_for_a_managed_workload(load, is_owned, field):
    web = workload(labels=FLUX)  # Operators copy the labels of their custom resource.
    owner = {"apiVersion": "monitoring.coreos.com/v1", "kind": "Prometheus", "name": "k8s", "uid": "1"}
    web["metadata"]["ownerReferences"] = [owner | {"controller": True}] if is_owned else []
    inputs = load(POLICY + "  gitOps: Propose", yaml.safe_dump(web)).inputs
    result = run_trial(compose("missing-image", inputs=inputs), inputs)
    assert (result.fixable, result.verdict, result.violations) == (False, Verdict.UNTOUCHED, ())
    (block,) = (block for block in result.blocks if block.deciding)
    (blocker,) = asyncio.run(preview(deploy(web, gitOps="Propose"))).workloads[0].outages["badRelease"].blockers
    assert ("Argo CD or Flux" not in blocker.advice) == ("Prometheus k8s" in blocker.message) == is_owned
    assert (block.reason, block.field) == (blocker.reason, field)
    assert block.message == f"{blocker.message} → {blocker.advice}"
