"""When simultaneous failures stop a plan, and when one escalation covers another Incident."""

from dataclasses import replace
from datetime import timedelta

import pytest

from incident_commander.api.incident import Incident, Phase
from incident_commander.api.statement import Severity
from incident_commander.coordinator._relations.facts import Fix, Stage, Step
from incident_commander.coordinator._relations.failure import Failure, notifies_for
from incident_commander.coordinator._relations.hold import decide_hold
from incident_commander.coordinator._relations.intent import Intent
from incident_commander.coordinator._relations.peers import Peers, iter_peer_links
from incident_commander.coordinator._relations.table import Decision
from incident_commander.coordinator._relations.transitions import apply_hold
from incident_commander.coordinator.transition import Draft
from incident_commander.coordinator.view import CoordinatorSettings, View
from tests.unit.coordinator.board import NOW

ONSET = NOW - timedelta(minutes=2)
OWN = Failure("b/crash", "Deployment/b/api", ONSET, "Exiting", frozenset(), Severity.WARNING, frozenset({"sre"}))
STATUS = {"phase": "Planning", "cause": "ApplicationError"}
VIEW = View(
    NOW, Incident.model_validate({"metadata": {"name": "c"}, "spec": {}, "status": STATUS}), CoordinatorSettings()
)


def build_peers(*changes):
    return [replace(OWN, workload=f"Deployment/{n}/api", **change) for n, change in enumerate(changes)]


def derive(own, others, step=Step.WRITE, fix=Fix.REVERT, **unseen):
    links = list(iter_peer_links(Intent(VIEW, VIEW.incident, step), Peers(own, others, **unseen)))
    return decide_hold(links, step, fix, Stage.NEW, own)


@pytest.mark.parametrize(
    ("modes", "stops_revert", "stops_restart"),
    [
        (["Unready"], False, False),
        (["Exiting"], True, False),
        (["Unready"] * 2, True, False),
        (["Exiting"] * 2, True, True),
    ],
)
def test_a_revert_becomes_an_offer_on_less_evidence(modes, stops_revert, stops_restart):
    peers = build_peers(*({"mode": mode} for mode in modes))
    for fix, stops in ((Fix.REVERT, stops_revert), (Fix.OTHER, stops_restart)):
        assert derive(OWN, peers, fix=fix).decision is (Decision.OFFER if stops else Decision.PROCEED)


@pytest.mark.parametrize(
    ("difference", "expected"),
    [
        ({}, True),
        ({"silenced": True}, False),
        ({"severity": Severity.INFO}, False),
        ({"audience": frozenset({"billing"})}, False),
        ({"recovered_at": NOW - timedelta(minutes=2)}, True),
        ({"recovered_at": NOW - timedelta(minutes=11)}, False),
    ],
)
def test_an_escalation_covers_only_what_it_notifies_for(difference, expected):
    assert notifies_for(replace(OWN, incident="a/crash", escalated=True, **difference), OWN, NOW) is expected


def test_a_member_of_a_group_covers_no_other():
    (member,) = build_peers({"diagnosis": "same", "escalated": True, "waiting_since": ONSET})
    assert derive(replace(OWN, diagnosis="same"), [member]).decision is Decision.REPORT


@pytest.mark.parametrize(
    ("own", "peer", "phase", "cause"),
    [
        ({"endpoints": {"pay.example"}}, {"endpoints": {"pay.example"}}, Phase.PLANNING, "DependencyDown"),
        ({"diagnosis": "same"}, {"diagnosis": "same"}, Phase.PLANNING, "ApplicationError"),
        ({}, {}, Phase.PLANNING, "ApplicationError"),
        ({}, {"escalated": False}, Phase.ESCALATED, "ApplicationError"),
        ({"diagnosis": "other"}, {"diagnosis": "same"}, None, None),
        ({"errors": {"disk is full"}}, {"errors": {"no flags"}}, None, None),
        ({"endpoints": {"db"}, "errors": {"refused"}}, {"endpoints": {"db"}, "errors": {"refused"}}, None, None),
    ],
    ids=["host", "diagnosis", "wide", "wide and unpaged", "other diagnosis", "other error", "a database each"],
)
def test_only_a_shared_error_or_a_wide_outage_groups_and_only_the_former_replaces_the_cause(own, peer, phase, cause):
    peers = build_peers(*[{"escalated": True, "has_shared_cause": True} | peer] * 2)
    view = replace(VIEW, hold=derive(replace(OWN, **own), peers, Step.PAGE, Fix.NONE))
    held = apply_hold(view, Draft(view.incident, NOW))
    assert ((held.status.phase, held.status.cause) if held else (None, None)) == (phase, cause)


@pytest.mark.parametrize(
    ("own", "unseen", "seconds"),
    [
        ({}, {}, 0),
        ({"started_at": NOW - timedelta(seconds=70)}, {}, 20),
        ({"started_at": NOW, "mode": "AlertOnly"}, {}, 0),
        ({}, {"may_be_hidden": True}, 60),
        ({}, {"awaits_diagnosis": True}, 120),
    ],
)
def test_only_an_automatic_fix_waits_and_only_while_a_peer_could_still_show(own, unseen, seconds):
    waits = [link.detail for link in derive(replace(OWN, **own), [], **unseen).matches]
    assert waits == [NOW + timedelta(seconds=seconds)] * bool(seconds)
    for step in (Step.OFFER, Step.PAGE):
        assert derive(replace(OWN, **own), [], step, **unseen).decision is Decision.PROCEED
