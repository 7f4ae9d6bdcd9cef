"""A Job empties a database in another namespace."""

import pytest

from incident_agents._diagnosis.finding import Finding
from incident_commander.api.causes import Cause
from tests.unit.agents.diagnosis.builders import container, meta
from tests.unit.agents.diagnosis.shop import shop
from tests.unit.released.detectors.calling import detect


def find(command: str, *, host: str = "db.shop", place: str = "qa") -> list[Finding]:
    cluster = shop()
    spec = container("reset", "mysql:8.4", command=["sh", "-c", command], env=[{"name": "DB_HOST", "value": host}])
    pods = {"template": {"spec": {"containers": [spec]}}}
    cron = {
        "apiVersion": "batch/v1",
        "kind": "CronJob",
        "metadata": meta("reset", namespace=place),
        "spec": {"schedule": "0 * * * *", "jobTemplate": {"spec": pods}},
        "status": {},
    }
    cluster.more.append(cron)
    return detect("stores.visitors:emptying", cluster.evidence())


@pytest.mark.parametrize("command", ['mysql -h "$DB_HOST" -e "DROP DATABASE orders"', "php artisan migrate:fresh"])
def test_destructive_job_is_reported(
    command: str,
) -> None:
    (finding,) = find(command)
    assert (finding.cause, str(finding.object)) == (Cause.DEPENDENCY_ADDRESS_WRONG, "CronJob/qa/reset")
    assert "suspend it" in finding.facts["remedy"]


@pytest.mark.parametrize(
    "more",
    [
        {"command": "mysqldump orders"},
        {"command": "php artisan migrate:fresh", "host": "db.qa"},
        {"command": "php artisan migrate:fresh", "place": "shop"},
    ],
)
def test_reads_and_local_deletes_are_ignored(more: dict[str, str]) -> None:
    assert not find(**more)
