"""Day-long trials, and the property that no outage stays silent."""

import asyncio
from dataclasses import replace

import pytest

from incident_commander.api.policy import Mode
from incident_rehearsal._campaign.day.events import EVENTS
from incident_rehearsal._campaign.day.run import Day
from incident_rehearsal._campaign.day.shop import API, CLIENTS, MAILER
from incident_rehearsal._campaign.generate import generate_trial
from incident_rehearsal._campaign.model import Fault, Inputs, Trial, Verdict
from incident_rehearsal._campaign.run import run_trial

INPUTS = Inputs(day_long=True)
BAD_RELEASE = Trial(2, (API, CLIENTS), (Fault("release-with-errors", API.key, 1900),))
BACKLOG = Trial(2, (MAILER,), (Fault("message-peak", MAILER.key, 1900),))


async def list_violations(day: Day) -> list[str]:
    await day.system.engine.run(seconds=3600 - day.site.world.clock.elapsed())
    return [violation.invariant for violation in day.judge().violations]


def test_seeds_reach_every_event_and_fill_a_day():
    trials = [generate_trial(seed, INPUTS) for seed in range(20)]
    assert {fault.family for trial in trials for fault in trial.faults} == set(EVENTS)
    assert {max(fault.at_seconds for fault in trial.faults) for trial in trials} == {23 * 3600}


@pytest.mark.parametrize("trial", [BAD_RELEASE, BACKLOG])
async def test_an_alert_without_a_response_is_a_silent_outage(trial):
    day = Day(trial, INPUTS)
    day.system.engine.receiver = None
    assert await list_violations(day) == ["silent-outage"]


async def test_an_outage_without_an_alert_is_not_visible():
    day = Day(BAD_RELEASE, INPUTS)
    day.site.world.prometheus.down_jobs.add("http")
    assert await list_violations(day) == []


async def test_a_page_covers_an_outage():
    assert await list_violations(Day(replace(BAD_RELEASE, mode=Mode.OBSERVE), INPUTS)) == []


async def test_the_page_of_a_node_whose_pods_were_replaced_covers_nothing():
    day = Day(replace(BAD_RELEASE, faults=(Fault("node-loss", API.key, 1200), *BAD_RELEASE.faults)), INPUTS)
    await day.system.engine.run(seconds=1800)
    assert day.system.destinations["pager"].open
    for name in day.system.engine.components:
        day.system.engine.stop(name)
    assert "silent-outage" in await list_violations(day)


def test_added_workers_get_no_credit_for_a_backlog_that_was_already_draining():
    trial = Trial(11400001, (MAILER,), (Fault("node-loss", MAILER.key, 1951),))
    result = run_trial(trial, INPUTS, trace=True)
    assert ("ScaleWorkload" in result.actions, result.violations) == (True, ()), "\n".join(result.trace)


def test_a_right_fix_passes_with_and_without_checkpoints():
    result, day = run_trial(BACKLOG, INPUTS), Day(BACKLOG, INPUTS)
    asyncio.run(day.run())
    assert (result.verdict, result.violations) == (Verdict.RESTORED, ())
    assert day.judge() == result
