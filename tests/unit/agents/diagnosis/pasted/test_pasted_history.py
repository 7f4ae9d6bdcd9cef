"""What a paste shows to be over, or to be everyday, is no trouble."""

import pytest

from incident_commander.api.causes import Cause
from tests.unit.agents.diagnosis.builders import is_healthy
from tests.unit.agents.diagnosis.pasted.test_pasted_pods import diagnosed

PODS = "$ kubectl get pods\nNAME     READY   STATUS    RESTARTS   AGE\nbooks-0  1/1     Running   0          9d\n"


def autoscaler(age: str, used: str = "31%") -> str:
    return f"""{PODS}$ kubectl get hpa
NAME    REFERENCE           TARGETS                MINPODS   MAXPODS   REPLICAS   AGE
books   StatefulSet/books   {f"cpu: {used}/80%":<23}1         4         1          9d
$ kubectl get events
LAST SEEN   TYPE      REASON                    OBJECT                          MESSAGE
{age:<12}Warning   FailedGetResourceMetric   horizontalpodautoscaler/books   failed to get cpu utilization: no metrics
"""


def test_an_autoscaler_with_figures_is_not_blamed_for_an_old_warning() -> None:
    assert is_healthy(diagnosed(autoscaler("25m")))


def test_an_autoscaler_without_figures_is_blamed_however_old_its_warning_is() -> None:
    assert diagnosed(autoscaler("25m", "<unknown>")).hypotheses[0].cause is Cause.HPA_CANNOT_SCALE


def test_a_fresh_warning_is_cited_as_the_event_that_it_is() -> None:
    found = diagnosed(autoscaler("20s")).hypotheses[0]
    assert found.cause is Cause.HPA_CANNOT_SCALE
    assert {one.kind.value for one in found.evidence} == {"Event"}


@pytest.mark.parametrize("end", ["q7wzn", "abc12", "0-q7wzn"])
def test_a_failed_try_of_a_job_that_is_complete_is_history(end: str) -> None:
    pods = f"NAME            READY   STATUS   RESTARTS   AGE\n{f'sweep-{end}':<16}0/1     Error    0          3h\n"
    jobs = "NAME    STATUS     COMPLETIONS   DURATION   AGE\nsweep   Complete   1/1           5m         3h\n"
    assert is_healthy(diagnosed(f"$ kubectl get pods\n{pods}$ kubectl get jobs\n{jobs}"))


def test_a_host_is_not_said_to_be_no_service_where_none_were_read() -> None:
    pods = PODS.replace("1/1     Running", "0/1     Running")
    told = diagnosed(f"{pods}$ kubectl logs books-0\nERROR dial tcp ledger:5432: connect: connection refused\n")
    (down,) = (one for one in told.hypotheses if one.cause is Cause.DEPENDENCY_DOWN)
    assert "not a Service" not in down.summary


def logged(*lines: str) -> str:
    return f"{PODS}$ kubectl logs books-0\n" + "".join(
        f"2026-05-04 10:0{n}:00.000 UTC [7{n}] ERROR:  {line}\n" for n, line in enumerate(lines)
    )


TWICE = 'duplicate key value violates unique constraint "titles_isbn_key"'


@pytest.mark.parametrize("line", [TWICE, 'insert on table "loans" violates foreign key constraint "loans_title"'])
def test_a_database_that_refuses_one_row_is_well(line: str) -> None:
    assert is_healthy(diagnosed(logged(line)))


def test_rows_that_are_often_written_twice_are_the_matter_of_the_client() -> None:
    assert "upsert" in diagnosed(logged(*[TWICE] * 5)).hypotheses[0].facts["remedy"]


def refused_login(at: str) -> str:
    return f"""$ kubectl logs books-0
2026-12-22 {at}.000 UTC [811] FATAL:  password authentication failed for user "ada"
2026-12-22 15:55:00.000 UTC [27] LOG:  checkpoint starting: time
"""


def test_a_refused_login_counts_unless_the_log_goes_on_for_hours_without_another() -> None:
    assert diagnosed(refused_login("11:00:00")).hypotheses[0].cause is Cause.UNKNOWN
    assert "password authentication failed" in diagnosed(refused_login("15:54:00")).hypotheses[0].summary
