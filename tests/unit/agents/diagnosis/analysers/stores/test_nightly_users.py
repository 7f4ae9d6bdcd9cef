"""A database in trouble since a Job works with it."""

import pytest

from incident_commander._core.ports import Object
from incident_commander.api.causes import Cause
from incident_commander.api.statement import Hypothesis
from tests.unit.agents.diagnosis.builders import ago, container, log, meta
from tests.unit.agents.diagnosis.shop import shop

LOCKED = "ERROR Lock wait timeout exceeded; try restarting transaction"


def job(cron: Object, name: str, minutes: float, host: str) -> Object:
    spec = container("report", env=[{"name": "DB_HOST", "value": host}, {"name": "DB_PORT", "value": "3306"}])
    return {
        "apiVersion": "batch/v1",
        "kind": "Job",
        "metadata": meta(name, owner=cron, age=minutes * 60, namespace="reports"),
        "spec": {"template": {"metadata": {}, "spec": {"containers": [spec]}}},
        "status": {"active": 1, "startTime": ago(minutes=minutes)},
    }


def verdict(*minutes: float, host: str = "db.shop") -> Hypothesis:
    """Orders waits for locks since five minutes; the Jobs began so long ago."""
    made = shop()
    cron = {
        "apiVersion": "batch/v1",
        "kind": "CronJob",
        "metadata": meta("report", namespace="reports"),
        "spec": {"schedule": "0 12 * * *"},
        "status": {},
    }
    jobs = [job(cron, f"report-{n}", since, host) for n, since in enumerate(minutes)]
    cron["spec"]["jobTemplate"] = {"spec": jobs[0]["spec"]}
    made.more += [cron, *jobs]
    made.logs.append(log(made.pods["orders"], *[LOCKED] * 20, container="orders"))
    return made.diagnose().hypotheses[0]


def test_the_job_that_began_right_before_is_named_instead_of_the_database() -> None:
    top = verdict(9)
    assert (top.cause, str(top.object)) == (Cause.DATABASE_LOCK_CONTENTION, "CronJob/reports/report")
    assert "off-peak" in top.facts["remedy"]
    assert "kubectl patch job report-0 -n reports" in top.facts["remedy"]


def test_so_it_is_where_only_the_error_tells_which_neighbour_is_the_database():
    made = shop("registry.example.com/storage:3", 7000)
    report = job(made.deployments["web"], "report", 9, "db.shop")
    del report["metadata"]["ownerReferences"]
    report["spec"]["template"]["spec"]["containers"][0]["env"][1]["value"] = "7000"
    made.more.append(report)
    made.logs.append(log(made.pods["orders"], *[f"{LOCKED} (host db)"] * 20, container="orders"))
    assert str(made.diagnose().hypotheses[0].object) == "Job/reports/report"


@pytest.mark.parametrize(("minutes", "host"), [((90,), "db.shop"), ((9, 24), "db.shop"), ((9,), "db.reports")])
def test_one_that_ran_before_or_uses_another_database_has_nothing_to_do_with_it(
    minutes: tuple[float, ...], host: str
) -> None:
    assert str(verdict(*minutes, host=host).object) == "Deployment/shop/db"
