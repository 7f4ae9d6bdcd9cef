"""The chart value customResourceFields: its validation, and its RBAC and admission on a real API server."""

import contextlib
import json
from datetime import UTC, datetime

import pytest
import yaml

from charts.helm import HelmError, template
from incident_commander._adapters.kubernetes.cluster import KubernetesCluster
from incident_commander._facts.collect.situation import read_situation
from incident_commander._facts.snapshot.evidence import build_target_ref
from incident_commander._fixes.actions.action import Bounds
from incident_commander._fixes.actions.catalogue import CATALOGUE
from incident_commander._fixes.actions.send import send
from incident_commander._fixes.actions.write import build_undo_request
from incident_commander._processes.executor.record import _build_intent
from incident_commander._processes.executor.write import already_written, write
from incident_commander.api import kinds
from incident_commander.api.names import FIELD_MANAGER_EXECUTOR, OPERATOR_NAMESPACE
from incident_commander.api.plan import ActionName
from incident_commander.errors import ConfigurationError
from incident_commander.settings import PREFIX, Settings
from tests.chart.test_console import read_env
from tests.controlplane import ApiError, ControlPlane
from tests.functional.installed import APPLY_PATCH, MERGE_PATCH, Installed, install, wait
from tests.unit.core.consensus import council

CLUSTER = kinds.Kind("postgresql.cnpg.io", "v1", "clusters", "Cluster")
VARIABLE, OFFER = f"{PREFIX}CUSTOM_RESOURCE_FIELDS", "incidentcommander.io/offer"
LISTED = {
    CLUSTER.resource: {
        "fields": ["/spec/instances", "/spec/config/retention.ms", "/spec/tls/enabled", "/spec/storage"],
        "annotations": ["cnpg.io/fencedInstances"],
        "triggers": ["cnpg.io/reloadedAt"],
    },
    "kafkanodepools.kafka.strimzi.io": {"fields": ["/spec/replicas"]},
    "strimzipodsets.core.strimzi.io": {"triggers": ["strimzi.io/manual-rolling-update"]},
}
SPEC = {"instances": 3, "imageName": "pg:17", "config": {"ratio": 0.5}, "storage": {"size": "1Gi"}}


def render(listed, *options):
    text = template(
        "--set=runbooks.install=false,actions.SetField=true",
        f"--set-json=customResourceFields={json.dumps(listed)}",
        *options,
    )
    return [manifest for manifest in yaml.load_all(text, yaml.CSafeLoader) if manifest]


@pytest.mark.parametrize(
    ("resource", "lists", "named"),
    [
        *(
            (resource, {"fields": ["/spec/a"]}, "cannot be listed")
            for resource in (
                "deployments.apps",
                "roles.rbac.authorization.k8s.io",
                "runbooks.incidentcommander.io",
                "applications.argoproj.io",
                "*.cnpg.io",
            )
        ),
        (CLUSTER.resource, {"fields": ["spec.instances"]}, "spec.instances"),
        (CLUSTER.resource, {"fields": ["/metadata/name"]}, "/metadata/name"),
        (CLUSTER.resource, {"annotations": [OFFER]}, OFFER),
    ],
)
def test_chart_and_settings_reject_the_same_entries(resource, lists, named):
    with pytest.raises(HelmError, match=named):
        render({resource: lists})
    with pytest.raises(ConfigurationError, match=named):
        Settings.from_environment({VARIABLE: json.dumps({resource: lists})})


def test_nothing_is_granted_by_default_or_without_a_list(rendered):
    text = str([*rendered, *render({})])
    assert "set-field" not in text
    assert VARIABLE not in text


def test_the_executor_and_the_agents_get_the_list():
    deployments = [m for m in render(LISTED) if m["kind"] == "Deployment"]
    values = [read_env(m)[VARIABLE] for m in deployments if any(n in m["metadata"]["name"] for n in ("agent", "exec"))]
    assert [len(Settings.from_environment({VARIABLE: value}).custom_fields.entries) for value in values] == [8] * 7


def apply(cluster, name, annotations):
    body = CLUSTER.body(metadata={"name": name, "annotations": annotations}, spec=SPEC)
    return cluster.plane.request("PATCH", CLUSTER.path("default", name) + "?fieldManager=team", body, APPLY_PATCH)


def explain_denial(cluster, account, patch, name="db", query="?dryRun=All"):
    try:
        cluster.service_account(account).request("PATCH", CLUSTER.path("default", name) + query, patch, MERGE_PATCH)
    except ApiError as error:
        return str(error)
    return ""


@pytest.fixture(scope="module")
def cluster(control_plane_assets):
    schema = {"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": True}}
    definition = kinds.CUSTOM_RESOURCE_DEFINITION.body(
        metadata={"name": CLUSTER.resource},
        spec={
            "group": CLUSTER.group,
            "scope": "Namespaced",
            "names": {"kind": CLUSTER.kind, "plural": CLUSTER.plural},
            "versions": [{"name": "v1", "served": True, "storage": True, "schema": schema}],
        },
    )
    with ControlPlane(control_plane_assets) as plane, contextlib.closing(Installed(plane)) as installed:
        chosen = [manifest for manifest in render(LISTED) if "set-field" in manifest["metadata"]["name"]]
        applied = installed.kubectl("create", "-f", "-", stdin=yaml.dump_all([definition, *chosen]))
        assert applied.returncode == 0, applied.stderr
        install(plane)
        apply(installed, "db", {OFFER: "runbook: r"})
        apply(installed, "private", {})
        wait("the policy is not enforced", lambda: OFFER in explain_denial(installed, "executor", {}, "private"))
        yield installed


@pytest.mark.apiserver
@pytest.mark.parametrize("account", ["executor", "agent-verification"])
def test_admission_allows_only_listed_scalars_of_offered_resources(cluster, account):
    assert explain_denial(cluster, account, {"spec": {"instances": 4}}) == ""
    assert OFFER in explain_denial(cluster, account, {"spec": {"instances": 4}}, "private")
    for patch in (
        {"spec": {"instances": 4, "imageName": "pg:18"}},
        {"spec": {"imageName": None}},
        {"spec": {"config": {"other": "1"}}},
        {"spec": {"config": None}},
        {"spec": {"tls": {}}},
        {"spec": {"storage": {"size": "2Gi"}}},
        {"spec": {"storage": None}},
        {"spec": {"instances": [1]}},
        {"spec": None},
        {"status": {"phase": "Ready"}},
        {"metadata": {"labels": {"a": "b"}}},
        {"metadata": {"finalizers": ["example.com/a"]}},
        {"metadata": {"annotations": {"cnpg.io/hibernation": "on"}}},
        {"metadata": {"annotations": {OFFER: "runbook: other"}}},
        {"metadata": {"annotations": None}},
    ):
        assert "in the chart value customResourceFields" in explain_denial(cluster, account, patch), patch


@pytest.mark.apiserver
def test_only_the_executor_may_write(cluster):
    assert "dry-run" in explain_denial(cluster, "agent-verification", {"spec": {"instances": 4}}, query="")
    for account in ("coordinator", "agent-resolution"):
        assert cluster.service_account(account).may("get", CLUSTER.resource)
        assert not cluster.service_account(account).may("patch", CLUSTER.resource)
    may = cluster.service_account("executor").may
    assert not any(may(verb, CLUSTER.resource) for verb in ("create", "update", "delete"))
    assert not any(may("patch", f"{name}.{CLUSTER.group}") for name in ("poolers", "clusters/status", "clusters/scale"))


@pytest.mark.apiserver
@pytest.mark.parametrize(
    ("name", "parameters"),
    [
        ("scale", {"field": "/spec/instances", "type": "Integer", "value": "4"}),
        ("nested", {"field": "/spec/config/retention.ms", "value": "1000"}),
        ("fence", {"annotation": "cnpg.io/fencedInstances", "value": '["db-2"]'}),
        ("reload", {"trigger": "cnpg.io/reloadedAt", "type": "Timestamp"}),
    ],
)
async def test_the_executor_writes_recognises_and_undoes_a_step(cluster, name, parameters):
    before, now = apply(cluster, name, {OFFER: "runbook: r"}), datetime.now(UTC)
    client = await KubernetesCluster.connect(str(cluster.plane.kubeconfig_for(f"{OPERATOR_NAMESPACE}/executor")))
    try:
        situation = await read_situation(client, build_target_ref(before), with_custom=True)
        step = CATALOGUE[ActionName.SET_FIELD].plan(
            situation, parameters, bounds=Bounds(), issued_at=now, step_name="s"
        )
        assert (await write(client, step, situation.target, dry_run=False)).warning == ""
        assert (await already_written(client, step))["reason"] == "Applied"
        if not step.is_trigger:
            undo = build_undo_request(
                _build_intent(council.plan(steps=[step]), step, now), await client.get(CLUSTER, "default", name)
            )
            after = await send(client, undo, dry_run=False, field_manager=FIELD_MANAGER_EXECUTOR)
            assert (after["spec"], after["metadata"]["annotations"]) == (SPEC, before["metadata"]["annotations"])
    finally:
        await client.close()
