"""``propose`` with a whole application's manifests, and with patches that a shell or an editor has altered."""

import json

import pytest
import yaml

from incident_commander.api import kinds
from incident_commander.decisions._fix_proposals import client
from incident_commander.decisions._fix_proposals.request import FixStep
from incident_commander.decisions._fix_proposals.tools import FixTools
from incident_commander.errors import Forbidden
from tests.unit.cli.stage import words
from tests.unit.cli.test_propose import run
from tests.unit.decisions.fixes import FixCluster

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
        (CHANGED.replace("b3Blbi1z", "b3Blbi1Z"), 2, "Secret/api differs"),
        (CHANGED.replace("[get, list]", "[get]"), 9, "Role/api differs in /rules/verbs"),
        (CHANGED.replace("Account, metadata: {name: api", "Account, metadata: {name: new"), 9, "new does not exist"),
        (APP.replace("Account,", "Account, automountServiceAccountToken: false,"), 9, "differs in /automount"),
        (APP + "".join(f"---\n{{kind: Service, metadata: {{name: s{n}}}}}\n" for n in range(5)), 2, "5 objects"),
    ],
    ids=["same", "stringData", "Secret", "Role", "new", "false", "five"],
)
def test_a_change_that_cannot_be_proposed_is_never_dropped(text, code, message):
    ran = run(cluster := deploy(FixCluster(), APP), SUBMIT, text)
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
