"""Diagnoses leave the event loop to collections and Lease renewal."""

import asyncio

import pytest

from incident_agents._voters.pacing import Pacer
from incident_rehearsal._simulator.world import World
from tests.unit.processes.runtime.virtual_loop import run


@pytest.mark.parametrize(("collection_seconds", "expected"), [(2, [2, 3]), (600, [5, 11])])
def test_a_diagnosis_waits_a_bounded_time_for_collections_and_is_followed_by_a_pause(collection_seconds, expected):
    async def main():
        clock, loop = World(1).clock, asyncio.get_running_loop()
        pacer, start = Pacer(clock), loop.time()

        async def collect():
            with pacer.track_collection():
                await asyncio.sleep(collection_seconds)

        async def diagnose():
            async with pacer.take_turn():
                clock.advance(10)
                return loop.time() - start

        assert (await asyncio.gather(collect(), diagnose(), diagnose()))[1:] == pytest.approx(expected)

    run(main())
