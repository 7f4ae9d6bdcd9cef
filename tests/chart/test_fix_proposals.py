"""The chart value fixProposals.enabled: its RBAC and admission on a real API server."""

import contextlib

import pytest
import yaml

from charts.helm import CHART, HelmError
from e2e.harness.install import FIX_PROPOSALS, render_opt_ins
from incident_commander.api import kinds
from incident_commander.api._fix_proposal import FIX_PROPOSAL, MAX_PROPOSED_STEPS
from incident_commander.settings import PREFIX
from tests.chart.test_console import read_env, render
from tests.controlplane import ApiError, ControlPlane
from tests.functional.installed import MERGE_PATCH, Installed, install, manifests, wait

VARIABLE = f"{PREFIX}FIX_PROPOSALS"
PATH = FIX_PROPOSAL.path("shop")
OWNER = {"apiVersion": "v1", "kind": "Pod", "name": "gone", "uid": "1"}


def build_fix(author="bot", targets=("Deployment/web",), metadata=None, **spec):
    steps = [{"target": dict(zip(("kind", "name"), t.split("/"), strict=True)), "patch": "{}"} for t in targets]
    spec = {"author": author, "reason": "It is down.", "steps": steps, **spec}
    return FIX_PROPOSAL.body(metadata={"generateName": "fix-", **(metadata or {})}, spec=spec)


def explain_denial(client, method, path, body=None):
    try:
        client.request(method, path, body, MERGE_PATCH if method == "PATCH" else "application/json")
    except ApiError as error:
        return str(error)
    return ""


def submit(cluster, **spec):
    return f"{PATH}/{cluster.user('bot').request('POST', PATH, build_fix(**spec))['metadata']['name']}"


def test_nothing_is_granted_by_default(rendered):
    assert not [m for m in rendered for rule in m.get("rules") or () if "fixproposals" in rule["resources"]]
    assert VARIABLE not in str(rendered)


def test_the_components_get_the_setting_and_only_the_new_role_can_propose():
    objects = render(FIX_PROPOSALS).values()
    assert {read_env(m).get(VARIABLE) for m in objects if m["kind"] == "Deployment"} == {"true"}
    (role,) = (
        m for m in objects for r in m.get("rules") or () if "fixproposals" in r["resources"] and "create" in r["verbs"]
    )
    assert role["metadata"]["name"] == "incident-proposer"
    assert "aggregate" not in str(role)


def test_patches_need_the_access_to_config_maps():
    with pytest.raises(HelmError, match=r"actions\.RevertChange=true"):
        render(FIX_PROPOSALS, "actions.RevertChange=false")


def test_admission_and_the_operator_resolve_a_kind_to_the_same_resource():
    known = {(kind.group, kind.kind, kind.plural) for kind in (*kinds.ALL, kinds.ROLLOUT) if kind.namespaced}
    targets = yaml.safe_load((CHART / "files/fix-targets.yaml").read_text())
    assert {(group, *entry) for group, entries in targets.items() for entry in entries.items()} <= known


@pytest.fixture(scope="module")
def cluster(control_plane_assets):
    with ControlPlane(control_plane_assets) as plane, contextlib.closing(Installed(plane)) as installed:
        install(plane)
        plane.request("POST", kinds.NAMESPACE.path(), kinds.NAMESPACE.body(metadata={"name": "shop"}))
        request = (installed.administrator(), "POST", PATH, build_fix())
        assert "fixProposals.enabled=true" in explain_denial(*request)
        objects = yaml.dump_all(render_opt_ins(FIX_PROPOSALS))
        applied = installed.kubectl("apply", "--server-side", "--force-conflicts", "-f", "-", stdin=objects)
        assert applied.returncode == 0, applied.stderr
        wait("the policy is not enforced", lambda: "spec.author must be" in explain_denial(*request))
        for user in ("bot", "ada"):
            installed.allow(user, "incident-proposer", "shop")
        yield installed


@pytest.mark.apiserver
def test_a_proposer_cannot_decide_delete_or_write_workloads(cluster):
    may = cluster.user("bot").may
    for kind in (kinds.INCIDENT, kinds.DEPLOYMENT, kinds.CONFIG_MAP, kinds.POD):
        assert [v for v in ("get", "create", "patch", "update", "delete") if may(v, kind.resource, "shop")] == ["get"]
    assert not may("delete", FIX_PROPOSAL.resource, "shop")
    assert not may("get", "secrets", "shop")


@pytest.mark.apiserver
def test_the_author_is_the_requesting_user_and_never_the_operator(cluster):
    assert "must be ada" in explain_denial(cluster.user("ada"), "POST", PATH, build_fix())
    with cluster.mistaken_rights("coordinator"):
        fix = build_fix("system:serviceaccount:incident-commander:coordinator")
        assert "own ServiceAccounts" in explain_denial(cluster.service_account("coordinator"), "POST", PATH, fix)


@pytest.mark.apiserver
def test_the_author_needs_get_on_every_target(cluster):
    rules = [
        {"apiGroups": ["apps"], "resources": ["deployments"], "resourceNames": ["web"], "verbs": ["get"]},
        {"apiGroups": [FIX_PROPOSAL.group], "resources": ["fixproposals"], "verbs": ["create"]},
    ]
    cluster.plane.request("POST", kinds.CLUSTER_ROLE.path(), {"metadata": {"name": "web-only"}, "rules": rules})
    cluster.allow("ci", "web-only", "shop")

    def propose(*targets):
        return explain_denial(cluster.user("ci"), "POST", PATH, build_fix("ci", targets))

    readable = ["Deployment/web"] * MAX_PROPOSED_STEPS
    assert "get Incidents" in propose(*readable)
    cluster.allow("ci", "incident-viewer", "shop")
    assert propose(*readable) == ""
    for index in range(MAX_PROPOSED_STEPS):
        denial = propose(*readable[:index], "Deployment/db")
        assert f"step {index + 1}: you need permission to get Deployment/db" in denial
    assert "get ConfigMap/web" in propose("ConfigMap/web")
    assert all("supported kind" in propose(f"{kind}/web") for kind in ("Secret", "configmap", "Node"))


@pytest.mark.apiserver
def test_only_the_withdrawal_by_its_author_changes_a_fix(cluster):
    path = submit(cluster, previewKey="a" * 64)

    def patch(user, **body):
        return explain_denial(cluster.user(user), "PATCH", path, body)

    steps = build_fix(targets=["Deployment/db"])["spec"]["steps"]
    for spec in ({"author": "ada"}, {"steps": steps}, {"incident": "other"}, {"previewKey": None}):
        assert "cannot be changed" in patch("bot", spec=spec)
    for metadata in ({"ownerReferences": [OWNER]}, {"finalizers": ["example.com/hold"]}):
        assert "no finalizers" in patch("bot", metadata=metadata)
        assert "no finalizers" in explain_denial(cluster.user("bot"), "POST", PATH, build_fix(metadata=metadata))
    assert "only its author" in patch("ada", spec={"withdrawn": True})
    assert "only its author" in patch("ada", metadata={"labels": {"a": "b"}})
    assert patch("bot", spec={"withdrawn": True}) == ""
    assert "cannot be unset" in patch("bot", spec={"withdrawn": None})


@pytest.mark.apiserver
def test_the_coordinator_reports_on_fixes_and_the_verification_agent_on_previews(cluster):
    fix, preview = submit(cluster), submit(cluster, previewKey="a" * 64)
    coordinator, agent = map(cluster.service_account, ("coordinator", "agent-verification"))
    clients = (coordinator, agent, cluster.administrator(), cluster.user("bot"), cluster.service_account("executor"))
    for path, owner in ((fix, coordinator), (preview, agent)):
        request = ("PATCH", f"{path}/status", {"status": {"message": "Done."}})
        assert [client for client in clients if not explain_denial(client, *request)] == [owner]
        assert not any(explain_denial(client, "GET", path) for client in clients)
    assert "dry-run" in explain_denial(agent, "DELETE", fix)
    assert explain_denial(agent, "DELETE", preview) == explain_denial(coordinator, "DELETE", fix) == ""


@pytest.mark.apiserver
def test_the_coordinator_opens_incidents_without_votes(cluster):
    (spec,) = (m["spec"] for m in manifests("deploy/samples") if m["kind"] == "Incident")
    spec["targetRef"]["namespace"] = "shop"

    def create(**metadata):
        body = kinds.INCIDENT.body(metadata={"generateName": "fix-", **metadata}, spec=spec)
        return explain_denial(cluster.service_account("coordinator"), "POST", kinds.INCIDENT.path("shop"), body)

    assert create() == ""
    assert "may not open" in create(annotations={"incidentcommander.io/detection-vote": "{}"})
    assert "may not open" in create(ownerReferences=[OWNER])
