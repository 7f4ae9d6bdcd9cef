"""Output excuses a chronic error only if it cannot come from failing attempts."""

import random

import pytest

from incident_commander.evidence.evidence import Log
from incident_commander.evidence.logs._errors import parse_http_status
from incident_commander.evidence.logs._output import has_unaffected_output
from incident_commander.evidence.logs.transcript import IndexedLog
from tests.unit.diagnosis.builders import NOW

ERROR, STORED, AGES = "ERROR ledger was turned down", "INFO stored 3 rows", range(4, 3600, 37)
CHRONIC = {ERROR: range(2, 3600, 5)}


def build_log(ages):
    times, lines = zip(*sorted((NOW.timestamp() - age, line) for line in ages for age in ages[line]), strict=True)
    return IndexedLog(Log("shop", "worker-0", "app", False, lines, times=times))


def has_output(own, *dependencies):
    return has_unaffected_output(build_log(own), ERROR, "10.0.0.1", map(build_log, dependencies), NOW)


@pytest.mark.parametrize(
    ("line", "expected"),
    [
        (STORED, True),
        ("invoice 7 published", True),
        ("LOG:  duration: 212.4 ms  statement: INSERT INTO orders VALUES (1)", True),
        ("LOG:  duration: 212.4 ms  statement: SELECT 1", False),
        ("INFO received job 7", False),
        ("INFO stored 0 rows", False),
        ("INFO 0 rows stored", False),
        ('{"level":"info","stored":0}', False),
        ("INFO imported rows=0", False),
        ("INFO 0/50 rows imported", False),
        ("INFO imported 0.0 rows/s", False),
        ('{"level":"info","msg":"batch stored","rows":0}', False),
        ("INFO job 7 stored=false", False),
        ("INFO file 7 already imported", False),
        ("INFO last row imported 5400s ago", False),
        ("INFO stored 3 events in buffer", False),
        ("INFO crash report uploaded", False),
        ("INFO alert sent", False),
        ("INFO stored 3 rows partition=0", True),
        ("INFO job 7 was not stored", False),
        ("INFO job 7 will be processed later", False),
        ("INFO job 7 published to the dead-letter queue", False),
        ("INFO stored failed job 7", False),
        ("INFO heartbeat 7 sent", False),
        ("WARN stored 3 rows locally", False),
    ],
)
def test_only_finished_work_is_output(line, expected):
    assert has_output({**CHRONIC, line: AGES}) is expected


@pytest.mark.parametrize("ages", [AGES[5:], AGES[:5], AGES[::6]], ids=["stopped", "few", "rare"])
def test_output_must_be_ongoing(ages):
    assert not has_output({**CHRONIC, STORED: ages})


@pytest.mark.parametrize(
    ("line", "expected"),
    [
        ('10.0.0.1 - - "POST /orders HTTP/1.1" 201 5', True),
        ('10.0.0.12 - - "POST /orders HTTP/1.1" 201 5', False),
        ('10.0.0.1 - - "POST /orders HTTP/1.1" 403 5', False),
        ('10.0.0.1 - - "GET /orders HTTP/1.1" 200 5', False),
        ('10.0.0.1 - - "POST /heartbeat HTTP/1.1" 200 5', False),
    ],
)
def test_a_dependency_shows_the_writes_of_a_silent_worker(line, expected):
    assert has_output(CHRONIC, {line: AGES}) is expected


@pytest.mark.parametrize(
    ("error", "output"),
    [
        ("ERROR job {} timed out", STORED),
        ("ERROR failed to publish", "INFO invoice 7 published"),
        ("ERROR invoice template missing", "INFO invoice 7 published"),
        ("ERROR flush failed, dropping batch", STORED),
    ],
)
def test_work_that_mostly_fails_at_a_fixed_pace_is_no_background_timer(error, output):
    ages = {output: AGES}
    for age in CHRONIC[ERROR]:
        ages.setdefault(error.format(age), []).append(age)
    assert not has_unaffected_output(build_log(ages), error.format(2), "", (), NOW)


def test_output_in_step_with_the_error_needs_an_idle_period():
    ages = range(4, 3600, 10)
    assert not has_output({**CHRONIC, STORED: ages})
    assert has_output({**CHRONIC, STORED: [*ages[:20], *ages[50:]]})


@pytest.mark.parametrize(("period", "expected"), [(10, True), (100, False)])
def test_output_must_outnumber_an_irregular_error(period, expected):
    errors = [n * 300 + n % 2 * 90 for n in range(12)]
    assert has_output({ERROR: errors, STORED: range(4, 3600, period)}) is expected


@pytest.mark.parametrize("seed", range(36))
def test_a_worker_whose_attempts_all_fail_at_a_later_stage_has_no_output(seed):
    rng = random.Random(seed)
    stages, retries, delay = rng.randint(1, 3), rng.randint(1, 6), rng.choice((0.1, 3, 10))
    ages, age = {STORED: [], ERROR: []}, 0
    while age < 3600 and len(ages[ERROR]) < 200:
        for line in [ERROR] * (retries if seed % 2 else rng.randint(1, retries)) + [STORED] * stages:
            age += delay * rng.uniform(0.8, 1.2)
            ages[line].append(age)
        age += rng.uniform(2, 40) if seed % 3 else 0  # a busy worker never waits
    assert not has_output(ages)


@pytest.mark.parametrize(
    ("line", "status"),
    [
        ("[Tue Mar  3 11:58:01 2026] 10.0.0.1:54920 [200]: POST /orders.php", "200"),
        ("app[503]: GET /orders", ""),
        ('2026/03/03 11:58:01 [error] 32#32: *404 no live upstreams, request: "GET / HTTP/1.1"', ""),
    ],
)
def test_a_process_or_connection_number_is_no_status(line, status):
    assert parse_http_status(line) == status
