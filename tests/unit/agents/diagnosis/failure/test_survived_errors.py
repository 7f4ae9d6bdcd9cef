"""An error with which a container worked for hours is not why it failed."""

from dataclasses import replace
from datetime import timedelta

import pytest

from incident_agents._diagnosis.engine import run_diagnosis
from incident_commander.api.causes import Cause
from tests.unit.agents.diagnosis.pasted.test_pasted_pods import NOW
from tests.unit.agents.diagnosis.pasted.test_pasted_tables import POD, diagnose, list_pods, show_log

EXPIRED = "ERROR usage report: Post https://stats.example.com: x509: certificate has expired or is not yet valid"
SERVED = 'INFO "GET /cart HTTP/1.1" 200 12'
ALL_DAY = range(2, 400, 3)


def list_causes(state, errors, successes, *, is_pasted=True, ending=()):
    """Diagnose a previous run that logged the error and the successes so many minutes ago."""
    records = sorted([*((age, EXPIRED) for age in errors), *((age, SERVED) for age in successes)], reverse=True)
    lines = [f"{NOW - timedelta(minutes=age):%Y-%m-%dT%H:%M:%SZ} {line}" for age, line in records]
    workup = diagnose(list_pods(f"{POD}|0/1|{state}|4 (1m ago)|2d"), show_log(f"{POD} -p", *lines, *ending))
    if not is_pasted:
        evidence = (workup.case.unfiltered or workup.case).evidence
        workup = run_diagnosis(replace(evidence, pasted=False), None, evidence.captured_at)
    return [hypothesis.cause for hypothesis in workup.diagnosis.hypotheses]


@pytest.mark.parametrize("is_pasted", [True, False])
@pytest.mark.parametrize("errors", [range(1, 400, 5), range(90, 200, 5), [120]], ids=["steady", "ended", "once"])
@pytest.mark.parametrize(("state", "ending"), [("CrashLoopBackOff", ["panic: unreachable"]), ("OOMKilled", [])])
def test_an_error_that_the_run_survived_is_no_cause(state, ending, errors, is_pasted):
    causes = list_causes(state, errors, ALL_DAY, is_pasted=is_pasted, ending=ending)
    assert Cause.TLS_CERTIFICATE_INVALID not in causes


@pytest.mark.parametrize(
    ("errors", "successes"),
    [
        (range(1, 8), ALL_DAY),
        ([200, 1], ALL_DAY),
        ([300, 200, 100, *(n / 4 for n in range(4, 30))], ALL_DAY),
        (range(1, 400, 5), []),
        (range(1, 400, 5), range(60, 400, 3)),
    ],
    ids=["new", "returned", "risen", "never worked", "outlasted the successes"],
)
def test_an_error_that_fits_the_exit_is_still_the_cause(errors, successes):
    assert list_causes("CrashLoopBackOff", errors, successes)[0] is Cause.TLS_CERTIFICATE_INVALID


def test_an_empty_previous_log_has_no_errors():
    evidence = diagnose(list_pods(f"{POD}|0/1|Error|4 (1m ago)|2d"), show_log(f"{POD} -p", SERVED)).case.evidence
    emptied = replace(evidence, logs=tuple(replace(log, lines=()) for log in evidence.logs))
    assert run_diagnosis(emptied, None, NOW).diagnosis.hypotheses[0].cause is Cause.CRASH_LOOP
