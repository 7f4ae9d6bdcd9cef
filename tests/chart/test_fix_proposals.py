"""Proposed fixes: their RBAC and admission on a real API server."""

import asyncio
import contextlib
import itertools
from functools import partial
from types import SimpleNamespace
from unittest.mock import AsyncMock

import pytest
import yaml

from charts.helm import CHART, HelmError
from e2e.harness.install import render_opt_ins
from incident_commander._adapters.clock import SystemClock
from incident_commander._adapters.kubernetes.cluster import KubernetesCluster
from incident_commander._facts.kube.content import get_content
from incident_commander._fixes.actions.json_patch import already_applied
from incident_commander._fixes.actions.patch.table import PATCHABLE_KINDS
from incident_commander._fixes.actions.send import send
from incident_commander._fixes.actions.write import build_apply_request, build_undo_request
from incident_commander._processes.user_requests.errors import PermissionMissing
from incident_commander._processes.user_requests.fix_proposals.client import preview_fix, submit_fix, withdraw_fix
from incident_commander._processes.user_requests.fix_proposals.request import FixRequest
from incident_commander._processes.user_requests.fix_proposals.tools import FixTools
from incident_commander.api import kinds
from incident_commander.api.fix_proposal import FIX_PROPOSAL, MAX_PROPOSED_STEPS, FixProposalSpec
from incident_commander.api.names import FIELD_MANAGER_EXECUTOR
from incident_commander.errors import Conflict, Invalid
from tests.chart.test_console import render
from tests.controlplane import ApiError, ControlPlane
from tests.controlplane.hollow_kubelet import HollowKubelet
from tests.controlplane.stub_prometheus import StubPrometheus
from tests.functional.actions.test_patches_are_accepted import _record
from tests.functional.docs.blocks import ROOT, blocks
from tests.functional.docs.shell import Shell
from tests.functional.house import House
from tests.functional.installed import MERGE_PATCH, Installed, apply_manifests, install, manifests, wait
from tests.unit.fixes.actions import patches
from tests.unit.fixes.actions.test_patch_object import patch
from tests.unit.processes.user_requests.fixes import REQUEST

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


def test_the_preset_observe_grants_no_write_to_proposals():
    rules = [rule for m in render("preset=observe").values() for rule in m.get("rules") or ()]
    assert {verb for r in rules if "fixproposals" in r["resources"] for verb in r["verbs"]} == {"get", "list", "watch"}


def test_only_the_proposer_role_can_propose():
    objects = render().values()
    (role,) = (
        m for m in objects for r in m.get("rules") or () if "fixproposals" in r["resources"] and "create" in r["verbs"]
    )
    assert role["metadata"]["name"] == "incident-proposer"
    assert "aggregate" not in str(role)


def test_patches_need_the_access_to_config_maps():
    with pytest.raises(HelmError, match=r"actions\.RevertChange=true"):
        render("actions.RevertChange=false")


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
        observing = render_opt_ins("preset=observe")
        (refusing,) = (m for m in observing if m["metadata"]["name"].startswith("fix-proposals."))
        apply_manifests(plane, [refusing])
        wait("proposals are accepted", lambda: "proposed fixes are off" in explain_denial(*request))
        install(plane)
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
def test_a_shared_objects_revert_and_an_offered_field_need_no_access_to_the_object(cluster):
    cluster.allow("tenant", "incident-proposer", "shop")

    def propose(kind, **step):
        fix = build_fix("tenant", steps=[{"target": {"kind": kind, "name": "guard"}, **step}])
        return explain_denial(cluster.user("tenant"), "POST", PATH, fix)

    assert propose("ValidatingWebhookConfiguration", revert="0123456789ab") == ""
    assert propose("Cluster.v1.postgresql.cnpg.io", action="SetField") == ""
    assert "revert a recorded change instead" in propose("RoleBinding", action="RestartRollout")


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


_NAMES = (f"patched-{number}" for number in itertools.count())


def create_target(cluster, kind):
    body = kind.body(metadata={"name": next(_NAMES)}, **patches.build_body(kind.kind))
    return cluster.plane.request("POST", kind.path("shop"), body), kind.path("shop", body["metadata"]["name"])


@pytest.fixture
async def executor(cluster):
    client = await KubernetesCluster.connect(str(cluster.plane.kubeconfig_for("incident-commander/executor")))
    yield client
    await client.close()


async def send_fresh(cluster, executor, path, build, **options):
    """Send the request that is built for the live object, again if a controller has updated its status."""
    for _ in range(20):
        with contextlib.suppress(Conflict):
            request = build(cluster.plane.request("GET", path))
            return await send(executor, request, field_manager=FIELD_MANAGER_EXECUTOR, **options)
    raise AssertionError(f"{path} keeps changing")


@pytest.mark.apiserver
@pytest.mark.parametrize(("name", "patch_type", "text"), patches.ALLOWED)
async def test_a_patch_has_the_api_servers_result_and_is_undone(cluster, executor, name, patch_type, text):
    kind = PATCHABLE_KINDS[name]
    live, path = create_target(cluster, kind)
    expected = cluster.plane.request(
        "PATCH", f"{path}?dryRun=All", yaml.safe_load(text), patches.CONTENT_TYPES[patch_type]
    )
    step = patch(text, live, patch_type)
    for dry_run in (True, False):
        result = await send_fresh(cluster, executor, path, partial(build_apply_request, step), dry_run=dry_run)
        assert get_content(kind, result) == get_content(kind, expected)
    assert already_applied(step, result)
    journal = SimpleNamespace(versions=AsyncMock(return_value=[SimpleNamespace(content=live)]))
    undo = partial(build_undo_request, _record(step))
    restored = await send_fresh(cluster, executor, path, undo, dry_run=False, history=journal)
    assert get_content(kind, restored) == get_content(kind, live)


@pytest.mark.apiserver
@pytest.mark.parametrize(("name", "text"), [p for p in patches.FORBIDDEN if p not in patches.NOT_RESTORABLE])
def test_admission_denies_other_fields_to_a_patch_but_not_to_a_revert(cluster, name, text):
    _, path = create_target(cluster, PATCHABLE_KINDS[name])
    request, body = (
        cluster.service_account("executor").request,
        (yaml.safe_load(text), patches.CONTENT_TYPES["strategic"]),
    )
    request("PATCH", f"{path}?dryRun=All", *body)
    with pytest.raises(ApiError, match="may change only the allowed fields"):
        request("PATCH", f"{path}?dryRun=All&fieldValidation=Strict", *body)


@pytest.mark.apiserver
@pytest.mark.parametrize(("name", "text"), patches.NOT_RESTORABLE)
def test_admission_denies_the_remaining_fields_to_a_revert_too(cluster, name, text):
    _, path = create_target(cluster, PATCHABLE_KINDS[name])
    # Both policies deny a proposed patch, and the API server reports either.
    for option, policy in (("", "executor-fields-only"), ("&fieldValidation=Strict", "(executor|patch)-fields-only")):
        with pytest.raises(ApiError, match=policy):
            cluster.service_account("executor").request(
                "PATCH", f"{path}?dryRun=All{option}", yaml.safe_load(text), patches.CONTENT_TYPES["strategic"]
            )


@pytest.mark.apiserver
@pytest.mark.parametrize(
    ("members", "problem"), [("env: [{name: C, vaule: c}]", "unknown field.*vaule"), ("args: [1]", "args")]
)
async def test_a_typo_is_rejected_without_quoting_the_object(cluster, executor, members, problem):
    live, path = create_target(cluster, kinds.DEPLOYMENT)
    with pytest.raises(Invalid, match=problem) as rejected:
        await send_fresh(
            cluster, executor, path, partial(build_apply_request, patch(patches.web(members), live)), dry_run=True
        )
    assert "DB_PASSWORD" not in str(rejected.value)


@pytest.mark.apiserver
async def test_the_manual_sets_up_an_assistant_that_can_only_propose(cluster, tmp_path):
    kubeconfig, binaries = tmp_path / "assistant.kubeconfig", (cluster.plane.assets.kubectl.parent,)
    for block in blocks(ROOT / "docs/mcp.md"):
        Shell(cluster.plane.kubeconfig, tmp_path, binaries).run(block)
    assert [[*entry["user"]] for entry in yaml.safe_load(kubeconfig.read_text())["users"]] == [["token"]]
    Shell(kubeconfig, tmp_path, binaries).run([*blocks(ROOT / "docs/proposing-fixes.md")][-1])

    api, author = await KubernetesCluster.connect(str(kubeconfig)), "system:serviceaccount:shop:assistant"
    spec, clock = FixRequest(**REQUEST).to_spec(author), SystemClock()
    try:
        assert not await FixTools(api, author, clock).describe_excess_permissions("shop")
        submissions = await asyncio.gather(*(submit_fix(api, "shop", spec, clock=clock) for _ in range(3)))
        (name,) = {proposal.metadata.name for proposal, _ in submissions}
        assert (await withdraw_fix(api, "shop", name, author=author)).spec.withdrawn
        with pytest.raises(PermissionMissing):
            await submit_fix(api, "default", spec, clock=clock)
    finally:
        await api.close()


@pytest.fixture
def prometheus():
    with StubPrometheus() as stub:
        yield stub


@pytest.mark.apiserver
def test_the_coordinator_starts_and_cancels_a_fix_with_the_charts_permissions(cluster, tmp_path, prometheus):
    house, bot = House(cluster.plane, prometheus.url, tmp_path), cluster.user("bot")
    house.namespace("flow")
    house.policy("flow", "flow", mode="Approve")
    house.deploy("flow", "web")
    cluster.allow("bot", "incident-proposer", "flow")
    path = FIX_PROPOSAL.path("flow", "fix")
    try:
        house.start("coordinator")
        bot.request("POST", FIX_PROPOSAL.path("flow"), build_fix(targets=["ConfigMap/web"], metadata={"name": "fix"}))
        house.wait("the fix starts", lambda: bot.request("GET", path).get("status", {}).get("phase") == "Voting")
        bot.request("PATCH", path, {"spec": {"withdrawn": True}}, MERGE_PATCH)
        assert house.wait("the verdict", lambda: bot.request("GET", path)["status"].get("verdict")) == "Withdrawn"
        assert house.incident("flow")["status"]["phase"] == "Closed"
    finally:
        house.end()


@pytest.fixture
def house(cluster, tmp_path):
    with StubPrometheus() as prometheus, HollowKubelet(cluster.plane):
        house = House(cluster.plane, prometheus.url, tmp_path)
        house.namespace("previews")
        house.policy("previews", "previews")
        house.deploy("previews", "web", replicas=2)
        try:
            house.start("agent-verification")
            yield house
        finally:
            house.end()


@pytest.mark.apiserver
async def test_the_verification_agent_previews_a_fix_with_a_dry_run(cluster, house):
    author, path = "system:serviceaccount:previews:bot", kinds.DEPLOYMENT.path("previews", "web")
    cluster.plane.request("POST", kinds.SERVICE_ACCOUNT.path("previews"), {"metadata": {"name": "bot"}})
    cluster.allow(author, "incident-proposer", "previews")
    wait("web is not ready", lambda: cluster.plane.request("GET", path)["status"].get("readyReplicas") == 2)
    client = await KubernetesCluster.connect(str(cluster.plane.kubeconfig_for("previews/bot")))

    async def preview(variable):
        spec, container = build_fix(author)["spec"], {"name": "app", "env": [{"name": variable, "value": "on"}]}
        spec["steps"][0]["patch"] = yaml.dump({"spec": {"template": {"spec": {"containers": [container]}}}})
        return await preview_fix(client, "previews", FixProposalSpec.model_validate(spec), clock=SystemClock())

    try:
        valid, invalid = await preview("CACHE"), await preview("NOT=VALID")
    finally:
        await client.close()
    assert (valid.refusals, "CACHE" in valid.steps[0].diff) == ([], True)
    assert [refusal.reason for refusal in invalid.refusals] == ["DryRunRefused"]
    assert cluster.plane.request("GET", path)["metadata"]["generation"] == 1
