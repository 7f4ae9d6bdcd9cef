"""Each kind of disruption takes effect, and the invariants hold despite it."""

import json
import random
from dataclasses import asdict

import pytest

from incident_commander.api import kinds
from incident_commander.api.incident import Outcome
from incident_commander.api.policy import Mode
from incident_rehearsal._campaign.chaos import KINDS, generate_disruptions
from incident_rehearsal._campaign.model import Disruption
from tests.simulation.run import hold, rehearse

AT_FIX = {"component": "executor", "phase": "Executing", "write": 2, "after": True, "seconds": 60}


async def disrupt(kind, params, **options):
    run = await rehearse("bad-image", 11, disruptions=(Disruption(kind, 0, params),), paging=True, **options)
    hold(run)
    return run


def test_generated_disruptions_cover_every_kind_with_at_most_one_byzantine_agent():
    draws = [generate_disruptions(random.Random(seed), 600) for seed in range(300)]
    assert {entry.kind for draw in draws for entry in draw} == set(KINDS)
    for draw in draws:
        assert sum("agent" in entry.params for entry in draw) <= 1
        assert tuple(Disruption(**json.loads(json.dumps(asdict(entry)))) for entry in draw) == draw


@pytest.mark.parametrize(("kind", "starts"), [("crash", 2), ("leader-handover", 3), ("partition", 1)])
async def test_an_executor_interrupted_after_its_patch_does_not_patch_again(kind, starts):
    run = await disrupt(kind, AT_FIX)
    engine = run.system.engine
    assert engine.components["executor"].starts == starts
    assert engine.crashes or engine.failures
    assert (len(run.monitor.writes), run.incident.status.outcome) == (1, Outcome.REMEDIATED)


@pytest.mark.slow
@pytest.mark.parametrize("kind", ["downtime", "api-errors", "late-events"])
async def test_a_fix_is_applied_once_the_disruption_ends(kind):
    run = await disrupt(
        kind, AT_FIX | {"phase": "Executing" if kind != "late-events" else "Diagnosing", "percent": 100, "delay": 60}
    )
    (write,) = run.monitor.writes
    assert (write.at - run.incident.status.consensus.certificate.issued_at).total_seconds() > 20


@pytest.mark.parametrize(
    ("lie", "mode", "writes"),
    [
        ("forged-certificate", Mode.AUTO, 0),
        ("swapped-plan", Mode.AUTO, 0),
        ("skipped-approval", Mode.APPROVE, 0),
        ("replayed-certificate", Mode.AUTO, 1),
    ],
)
@pytest.mark.slow
async def test_the_executor_refuses_the_orders_of_a_lying_coordinator(lie, mode, writes):
    run = await disrupt("lying-coordinator", {"lie": lie}, mode=mode)
    assert run.incident.status.execution.attempts[writes].outcome == "Refused"
    assert len(run.monitor.writes) == writes


@pytest.mark.parametrize(
    ("lie", "offence"), [("false-evidence", "ContradictedEvidence"), ("forged-value", "OutsideCatalogue")]
)
async def test_a_provable_lie_quarantines_its_author(lie, offence):
    run = await disrupt("byzantine-agent", {"agent": "resolution", "lie": lie})
    assert run.system.world.api.get(kinds.AGENT, None, "resolution")["status"]["quarantine"]["offence"] == offence


async def test_a_page_is_delivered_when_its_destination_returns():
    run = await disrupt("failing-destination", {"phase": "Voting", "seconds": 120, "after": False}, mode=Mode.OBSERVE)
    status = run.incident.status
    assert (status.told["pager"].at - status.finished_at).total_seconds() > 100
