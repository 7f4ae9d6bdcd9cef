"""CronJobs that start by another clock than their authors think."""

from __future__ import annotations

from typing import Any

import pytest

from incident_commander._compat.detectors.time_zones import check_time_zone
from incident_commander._core.ports import Object
from tests.unit.agents.diagnosis.builders import meta


def cron_job(schedule: str = "0 6 * * *", zone: str = "Europe/Madrid", **spec: Any) -> Object:
    container = {"name": "report", "env": [{"name": "TZ", "value": zone}]}
    template = {"spec": {"template": {"spec": {"containers": [container]}}}}
    more = {"schedule": schedule, "jobTemplate": template, **spec}
    return {"apiVersion": "batch/v1", "kind": "CronJob", "metadata": meta("report"), "spec": more}


def test_the_zone_of_the_container_does_not_count_for_the_schedule() -> None:
    found = check_time_zone(cron_job())
    assert found is not None
    assert "timeZone: Europe/Madrid" in found.facts["remedy"]


@pytest.mark.parametrize(
    "other",
    [
        cron_job(timeZone="Europe/Madrid"),
        cron_job("CRON_TZ=Europe/Madrid 0 6 * * *"),
        cron_job("*/5 * * * *"),
        cron_job(zone="UTC"),
    ],
    ids=["it is set", "it is in the schedule", "it is the same in each", "it is that of the control plane"],
)
def test_else_both_clocks_agree(other: Object) -> None:
    assert check_time_zone(other) is None
