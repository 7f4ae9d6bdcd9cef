"""When a FixProposal starts, waits or is refused."""

from datetime import UTC, datetime, timedelta

import pytest

from incident_commander._fixes.guards.proposal_incident import require_available
from incident_commander._processes.coordinator.fix_proposals.limits import (
    explain_wait,
    require_capacity,
    require_within_rate,
)
from incident_commander.api.fix_proposal import FixProposal
from incident_commander.api.incident import Incident, Phase
from incident_commander.errors import Refusal

NOW = datetime(2026, 1, 5, tzinfo=UTC)
TARGET = {"kind": "Deployment", "name": "web"}


def build_fix(author="bot", minutes_old=0, **status):
    spec = {"author": author, "reason": "why", "steps": [{"target": TARGET, "patch": "{}"}]}
    metadata = {"name": f"fix-{minutes_old}", "creationTimestamp": NOW - timedelta(minutes=minutes_old)}
    return FixProposal.model_validate({"metadata": metadata, "spec": spec, "status": status})


def build_incident(phase=Phase.ESCALATED, spec=None, **status):
    spec = {"targetRef": {"apiVersion": "apps/v1", **TARGET}, **(spec or {})}
    return Incident.model_validate({"spec": spec, "status": {"phase": phase, **status}})


def get_refusal(check, *arguments):
    try:
        check(*arguments)
    except Refusal as refusal:
        return refusal.reason
    return None


def test_a_fix_interrupts_only_an_approval_request():
    free = [
        phase for phase in Phase if not (phase.terminal or explain_wait(build_fix(), [], build_incident(phase), NOW))
    ]
    assert free == [Phase.AWAITING_APPROVAL]


@pytest.mark.parametrize(
    ("outcome", "waits"), [("Applied", False), ("Undone", False), ("Intended", True), ("Undoing", True)]
)
def test_a_fix_waits_for_an_unfinished_write(outcome, waits):
    attempt = {"id": "1", "round": 1, "planDigest": "", "startedAt": NOW, "outcome": outcome}
    assert bool(explain_wait(build_fix(), [], build_incident(execution={"attempts": [attempt]}), NOW)) is waits


def test_the_oldest_fix_goes_first_until_it_expires():
    assert "fix-1" in explain_wait(build_fix(), [build_fix(minutes_old=1)], build_incident(), NOW)
    assert not explain_wait(build_fix(minutes_old=1), [build_fix()], build_incident(), NOW)
    assert get_refusal(require_within_rate, build_fix(minutes_old=16), [], NOW) == "ProposalExpired"


@pytest.mark.parametrize(
    ("phase", "count", "reason"), [("Pending", 3, "QueueFull"), ("Finished", 10, "TooManyProposals")]
)
def test_limits_apply_to_each_author(phase, count, reason):
    peers = [build_fix(phase=phase)] * count
    assert get_refusal(require_capacity, build_fix(), peers) == reason
    assert get_refusal(require_capacity, build_fix(), peers[1:]) is None
    assert get_refusal(require_capacity, build_fix("alice"), peers) is None


@pytest.mark.parametrize(
    ("incident", "reason"),
    [
        (build_incident(Phase.CLOSED, outcome="Rejected"), None),
        (build_incident(Phase.RESOLVED, outcome="Remediated"), "IncidentEnded"),
        (build_incident(problem={"recoveredAt": NOW}), "IncidentEnded"),
        (build_incident(spec={"claim": {"by": "alice", "at": NOW}}), "TakenOver"),
        (build_incident(spec={"targetRef": None}), "NoFailingTarget"),
        (build_incident(Phase.PENDING, cascade={"incident": "shop/db", "since": NOW}), None),
        (build_incident(consensus={"round": 13}), "RoundsExhausted"),
    ],
)
def test_an_incident_that_cannot_take_a_fix_gives_the_reason(incident, reason):
    assert get_refusal(require_available, incident) == reason
