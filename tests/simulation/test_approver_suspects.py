"""The rules alone lead to the approver's revert of a custom resource, RBAC, a PriorityClass and a node's taint."""

from dataclasses import replace

import pytest

from incident_commander import errors
from incident_commander._fixes.planning.change_steps import find_offer
from incident_commander.api import kinds
from incident_commander.api.incident import Outcome, Phase
from incident_commander.api.plan import EXECUTOR_ACTIONS
from incident_rehearsal._simulator import journals
from incident_rehearsal._simulator.objects import dig
from incident_rehearsal._simulator.pod_admission import admit_pod
from tests.simulation.test_approver_writes import ALL_ACTIONS, Approver
from tests.simulation.test_deliberate_edits import merge
from tests.simulation.test_last_working_state import Site, describe

STORE = kinds.Kind("shops.example.com", "v1", "stores", "Store", namespaced=True)
MISTAKES = {
    "crash": {"env": [{"name": "POOL", "value": "0"}]},
    "errors": {"env": [{"name": "BACKEND", "value": "none"}]},
    "command": {"command": ["sevre"]},
}


def build_site_with_store(monkeypatch, *, delay=3, **policy):
    """A Store owns the Deployment api, and its controller copies the Store's settings into the container."""
    monkeypatch.setattr(journals, "WATCHED", (*journals.WATCHED, STORE))
    site = Site(**{"actions": ALL_ACTIONS} | policy)
    api, original = site.world.api, site.get_container()
    site.create(STORE, "main", spec={"container": {}})
    owner = STORE.body(name="main", uid=api.get(STORE, "shop", "main")["metadata"]["uid"], controller=True)

    def write(patch):
        api.change(kinds.DEPLOYMENT, "shop", "api", lambda old: merge(old, patch), manager="store-operator")

    def reconcile():
        settings = api.get(STORE, "shop", "main")["spec"].get("container", {})
        write({"spec": {"template": {"spec": {"containers": [original | settings]}}}})

    write({"metadata": {"ownerReferences": [owner]}})
    api.store.watch(lambda event: event.kind == STORE and site.world.clock.after(delay, reconcile))
    return site


def edit_store(mistake):
    return lambda site: site.patch(STORE, "main", spec={"container": MISTAKES[mistake]})


def assert_reverted(user, ref):
    plan = user.status.plan
    assert (user.status.phase, plan and plan.is_delegated) == (Phase.AWAITING_APPROVAL, True), describe(user.status)
    assert [str(step.delegation.revert.object) for step in plan.steps] == [ref]
    user.run("approve")
    assert user.await_end().outcome is Outcome.REMEDIATED, describe(user.status)


@pytest.mark.parametrize(("mistake", "delay"), [("crash", 3), ("errors", 3), ("errors", 70), ("command", 0)])
def test_a_custom_resource_is_reverted_instead_of_its_rollout(monkeypatch, mistake, delay):
    site = build_site_with_store(monkeypatch, delay=delay)
    assert_reverted(Approver(site, monkeypatch, edit_store(mistake)), "Store/shop/main")


@pytest.mark.parametrize("git_ops", ["Propose", "Patch"])
@pytest.mark.parametrize("mistake", ["crash", "errors"])
async def test_a_policy_without_the_action_gets_the_command_and_no_write(monkeypatch, mistake, git_ops):
    site = build_site_with_store(monkeypatch, actions=list(EXECUTOR_ACTIONS), git_ops=git_ops)
    status = await site.run(edit_store(mistake))
    assert (status.phase, "kubectl incident revert" in status.message) == (Phase.ESCALATED, True), describe(status)
    await site.system.engine.run(seconds=600)
    assert not [entry for entry in site.world.audit.writes() if entry.call.resource == kinds.DEPLOYMENT.resource]


async def test_a_users_own_rollout_is_no_effect_of_the_custom_resource(monkeypatch):
    site = build_site_with_store(monkeypatch, git_ops="Patch")
    status = await site.run(
        lambda s: s.patch(STORE, "main", spec={"backups": "daily"}), lambda s: s.release(**MISTAKES["crash"])
    )
    suspected = find_offer(status.hypotheses).facts["suspectedChange"]
    assert (suspected, status.plan.is_delegated) == ("Deployment/api 2", False), describe(status)


async def test_a_custom_resource_that_acts_without_a_rollout_is_offered(monkeypatch):
    site = build_site_with_store(monkeypatch)
    status = await site.run(lambda s: s.patch(STORE, "main", spec={"readOnly": True}), Site.fail_requests, pause=5)
    assert (status.phase, status.plan.is_delegated) == (Phase.AWAITING_APPROVAL, True), describe(status)


async def test_a_custom_resource_that_owns_nothing_is_not_suspected(monkeypatch):
    site = build_site_with_store(monkeypatch)
    site.create(STORE, "other", spec={"backups": "never"})
    status = await site.run(lambda s: s.patch(STORE, "other", spec={"backups": "daily"}), Site.fail_requests, pause=5)
    assert (status.phase, find_offer(status.hypotheses)) == (Phase.ESCALATED, None), describe(status)


async def test_a_custom_resource_whose_rollout_migrated_data_is_not_reverted(monkeypatch):
    site = build_site_with_store(monkeypatch)
    upgrade = {"image": f"{site.api.repository}:2", "args": ["upgrade"]}
    status = await site.run(lambda s: s.patch(STORE, "main", spec={"container": upgrade}))
    facts = find_offer(status.hypotheses).facts
    assert ("migrated" in facts, "revertCommand" in facts, status.phase) == (True, False, Phase.ESCALATED), describe(
        status
    )


@pytest.mark.parametrize(
    ("change", "ref"),
    [
        ("deleted", "RoleBinding/shop/reader"),
        ("edited", "RoleBinding/shop/reader"),
        ("rule", "Role/shop/reader"),
        ("rule", "ClusterRole/reader"),
    ],
)
def test_a_role_or_its_binding_is_restored(monkeypatch, change, ref):
    site = Site(actions=ALL_ACTIONS)
    kind, namespace = (kinds.CLUSTER_ROLE, None) if ref.startswith("ClusterRole") else (kinds.ROLE, "shop")
    role = {"apiGroup": "rbac.authorization.k8s.io", "kind": kind.kind, "name": "reader"}
    site.create(kind, "reader", rules=[{"apiGroups": [""], "resources": ["configmaps"], "verbs": ["list"]}])
    site.create(kinds.ROLE_BINDING, "reader", roleRef=role, subjects=[{"kind": "ServiceAccount", "name": "default"}])
    line = 'ERROR configmaps is forbidden: User "system:serviceaccount:shop:default" cannot list resource "configmaps"'

    def authorise():
        subject = dig(site.world.api.store.get(kinds.ROLE_BINDING, "shop", "reader"), "subjects", 0, "name")
        verb = dig(site.world.api.store.get(kind, namespace or "", "reader"), "rules", 0, "verbs", 0)
        is_denied = (subject, verb) != ("default", "list")
        for pod, container in site.world.kubelet.running():
            if pod["metadata"]["name"].startswith("api-"):
                container.behaviour = replace(container.behaviour, error_ratio=float(is_denied))
                if is_denied:
                    container.write_log(f"{site.world.clock.now():%FT%TZ} {line}")

    def revoke(site):
        if change == "deleted":
            site.delete(kinds.ROLE_BINDING, "reader")
        elif change == "rule":
            site.patch(
                kind, "reader", namespace, rules=[{"apiGroups": [""], "resources": ["configmaps"], "verbs": ["get"]}]
            )
        else:
            site.patch(kinds.ROLE_BINDING, "reader", subjects=[{"kind": "ServiceAccount", "name": "reports"}])

    site.world.clock.every(3, authorise)
    assert_reverted(Approver(site, monkeypatch, revoke), ref)


def test_a_deleted_priority_class_is_created_again(monkeypatch):
    def admit(store, pod):
        admit_pod(store, pod)
        if (name := pod["spec"].get("priorityClassName")) and not store.get(kinds.PRIORITY_CLASS, None, name):
            raise errors.Forbidden(f'pods "api" is forbidden: no PriorityClass with name {name} was found')

    site = Site(pod={"priorityClassName": "high"}, actions=ALL_ACTIONS)
    site.create(kinds.PRIORITY_CLASS, "high", value=1000)
    monkeypatch.setattr("incident_rehearsal._simulator.apiserver.admit_pod", admit)
    user = Approver(site, monkeypatch, lambda s: s.world.api.delete(kinds.PRIORITY_CLASS, None, "high"), Site.lose_pods)
    assert_reverted(user, "PriorityClass/high")


def test_a_nodes_taint_is_removed(monkeypatch):
    def taint(site):
        site.patch(
            kinds.NODE, "a", None, spec={"taints": [{"key": "dedicated", "value": "gpu", "effect": "NoSchedule"}]}
        )

    assert_reverted(Approver(Site(actions=ALL_ACTIONS), monkeypatch, taint, Site.lose_pods), "Node/a")
