"""Stores that somebody of another namespace empties."""

import pytest

from incident_agents.diagnosis.ranking import CONFIDENCE_THRESHOLD
from incident_commander.api.causes import Cause
from incident_commander.api.statement import Hypothesis
from tests.unit.diagnosis.builders import container, meta
from tests.unit.diagnosis.shop import shop


def verdict(command: str, *, host: str = "db.shop", place: str = "qa") -> Hypothesis:
    made = shop()
    spec = container("reset", "mysql:8.4", command=["sh", "-c", command], env=[{"name": "DB_HOST", "value": host}])
    pods = {"template": {"spec": {"containers": [spec]}}}
    cron = {
        "apiVersion": "batch/v1",
        "kind": "CronJob",
        "metadata": meta("reset", namespace=place),
        "spec": {"schedule": "0 * * * *", "jobTemplate": {"spec": pods}},
        "status": {},
    }
    made.more.append(cron)
    return made.diagnose().hypotheses[0]


@pytest.mark.parametrize("command", ['mysql -h "$DB_HOST" -e "DROP DATABASE orders"', "php artisan migrate:fresh"])
def test_a_clean_up_of_another_namespace_that_empties_our_database_is_found_while_all_pods_are_well(
    command: str,
) -> None:
    top = verdict(command)
    assert (top.cause, str(top.object)) == (Cause.DEPENDENCY_ADDRESS_WRONG, "CronJob/qa/reset")
    assert "suspend it" in top.facts["remedy"]


@pytest.mark.parametrize(
    "more",
    [
        {"command": "mysqldump orders"},
        {"command": "php artisan migrate:fresh", "host": "db.qa"},
        {"command": "php artisan migrate:fresh", "place": "shop"},
    ],
)
def test_who_only_reads_or_empties_his_own_is_left_alone(more: dict[str, str]) -> None:
    top = verdict(**more)
    assert top.object is None or top.object.name != "reset" or top.confidence < CONFIDENCE_THRESHOLD
