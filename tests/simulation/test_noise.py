"""Chronic noise never changes a verdict, cause, quote or plan: each seed runs with and without it."""

import os
import re
from contextlib import contextmanager
from unittest.mock import patch

import pytest

from incident_agents._diagnosis.engine import run_diagnosis
from incident_commander._facts.collect.gatherer import gather
from incident_commander.api.incident import Incident
from incident_commander.api.statement import Hypothesis
from incident_rehearsal._campaign.generate import generate_trial
from incident_rehearsal._campaign.invariants.paging import list_pagers
from incident_rehearsal._campaign.model import Inputs
from incident_rehearsal._campaign.run import Simulation
from incident_rehearsal._simulator import noise as _noise
from incident_rehearsal._simulator.behaviour import Behaviour
from incident_rehearsal._simulator.dataplane.traffic import Traffic
from incident_rehearsal._simulator.kubelet import kubelet
from incident_rehearsal._simulator.scenarios.catalogue import SCENARIOS
from incident_rehearsal._simulator.scenarios.scenario import Service
from incident_rehearsal._simulator.system import RehearsedSystem
from incident_rehearsal._simulator.world import World
from tests.simulation.run import rehearse

SEEDS = range(int(os.environ.get("NOISE_TRIALS", "12")))
NOISE = (*_noise._ERRORS, *_noise._STARTUP_ERRORS, *_noise._OLD_EVENTS, _noise._CHRONIC_EVENT)
NOISE_LINES = [*(line.strip() for _, text in NOISE for line in text.split("\n")), *_noise._BUSY_MESSAGES]
QUOTED_LENGTH = 40
"""Outputs shorten a quote."""


@contextmanager
def limit_noise(noise: bool, quiet: str = ""):
    """Silence one application, or all. The logs keep their timestamps, so that the runs differ only in noise."""

    def generate(seed, namespace, application, **options):
        is_noisy = noise and application != quiet
        return _noise.generate_noise(seed, namespace, application, **options) if is_noisy else _noise.Noise()

    with patch.object(kubelet, "generate_noise", generate):
        yield


def mask_numbers(text: str) -> str:
    return re.sub(r"\d+", "{n}", text)


def find_noise(*texts: str) -> list[str]:
    text = mask_numbers(" ".join(texts))
    return [line for line in NOISE_LINES if mask_numbers(line)[:QUOTED_LENGTH] in text and "Traceback" not in line]


def describe_cause(hypotheses: list[Hypothesis]) -> dict[str, object]:
    if not hypotheses:
        return {}
    top, explanation = hypotheses[0], hypotheses[0].explanation
    # The evidence for a crash is its last lines, and a process that lives for seconds has no rates to compare.
    cited = [] if "exitCode" in top.facts else top.evidence
    return {
        "cause": str(top.cause),
        "object": top.object and (top.object.kind if top.object.kind == "Pod" else str(top.object)),
        "certainty": explanation and str(explanation.certainty),
        "quote": explanation and explanation.error and mask_numbers(explanation.error.value)[:120],
        "cited noise": find_noise(top.summary, *(citation.value for citation in cited)),
    }


def describe_incident(incident: Incident) -> dict[str, object]:
    status = incident.status
    return describe_cause(status.hypotheses) | {
        "outcome": str(status.outcome or status.phase),
        "plan": status.plan and [str(step.action) for step in status.plan.steps],
        "attempts": [attempt.runbook for attempt in status.execution.attempts],
    }


def describe_decisions(system: RehearsedSystem) -> dict[str, object]:
    incidents = sorted(system.incidents(), key=lambda entry: (entry.status.target, entry.metadata.creation_timestamp))
    notices = [notice for pager in list_pagers(system) for notice in pager.notices]
    statements = [text for notice in notices if notice.summary for _, text in notice.summary.rows]
    return {"notified noise": find_noise(*statements)} | {
        f"{key} of Incident {number}": value
        for number, incident in enumerate(incidents)
        for key, value in describe_incident(incident).items()
    }


async def compare(run, quiet: str = "") -> None:
    with limit_noise(False):
        clean = await run()
    with limit_noise(True, quiet):
        noisy = await run()
    changed = [key for key in clean | noisy if clean.get(key) != noisy.get(key)]
    # A busy log hides what the healthy pods logged at their start, which can leave a cause unconfirmed.
    changed = [key for key in changed if (clean.get(key), noisy.get(key)) != ("Confirmed", "Suspected")]
    assert not changed, "; ".join(f"{key}: {clean.get(key)} became {noisy.get(key)}" for key in changed)


@pytest.mark.parametrize("seed", SEEDS)
async def test_healthy_service(seed: int) -> None:
    async def diagnose() -> dict[str, object]:
        world = World(seed, noise=True)
        stage = SCENARIOS["healthy"].prepare(world)
        load = Behaviour(requests_per_second={stage.name: 10})
        Service(world, stage.namespace, "storefront", lambda _: load, ("1.0.0",), 1).deploy()
        Traffic(world)
        world.clock.advance(900)
        evidence = await gather(
            None, cluster=world.cluster(), metrics=world.metrics(), clock=world.clock, namespace=stage.namespace
        )
        workup = run_diagnosis(evidence, None, world.clock.now())
        return describe_cause(workup.diagnosis.hypotheses) | {"verdict": str(workup.verdict)}

    await compare(diagnose, quiet="storefront")
    # With noise, the client has only errors in its log and no metrics, like a worker that fails every task.
    assert (await diagnose())["verdict"] in ("Healthy", "Unknown")


@pytest.mark.parametrize(("seed", "name"), list(enumerate(SCENARIOS)), ids=list(SCENARIOS))
async def test_scenario(seed: int, name: str) -> None:
    async def simulate() -> dict[str, object]:
        return describe_decisions((await rehearse(name, seed, paging=True, noise=True, seconds=3600)).system)

    await compare(simulate)


@pytest.mark.parametrize("seed", SEEDS)
async def test_campaign_seed(seed: int) -> None:
    async def simulate() -> dict[str, object]:
        inputs = Inputs(operator_faults=False, noise=True)
        simulation = Simulation(generate_trial(seed, inputs), inputs)
        await simulation.run()
        return describe_decisions(simulation.system)

    await compare(simulate)
