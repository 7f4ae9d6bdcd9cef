"""An approval is stored only if its author could make the listed writes, directly or through a group."""

import asyncio

import pytest

from incident_commander._adapters.kubernetes.cluster import KubernetesCluster
from incident_commander._adapters.kubernetes.transport import Identity, Transport
from incident_commander._core.ports import Press
from incident_commander._fixes.planning.approval.permissions import (
    explain_unchecked_permission,
    list_required_permissions,
)
from incident_commander._processes.notifier.decisions.decisions import Decisions
from incident_commander._processes.user_requests.errors import PermissionMissing
from incident_commander._processes.user_requests.rules import Action, DecisionRequest
from incident_commander._processes.user_requests.submit import submit_decision
from incident_commander.api.incident import ApprovalState, Incident
from incident_commander.api.plan import MAX_STEPS, Verb
from incident_rehearsal._simulator.world import World
from tests.functional.installed import wait
from tests.functional.resources.incidents import DIGEST, refusal
from tests.unit.fixes.guards.test_approver_permissions import build_removal, execute

pytestmark = pytest.mark.apiserver

RBAC = "rbac.authorization.k8s.io"


@pytest.fixture
def granted(scene):
    """Ann and Bob can approve. Ann and the group `network` can also delete one NetworkPolicy."""
    installed, base = scene.installed, f"/apis/{RBAC}/v1/namespaces/{scene.namespace}"
    rule = {"apiGroups": ["networking.k8s.io"], "resources": ["networkpolicies"], "verbs": ["delete"]}
    named = {"metadata": {"name": "network"}}
    installed.plane.request("POST", f"{base}/roles", named | {"rules": [rule | {"resourceNames": ["lock"]}]})
    subjects = [{"kind": "User", "name": "ann"}, {"kind": "Group", "name": "network"}]
    role = {"apiGroup": RBAC, "kind": "Role", "name": "network"}
    installed.plane.request("POST", f"{base}/rolebindings", named | {"roleRef": role, "subjects": subjects})
    for user in ("ann", "bob"):
        installed.allow(user, "incident-approver", scene.namespace)
    request = ("delete", "networkpolicies.networking.k8s.io", scene.namespace, "lock")
    wait("the Role does not apply", lambda: installed.user("ann").may(*request))
    return list_required_permissions(build_removal(scene.namespace))[0].to_json()


def decide(scene, user, **fields):
    approval = {"planDigest": DIGEST, "decision": "Approve", "approver": user, **fields}
    return scene.patch(scene.installed.user(user), {"spec": {"approval": approval}})


def test_each_entry_is_checked_in_every_position(scene, granted):
    others = [{"verb": "patch"}, {"name": "other"}, {"name": ""}, {"namespace": "default"}, {"group": ""}]
    for index in range(MAX_STEPS):
        listed = [granted] * index + [granted | others[index % len(others)]]
        assert "you lack a permission" in refusal(decide, scene, "ann", permissions=listed)
    scene.tell(scene.ours("coordinator"), approval={"permissions": [granted] * MAX_STEPS})
    decide(scene, "ann", permissions=[granted] * MAX_STEPS)


def test_another_user_cannot_inherit_the_list_but_can_reject(scene, granted):
    decide(scene, "ann", permissions=[granted])
    next_plan = "sha256:" + "2" * 64
    assert "you lack a permission" in refusal(decide, scene, "bob", planDigest=next_plan)
    decide(scene, "bob", decision="Reject", planDigest=next_plan)
    assert "you lack a permission" in refusal(decide, scene, "bob")


def test_an_approval_without_the_list_is_refused_with_advice(scene, granted):
    scene.tell(scene.ours("coordinator"), approval={"permissions": [granted]})
    assert "copy status.approval.permissions" in refusal(decide, scene, "ann")


@pytest.mark.usefixtures("granted")
async def test_a_group_applies_to_a_login_but_not_to_a_chat_button(scene):
    plan, clock = build_removal(scene.namespace), World(1).clock
    state = ApprovalState(required=True, plan_digest=plan.digest)  # The coordinator omits the permissions.
    scene.tell(scene.ours("coordinator"), phase="AwaitingApproval", plan=plan.to_json(), approval=state.to_json())
    transport = await Transport.connect(str(scene.installed.plane.kubeconfig), None)

    def connect(user=None, *groups):
        return KubernetesCluster(transport, Identity(user_agent="test", impersonate=user, groups=groups))

    async def approve(*groups):
        incident, request = Incident.model_validate(scene.read()), DecisionRequest(Action.APPROVE, "bob", plan.digest)
        cluster = connect("bob", *groups)
        await submit_decision(cluster, incident, request, field_manager="test", now=clock.now, sleep=asyncio.sleep)

    try:
        with pytest.raises(PermissionMissing, match=r"may delete networkpolicies\.networking\.k8s\.io/lock"):
            await approve()
        buttons = Decisions(connect(), connect, lambda: {("slack", "T1/U1"): "bob"}, clock)
        press = Press("slack", "T1/U1", "bob", "Approve", scene.namespace, "example", plan.digest)
        assert "Buttons do not use your groups" in await buttons.handle_press(press)
        assert "approval" not in scene.read()["spec"]
        await approve("network")
    finally:
        await transport.close()
    assert explain_unchecked_permission(plan, Incident.model_validate(scene.read()).spec.approval) is None


@pytest.mark.usefixtures("granted")
async def test_undoing_a_creation_needs_the_permission_to_delete(scene):
    plan = build_removal(scene.namespace, verb=Verb.CREATE, parameters={"versions": "1a2b3c4d..none"})
    unlisted = {"spec": {"undo": {"planDigest": plan.digest, "requester": "bob"}}}
    scene.tell(scene.ours("coordinator"), plan=plan.to_json())
    assert "has not started" in refusal(scene.patch, scene.installed.user("bob"), unlisted)
    scene.tell(scene.ours("executor"), execution=execute(plan).status.execution.to_json())
    assert "copy each step's undoPermission" in refusal(scene.patch, scene.installed.user("bob"), unlisted)
    transport, clock = await Transport.connect(str(scene.installed.plane.kubeconfig), None), World(1).clock

    async def undo(user):
        incident, request = Incident.model_validate(scene.read()), DecisionRequest(Action.UNDO, user, plan.digest)
        cluster = KubernetesCluster(transport, Identity(user_agent="test", impersonate=user))
        await submit_decision(cluster, incident, request, field_manager="test", now=clock.now, sleep=asyncio.sleep)

    try:
        with pytest.raises(PermissionMissing, match="this undo needs a user who may delete networkpolicies"):
            await undo("bob")
        await undo("ann")
    finally:
        await transport.close()
    stored = Incident.model_validate(scene.read())
    assert stored.undo_asked(stored.status.execution.attempts[0])
    decide(scene, "bob")  # Ann's list does not apply to a later decision.
