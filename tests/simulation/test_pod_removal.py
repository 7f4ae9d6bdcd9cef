"""Pods that must survive a fix or its undo, although they are not ready."""

from collections.abc import Callable
from typing import Any

import pytest

from incident_commander.api import kinds
from incident_commander.api.incident import Outcome, Phase
from incident_commander.api.names import LABEL_MANAGED
from incident_commander.errors import Forbidden, Unavailable
from incident_rehearsal._campaign.invariants.writes import list_foreign_writes
from incident_rehearsal._simulator.behaviour import MIB, Behaviour, Context
from incident_rehearsal._simulator.objects import name_of
from tests.simulation.test_old_failures import NO_DELETION, Shop, nginx
from tests.simulation.test_what_happens_while_measuring import edit, until

OUT_OF_MEMORY, RECOVERING = Behaviour(memory_bytes=9000 * MIB), Behaviour(ready_after=86400)
FREEZE = {"name": "sale", "from": "2000-01-01T00:00:00Z", "until": "2100-01-01T00:00:00Z"}


async def raise_limit(kind: kinds.Kind, after_fix: Behaviour) -> Shop:
    """Run until the pod with a raised memory limit has started."""
    before_fix = [Behaviour()]

    def program(context: Context) -> Behaviour:
        is_fixed = context.pod["spec"]["containers"][0]["resources"]["limits"]["memory"] != "256Mi"
        return after_fix if is_fixed else before_fix[0]

    shop = Shop(program, kind)
    await shop.system.engine.run(seconds=900)
    before_fix[0] = OUT_OF_MEMORY
    shop.world.api.delete(kinds.POD, "shop", name_of(shop.pods()[0]))
    await until(shop.system, Phase.VERIFYING)
    await shop.system.engine.run(seconds=40)
    return shop


def request_undo(shop: Shop) -> None:
    """The old limit was seen to fail, so only a user can restore it."""
    (incident,) = shop.system.incidents()
    undo = {"planDigest": incident.status.consensus.plan_digest, "requester": "ann"}
    edit(shop.world, kinds.INCIDENT, "shop", incident.metadata.name, lambda spec: spec.update(undo=undo))


def opt_out(shop: Shop) -> None:
    def label(old: Any) -> Any:
        return old | {"metadata": old["metadata"] | {"labels": old["metadata"]["labels"] | {LABEL_MANAGED: "false"}}}

    for pod in shop.pods():
        shop.world.api.change(kinds.POD, "shop", name_of(pod), label, manager="kubectl-label")


def set_policy(**values: Any) -> Callable[[Shop], None]:
    return lambda shop: edit(shop.world, kinds.REMEDIATION_POLICY, None, "rehearsal", lambda spec: spec.update(values))


def roll_out(shop: Shop) -> None:
    edit(shop.world, shop.kind, "shop", "web", lambda spec: spec["template"]["spec"].update(hostname="debug"))


@pytest.mark.parametrize(
    ("kind", "behaviour", "intervene", "reason"),
    [
        (kinds.STATEFUL_SET, RECOVERING, lambda _: None, "is still running"),
        (kinds.DEPLOYMENT, OUT_OF_MEMORY, roll_out, "another client"),
        (kinds.STATEFUL_SET, OUT_OF_MEMORY, set_policy(freezeWindows=[FREEZE]), "freeze window"),
        (kinds.DEPLOYMENT, OUT_OF_MEMORY, opt_out, "disables remediation"),
        (kinds.DEPLOYMENT, OUT_OF_MEMORY, set_policy(actions=[str(a) for a in NO_DELETION]), "not allow DeletePod"),
    ],
)
async def test_undo_keeps_a_protected_pod(
    kind: kinds.Kind, behaviour: Behaviour, intervene: Callable[[Shop], None], reason: str
) -> None:
    shop = await raise_limit(kind, behaviour)
    intervene(shop)
    request_undo(shop)
    written = len(list_foreign_writes(shop.system))
    status = await shop.finish()
    assert {entry.call.resource for entry in list_foreign_writes(shop.system)[written:]} == {kind.resource}
    assert reason in status.execution.attempts[0].message, status.message


async def test_removal_is_recorded_although_the_executor_is_interrupted(monkeypatch: pytest.MonkeyPatch) -> None:
    def interrupt(*_: Any) -> None:
        monkeypatch.undo()
        raise Unavailable("connection reset")

    shop = await raise_limit(kinds.DEPLOYMENT, OUT_OF_MEMORY)
    monkeypatch.setattr("incident_commander._processes.executor.undo._finish_undo", interrupt)
    request_undo(shop)
    status = await shop.finish()
    assert status.outcome is Outcome.ROLLED_BACK
    assert status.execution.attempts[0].message.count("removing failing pods: ReplicaSet/") == 1


async def test_fix_is_not_remediated_without_logs(monkeypatch: pytest.MonkeyPatch) -> None:
    def refuse(*_: Any, **__: Any) -> str:
        raise Forbidden("pods/log is forbidden")

    shop = Shop(nginx)
    await shop.release("missing")
    await until(shop.system, Phase.VERIFYING)
    monkeypatch.setattr("incident_rehearsal._simulator.cluster.RehearsedCluster.logs", refuse)
    status = await shop.finish()
    assert (status.outcome, "logs could not be read" in status.message) == (Outcome.INCONCLUSIVE, True)
