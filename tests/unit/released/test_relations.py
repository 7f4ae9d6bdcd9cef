"""The released functions about related Incidents work on top of the hold table."""

from dataclasses import replace

from incident_commander._compat import relations
from incident_commander._processes.coordinator.decide import decide
from incident_commander.api.incident import Phase
from incident_commander.api.reasons import Reason
from incident_rehearsal._simulator.clock import VirtualClock
from tests.unit.facts.fakes import FakeCluster
from tests.unit.processes.coordinator.board import NOW, TARGET, Board, a_plan
from tests.unit.processes.coordinator.test_cascading import OBJECTS, incident, stored
from tests.unit.processes.coordinator.test_shared_cause import OWN


def propose():
    board = Board()
    board.step()
    view = board.view(board.diagnosed(), board.proposed(a_plan()))
    return view, decide(view)


async def test_a_diagnosed_incident_can_be_made_to_wait_for_its_root():
    fake, (view, voting) = FakeCluster(*OBJECTS, stored(incident("db"))), propose()
    effect = await relations.read_effect(fake, relations.Topologies(fake, VirtualClock(NOW)), incident("web"), "ops")
    assert relations.may_have_late_root(view.incident, voting)
    status = relations.start_waiting(view, voting, effect).status
    assert (status.phase, status.cascade.incident, status.cause) == (Phase.PENDING, "shop/db-1", "AppNotAnswering")


def test_a_fix_can_be_shared():
    view, voting = propose()
    assert relations.may_share_fix(view.incident, voting)
    shared = relations.share_fix(view, voting, relations.SharedFix("shop/db-1", TARGET, NOW, applied=True))
    assert shared.status.timeline[-1].reason == Reason.AWAITING_SHARED_FIX


def test_one_peer_stops_only_a_revert():
    peers = [replace(OWN, workload="Deployment/a/api")]
    assert [relations.is_shared(OWN, peers, reverts=reverts) for reverts in (True, False)] == [True, False]
