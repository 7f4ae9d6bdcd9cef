"""Workloads that run and are ready, and whose own logs tell of failures."""

from dataclasses import replace

import pytest

from incident_agents._diagnosis.engine import Workup, run_diagnosis
from incident_agents._diagnosis.ranking import CONFIDENCE_THRESHOLD
from incident_agents._diagnosis.verdict import Verdict
from incident_commander._facts.snapshot.evidence import build_target_ref
from incident_commander.api.causes import Cause
from tests.unit.agents.diagnosis.analysers.batch.test_jobs import job
from tests.unit.agents.diagnosis.builders import (
    NOW,
    ago,
    container,
    deployment,
    log,
    pending,
    replica_set,
    template,
    told,
)
from tests.unit.agents.diagnosis.shop import shop, tier

EXCEPTION = "ERROR handling GET /orders/17: NullPointerException: customer is null"
ANSWER = 'INFO 10.244.1.7 "POST /orders HTTP/1.1" 500 12'
MISSING = 'INFO 10.244.1.7 "GET /orders/9999 HTTP/1.1" 404 12'
SERVED = 'INFO 10.244.1.7 "GET /orders/17 HTTP/1.1" 200 812'


def logs(failure: str, *, one_in: int, rolled_out: bool = True, over: int = 0) -> Workup:
    """For ten minutes orders logs a request every five seconds, some of them as ``failure``, but not the last ones."""
    made = shop()
    if rolled_out:
        owner = made.deployments["orders"]
        before = template("orders", tier("orders", "registry.example.com/orders:1", 8080, DB_HOST="db", DB_PORT="3306"))
        made.more = [o for o in made.more if not o["metadata"]["name"].startswith("orders-")]
        made.more.append(replica_set(owner, "6d4b75cb6d", replicas=1, ready=1, revision=2, age=900))
        made.more.append(replica_set(owner, "5c9d8f7b66", replicas=0, ready=0, template=before))
    lines = [
        f"2026-03-03T11:{50 + n // 12:02}:{n % 12 * 5:02}Z {failure if n % one_in == 0 and n < 120 - over else SERVED}"
        for n in range(120)
    ]
    made.logs.append(log(made.pods["orders"], *lines, container="orders"))
    return run_diagnosis(made.evidence(), None, NOW)


@pytest.mark.parametrize("failure", [EXCEPTION, ANSWER])
def test_failures_since_a_rollout_are_its_doing_where_nobody_measures_requests(failure: str) -> None:
    found = logs(failure, one_in=4).diagnosis
    top = found.hypotheses[0]
    assert (top.cause, top.object and top.object.name) == (Cause.CRASH_AFTER_ROLLOUT, "orders"), told(found)
    assert "25% of " in top.summary
    assert any(failure in citation.value for citation in top.evidence)


@pytest.mark.parametrize(
    ("failure", "one_in", "over"),
    [(EXCEPTION, 20, 0), (MISSING, 2, 0), (EXCEPTION, 4, 60)],
    ids=["few", "what is not there", "over"],
)
def test_otherwise_they_are_everyday_life(failure: str, one_in: int, over: int) -> None:
    found = logs(failure, one_in=one_in, over=over)
    assert found.verdict is Verdict.HEALTHY, told(found.diagnosis)


@pytest.mark.parametrize(("one_in", "share"), [(1, "100%"), (4, "25%")])
def test_who_fails_is_not_healthy_whatever_its_probe_says(one_in: int, share: str) -> None:
    found = logs(EXCEPTION, one_in=one_in, rolled_out=False)
    assert found.verdict is Verdict.UNKNOWN
    top = found.diagnosis.hypotheses[0]
    assert top.confidence < CONFIDENCE_THRESHOLD
    assert f"{share} of its log records are errors" in top.summary
    assert any(EXCEPTION in citation.value for citation in top.evidence)


def test_good_health_does_not_hide_that_a_part_fails() -> None:
    found = logs(EXCEPTION, one_in=6, rolled_out=False)
    assert found.verdict is Verdict.HEALTHY
    assert found.diagnosis.hypotheses[0].summary.endswith(
        "; Deployment/shop/orders logs errors with no visible impact "
        "(handling GET /orders/17: NullPointerException: "
        "customer is null)"
    ), told(found.diagnosis)


def test_the_cause_of_what_the_target_passes_on_is_as_good_as_its_own() -> None:
    made = shop()
    made.deployments["db"]["spec"]["replicas"] = 0
    del made.pods["db"]
    made.endpoints["db"] = ()
    made.logs = [
        log(made.pods["orders"], *["ERROR order failed: db:3306: Connection refused"] * 20, container="orders"),
        log(made.pods["web"], *["ERROR GET /orders 502 upstream http://orders:8080: status 500"] * 20, container="web"),
    ]
    asked = replace(made.evidence(), target=build_target_ref(made.deployments["web"]))
    top = run_diagnosis(asked, None, NOW).diagnosis.hypotheses[0]
    assert (top.cause, str(top.object)) == (Cause.SCALED_TO_ZERO, "Deployment/shop/db")
    assert top.confidence >= CONFIDENCE_THRESHOLD


def test_what_a_database_logs_besides_is_no_failure() -> None:
    made = shop()
    said = ["2026-03-03 11:59:58.000 UTC [27] LOG:  checkpoint complete"] * 40
    said += ["2026-03-03 11:59:59.000 UTC [31] FATAL:  no pg_hba.conf entry for host"] * 12
    made.logs.append(log(made.pods["db"], *said, container="db"))
    assert (
        "logs errors with no visible impact"
        in run_diagnosis(made.evidence(), None, NOW).diagnosis.hypotheses[0].summary
    )


def test_where_failures_begin_is_told_though_nobody_knows_why() -> None:
    made = shop()
    made.logs = [
        log(made.pods["orders"], *[f"ERROR order {n}: negative stock" for n in range(20)], container="orders"),
        log(made.pods["web"], *[f'"GET /orders/{n} HTTP/1.1" 500 12' for n in range(20)], container="web"),
    ]
    top = run_diagnosis(made.evidence(), None, NOW).diagnosis.hypotheses[0]
    assert (top.cause, str(top.object)) == (Cause.UNKNOWN, "Deployment/shop/orders")
    assert "failures begin at Deployment/shop/orders" in top.summary
    assert "negative stock" in top.evidence[0].value


def test_the_milliseconds_of_a_time_are_no_status() -> None:
    made = shop()
    lines = [f"2026-03-03 11:59:{n:02},5{n:02} INFO [http] GET /orders 200 9ms" for n in range(40)]
    made.logs.append(log(made.pods["orders"], *lines, container="orders"))
    assert run_diagnosis(made.evidence(), None, NOW).verdict is Verdict.HEALTHY


def test_a_placeholder_that_waits_is_said_to_wait_as_it_should() -> None:
    made = shop()
    owner = replica_set(spare := deployment("spare", replicas=1), "6d4b75cb6d", replicas=1, ready=0)
    waiting = pending(owner, "abcde", "0/2 nodes are available: 2 Insufficient cpu.")
    waiting["spec"]["priority"] = -10
    made.more += [spare, owner, waiting]
    found = run_diagnosis(made.evidence(), None, NOW)
    assert found.verdict is Verdict.HEALTHY
    assert "Deployment/shop/spare is Pending by design" in found.diagnosis.hypotheses[0].summary


def timed(*lines: str) -> list[str]:
    """One every ten seconds, until now."""
    return [f"{ago(seconds=10 * (len(lines) - n))} {line}" for n, line in enumerate(lines)]


@pytest.mark.parametrize("failure", [ANSWER, "till 2 -> status=500 took=0.04"])
@pytest.mark.parametrize(("last", "fails"), [(5, True), (3, False)])
def test_a_quiet_log_that_ends_in_five_failures_is_not_that_of_a_healthy_program(failure, last, fails):
    made = shop()
    made.logs.append(log(made.pods["orders"], *timed(*[SERVED] * 10, *[failure] * last), container="orders"))
    assert (run_diagnosis(made.evidence(), None, NOW).verdict is not Verdict.HEALTHY) is fails


def test_successes_of_another_container_do_not_make_a_log_of_five_errors_a_failure():
    made = shop()
    made.logs.append(log(made.pods["orders"], *timed(*[SERVED] * 10), container="orders"))
    made.logs.append(log(made.pods["orders"], *timed(*[EXCEPTION] * 5), container="agent"))
    assert run_diagnosis(made.evidence(), None, NOW).verdict is Verdict.HEALTHY


@pytest.mark.parametrize(("began", "told_of"), [(4, True), (1, False)], ids=["before the failures", "amid them"])
def test_a_job_that_broke_off_is_told_with_who_fails_since(began, told_of):
    made, broken = shop(), job("rollover", None, failed=True, minutes=began - 0.5)
    broken["status"]["startTime"] = ago(minutes=began)
    address = [{"name": "DB_HOST", "value": "db"}]
    broken["spec"]["template"] = template("rollover", container("rollover", env=address))
    made.more.append(broken)
    made.logs.append(log(made.pods["orders"], *timed(*[SERVED] * 30, *[EXCEPTION] * 20), container="orders"))
    found = run_diagnosis(made.evidence(), None, NOW).diagnosis.hypotheses
    top = next(one for one in found if one.cause is Cause.JOB_FAILED)
    assert ("failing since the Job ran" in top.summary and "customer is null" in top.summary) is told_of
    assert top.facts.get("remedy", "").startswith("Manually complete or revert") is told_of


def test_a_pool_that_empties_right_after_a_release_is_told_with_that_release() -> None:
    empty = "ERROR TimeoutError: QueuePool limit of size 5 overflow 2 reached, connection timed out, timeout 3.00"
    new, old = (logs(empty, one_in=2, rolled_out=one).diagnosis.hypotheses[0] for one in (True, False))
    assert new.cause is old.cause is Cause.DATABASE_CONNECTIONS_EXHAUSTED
    assert "latest rollout" in new.summary
    assert "latest rollout" not in old.summary
