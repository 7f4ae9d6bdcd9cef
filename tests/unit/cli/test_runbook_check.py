"""``runbook check``."""

import copy
import json

import pytest

from tests.unit.cli.stage import Stage, words
from tests.unit.fixes.planning.symptom_fix import MANIFESTS, QUERY, build_incident


@pytest.fixture
def check(tmp_path):
    def run(*options, text=MANIFESTS, encoding="utf-8", stage=None):
        (tmp_path / "fix.yaml").write_text(text, encoding=encoding)
        return (stage or Stage()).run("runbook", "check", str(tmp_path / "fix.yaml"), *options)

    return run


@pytest.mark.parametrize("encoding", ["utf-8", "utf-8-sig", "utf-16"])
def test_valid_files_need_no_cluster(check, encoding):
    ran = check("--context", "nowhere", encoding=encoding)
    assert (ran.code, ran.out.partition("@")[0]) == (0, "valid end-sessions")


@pytest.mark.parametrize(
    ("old", "new", "expected"),
    [
        (
            "action: RunJob",
            "action: DrainNode",
            "spec.steps[0].action: this DrainNode step needs a diagnosed",
        ),
        ("template: end-idle, ", "", "spec.steps[0].action"),
        ("    alerts: [IdleSessions]\n", "", "spec.match.alerts: name the alert"),
        ("alerts: [IdleSessions]", "alerts: [Other]", "spec.match.alerts: list only"),
        ('db="', 'db=~"', "promql[0].query: a query can refer only"),
        ('db="', 'db="\\', "promql[0].query: a query can refer only"),
        (QUERY, "up + ${alert.labels.db}", "promql[0].query: a query can refer only"),
        (QUERY, "vector(9)", "reads no metric"),
        (QUERY, "idle_sessions > 5", "move it to the fields"),
        ("windowSeconds", "window", "spec.verification.window: unknown field"),
        ("windowSeconds: 90", "windowSeconds: 20", "spec.verification.windowSeconds"),
        ('DB: "${alert.labels.db}"', 'DB: "a b"', "parameters.DB: must match"),
        ('DB: "${alert.labels.db}"', 'DB: "${facts.pod}"', "without spec.match.causes"),
        ("DB:", "DATABASE:", "parameters.DB: is required"),
        ("  match:", "  defaultTarget: StatefulSet/web\n  match:", "spec.defaultTarget: CronJob end-idle is offered"),
        ("restartPolicy: Never", "", "restartPolicy: set it to Never"),
        ("restartPolicy: Never", "restartPolicy: Always", "restartPolicy: set it to Never"),
        ('image: "fix:1", ', "", "containers[0].image: Required"),
        ("name: fix, ", "", "containers[0].name: Field required"),
        ("name: fix,", "name: Fix_it,", "containers[0].name: use"),
        ("[end-idle]", "end-idle", "containers[0].command: Input should be a valid list"),
        ("command:", "comand:", "containers[0].comand: unknown field"),
        ("command:", "env: [{name: N, value: 1}], command:", "env[0].value: Input should be a valid string"),
        ("command:", "resources: {limits: {memory: 1GB}}, command:", "limits.memory"),
        ("command:", "volumeMounts: [{name: sql, mountPath: /a}], command:", "add a volume named 'sql'"),
        ("containers:", "initContainers: [{name: a}]\n          containers:", "initContainers[0].image"),
        ("0 0 1 1 *", "never", "spec.schedule"),
        ("batch/v1", "batch/v1beta1", "apiVersion: must be batch/v1"),
        ("  match:", "\tmatch:", "line 6, column 1: a tab"),
        (QUERY, "{{ .Values.query }}", "render the template"),
        ("offer: |", "offer:", "as text"),
        ('threshold: "5"', "threshold: 5", "put it in quotes"),
        ("suspend: true", "suspend: false", "spec.suspend"),
        ("runbook: end-sessions", "runbook: other", "offered to Runbook other"),
        ("kind: Runbook", "kind: [", "invalid YAML"),
        ("kind: Runbook", "kind: Other", "found no object of kind Runbook"),
    ],
)
def test_errors_name_the_file_and_field(check, old, new, expected):
    ran = check("-o", "json", text=MANIFESTS.replace(old, new, 1))
    assert ran.code == 1
    assert any("fix.yaml: " in error and expected in error for error in json.loads(ran.out)["errors"]), ran.out


@pytest.mark.parametrize(
    ("old", "new", "expected"),
    [
        ("sum(", "summ(", "unknown function with name 'summ'"),
        (QUERY, "rate(idle_total)", "expected type matrix"),
        (QUERY, 'idle{db=~"("}', "illegal regex"),
        (QUERY, "(idle[1m])", "range vector"),
        (QUERY, 'idle{db="{{ $labels.db }}"}', "${alert.labels.NAME}"),
        (QUERY, 'idle{db=~"$db"}', "${alert.labels.NAME}"),
        (QUERY, 'idle{code="5.."}', "use =~"),
        (QUERY, "rate(idle_total[30m])", "windowSeconds to 1830"),
        (QUERY, "max_over_time(rate(idle_total[1m])[1m:])", "windowSeconds to 150"),
        (QUERY, "idle offset 10m", "windowSeconds to 630"),
        ("90}", '90, promql: [{name: b, query: summ(up), operator: ">", threshold: "0"}]}', "verification.promql[0]"),
        ('DB: "${alert.labels.db}"', 'DB: "{{ $labels.db }}"', "parameters.DB: "),
    ],
)
def test_a_likely_mistake_is_a_warning(check, old, new, expected):
    ran = check("-o", "json", text=MANIFESTS.partition("---")[0].replace(old, new, 1))
    assert ran.code == 0, ran
    (warning,) = json.loads(ran.out)["warnings"]
    assert expected in warning


@pytest.mark.parametrize(
    "query",
    [
        QUERY,
        'sum(rate({"app.idle", db=~"a$|b.*"}[1m]))',
        'label_replace(idle, "a", "${x}", "b", "(?P<x>.*)")',
        "idle / idle offset 1d",
    ],
)
def test_a_sound_query_has_no_warning(check, query):
    ran = check(text=MANIFESTS.replace(QUERY, query))
    assert (ran.code, "WARN" in ran.out) == (0, False), ran


def test_a_stored_incident_is_planned_without_writing(check):
    stage = Stage.of(build_incident("orders"))
    before = copy.deepcopy(stage.cluster.objects)
    ran = check("--incident", "idle", stage=stage)
    assert (ran.code, stage.cluster.objects) == (0, before), ran
    assert 'sum(idle_sessions{db="orders",namespace="shop"}) > 5' in words(ran.out)
    assert "assumed that IdleSessions is firing" in words(ran.out)


@pytest.mark.parametrize(
    ("incident", "reason"),
    [(build_incident("a;b"), "BadParameter"), (build_incident("orders", alertname="Other"), "NoMatch")],
)
def test_the_reason_for_no_plan_is_shown(check, incident, reason):
    ran = check("--incident", "idle", stage=Stage.of(incident))
    assert ran.code == 1
    assert f"No plan ({reason})" in ran.out


@pytest.mark.parametrize("is_exported", [False, True])
def test_a_bundle_is_planned_offline(check, tmp_path, is_exported):
    incident, bundle = build_incident("orders").to_json(), tmp_path / "bundle"
    (bundle / "objects").mkdir(parents=True)
    deployments = [obj for obj in Stage.of().cluster.objects.values() if obj["kind"] == "Deployment"]
    for name, content in {
        "bundle.json": {"version": 1, "capturedAt": "2026-01-01T00:05:00Z", "namespaces": ["shop"]},
        "objects/deployments.apps.json": {"kind": "List", "items": deployments},
        "alerts.json": [] if is_exported else [incident["spec"]["alerts"][0] | {"status": {"state": "active"}}],
        "../incident.json": incident,
    }.items():
        (bundle / name).write_text(json.dumps(content))
    options = ["--incident", str(tmp_path / "incident.json")] if is_exported else []
    ran = check("--bundle", str(bundle), "--context", "nowhere", "-o", "json", *options)
    assert ran.code == 0, ran
    assert json.loads(ran.out)["runbooks"][0]["plan"]["steps"][0]["parameters"]["DB"] == "orders"


FIELD_MANIFESTS = (
    MANIFESTS.partition("      action:")[0]
    + """      action: SetField
      resource: {apiVersion: postgresql.cnpg.io/v1, kind: Cluster, name: db}
      parameters: {field: /spec/instances, type: Integer, value: "4"}
---
apiVersion: postgresql.cnpg.io/v1
kind: Cluster
metadata:
  name: db
  annotations:
    incidentcommander.io/offer: |
      runbook: end-sessions
      alerts: [IdleSessions]
      parameters: {/spec/instances: {minimum: 3, maximum: 5}}
spec: {instances: 3}
"""
)


def test_a_field_change_is_planned(check):
    ran = check("--incident", "idle", text=FIELD_MANIFESTS, stage=Stage.of(build_incident("orders")))
    assert (ran.code, "3 → 4" in words(ran.out)) == (0, True), ran


@pytest.mark.parametrize(
    ("old", "new", "code", "expected"),
    [
        ('"4"', '"6"', 1, "from 3 to 5"),
        ('"4"', '"${alert.labels.count}"', 0, "valid"),
        ("runbook: end-sessions", "runbook: other", 1, "is not offered to Runbook end-sessions"),
        ("[IdleSessions]", "[Other]", 1, "spec.match.alerts"),
        ("minimum", "min", 1, "offer].parameters./spec/instances.min"),
        ("field: /spec/instances, ", "", 1, "spec.steps[0]"),
        ("name: db}", "name: other}", 0, "Cluster other was not checked"),
    ],
)
def test_the_offer_of_a_custom_resource_is_validated(check, old, new, code, expected):
    ran = check(text=FIELD_MANIFESTS.replace(old, new, 1))
    assert (ran.code, expected in words(ran.out)) == (code, True), ran
