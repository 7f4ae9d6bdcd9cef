"""CronJobs that set TZ in a container but no ``spec.timeZone``, and so run in the control plane's time zone.

https://kubernetes.io/docs/concepts/workloads/controllers/cron-jobs/#time-zones
"""

from __future__ import annotations

import re

from incident_agents._diagnosis.confidence import Basis, estimate
from incident_agents._diagnosis.finding import Finding, build_object_finding
from incident_agents._diagnosis.remedy import Remedy
from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander._facts.snapshot import citing
from incident_commander.api.causes import Cause

_HOUR = re.compile(r"\S+\s+\d[\d,-]*\s")
"""A schedule that names hours of the day."""


def check_time_zone(cron_job: Object) -> Finding | None:
    """Return a finding if the CronJob's container sets a time zone that its schedule does not use.

    Call this only for a CronJob that the user asked about: most UTC schedules are intentional.
    """
    template = fields.mapping(cron_job, "spec", "jobTemplate", "spec", "template", "spec")
    variables = (v for c in fields.items(template, "containers") for v in fields.items(c, "env"))
    zone = next((fields.text(v, "value") for v in variables if fields.text(v, "name") == "TZ"), "")
    schedule = fields.text(cron_job, "spec", "schedule")
    if zone in ("", "UTC", "Etc/UTC", "GMT") or fields.text(cron_job, "spec", "timeZone") or "TZ=" in schedule:
        return None
    if _HOUR.match(schedule) is None:
        return None
    name = fields.name(cron_job)
    return build_object_finding(
        Cause.CRON_JOB_FAILING,
        cron_job,
        confidence=estimate(Basis.OBSERVED, alternatives=1),
        summary=(
            f"CronJob {name} evaluates {schedule} in the control plane's time zone (usually UTC), not in {zone}: the "
            "container's TZ variable does not affect the schedule"
        ),
        evidence=[citing.cite_object(cron_job, "spec.schedule")],
        facts={
            "reason": "TimeZone",
            "remedy": Remedy(
                f"Set timeZone: {zone} in the spec of CronJob {name} (Kubernetes 1.27 or later). On older versions, "
                "write the schedule in UTC.",
                target=f"CronJob/{name}",
            ),
        },
    )
