"""The invariants about who may revert a change, and about undos during an emergency stop."""

from datetime import timedelta
from types import SimpleNamespace

import pytest

from incident_commander._fixes.guards.stops import BREAKER_CONFIG_MAP
from incident_commander.api import kinds
from incident_commander.api.incident import Approval, Permission
from incident_commander.api.names import OPERATOR_NAMESPACE
from incident_commander.api.plan import ActionName
from incident_rehearsal._campaign.invariants.authority.reverts import check_reverter
from incident_rehearsal._campaign.invariants.authority.stops import check_stop, is_breaker_tripped
from incident_rehearsal._campaign.invariants.writes import Write
from incident_rehearsal._simulator.clock import EPOCH
from incident_rehearsal._simulator.faults import Call
from incident_rehearsal._simulator.objects import kube_time
from incident_rehearsal._simulator.world import World

DIGEST = f"sha256:{'a' * 64}"


def build_revert(verb, kind, namespace="shop", replicas=1, permitted=None):
    permission = Permission(verb=permitted or verb, group=kind.group, resource=kind.plural, namespace=namespace)
    approval = Approval(plan_digest=DIGEST, decision="Approve", approver="ada", permissions=[permission])
    incident = SimpleNamespace(
        spec=SimpleNamespace(approval=approval),
        status=SimpleNamespace(phase=None, approval=SimpleNamespace(expires_at=EPOCH)),
    )
    step = SimpleNamespace(action=ActionName.REVERT_CHANGE, target=SimpleNamespace(namespace=namespace))
    before, after = (kind.body(spec={"replicas": count}) for count in (2, replicas))
    call, attempt = Call("executor", verb, kind.resource, namespace, "web"), SimpleNamespace(plan_digest=DIGEST)
    return Write(EPOCH, call, before, after, incident, attempt, step, timedelta(seconds=3))


ALWAYS, WITH_BOTH, NEVER = [True] * 3, [True, False, False], [False] * 3


@pytest.mark.parametrize(
    ("request_", "expected"),
    [
        (("patch", kinds.DEPLOYMENT), ALWAYS),
        (("patch", kinds.SERVICE), ALWAYS),
        (("patch", kinds.DEPLOYMENT, "shop", 0), WITH_BOTH),
        (("patch", kinds.NETWORK_POLICY), WITH_BOTH),
        (("create", kinds.SERVICE), WITH_BOTH),
        (("delete", kinds.CONFIG_MAP), WITH_BOTH),
        (("create", kinds.DEPLOYMENT), NEVER),
        (("create", kinds.SERVICE, "kube-system"), NEVER),
        (("patch", kinds.PERSISTENT_VOLUME_CLAIM), NEVER),
    ],
)
def test_a_revert_may_need_the_opt_in_and_an_entitled_approver(request_, expected):
    assert expected == [
        not list(check_reverter(build_revert(*request_, permitted=permitted), reverts_objects=opt_in))
        for opt_in, permitted in ((True, None), (False, None), (True, "get"))
    ]


@pytest.mark.parametrize(
    ("scope", "user", "age_seconds", "is_violation"),
    [
        ("", "ada", 9, True),
        ("shop.", "ada", 9, True),
        ("blog.", "ada", 9, False),
        ("", "", 9, False),
        ("", "ada", 1, False),
    ],
)
def test_a_users_stop_forbids_automatic_undos_in_its_scope(scope, user, age_seconds, is_violation):
    world = World(1)
    stop = {"state": "Tripped", "trippedBy": user, "trippedAt": kube_time(EPOCH - timedelta(seconds=age_seconds))}
    world.set_config(OPERATOR_NAMESPACE, BREAKER_CONFIG_MAP, {scope + key: value for key, value in stop.items()})
    assert bool(list(check_stop(world.api.store, build_revert("patch", kinds.DEPLOYMENT)))) == is_violation


@pytest.mark.parametrize(("stopped", "other"), [("", "shop."), ("shop.", "")])
def test_a_stop_during_a_write_excuses_no_other_trip(stopped, other):
    stop = {f"{stopped}state": "Tripped", f"{stopped}trippedBy": "ada", f"{stopped}trippedAt": kube_time(EPOCH)}
    assert not is_breaker_tripped(stop | {"bank.state": "Tripped"}, "shop", EPOCH)
    assert is_breaker_tripped(stop | {f"{other}state": "Tripped"}, "shop", EPOCH)
    assert is_breaker_tripped(stop, "shop", EPOCH + timedelta(seconds=1))
