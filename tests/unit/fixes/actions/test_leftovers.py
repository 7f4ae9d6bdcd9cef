"""The fields that a deployment keeps after a write are named, with a command that is safe to paste."""

import json
import shlex
from types import SimpleNamespace

import pytest

from incident_commander._facts.redaction.trim import LAST_APPLIED
from incident_commander._fixes.actions.deployers.leftovers import append_leftovers, describe_leftovers
from incident_commander._fixes.actions.patch.merge import merge, merge_strategically
from incident_commander.api import kinds
from incident_commander.api.incident import StepOutcome

TIME = "2026-03-01T12:00:00Z"


def deploy(kind, manager="helm", operation="Update", **body):
    annotations = {"meta.helm.sh/release-name": "shop"} if manager == "helm" else {LAST_APPLIED: json.dumps(body)}
    owned = {"f:spec": {"f:selector": {}}}
    entry = {"manager": manager, "operation": operation, "time": TIME, "fieldsV1": owned}
    meta = {"name": "web", "namespace": "shop", "annotations": annotations, "managedFields": [entry]}
    return kind.body(metadata=meta, **body)


def template(**container):
    return {"template": {"spec": {"containers": [{"name": "web", "image": "web:1", **container}]}}}


def describe(kind, before, *reverted, **change):
    return describe_leftovers(kind, before, merge(before, change), reverted)


def read_command(note):
    return shlex.split(note.split("`")[1])


@pytest.mark.parametrize(
    ("manager", "operation", "is_named"),
    [("helm", "Update", True), ("kubectl-client-side-apply", "Update", True), ("helm", "Apply", False)],
)
def test_an_added_command_is_a_leftover_of_client_side_tools(manager, operation, is_named):
    before = deploy(kinds.DEPLOYMENT, manager, operation, spec=template())
    assert (
        "keeps containers[web].command" in describe(kinds.DEPLOYMENT, before, spec=template(command=["a"]))
    ) is is_named
    assert not describe(kinds.DEPLOYMENT, before, spec=template(image="web:2"))


def test_an_undeclared_replica_count_is_named_for_a_server_side_applier():
    before = deploy(kinds.DEPLOYMENT, operation="Apply", spec={"replicas": 1, **template()})
    assert "keeps spec.replicas" in describe(kinds.DEPLOYMENT, before, "/spec/replicas", spec={"replicas": 0})


def test_a_key_from_a_user_is_quoted():
    key = "it's `id`; $(id)\n"
    note = describe(kinds.CONFIG_MAP, deploy(kinds.CONFIG_MAP, data={"a": "1"}), data={key: "2"})
    *command, patch = shlex.split(note.rpartition("deploy: `")[2].removesuffix("`"))
    assert command == ["kubectl", "patch", "configmaps/web", "-n", "shop", "--type", "strategic", "-p"]
    assert json.loads(patch) == {"data": {key: None}}


def test_a_replaced_credential_is_not_shown():
    before = deploy(kinds.DEPLOYMENT, spec=template(env=[{"name": "DB_PASSWORD", "value": "tulip-orchard-42"}]))
    source = {"name": "DB_PASSWORD", "valueFrom": {"secretKeyRef": {"name": "db", "key": "pw"}}}
    note = describe(kinds.DEPLOYMENT, before, spec=template(env=[source]))
    assert "tulip" not in note
    assert "env[DB_PASSWORD].valueFrom" in note
    assert read_command(note)[:2] == ["kubectl", "edit"]


@pytest.mark.parametrize(
    ("spec", "command"),
    [
        ({}, "kubectl rollout undo deployments.apps/web -n shop --to-revision=7"),
        ({"minReadySeconds": 5}, "kubectl edit deployments.apps/web -n shop"),
        ({"revisionHistoryLimit": 0}, "kubectl edit deployments.apps/web -n shop"),
    ],
)
def test_a_withheld_value_is_restored_from_its_revision(spec, command):
    before = deploy(kinds.DEPLOYMENT, spec=template(env=[{"name": "URL", "value": "http://$(HOST):80"}]))
    before["metadata"]["annotations"]["deployment.kubernetes.io/revision"] = "7"
    env = [{"name": "PORT", "value": "81"}, {"name": "URL", "value": "http://$(HOST):$(PORT)"}]
    assert read_command(describe(kinds.DEPLOYMENT, before, spec=template(env=env) | spec)) == command.split()


A, B, C = ({"name": name, "value": "1"} for name in "ABC")


@pytest.mark.parametrize(
    ("old", "new", "may_fail"),
    [
        ({"env": [A]}, {"env": [B, A | {"value": "$(B)"}]}, False),
        ({"env": [A, B]}, {"env": [A, C]}, False),
        ({"args": ["serve"]}, {"command": ["sh"], "args": ["-c", "run"], "image": "web:2"}, False),
        ({"env": [A]}, {"env": [{"name": "A", "valueFrom": {"fieldRef": {"fieldPath": "metadata.name"}}}]}, True),
        ({"readinessProbe": {"grpc": {"port": 80}}}, {"readinessProbe": {"tcpSocket": {"port": 80}}}, True),
        ({"ports": [{"containerPort": 80}]}, {"ports": [{"containerPort": 81}]}, True),
    ],
)
def test_the_command_restores_the_state_before_the_fix(old, new, may_fail):
    note = describe(kinds.DEPLOYMENT, deploy(kinds.DEPLOYMENT, spec=template(**old)), spec=template(**new))
    patch = json.loads(read_command(note)[-1])
    assert merge_strategically({"spec": template(**new)}, patch, "/Deployment") == {"spec": template(**old)}
    assert ("may fail as invalid" in note) is may_fail
    assert "undoes the fix of this object and restarts its pods" in note


@pytest.mark.parametrize(
    ("kind", "operation", "old", "new"),
    [
        (kinds.SERVICE, "Update", {"ports": [{"port": 81}]}, {"ports": [{"port": 80}]}),
        (kinds.DEPLOYMENT, "Apply", {"replicas": 1}, {"replicas": 3}),
    ],
)
def test_a_warning_states_that_its_command_undoes_the_fix(kind, operation, old, new):
    note = describe(kind, deploy(kind, operation=operation, spec=old), spec=new)
    assert "Nothing is needed if your chart or manifest gets the fix" in note
    assert "undo" in note
    assert "restart" not in note


def test_a_patch_that_needs_a_withheld_value_is_left_to_an_editor():
    before = deploy(kinds.CONFIG_MAP, "kubectl-client-side-apply", data={"a": "1"})
    before["data"]["motd"] = "ask the tulip team"
    assert read_command(describe(kinds.CONFIG_MAP, before, data={"motd": "hi"}))[:2] == ["kubectl", "edit"]


def test_reverting_a_manual_edit_leaves_nothing():
    before = deploy(kinds.CONFIG_MAP, data={"a": "1"})
    assert describe(kinds.CONFIG_MAP, before, "/data/b", data={"b": "2"})
    edit = {"manager": "kubectl-edit", "operation": "Update", "time": "2026-03-02T12:00:00Z"}
    before["metadata"]["managedFields"].append(edit | {"fieldsV1": {"f:data": {"f:a": {}}}})
    assert not describe(kinds.CONFIG_MAP, before, "/data/b", data={"b": "2"})


def test_helm_3_keeps_every_change_of_a_custom_resource():
    note = describe(kinds.HTTP_ROUTE, deploy(kinds.HTTP_ROUTE, spec={"hostnames": ["a"]}), spec={"hostnames": ["b"]})
    assert read_command(note)[-3:] == ["merge", "-p", '{"spec":{"hostnames":["a"]}}']


def test_an_expanded_volume_must_be_declared():
    old, new = ({"resources": {"requests": {"storage": size}}} for size in ("1Gi", "2Gi"))
    claim = deploy(kinds.PERSISTENT_VOLUME_CLAIM, operation="Apply", spec=old)
    assert "at least 2Gi" in describe(kinds.PERSISTENT_VOLUME_CLAIM, claim, spec=new)


@pytest.mark.parametrize(("length", "ending"), [(700, "x`"), (900, "-o jsonpath='{..leftovers}'`")])
def test_a_status_message_never_truncates_a_command(length, ending):
    steps = [SimpleNamespace(outcome=StepOutcome.APPLIED, leftovers=f"`{'x' * length}`")]
    status = SimpleNamespace(execution=SimpleNamespace(attempts=[SimpleNamespace(steps=steps)]))
    incident = SimpleNamespace(status=status, metadata=SimpleNamespace(name="web", namespace="shop"))
    message = append_leftovers("verified " * 200, incident)
    assert len(message) <= 1024
    assert message.endswith(ending)
    assert append_leftovers(message, incident) == message
    steps[0].outcome = StepOutcome.UNDONE
    assert append_leftovers("undone", incident) == "undone"
