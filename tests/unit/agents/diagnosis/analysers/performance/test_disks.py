"""Programs that wait for their disk. Series are generated (see ``exporters``)."""

import pytest

from incident_agents._diagnosis.ranking import CONFIDENCE_THRESHOLD
from incident_commander.api.causes import Cause
from tests.unit.agents.diagnosis.builders import log, told
from tests.unit.agents.diagnosis.exporters import node_exporter
from tests.unit.agents.diagnosis.shop import Shop, shop

REDIS = "Asynchronous AOF fsync is taking too long (disk is busy?). Writing the AOF buffer without waiting for fsync"
MYSQL = "InnoDB: page_cleaner: 1000ms intended loop took 8243ms. The settings might not be optimal."
POSTGRES = "2026-03-03 11:59:06.131 UTC [3886] shop@shop orders LOG:  duration: 16678.585 ms  statement: COMMIT"
CHECKPOINT = (
    "2026-03-03 11:59:52.656 UTC [117] LOG:  checkpoint complete: wrote 130 buffers (0.8%); 0 WAL file(s) added, "
    "0 removed, 0 recycled; write=93.310 s, sync=12.021 s, total=105.5 s; sync files=31, longest=9.112 s, average=0.4 s"
)


def waits(line: str, times: int = 6) -> Shop:
    made = shop()
    made.logs.append(log(made.pods["db"], "ready for connections", *[line] * times, container="db"))
    return made


@pytest.mark.parametrize("line", [REDIS, MYSQL, POSTGRES, CHECKPOINT])
def test_its_words_alone_make_a_suspicion_and_the_nodes_figures_make_it_sure(line: str) -> None:
    alone = waits(line).diagnose().hypotheses[0]
    assert (alone.cause, str(alone.object)) == (Cause.DISK_SATURATED, "Deployment/shop/db")
    busy = node_exporter("node-a", disk=(0.1, 0.6))
    both = waits(line).diagnose(series=busy).hypotheses[0]
    assert both.cause is Cause.DISK_SATURATED
    assert CONFIDENCE_THRESHOLD <= alone.confidence < 70 < both.confidence


@pytest.mark.parametrize(
    "line", [POSTGRES.replace("16678", "38"), POSTGRES.replace("COMMIT", "SELECT 1"), CHECKPOINT.replace("=9.", "=0.")]
)
def test_a_database_that_commits_at_once_does_not_wait(line: str) -> None:
    found = waits(line).diagnose()
    assert Cause.DISK_SATURATED not in {h.cause for h in found.hypotheses}, told(found)


def test_one_such_line_is_an_accident() -> None:
    found = waits(REDIS, 1).diagnose()
    assert all(h.confidence < CONFIDENCE_THRESHOLD for h in found.hypotheses), told(found)
