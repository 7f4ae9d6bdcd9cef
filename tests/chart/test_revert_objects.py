"""The chart value executor.revertObjects: its RBAC and admission, and each kind of restore on a real API server."""

import contextlib

import pytest
import yaml

from incident_commander._adapters.clock import SystemClock
from incident_commander._adapters.kubernetes.cluster import KubernetesCluster
from incident_commander._facts.collect.situation import read_situation
from incident_commander._fixes.actions.action import Bounds
from incident_commander._fixes.actions.catalogue import CATALOGUE
from incident_commander._fixes.actions.send import fetch_object, send
from incident_commander._fixes.actions.write import build_apply_request, build_undo_request, get_address, is_undone
from incident_commander._processes.executor.record import _build_intent
from incident_commander._processes.executor.write import already_written, write
from incident_commander.api import kinds
from incident_commander.api.meta import TargetRef
from incident_commander.api.names import (
    ANNOTATION_MADE_BY,
    ANNOTATION_RETRIED_AT,
    FIELD_MANAGER_EXECUTOR,
    LABEL_MANAGED,
    OPERATOR_NAMESPACE,
)
from incident_commander.api.plan import ActionName
from incident_commander.errors import Conflict
from incident_commander.settings import PREFIX, Settings
from tests.chart.routes import CRD, ROUTE_STORIES
from tests.chart.test_console import read_env, render
from tests.controlplane import ApiError, ControlPlane
from tests.functional.installed import MERGE_PATCH, Installed, install, manifests, wait
from tests.unit.core.consensus import council
from tests.unit.fixes.actions.recorded import STORIES, History, get_settings, service, workload
from tests.unit.fixes.gitops.test_rendered_change import URL, RenderedSite

VARIABLE = f"{PREFIX}REVERT_OBJECTS"
MARKED = {"name": "new", "annotations": {ANNOTATION_MADE_BY: "1"}}


@pytest.mark.parametrize(
    "setting",
    ["executor.revertObjects=false", "preset=observe", "actions.RevertChange=false,actions.PatchObject=false"],
)
def test_nothing_is_granted_if_it_is_off(setting):
    objects = render(setting)
    assert not [name for name in objects if "revert-objects" in name]
    assert not Settings.from_environment(read_env(objects["Deployment/executor"])).revert_objects


def test_the_executor_and_the_agents_get_the_setting():
    deployments = [m for m in render().values() if m["kind"] == "Deployment"]
    values = [read_env(m)[VARIABLE] for m in deployments if any(n in m["metadata"]["name"] for n in ("agent", "exec"))]
    assert [Settings.from_environment({VARIABLE: value}).revert_objects for value in values] == [True] * 7


def explain_denial(cluster, method, path, body=None, account="executor", query="?dryRun=All"):
    try:
        cluster.service_account(account).request(method, path + query, body)
    except ApiError as error:
        return str(error)
    return ""


@pytest.fixture(scope="module")
def cluster(control_plane_assets):
    with ControlPlane(control_plane_assets) as plane, contextlib.closing(Installed(plane)) as installed:
        install(plane)
        labels = {LABEL_MANAGED: "true"}
        for metadata in ({"name": "shop", "labels": labels}, {"name": "other"}):
            plane.request("POST", kinds.NAMESPACE.path(), kinds.NAMESPACE.body(metadata=metadata))
        for name in ("default", "kube-system"):
            plane.request("PATCH", kinds.NAMESPACE.path(None, name), {"metadata": {"labels": labels}}, MERGE_PATCH)
        objects = yaml.dump_all([CRD, *manifests("deploy/rbac", "deploy/admission")])
        applied = installed.kubectl("apply", "--server-side", "--force-conflicts", "-f", "-", stdin=objects)
        assert applied.returncode == 0, applied.stderr
        request = ("POST", kinds.SERVICE.path("other"), service(80) | {"metadata": MARKED})
        wait("the policy is not enforced", lambda: "revertObjects" in explain_denial(installed, *request))
        yield installed


@pytest.mark.apiserver
def test_admission_limits_the_permissions(cluster):
    def create(namespace, kind=kinds.CONFIG_MAP, account="executor", **body):
        return explain_denial(cluster, "POST", kind.path(namespace), {"metadata": MARKED, **body}, account, "")

    assert create("shop") == ""
    assert "managed=true" in create("other")
    assert "system namespace" in create("kube-system")
    assert "its own ConfigMaps" in create(OPERATOR_NAMESPACE)
    assert create(OPERATOR_NAMESPACE, metadata={"name": "incident-commander-attempts"}) == ""
    assert ANNOTATION_MADE_BY in create("shop", metadata={"name": "unmarked"})
    assert "opted out" in create("shop", metadata=MARKED | {"labels": {LABEL_MANAGED: "false"}})
    assert "externalIPs" in create("shop", kinds.SERVICE, spec=service(80)["spec"] | {"externalIPs": ["192.0.2.1"]})
    assert "dry-run" in create("shop", kinds.SERVICE, "agent-verification", **service(80))
    assert "to Kubernetes" in explain_denial(cluster, "DELETE", kinds.SERVICE.path("default", "kubernetes"))
    reserved = (kinds.DEPLOYMENT, kinds.SECRET, kinds.ROLE_BINDING, kinds.VALIDATING_WEBHOOK, kinds.NAMESPACE)
    may = cluster.service_account("executor").may
    assert not any(may(verb, kind.resource) for kind in reserved for verb in ("create", "delete"))


@pytest.mark.apiserver
async def test_the_executor_writes_recognises_and_undoes_every_restore(cluster):
    accounts = (cluster.plane.kubeconfig_for(f"{OPERATOR_NAMESPACE}/{n}") for n in ("executor", "agent-verification"))
    async with contextlib.AsyncExitStack() as stack:
        clients = [await KubernetesCluster.connect(str(path)) for path in (cluster.plane.kubeconfig, *accounts)]
        for client in clients:
            stack.push_async_callback(client.close)
        for story, (kind, states) in (STORIES | ROUTE_STORIES).items():
            await restore_and_undo(*clients, kind, states, story.split()[0])


@pytest.mark.apiserver
def test_the_retry_annotation_reaches_the_replica_set(cluster):
    request, metadata = cluster.plane.request, {"annotations": {ANNOTATION_RETRIED_AT: "now"}}

    def list_replica_sets():
        return request("GET", kinds.REPLICA_SET.path("other"))["items"]

    request("POST", kinds.DEPLOYMENT.path("other"), workload() | {"metadata": {"name": "late"}})
    wait("there is no ReplicaSet", list_replica_sets)
    request("PATCH", kinds.DEPLOYMENT.path("other", "late"), {"metadata": metadata}, MERGE_PATCH)
    wait("the ReplicaSet was not updated", lambda: ANNOTATION_RETRIED_AT in str(list_replica_sets()))
    assert len(list_replica_sets()) == 1


@pytest.mark.apiserver
@pytest.mark.parametrize(
    ("name", "kind", "states"),
    [
        ("edits", *ROUTE_STORIES["edited HTTPRoute"]),
        ("again", *ROUTE_STORIES["replaced HTTPRoute"]),
        ("port", kinds.SERVICE, [{"spec": {"ports": [{"port": port}]}} for port in (80, 81)]),
    ],
)
async def test_a_restore_through_git_yields_the_first_manifest_despite_server_defaults(cluster, name, kind, states):
    site = RenderedSite({"prod/other.yaml": "kind: ConfigMap\nmetadata: {name: other}"})
    texts = [state and yaml.safe_dump(kind.body(metadata={"name": name}, **state)) for state in states]
    for text in texts:
        site.push({"prod/it.yaml": text})
    admin = await KubernetesCluster.connect(str(cluster.plane.kubeconfig))
    try:
        step, site.web = await plan_restore(admin, admin, History(), kind, states, name)
    finally:
        await admin.close()
    site.track(site.web, name, {"source": {"repoURL": URL, "path": "prod"}})
    assert [edit.after.decode() for edit in (await site.compute(step)).edits] == texts[:1]


async def plan_restore(admin, executor, history, kind, states, name):
    """Make the changes, and return the step that reverts them and the changed object."""
    clock = SystemClock()
    span = await history.play(admin, clock, kind, states, name=name)
    ref = TargetRef(api_version=kind.api_version, kind=kind.kind, namespace="shop", name=name)
    broken = await fetch_object(admin, get_address(ref))
    situation = await read_situation(executor, ref, history, for_restore=True)
    step = CATALOGUE[ActionName.REVERT_CHANGE].plan(
        situation, {"versions": str(span)}, bounds=Bounds(), issued_at=clock.now(), step_name="s"
    )
    return step, broken


async def restore_and_undo(admin, executor, verifier, kind, states, name):
    history, clock = History(), SystemClock()
    step, broken = await plan_restore(admin, executor, history, kind, states, name)
    ref = step.target

    async def attempt(request):
        """Retry as the executor does, because controllers keep updating the status."""
        for _ in range(20):
            with contextlib.suppress(Conflict):
                return await request(await fetch_object(admin, get_address(ref)) or {})
        pytest.fail(f"every write to {ref} conflicted")

    options = {"field_manager": FIELD_MANAGER_EXECUTOR, "history": history}
    await attempt(lambda live: send(verifier, build_apply_request(step, live), dry_run=True, **options))
    assert await already_written(executor, step) is None, ref
    assert (await attempt(lambda live: write(executor, step, live, dry_run=False, history=history))).warning == ""
    assert (await already_written(executor, step))["outcome"] == "Applied", ref
    fixed, record = (
        await fetch_object(admin, get_address(ref)),
        _build_intent(council.plan(steps=[step]), step, clock.now()),
    )
    if states[0]:
        assert get_settings(fixed) == get_settings(history.recorded[-1].content), ref
    await attempt(lambda live: send(executor, build_undo_request(record, live), dry_run=False, **options))
    undone = await fetch_object(admin, get_address(ref))
    assert (get_settings(undone), is_undone(record, undone)[0]) == (get_settings(broken), "Undone"), ref
