"""Loading of users' manifests."""

import json
from pathlib import Path

import pytest
import yaml

from incident_rehearsal._campaign.inputs import manifests
from incident_rehearsal._campaign.inputs.loading import load_inputs
from incident_rehearsal._campaign.inputs.manifests import InputError, format_reference

SHOP = Path(__file__).parent / "data" / "shop.yaml"
DEPLOYMENT = """\
apiVersion: apps/v1
kind: Deployment
metadata: {name: web}
spec:
  replicas: 2
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec:
      containers:
        - name: web
          image: web:1
"""
POLICY = """\
apiVersion: incidentcommander.io/v1alpha1
kind: RemediationPolicy
metadata: {name: shop}
spec:
  mode: Auto
  actions: [RollbackRollout]
"""
RUNBOOK = """\
apiVersion: incidentcommander.io/v1alpha1
kind: Runbook
metadata: {name: restart}
spec:
  description: Restart.
  match: {causes: [MemoryLeak]}
  steps:
    - name: restart
      action: RestartRollout
"""
BUDGET = DEPLOYMENT + "---\napiVersion: policy/v1\nkind: PodDisruptionBudget\nmetadata: {name: web}\nspec:\n"
ALIAS_BOMB = "a0: &a0 [x]\n" + "".join(f"a{n + 1}: &a{n + 1} [{f'*a{n},' * 10}]\n" for n in range(9))


@pytest.fixture
def write(tmp_path):
    def write_file(text, name="in.yaml", encoding="utf-8"):
        path = tmp_path / name
        path.parent.mkdir(exist_ok=True)
        path.write_bytes(text.encode(encoding))
        return path

    return write_file


def test_rendered_chart_is_completed_and_differences_are_listed():
    loaded = load_inputs(workloads=SHOP, namespace="shop")
    objects = {format_reference(obj): obj for obj in loaded.inputs.workloads}
    pod = objects["Deployment shop/web"]["spec"]["template"]["spec"]
    assert "nodeSelector" not in pod
    assert pod["containers"][0]["resources"] == {"limits": {"cpu": "0.5", "memory": "48Mi"}}
    assert list(objects["Secret shop/external"]["data"]) == ["token"]
    assert loaded.not_simulated["Unsupported kinds are skipped"] == ["Ingress web"]
    assert loaded.not_simulated["Pod field nodeSelector is ignored"] == ["Deployment shop/web"]
    assert loaded.not_simulated["Absent objects are replaced by placeholders"] == [
        "Namespace shop",
        "PersistentVolumeClaim shop/uploads",
        "Secret shop/external",
        "ServiceAccount shop/web",
        "StorageClass simulated",
    ]


def test_secrets_are_removed_and_addresses_remain(write):
    loaded = repr(load_inputs(workloads=SHOP))
    assert "tangerine" not in loaded
    assert "db:5432" in loaded
    without_secret = SHOP.read_text().replace("licence: tangerine", "")
    assert "tangerine-" not in repr(load_inputs(workloads=write(without_secret)))


@pytest.mark.parametrize("encoding", ["utf-8-sig", "utf-16", "utf-16-be"])
def test_windows_files(write, encoding):
    path = write(SHOP.read_text().replace("\n", "\r\n"), encoding=encoding)
    assert load_inputs(workloads=path) == load_inputs(workloads=SHOP)


def test_exports_and_bundles_equal_the_original_manifest(write):
    expected = load_inputs(workloads=write(DEPLOYMENT)).inputs
    live = yaml.safe_load(DEPLOYMENT) | {"status": {"message": "\U0001f680"}}
    live["metadata"] |= {"uid": "1", "resourceVersion": "7", "finalizers": ["example.com/hold"]}
    pod = {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "web-1", "ownerReferences": [{"uid": "2"}]}}
    listing = {"apiVersion": "v1", "kind": "List", "items": [live, pod]}
    untyped = {"items": [{key: live[key] for key in ("metadata", "spec")}]}
    write("{}", "bundle/bundle.json")
    write("not: [parsed", "bundle/alerts.json")
    for path in (
        write(yaml.safe_dump(listing)),
        write(json.dumps(listing, indent="\t"), "list.json"),
        write(json.dumps(untyped | {"apiVersion": "apps/v1", "kind": "DeploymentList"}), "raw.json"),
        write(json.dumps(untyped), "bundle/objects/deployments.apps.json").parents[1],
    ):
        assert load_inputs(workloads=path).inputs == expected


@pytest.mark.parametrize("value", ["0", "2", "50%", "null"])
def test_valid_pod_counts_are_accepted(write, value):
    assert load_inputs(workloads=write(f"{BUDGET}  minAvailable: {value}")).inputs.workloads


def test_one_file_serves_all_options(write):
    path = write(f"{POLICY}---\n{RUNBOOK}---\n{DEPLOYMENT}")
    loaded = load_inputs(policies=path, runbooks=path, workloads=path, opt_in=True)
    assert [entry.metadata.name for entry in (*loaded.inputs.policies, *loaded.inputs.runbooks)] == ["shop", "restart"]
    assert list(loaded.not_simulated.values()) == [["Namespace default"]]
    assert not loaded.warnings


@pytest.mark.parametrize(
    ("option", "text", "message"),
    [
        ("workloads", "", ": no apps/v1 Deployment"),
        ("workloads", "a: b\n\tc: d", ":2: invalid YAML"),
        ("workloads", "a: b\nc: {{ .Values.name }}", ":2: invalid YAML"),
        ("workloads", "a: !hunter2 b", ":1: unsupported YAML tag"),
        ("workloads", "a: &a [*a]", ":1: an alias"),
        ("workloads", ALIAS_BOMB, ":7: the input has more than"),
        ("workloads", "[" * 100 + "]" * 100, ":1: nested more than"),
        ("workloads", "{kind: Service, spec: {}}", ":1: the object has no apiVersion"),
        ("workloads", "{apiVersion: v1, kind: Secret, metadata: {name: a}, data: [hunter2]}", ":1: Secret a: data"),
        ("workloads", DEPLOYMENT * 2, ":14: kind is set twice"),
        ("workloads", f"{DEPLOYMENT}---\n{DEPLOYMENT}  paused: true", ":14: .* already defined at .*:1$"),
        ("workloads", DEPLOYMENT.replace("2", "two"), ":5: Deployment web: spec.replicas"),
        ("workloads", DEPLOYMENT.replace("2", "9999"), ":5: .* more than 500 pods"),
        ("workloads", DEPLOYMENT + "          env: hunter2", r":13: .*containers\[0\].env"),
        ("workloads", DEPLOYMENT + "          resources: {limits: {cpu: lots}}", ":13: .*quantities"),
        ("workloads", DEPLOYMENT.replace("{name: web}", "{name: web, namespace: $NS}"), ":1: .*valid Namespace"),
        ("workloads", BUDGET + "  minAvailable: ${MIN}", ":18: .*minAvailable: must be"),
        ("workloads", BUDGET + "  maxUnavailable: -1", ":18: .*maxUnavailable: must be"),
        ("workloads", DEPLOYMENT + "  strategy: {rollingUpdate: {maxSurge: 12.5%}}", ":13: .*maxSurge: must be"),
        ("policies", DEPLOYMENT, ": no RemediationPolicy"),
        ("policies", POLICY.replace("Auto", "auto"), ":5: .*supported values"),
        ("policies", POLICY.replace("RollbackRollout", ""), ":5: .*empty spec.actions"),
        ("policies", POLICY + "  limits:\n    maxReplica: 3", ":8: .*expected maxReplicas"),
        ("policies", POLICY + "  limits:\n    maxMemory: 4GB", ":8: .*maxMemory"),
        ("policies", f"{POLICY}---\n{POLICY}", ":8: .*already defined"),
        ("runbooks", RUNBOOK.replace("RestartRollout", "Reboot"), r":9: .*steps\[0\].action"),
        ("runbooks", RUNBOOK + "      parameters: {colour: red}", ":10: .*colour"),
    ],
    ids=lambda value: value[-24:],
)
def test_errors_name_the_file_and_line(write, option, text, message):
    with pytest.raises(InputError, match=f"in.yaml{message}") as caught:
        load_inputs(**{option: write(text)})
    assert "hunter2" not in str(caught.value)


def test_unrendered_and_oversized_input_is_refused(write, monkeypatch):
    with pytest.raises(InputError, match="not rendered"):
        load_inputs(workloads=write("name: shop", "chart/Chart.yaml").parent)
    monkeypatch.setattr(manifests, "MAX_INPUT_MIB", 1)
    with pytest.raises(InputError, match="larger than 1 MiB"):
        load_inputs(workloads=write("#" * (2**20 + 1)))


@pytest.mark.parametrize(
    ("policy", "options", "hint"),
    [
        (POLICY, {"workloads": SHOP}, "No workload is opted in"),
        (POLICY + "  match: {namespaces: [shop]}", {"workloads": SHOP, "opt_in": True}, "No policy matches 1 of 1"),
        (POLICY + "  match: {selector: {matchLabels: {team: a}}}", {}, "Pass --workloads"),
        (POLICY.replace("Auto", "Observe"), {}, "mode is Observe"),
    ],
)
def test_setups_without_remediation_get_a_warning(write, policy, options, hint):
    (warning,) = load_inputs(policies=write(policy), **options).warnings
    assert hint in warning


def test_helm_hooks_and_other_documents_are_skipped(write):
    hook = "---\n{apiVersion: v1, kind: ServiceAccount, metadata: {name: setup, annotations: {helm.sh/hook: %s}}}\n"
    path = write(f"Pulled: example/shop:1\n---\n{DEPLOYMENT}{hook % 'pre-install'}{hook % 'pre-delete'}")
    skipped = load_inputs(workloads=path).not_simulated
    assert skipped["Helm hooks are skipped"] == ["ServiceAccount setup"] * 2
    assert skipped["Documents that are not Kubernetes objects are skipped"] == [f"{path}:1"]


def test_zero_probe_period_gets_the_default(write):
    path = write(DEPLOYMENT + "          readinessProbe: {grpc: {port: 1}, periodSeconds: 0}")
    assert "periodSeconds" not in repr(load_inputs(workloads=path).inputs)


def test_cron_job_with_an_unsupported_schedule_is_skipped(write):
    job = "{apiVersion: batch/v1, kind: CronJob, metadata: {name: sync}, spec: {schedule: '@every 90s'}}"
    assert ["CronJob sync"] in load_inputs(workloads=write(f"{DEPLOYMENT}---\n{job}")).not_simulated.values()


def test_skipped_workloads_get_a_warning(write):
    others = [
        f"{{apiVersion: example.com/v1, kind: {kind}, metadata: {{name: main}}, spec: {spec}}}"
        for kind, spec in (
            ("Prometheus", "{replicas: 2}"),
            ("Kafka", "{kafka: {replicas: 3}}"),
            ("Rule", "{groups: []}"),
        )
    ]
    warnings = load_inputs(workloads=write("\n---\n".join([DEPLOYMENT, *others]))).warnings
    assert warnings[-1].endswith("not simulated: Kafka main, Prometheus main.")
