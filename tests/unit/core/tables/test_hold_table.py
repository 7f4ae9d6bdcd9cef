"""The hold table: one case that needs each row, and properties over all of its inputs."""

import pytest

from incident_commander._core.tables.hold.facts import Breadth, Fix, Kind, Peer, RelationState, Scope, Stage, Step
from incident_commander._core.tables.hold.table import HOLD_TABLE, Decision, Rule
from incident_commander._core.tables.row import find_row
from incident_commander._processes.coordinator.relations.hold import Link, decide_hold
from tests.unit.core.tables.decision_tables import find_decisions, vary

COINCIDENCE = RelationState(Kind.TIMING, Scope.CLUSTER, Peer.NEITHER, Step.WRITE, Fix.REVERT, Stage.NEW, Breadth.PAIR)
SAME_WRITE = (Kind.SAME_WRITE, Scope.NAMESPACE)
CASES = {
    Rule.FIXED_BY_OTHER: (Decision.CREDIT, *SAME_WRITE, Peer.FIXED, Step.CLOSE),
    Rule.SHARED_FIX: (Decision.SHARE_FIX, *SAME_WRITE, Peer.FIXING),
    Rule.WRITE_STARTING: (Decision.AWAIT_WRITE, *SAME_WRITE, Peer.STARTING, Step.ASK),
    Rule.SHARED_REQUEST: (Decision.WAIT, *SAME_WRITE, Peer.COVERING, Step.ASK),
    Rule.SHARED_APPROVAL: (Decision.SHARE_APPROVAL, *SAME_WRITE, Peer.ASKING, Step.ASK),
    Rule.ROOT: (Decision.WAIT, Kind.SAME_SUSPECT, Scope.NAMESPACE, Peer.FIXING),
    Rule.FEW_PEERS: (Decision.PROCEED, Fix.OTHER),
    Rule.SHARED_OUTAGE_COVERED: (Decision.GROUP, Kind.DEPENDENCY, Peer.FIXING),
    Rule.WIDE_OUTAGE_COVERED: (Decision.GROUP, Peer.COVERING, Step.PAGE, Fix.NONE, Breadth.WIDE),
    Rule.SHARED_OUTAGE: (Decision.REPORT, Kind.SHARED_ERROR),
    Rule.WIDE_OUTAGE: (Decision.REPORT, Step.PAGE, Fix.NONE, Breadth.WIDE),
    Rule.COINCIDENCE: (Decision.OFFER,),
    Rule.PEERS_UNSEEN: (Decision.AWAIT_PEERS, Kind.UNKNOWN),
    Rule.RELATED: (Decision.MENTION, Scope.NAMESPACE, Step.PAGE, Fix.NONE),
    Rule.CHANCE: (Decision.PROCEED, Breadth.USUAL),
    Rule.UNRELATED: (Decision.PROCEED, Breadth.ISOLATED),
}
WAITING = {Decision.SHARE_FIX, Decision.WAIT, Decision.GROUP}


@pytest.mark.parametrize("row", HOLD_TABLE, ids=lambda row: row.rule.name)
def test_each_row_decides_a_case_that_no_other_row_would(row):
    decision, *facts = CASES[row.rule]
    state = vary(COINCIDENCE, facts)
    assert (find_row(HOLD_TABLE, state), row.decision) == (row, decision)
    if row is not HOLD_TABLE[-1]:
        assert find_row([other for other in HOLD_TABLE if other is not row], state).decision is not decision


def list_decisions(*conditions):
    return find_decisions(RelationState, HOLD_TABLE, *conditions)


def test_timing_never_removes_the_offer_of_a_revert():
    assert list_decisions(Kind.TIMING, Fix.REVERT, Step.WRITE | Step.OFFER) == {Decision.OFFER, Decision.PROCEED}


def test_timing_holds_nothing_unless_the_audience_was_paged_for_a_wide_outage():
    for weaker in (~Breadth.WIDE, ~Peer.COVERING):
        assert not list_decisions(Kind.TIMING, weaker) & WAITING


def test_no_revert_is_automatic_if_others_fail_with_it():
    revert = (Scope.CLUSTER, Step.WRITE, Fix.REVERT)
    assert Decision.PROCEED not in list_decisions(Kind.DEPENDENCY | Kind.SHARED_ERROR, *revert, ~Breadth.ISOLATED)
    assert Decision.PROCEED not in list_decisions(Kind.TIMING, *revert, ~(Breadth.ISOLATED | Breadth.USUAL))


def test_only_an_automatic_fix_waits_for_peers():
    assert Decision.AWAIT_PEERS not in list_decisions(~Step.WRITE)


def test_an_incident_waits_only_for_one_that_fixes_or_pages_and_never_after_a_change_of_its_own():
    assert not (list_decisions(~(Peer.FIXING | Peer.COVERING)) | list_decisions(Stage.HANDLED)) & WAITING


def test_a_peer_found_by_its_onset_is_never_named():
    anonymous = {Decision.PROCEED, Decision.GROUP, Decision.REPORT, Decision.OFFER, Decision.AWAIT_PEERS}
    assert list_decisions(Scope.CLUSTER) == anonymous


def test_a_link_that_proceeds_does_not_override_another():
    few = Link(Kind.TIMING, Scope.CLUSTER, Peer.NEITHER, breadth=Breadth.PAIR)
    unseen = Link(Kind.UNKNOWN, Scope.CLUSTER, Peer.NEITHER)
    hold = decide_hold([few, unseen], Step.WRITE, Fix.OTHER, Stage.NEW)
    assert (hold.decision, hold.matches) == (Decision.AWAIT_PEERS, [unseen])
