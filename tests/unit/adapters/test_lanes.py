"""How many requests are under way, with virtual time."""

import asyncio

from incident_commander._adapters.kubernetes.lanes import SoftConcurrencyLimit
from tests.unit.processes.runtime.virtual_loop import run


async def ask(lanes: SoftConcurrencyLimit, seconds: float, ended: list[float]) -> None:
    async with lanes:
        await asyncio.sleep(seconds)
    ended.append(round(asyncio.get_running_loop().time(), 2))


def test_the_next_begins_when_one_has_ended() -> None:
    async def main() -> None:
        lanes, ended, began = SoftConcurrencyLimit(2, 1.0), list[float](), asyncio.get_running_loop().time()
        await asyncio.gather(*(ask(lanes, 0.1, ended) for _ in range(6)))
        assert [round(at - began, 2) for at in ended] == [0.1, 0.1, 0.2, 0.2, 0.3, 0.3]

    run(main())


def test_nobody_waits_long_behind_what_hangs_or_for_who_gave_up() -> None:
    async def main() -> None:
        lanes, ended, began = SoftConcurrencyLimit(1, 0.25), list[float](), asyncio.get_running_loop().time()
        hangs = asyncio.create_task(ask(lanes, 60, []))
        await asyncio.sleep(0)
        gives_up = asyncio.create_task(ask(lanes, 1, []))
        waits = asyncio.create_task(ask(lanes, 0.1, ended))
        await asyncio.sleep(0.1)
        gives_up.cancel()
        await waits
        assert [round(at - began, 2) for at in ended] == [0.35]
        hangs.cancel()

    run(main())
