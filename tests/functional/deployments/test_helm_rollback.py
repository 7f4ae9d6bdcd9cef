"""The preview of a Helm rollback is what real Helm then writes, whatever a tenant has put into the history."""

import base64
import json
import os
from datetime import UTC, datetime
from types import SimpleNamespace

import pytest

from incident_commander._adapters.helm import HelmProgram
from incident_commander._adapters.kubernetes.cluster import KubernetesCluster
from incident_commander._cli.delegated.helm_diff import render_rollback
from incident_commander._facts.collect.situation import read_situation
from incident_commander._facts.snapshot.evidence import build_target_ref
from incident_commander._fixes.actions.action import Bounds
from incident_commander._fixes.actions.catalogue import CATALOGUE
from incident_commander._fixes.actions.patch.merge import merge
from incident_commander._fixes.journal.memory import Memory
from incident_commander._processes.user_requests.barriers import explain_barrier
from incident_commander._processes.user_requests.helm.rollback import RollbackIncomplete, prepare_rollback
from incident_commander.api import kinds
from incident_commander.api.names import ANNOTATION_ROLLBACK, OPERATOR_NAMESPACE
from incident_commander.api.plan import ActionName
from incident_commander.errors import AccessDenied, Refusal
from tests.functional.deployments.test_next_deployment import cluster, create_deployer, plane  # noqa: F401
from tests.functional.deployments.variants import VARIANTS
from tests.functional.operator.test_approver_writes import PASSWORD, build_release, edit_history

pytestmark = pytest.mark.apiserver
BOTH = pytest.mark.parametrize("tool", ["helm-3", "helm-4"])
RULE = {"apiGroups": [""], "resources": ["secrets"], "verbs": ["get"]}
ROLE = kinds.ROLE.body(metadata={"name": "reader"}, rules=[RULE])
INGRESS = [{"ports": [{"port": 5432, "protocol": "TCP"}]}]
POLICY = kinds.NETWORK_POLICY.body(metadata={"name": "db"}, spec={"podSelector": {}, "ingress": INGRESS})
QUOTA = kinds.RESOURCE_QUOTA.body(metadata={"name": "team"}, spec={"hard": {"pods": "20", "services": "0"}})
CLAIM = kinds.PERSISTENT_VOLUME_CLAIM.body(
    metadata={"name": "data"}, spec={"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}
)


class Release:
    """The release `shop`, with the ReplicaSets that a controller would have made."""

    def __init__(self, deployer, client):
        self.deployer, self.cluster, self.namespace = deployer, client, deployer.namespace
        self.request, self.rollouts = deployer.plane.request, 0

    def deploy(self, tag, *objects, text="", edit=None):
        manifests = [merge(obj, (edit or {}).get(obj["kind"], {})) for obj in build_release(tag)]
        command = self.deployer._prepare_upgrade([*manifests, *objects])
        (self.deployer.folder / "chart/templates/text.yaml").write_text(text)
        self.deployer.run(*command, "--history-max=0")
        live, self.rollouts = self.get(kinds.DEPLOYMENT, "web"), self.rollouts + 1
        owner = kinds.DEPLOYMENT.body(name="web", uid=live["metadata"]["uid"], controller=True)
        revision = {"deployment.kubernetes.io/revision": str(self.rollouts)}
        metadata = {
            "generateName": "web-",
            "labels": {"app": "web"},
            "annotations": revision,
            "ownerReferences": [owner],
        }
        spec = {key: live["spec"][key] for key in ("selector", "template")}
        self.request("POST", kinds.REPLICA_SET.path(self.namespace), {"metadata": metadata, "spec": spec})
        self.edit(kinds.DEPLOYMENT, "web", {"metadata": {"annotations": revision}})

    def fail(self, before=(), after=()):
        self.deploy("1", *before)
        self.deploy("crash", *after)

    def get(self, kind, name):
        return self.request("GET", kind.path(self.namespace, name))

    def edit(self, kind, name, patch):
        path = f"{kind.path(self.namespace, name)}?fieldManager=kubectl-edit"
        self.request("PATCH", path, patch, "application/merge-patch+json")

    def edit_history(self, revision, change):
        edit_history(self.request, self.namespace, revision, change)

    async def prepare(self, *, to_revision=1, client=None):
        situation = await read_situation(self.cluster, build_target_ref(self.get(kinds.DEPLOYMENT, "web")))
        now, action = datetime.now(UTC), CATALOGUE[ActionName.ROLLBACK_HELM_RELEASE]
        step = action.plan(
            situation, {"toRevision": str(to_revision)}, bounds=Bounds(), issued_at=now, step_name="helm"
        )
        helm = HelmProgram(self.namespace, "shop", {"kubeconfig": str(self.deployer.plane.kubeconfig)})
        plan = SimpleNamespace(issued_at=now, steps=[step])
        return await prepare_rollback(client or self.cluster, helm, plan, [step], is_undo=False)

    async def roll_back(self, **options):
        """Return the preview. ``run`` raises if any object then differs from it."""
        rollback = await self.prepare(**options)
        rollback.require_safe()
        await rollback.run()
        return " ".join(" ".join(line.plain for line in render_rollback(rollback.objects, rollback.hooks)).split())

    async def assert_refused(self, problem):
        with pytest.raises(Refusal, match=problem):
            (await self.prepare()).require_safe()


@pytest.fixture
def tool():
    return "helm-4"


@pytest.fixture
def release(tool, plane, cluster, tmp_path, monkeypatch):  # noqa: F811
    deployer = create_deployer(tool, plane, tmp_path)
    monkeypatch.setenv("PATH", f"{deployer.helm_folder}{os.pathsep}{os.environ['PATH']}")
    monkeypatch.setenv("HOME", str(tmp_path))
    monkeypatch.setenv("HELM_QPS", "500")
    return Release(deployer, cluster)


def build_hook(kind, name, events, policy="before-hook-creation", **content):
    annotations = {"helm.sh/hook": events, "helm.sh/hook-delete-policy": policy}
    return kind.body(metadata={"name": name, "annotations": annotations}, **content)


@BOTH
@pytest.mark.parametrize(("earlier", "later"), [(0, 1), (1, 2), (2, 0)])
async def test_the_dry_run_predicts_each_kind_of_edit(release, earlier, later):
    release.fail(*([variants[n](f"{name}-x", 1) for name, variants in VARIANTS.items()] for n in (earlier, later)))
    preview = await release.roll_back()
    assert all(f"/{name}-x" in preview for name in ("image", "keys", "limit", "rollout")), preview
    assert "resets" not in preview


@BOTH
async def test_a_key_that_string_data_added_is_removed_and_no_value_is_shown(release):
    release.deploy("1")
    release.deploy("crash", edit={"Secret": {"stringData": {"BACKEND": "nowhere"}}})
    preview = await release.roll_back()
    assert "removes key BACKEND changes key IMAGE_TAG Patch" in preview
    assert not any(value in preview for value in ("nowhere", PASSWORD, base64.b64encode(b"nowhere").decode()))
    assert sorted(release.get(kinds.SECRET, "web")["data"]) == ["IMAGE_TAG", "PASSWORD"]


@BOTH
async def test_a_later_restriction_is_shown_or_kept(release):
    release.fail([ROLE, POLICY], [ROLE, POLICY])
    release.edit(kinds.NETWORK_POLICY, "db", {"spec": {"ingress": [INGRESS[0] | {"from": [{"podSelector": {}}]}]}})
    rollback = await release.prepare()
    rollback.require_safe()
    preview = [line.plain for line in render_rollback(rollback.objects, ())]
    assert "  resets spec.ingress[0].from[0].podSelector, which was edited after the upgrade" in preview
    release.edit(kinds.ROLE, "reader", {"rules": [RULE | {"resourceNames": ["public"]}]})
    with pytest.raises(Refusal, match="reader changed after the preview"):
        await rollback.run()
    await release.assert_refused("would write Role/.* with your permissions")


async def test_a_limit_that_a_tenant_deleted_from_the_history_stays(release):
    release.fail([QUOTA], [QUOTA])
    for revision in (1, 2):
        release.edit_history(revision, lambda r: {"manifest": r["manifest"].replace(', "services": "0"', "")})
    await release.assert_refused("would write ResourceQuota/")


@BOTH
@pytest.mark.parametrize("key", ["hooks", "HOOKS"])
async def test_a_hook_is_taken_from_the_record_as_helm_decodes_it(release, key):
    release.fail()
    manifest = merge(build_hook(kinds.CONFIG_MAP, "marker", "test"), {"metadata": {"namespace": "default"}})
    hook = {"name": "marker", "kind": "ConfigMap", "events": ["pre-rollback"], "manifest": json.dumps(manifest)}
    release.edit_history(1, lambda _: {key: [hook]})
    await release.assert_refused("would write ConfigMap/default/marker with your permissions")


async def test_unquoted_dates_and_times_stay_text(release):
    text = "apiVersion: v1\nkind: ConfigMap\nmetadata:\n  name: settings\ndata:\n  DAY: {}\n  AT: {}\n"
    release.deploy("1", text=text.format("2027-01-02", "22:30"))
    release.deploy("crash", text=text.format("2027-01-09", "23:30"))
    assert "+ AT: '22:30' + DAY: '2027-01-02'" in await release.roll_back()


async def test_an_upgrade_that_timed_out_and_then_served_is_restored(release):
    for tag in ("1", "2", "crash"):
        release.deploy(tag)
    release.edit_history(2, lambda record: {"info": record["info"] | {"status": "failed"}})
    assert (await release.prepare(to_revision=2)).revisions.wanted.revision == 2


async def test_a_revision_with_another_image_than_the_certified_one_is_not_restored(release):
    release.fail()
    release.edit_history(1, lambda record: {"manifest": record["manifest"].replace("app:1", "app:0")})
    await release.assert_refused("no earlier revision has the planned pod template")


async def test_a_pending_release_is_left_alone(release):
    release.fail()
    release.edit_history(2, lambda record: {"info": record["info"] | {"status": "pending-upgrade"}})
    await release.assert_refused("revision 2 is pending-upgrade")


async def test_a_hook_that_helm_would_not_replace_is_named_first(release):
    hook = build_hook(kinds.CONFIG_MAP, "step", "pre-upgrade,pre-rollback", "hook-failed")
    release.fail([hook], [hook])
    await release.assert_refused("step is left from an earlier run")


async def test_a_hook_replaces_no_other_object(release):
    release.fail([build_hook(kinds.CONFIG_MAP, "step", "pre-rollback")])
    release.request("POST", kinds.CONFIG_MAP.path(release.namespace), {"metadata": {"name": "step"}})
    await release.assert_refused("which is not a hook")


@BOTH
async def test_a_failed_hook_names_the_pending_revision(release):
    release.fail([build_hook(kinds.CONFIG_MAP, "step", "pre-rollback", data={"not a key": ""})])
    with pytest.raises(RollbackIncomplete) as failure:
        await release.roll_back()
    assert "revision 3 is pending-rollback" in failure.value.advice
    assert "--no-hooks" in failure.value.advice


async def test_a_secret_that_is_a_hook_of_the_upgrade_cannot_be_restored(release):
    container = {"name": "app", "image": "app:1", "envFrom": [{"secretRef": {"name": "database"}}]}
    edit = {"Deployment": {"spec": {"template": {"spec": {"containers": [container]}}}}}
    for tag in ("1", "crash"):
        hook = build_hook(kinds.SECRET, "database", "pre-install,pre-upgrade", stringData={"URL": tag})
        release.deploy(tag, hook, edit=edit)
    await release.assert_refused("Secret/database has changed, but it is a hook")


async def test_a_claim_is_not_deleted(release):
    release.fail(after=[CLAIM])
    await release.assert_refused("would delete PersistentVolumeClaim/")


async def test_a_stateful_set_that_deletes_its_claims_is_not_scaled_down(release):
    spec = build_release("1")[1]["spec"] | {"persistentVolumeClaimRetentionPolicy": {"whenScaled": "Delete"}}
    sets = (merge(spec, {"strategy": None, "replicas": replicas}) for replicas in (1, 3))
    release.fail(*([kinds.STATEFUL_SET.body(metadata={"name": "db"}, spec=each)] for each in sets))
    await release.assert_refused("would delete volume claims")


async def test_a_protected_object_may_get_its_earlier_version_label(release):
    release.fail(*([merge(ROLE, {"metadata": {"labels": {"helm.sh/chart": version}}})] for version in "12"))
    assert "Only the chart's version labels change on Role/" in await release.roll_back()


async def test_a_changed_credential_is_named_but_not_shown(release):
    maps = (kinds.CONFIG_MAP.body(metadata={"name": "db"}, data={"DB_PASSWORD": v}) for v in ("0ld-Pass", "n3w-Pass"))
    release.fail(*([each] for each in maps))
    preview = await release.roll_back()
    assert ("changes data.DB_PASSWORD, whose value is not shown" in preview, "-Pass" in preview) == (True, False)


async def test_a_long_history_is_kept(release):
    for _ in range(10):
        release.deploy("1")
    release.deploy("crash")
    await release.roll_back(to_revision=10)
    assert release.get(kinds.SECRET, "sh.helm.release.v1.shop.v1")


async def test_server_side_apply_needs_permission_for_an_unchanged_object(release, plane):  # noqa: F811
    release.fail([POLICY], [POLICY])
    rules = [
        {"apiGroups": ["*"], "resources": ["*"], "verbs": ["get", "list"]},
        {"apiGroups": ["", "apps"], "resources": ["*"], "verbs": ["*"]},
    ]
    reference = {"apiGroup": kinds.ROLE.group, "kind": "Role", "name": "tenant"}
    binding = {"roleRef": reference, "subjects": [{"kind": "ServiceAccount", "name": "tenant"}]}
    for kind, body in ((kinds.SERVICE_ACCOUNT, {}), (kinds.ROLE, {"rules": rules}), (kinds.ROLE_BINDING, binding)):
        release.request("POST", kind.path(release.namespace), {"metadata": {"name": "tenant"}, **body})
    tenant = await KubernetesCluster.connect(str(plane.kubeconfig_for(f"{release.namespace}/tenant")))
    try:
        with pytest.raises(AccessDenied, match=r"^patch NetworkPolicy/[^,]*$"):
            await release.prepare(client=tenant)
    finally:
        await tenant.close()


async def test_an_object_that_differs_from_the_preview_afterwards_is_reported(release, monkeypatch):
    release.fail()
    run_helm = HelmProgram.roll_back

    async def run_helm_and_a_controller(*arguments, **options):
        await run_helm(*arguments, **options)
        release.edit(kinds.SECRET, "web", {"stringData": {"IMAGE_TAG": "crash"}})

    monkeypatch.setattr(HelmProgram, "roll_back", run_helm_and_a_controller)
    with pytest.raises(RollbackIncomplete, match=r"did not do what it showed: Secret/.* differs in data.IMAGE_TAG"):
        await release.roll_back()


@pytest.mark.parametrize("marked", [None, "2", "crash"])
async def test_a_discarded_revision_that_is_marked_never_is_a_barrier(release, marked):
    for tag in ("1", "2", "crash"):
        annotations = {ANNOTATION_ROLLBACK: "never"} if tag == marked else {}
        release.deploy(tag, edit={"Deployment": {"metadata": {"annotations": annotations}}})
    now = datetime.now(UTC)
    reversals = (await release.prepare()).list_reversals(now)
    journal = Memory(release.cluster, lambda: now, OPERATOR_NAMESPACE)
    barrier = await explain_barrier(release.cluster, journal, reversals, {}, is_undo=False)
    assert ("Deployment/web that is marked" in barrier) is bool(marked)
