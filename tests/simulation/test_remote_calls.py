"""A failing call is followed into another namespace only with the consent of both, and never causes a write."""

import pytest

from incident_commander.api import kinds
from incident_commander.api.incident import Phase
from incident_commander.api.names import ANNOTATION_FOLLOW_CALLS_TO, ANNOTATION_SHARE_HEALTH_WITH
from incident_commander.api.policy import Mode
from incident_rehearsal._campaign.invariants.writes import list_foreign_writes
from incident_rehearsal._simulator.behaviour import Behaviour, Context, Exit
from incident_rehearsal._simulator.scenarios.scenario import Service
from incident_rehearsal._simulator.system import RehearsedSystem, build_policy
from incident_rehearsal._simulator.world import World
from tests.simulation.test_common_cause import Inbox

DOWN = "Service ledger in namespace bank has no ready endpoint (ServiceSelectsNothing in Service/ledger)"
UNREAD = "check the endpoints of Service ledger in namespace bank"


@pytest.mark.parametrize(
    ("follow", "share", "host", "crashes", "expected"),
    [
        ("bank", "other, shop", "ledger.bank.svc.cluster.local", True, DOWN),
        ("*", "*", "ledger.bank", False, DOWN),
        ("*", "*", "http://ledger.bank.svc:80/", False, DOWN),
        ("*", "", "http://ledger.bank.svc:80/", False, UNREAD),
        ("*", "*", "alias", True, DOWN),
        ("*", "shopping", "ledger.bank.svc", False, UNREAD),
        ("", "*", "ledger.bank", True, UNREAD),
        ("*", "*", "rates.bank.svc", True, "Service rates in namespace bank has ready endpoints"),
    ],
)
async def test_the_notification_names_the_service(
    follow: str, share: str, host: str, crashes: bool, expected: str
) -> None:
    world, inbox = World(1), Inbox()
    system = RehearsedSystem(world, policies=[build_policy(Mode.AUTO)], destinations={"chat": inbox})
    world.add_node("node-1")
    for name, consent in {
        "shop": {ANNOTATION_FOLLOW_CALLS_TO: follow},
        "bank": {ANNOTATION_SHARE_HEALTH_WITH: share},
    }.items():
        metadata = world.add_namespace(name, managed=True, rollback="safe")["metadata"]
        world.edit(kinds.NAMESPACE, None, name, metadata={**metadata, "annotations": consent})

    def call(_: Context) -> Behaviour:
        error = (
            f"no luck with {host}" if host.startswith("http") else f"dial tcp {host}:80: connect: connection refused"
        )
        if crashes:
            return Behaviour(exit_after=1.0, exit=Exit(1, (f"FATAL {error}",)))
        return Behaviour(periodic_log=f"ERROR {error}", periodic_log_seconds=5, answer_status=503)

    Service(world, "shop", "web", call, ("1",), 2).deploy()
    for name in ("ledger", "rates"):
        Service(world, "bank", name, lambda _: Behaviour(periodic_log="ERROR confidential"), ("1",), 1).deploy()
    spec = world.api.get(kinds.SERVICE, "bank", "ledger")["spec"]
    world.edit(kinds.SERVICE, "bank", "ledger", spec={**spec, "selector": {"app": "confidential"}})
    alias = {"type": "ExternalName", "externalName": "ledger.bank.svc.cluster.local"}
    world.apply(kinds.SERVICE, "shop", {"metadata": {"name": "alias"}, "spec": alias})

    await system.engine.run(seconds=1200, until=lambda: bool(inbox.notices))

    (incident,) = system.incidents("shop")
    assert incident.status.phase is Phase.ESCALATED
    assert expected in str(inbox.notices), [(h.cause, h.confidence, h.summary) for h in incident.status.hypotheses]
    assert "confidential" not in str(incident.status)
    assert "/bank/" not in str(incident.status)
    assert list_foreign_writes(system) == []
