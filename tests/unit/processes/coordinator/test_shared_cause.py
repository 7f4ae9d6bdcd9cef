"""When simultaneous failures stop a plan, and when one escalation covers another Incident."""

from dataclasses import replace
from datetime import timedelta

import pytest

from incident_commander._core.tables.hold.facts import Fix, Kind, Stage, Step
from incident_commander._core.tables.hold.table import Decision
from incident_commander._processes.coordinator.relations.failure import (
    Failure,
    notifies_for,
    summarise_failure,
    summarise_shareable_failure,
)
from incident_commander._processes.coordinator.relations.hold import decide_hold
from incident_commander._processes.coordinator.relations.index import PeerIndex
from incident_commander._processes.coordinator.relations.intent import Intent
from incident_commander._processes.coordinator.relations.peers import Peers, iter_peer_links
from incident_commander._processes.coordinator.relations.transitions import apply_hold
from incident_commander._processes.coordinator.transition import Draft
from incident_commander._processes.coordinator.view import CoordinatorSettings, View
from incident_commander.api import kinds
from incident_commander.api.incident import Incident, Phase
from incident_commander.api.plan import ActionName
from incident_commander.api.reasons import Reason
from incident_commander.api.statement import Severity
from incident_rehearsal._simulator.behaviour import Behaviour
from incident_rehearsal._simulator.scenarios.scenario import Service
from incident_rehearsal._simulator.system import RehearsedSystem
from incident_rehearsal._simulator.world import World
from tests.unit.processes.coordinator.board import NOW, a_plan, a_step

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


@pytest.mark.parametrize(("outcome", "waits"), [("Escalated", True), (None, False)], ids=["recurrence", "pause"])
def test_a_recurrence_waits_for_peers_again_and_reports_no_earlier_shared_cause(outcome, waits):
    entry = {"at": NOW - timedelta(minutes=9), "actor": "coordinator"}
    timeline = [entry | {"reason": Reason.CORRELATING}, entry | {"reason": "SharedCause", "outcome": outcome}]
    status = STATUS | {"startedAt": NOW, "timeline": timeline}
    incident = Incident.model_validate({"metadata": {"name": "c"}, "spec": {}, "status": status})
    intent = Intent(replace(VIEW, incident=incident), incident, Step.WRITE)
    assert bool(list(iter_peer_links(intent, Peers(OWN, may_be_hidden=True)))) is waits
    assert summarise_failure(incident, lambda _: frozenset()).has_shared_cause is not waits


def test_a_remote_host_in_the_log_does_not_let_timing_remove_a_revert():
    own = replace(OWN, endpoints=frozenset({"pay.example"}))
    peers = Peers(own, build_peers(*[{"incident": ""}] * 2))
    for action, kind in ((ActionName.ROLLBACK_ROLLOUT, Kind.TIMING), (ActionName.RESTART_ROLLOUT, Kind.SHARED_ERROR)):
        intent = Intent(VIEW, VIEW.incident, Step.OFFER, a_plan("fix", a_step(action)))
        assert {link.kind for link in iter_peer_links(intent, peers)} == {kind}


@pytest.mark.parametrize("follows_change", [False, True])
async def test_an_undiagnosed_incident_in_the_same_namespace_is_awaited(follows_change):
    world = World(1)
    world.add_node("node-1", cpu="32", memory="64Gi")
    world.add_namespace("b", managed=True, rollback="safe")
    for name in ("api", "web"):
        Service(world, "b", name, lambda _: Behaviour(), ("1",), 1).deploy()
    await RehearsedSystem(world).engine.run(seconds=60)
    spec = {"severity": "Warning", "targetRef": kinds.DEPLOYMENT.body(namespace="b", name="web")}
    world.apply(kinds.INCIDENT, "b", {"metadata": {"name": "web"}, "spec": spec})
    index = PeerIndex(world.cluster(), None, world.clock, lambda _: frozenset())
    peers = await index.read_undiagnosed(replace(OWN, follows_change=follows_change), is_grouped=False)
    assert peers.awaits_diagnosis is not follows_change


@pytest.mark.parametrize(
    ("line", "is_error"),
    [
        ('10.0.0.5 - - "GET /api HTTP/1.1" 503 612', False),
        ("ERROR GET /submit 500: write /var/log/audit.jsonl: no space left on device", True),
        ("ERROR POST /orders 502: https://pay.example/v2 responded 429 Too Many Requests", True),
    ],
)
def test_a_request_line_sets_a_failure_apart_only_if_it_says_why_the_request_failed(line, is_error):
    evidence = [{"kind": "Log", "ref": "Pod/b/api/app", "path": "line 1", "value": line}]
    top = {"cause": "Unknown", "confidence": 77, "summary": "errors", "facts": {"failingSince": ONSET.isoformat()}}
    status = STATUS | {"hypotheses": [top | {"evidence": evidence}]}
    incident = Incident.model_validate({"metadata": {"name": "c"}, "spec": {}, "status": status})
    assert bool(summarise_shareable_failure(incident, lambda _: frozenset()).errors) is is_error
