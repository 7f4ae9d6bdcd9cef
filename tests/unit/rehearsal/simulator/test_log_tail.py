"""The end of a log with long lines, from the simulated kubelet. `make test-kubelet` compares it with a real one."""

import pytest

from incident_commander._core.ports.log_tail import read_tail
from incident_rehearsal._simulator.behaviour import Behaviour
from incident_rehearsal._simulator.clock import EPOCH
from incident_rehearsal._simulator.kubelet.log import LogQuery, RunLog
from incident_rehearsal._simulator.noise import Noise
from tests.unit.rehearsal.simulator.test_noise import deploy

TAIL_LINES, LIMIT_BYTES = 1000, 32_768
# Runs of lines, as their number and length, and the most requests that reading the tail may take.
SHAPES = {
    "short": ([(1200, 20)], 1),
    "long": ([(900, 3000)], 2),
    "long-last": ([(900, 20), (100, 8000)], 6),
    "short-last": ([(900, 3000), (100, 20)], 5),
}


def build_lines(runs):
    lengths = [length for number, length in runs for _ in range(number)]
    return [f"{index} ".ljust(length, "x") for index, length in enumerate(lengths)]


def get_tail(lines):
    return "".join(f"{line}\n" for line in lines[-TAIL_LINES:])[-LIMIT_BYTES:]


def request_simulated(lines, tail_lines, limit_bytes):
    log = RunLog(Noise(()), "pod", EPOCH)
    log.write(EPOCH, lines)
    return log.read(EPOCH, LogQuery(tail_lines, limit_bytes)).encode()


@pytest.mark.parametrize(("runs", "max_requests"), [*SHAPES.values(), ([(5, 20), (1, 300_000), (5, 20)], 12)])
async def test_the_newest_bytes_are_read_in_few_requests(runs, max_requests):
    lines, requests = build_lines(runs), []

    async def request(*options):
        requests.append(options)
        return request_simulated(lines, *options)

    assert (await read_tail(request, TAIL_LINES, LIMIT_BYTES)).decode() == get_tail(lines)
    assert len(requests) <= max_requests


@pytest.mark.parametrize("noise", [False, True])
async def test_the_simulated_cluster_returns_the_newest_line(noise):
    lines = build_lines([(40, 8000)])
    world, where = deploy(Behaviour(start_lines=tuple(lines)), noise=noise)
    assert lines[-1] in await world.cluster().logs(*where, tail_lines=10**5, limit_bytes=LIMIT_BYTES)
