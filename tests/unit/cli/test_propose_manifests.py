"""``propose`` with a whole application's manifests, and with patches that a shell or an editor has altered."""

import hashlib
import json

import pytest
import yaml

from incident_commander._fixes.actions.withholding import protect_step
from incident_commander._processes.user_requests.fix_proposals import client
from incident_commander._processes.user_requests.fix_proposals.request import FixStep
from incident_commander._processes.user_requests.fix_proposals.tools import FixTools
from incident_commander.api import kinds
from incident_commander.errors import Forbidden
from tests.unit.cli.stage import words
from tests.unit.cli.test_propose import run
from tests.unit.fixes.actions.test_patch_object import patch as plan_patch
from tests.unit.processes.user_requests.fixes import FixCluster

APP = """
apiVersion: apps/v1
kind: Deployment
metadata: {name: api, annotations: null}
spec: {template: {spec: {hostNetwork: false, containers: [{name: api, image: "api:1"}]}}}
---
---
{apiVersion: v1, kind: ConfigMap, metadata: {name: api}, data: {mode: slow}}
---
{apiVersion: v1, kind: Secret, metadata: {name: api}, data: {key: b3Blbi1zZXNhbWU=}}
---
{apiVersion: v1, kind: ServiceAccount, metadata: {name: api}}
---
{apiVersion: rbac.authorization.k8s.io/v1, kind: Role, metadata: {name: api}, rules: [{verbs: [get, list]}]}
"""
CHANGED = APP.replace("api:1", "api:2").replace("slow", "fast")
SERVICES = "".join(
    f"---\n{{apiVersion: v1, kind: Service, metadata: {{name: s{n}}}, spec: {{ports: [{{port: 80}}]}}}}\n"
    for n in range(5)
)
SUBMIT = "-f - --reason release -y --no-wait"


@pytest.fixture(autouse=True)
def _poll_without_delay(monkeypatch):
    monkeypatch.setattr(client, "_PREVIEW_POLL_SECONDS", (0,))


def deploy(cluster, text):
    for obj in filter(None, yaml.safe_load_all(text)):
        obj["metadata"] |= {"namespace": "shop", "annotations": {"meta.helm.sh/release-name": "api"}}
        cluster.put(kinds.find_kind_by_name(obj["kind"]), obj)
    return cluster


def list_targets(cluster):
    return [[step["target"]["kind"] for step in fix["spec"]["steps"]] for fix in cluster.fixes]


def test_changed_objects_are_ordered_and_a_retry_follows_the_applied_fix():
    cluster = deploy(FixCluster(), APP)
    assert "unchanged objects skipped: 3" in words(run(cluster, SUBMIT, CHANGED).out)
    assert "already submitted" in run(deploy(cluster, CHANGED), SUBMIT, CHANGED).out
    assert list_targets(cluster) == [["ConfigMap", "Deployment"]]


@pytest.mark.parametrize(
    ("text", "code", "message"),
    [
        (APP, 9, "NothingToChange"),
        (APP.replace("data: {key: b3Blbi1zZXNhbWU=}", "stringData: {key: open-sesame}"), 9, "NothingToChange"),
        (CHANGED.replace("b3Blbi1z", "b3Blbi1Z"), 2, "Secret/api differs from the live Secret in /data/key"),
        (CHANGED.replace("[get, list]", "[get]"), 9, "Role/api differs in /rules/verbs"),
        (CHANGED.replace("Account, metadata: {name: api", "Account, metadata: {name: new"), 9, "new does not exist"),
        (APP.replace("Account,", "Account, automountServiceAccountToken: false,"), 9, "differs in /automount"),
        (APP + SERVICES.replace("80", "81"), 2, "5 objects"),
        (APP.replace("Map, metadata: {name: api", "Map, metadata: {name: api-6g28"), 9, "cannot create objects; if a"),
    ],
    ids=["same", "stringData", "Secret", "Role", "new", "false", "five", "generated"],
)
def test_a_change_that_cannot_be_proposed_is_never_dropped(text, code, message):
    ran = run(cluster := deploy(FixCluster(), APP + SERVICES), SUBMIT, text)
    assert (ran.code, cluster.writes) == (code, 0)
    assert message in words(ran.out + ran.err)
    assert "b3Blbi1" not in ran.out + ran.err


def test_objects_that_cannot_be_read_are_named():
    cluster = deploy(FixCluster(), APP)
    cluster.refuse["get", "secrets"] = Forbidden("denied")
    notes = json.loads(run(cluster, f"{SUBMIT} -o json", CHANGED).out)["preview"]["notes"]
    assert notes[1].endswith("no permission to get them: Secret/api")


@pytest.mark.parametrize(
    ("arguments", "expected"),
    [
        ("-f app", ["Deployment"]),
        ("-Rf=app", ["ConfigMap", "Deployment"]),
        ("-f app/a.yml,app/more", ["ConfigMap", "Deployment"]),
        ("-f app -fapp/a.yml -f 'app/*/*.json'", ["ConfigMap", "Deployment"]),
    ],
)
def test_files_are_found_as_by_kubectl(tmp_path, monkeypatch, arguments, expected):
    monkeypatch.chdir(tmp_path)
    workload, _, config, *_ = yaml.safe_load_all(CHANGED)
    (tmp_path / "app/more").mkdir(parents=True)
    (tmp_path / "app/README.md").write_text("{")
    (tmp_path / "app/a.yml").write_text(yaml.dump(workload))
    (tmp_path / "app/more/b.json").write_text(json.dumps({"kind": "List", "items": [config]}))
    run(cluster := deploy(FixCluster(), APP), f"{arguments} --reason release -y --no-wait")
    assert list_targets(cluster) == [expected]


@pytest.mark.parametrize(
    ("patch", "cause"),
    [
        ("'{data:{mode:fast}}'", "quoting"),
        ("'{data:{mode:}}'", "quoting"),
        ("'[{op:add,path:/data/a,value:b}]'", "quoting"),
        ("{data:a:1} {data:b:2}", "quoting"),
        (r"""'{\"data\": {\"a\": \"b\"}}'""", "quoting"),
        ("'{data: {mode:fast}}'", "kept the quotes"),
        ("'data:\u00a0{}'", "NO-BREAK SPACE"),
    ],
)
def test_a_damaged_patch_is_explained(patch, cause):
    ran = run(FixCluster(), f"cm/web -p {patch} --dry-run")
    assert (ran.code, cause in words(ran.err)) == (2, True)


def test_a_patch_is_stored_with_kubectls_meaning():
    step = FixStep(target="cm/web", patch="a: &mode 0o550\nb: *mode\nc: 1\nc: y")
    assert json.loads(step.to_step().patch) == {"a": 360, "b": 360, "c": True}


async def test_the_mcp_tools_skip_and_order_manifests():
    cluster = deploy(FixCluster(), APP)
    workload, _, config, *_ = yaml.safe_load_all(CHANGED)
    service = kinds.SERVICE.body(metadata={"name": "api", "namespace": "shop"}, spec={"ports": [{"port": 80}]})
    cluster.put(kinds.SERVICE, service)
    steps = [FixStep(target=f"{m['kind']}/api", patch=m, patch_type="manifest") for m in (workload, service, config)]
    await FixTools(cluster, "ann", cluster).propose_fix("shop", steps, "release")
    assert list_targets(cluster) == [["ConfigMap", "Deployment"]]


@pytest.mark.parametrize("patch", ["{data: {}}", "{data: {url: 'http://a:1'}}", "{data:{a: b}}"])
def test_a_patch_in_yamls_flow_style_is_accepted(patch):
    assert run(FixCluster(), f'cm/web -p "{patch}" --dry-run').code == 0


def render(version=1, mode="slow", image="api:1", replicas=2):
    """Render a chart that labels everything with its version, and has a checksum of its ConfigMap."""
    workload, _, *others = objects = list(yaml.safe_load_all(APP.replace("slow", mode).replace("api:1", image)))
    for obj in filter(None, objects):
        obj["metadata"]["labels"] = {"helm.sh/chart": f"api-{version}", "app.kubernetes.io/version": f"v{version}"}
    checksums = {"checksum/config": hashlib.sha256(json.dumps(others[0]).encode()).hexdigest()}
    workload["spec"]["template"]["metadata"] = {"labels": {"helm.sh/chart": f"api-{version}"}, "annotations": checksums}
    workload["spec"]["replicas"] = replicas
    return yaml.dump_all([workload, *others]), checksums["checksum/config"]


def test_a_new_chart_version_alone_changes_nothing():
    ran = run(cluster := deploy(FixCluster(), render()[0]), SUBMIT, render(version=2)[0])
    assert (ran.code, cluster.writes) == (9, 0)
    assert "NothingToChange" in ran.out
    assert "record a version are not applied: app.kubernetes.io/version, helm.sh/chart" in words(ran.out)


@pytest.mark.parametrize(
    ("values", "arguments", "action"),
    [
        ({}, "", "RestartRollout"),
        ({"version": 2}, "--restart deploy/api", "RestartRollout"),
        ({"image": "api:2"}, "", None),
        ({"replicas": 3}, "", None),
    ],
)
def test_a_changed_checksum_replaces_the_pods_without_being_stored(values, arguments, action):
    (deployed, old), (text, new) = render(), render(mode="fast", **values)
    cluster = deploy(FixCluster(), deployed)
    assert "Deployment/api checksum/config" in words(run(cluster, f"{SUBMIT} {arguments}", text).out)
    assert not any(checksum in json.dumps(cluster.fixes) for checksum in (old, new))
    _, step = cluster.fixes[0]["spec"]["steps"]
    assert step.get("action") == action
    if not action:
        live = cluster.objects[kinds.DEPLOYMENT.resource, "shop", "api"]
        planned = protect_step(plan_patch(step["patch"], live, "manifest"), live)
        assert planned.changes_pod_template
    checksum = "restarted-1" if "replicas" in values else old
    applied = deploy(cluster, render(mode="fast", **values)[0].replace(new, checksum))
    assert "already submitted" in run(applied, f"{SUBMIT} {arguments}", text).out


@pytest.mark.parametrize("key", ["checksum/config", "checksum/secret", "configHash"])
def test_a_patch_of_a_checksum_is_a_restart(key):
    patch = json.dumps({"spec": {"template": {"metadata": {"annotations": {key: render()[1]}}}}})
    ran = run(cluster := deploy(FixCluster(), APP), f"deploy/api -p '{patch}' --reason reload -y --no-wait")
    assert key in ran.out
    assert [step.get("action") for step in cluster.fixes[0]["spec"]["steps"]] == ["RestartRollout"]
