"""Another Incident about an object that somebody works on waits, for as long as they may be at it."""

from datetime import timedelta
from typing import Any

import pytest

from incident_commander._processes.executor.claims import CLAIM_GRACE_PERIOD, Claims
from incident_rehearsal._simulator.objects import kube_time
from tests.unit.processes.executor.stage import Stage
from tests.unit.processes.executor.test_executor import carry_out


def other(stage: Stage, uid: str, phase: str = "Planning", *, firing: bool = True, claimed: bool = True) -> Any:
    claim = {"by": "ann", "at": kube_time(stage.world.clock.now())}
    alert = {"fingerprint": "f", "status": "firing" if firing else "resolved"}
    spec = {"targetRef": {"kind": "Deployment", "name": "web", "uid": uid}, "alerts": [alert]}
    meta = {"uid": "other", "name": "other", "namespace": "shop"}
    return {"metadata": meta, "spec": spec | ({"claim": claim} if claimed else {}), "status": {"phase": phase}}


async def test_what_is_about_the_same_object_waits_until_it_is_handed_back() -> None:
    stage = Stage()
    plan = await stage.prepare()
    uid, executor = plan.steps[0].target.uid, stage.executor()
    assert uid
    executor.claims.saw("ADDED", other(stage, uid))
    assert await executor.reconcile("shop", "inc") == pytest.approx(60, abs=2)
    assert stage.workload_writes() == 0
    (refused,) = [guard for guard in (await stage.incident()).status.execution.guards if not guard.allowed]
    assert refused.message.startswith("ann has claimed Incident shop/other, which changing Deployment/shop/web")
    executor.claims.saw("MODIFIED", other(stage, uid, claimed=False))
    await stage.settle(60)
    await executor.reconcile("shop", "inc")
    assert stage.workload_writes() == 1


async def test_what_is_about_another_object_does_not() -> None:
    stage = Stage()
    await stage.prepare()
    executor = stage.executor()
    executor.claims.saw(None, other(stage, "another"))
    await executor.reconcile("shop", "inc")
    assert stage.workload_writes() == 1
    await carry_out(stage)


@pytest.mark.parametrize(
    ("phase", "firing", "at_once", "later"),
    [
        ("Planning", False, True, True),
        ("Escalated", True, True, True),
        ("Escalated", False, True, False),
        ("Closed", True, False, False),
        ("Resolved", True, False, False),
    ],
)
def test_it_counts_while_somebody_may_be_at_it(phase: str, firing: bool, at_once: bool, later: bool) -> None:
    stage, claims = Stage(), Claims()
    claims.saw("ADDED", other(stage, "u", phase, firing=firing))
    now = stage.world.clock.now()
    assert bool(claims.list_active(now)) == at_once
    assert bool(claims.list_active(now + CLAIM_GRACE_PERIOD + timedelta(seconds=1))) == later


def test_what_is_gone_is_forgotten() -> None:
    stage, claims = Stage(), Claims()
    now = stage.world.clock.now()
    for body in (other(stage, "u"), other(stage, "u")):
        claims.saw("ADDED", body)
        claims.saw("DELETED", body)
        assert claims.list_active(now) == []
    claims.saw("ADDED", other(stage, "u"))
    claims.begin()
    assert claims.list_active(now), "until the list has shown it"
    claims.begin()
    assert claims.list_active(now) == []
