"""A forked checkpoint gives the same counterfactual as a repeated trial."""

import multiprocessing
import sys
from asyncio import run
from concurrent.futures import ProcessPoolExecutor
from contextlib import closing

import pytest

from incident_rehearsal._campaign.model import Fault, Inputs, ServiceSpec, Trial
from incident_rehearsal._campaign.run import Simulation

WEB = ServiceSpec("shop", "web", replicas=1, traits=("recreate",))
TRIAL = Trial(1, (WEB,), (Fault("missing-image", WEB.key, 700),))


def record_health():
    simulation = Simulation(TRIAL, Inputs())
    with closing(simulation.checkpoints):
        simulation.site.world.faults.before_call = simulation.checkpoints.save
        run(simulation.run())
        write = simulation._observer.writes[0]
        end = write.at + 300
        forked = simulation.checkpoints.resume(write, end)
    return simulation._observer.health, forked.health, run(Simulation(TRIAL, Inputs()).run_without(write, end)).health


@pytest.mark.skipif(sys.platform != "linux", reason="checkpoints need Linux")
def test_a_checkpoint_matches_a_second_run():
    with ProcessPoolExecutor(1, multiprocessing.get_context("spawn")) as pool:  # A pytest worker may have threads.
        actual, forked, repeated = pool.submit(record_health).result()
    assert forked == repeated != actual
