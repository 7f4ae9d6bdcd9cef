"""The runs of a CronJob in tables, which show no owners.

A Job is called after its CronJob and the minute since 1970 for which it was due (``getJobName`` in
k8s.io/kubernetes/pkg/controller/cronjob).
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator

from incident_commander.api import kinds
from incident_commander.evidence import fields, pods
from incident_commander.evidence.owners import controller
from incident_commander.ports import Object

_RUN = r"(?P<job>(?P<cron_job>.+)-(?P<due>(?:2[6-9]|[34]\d)\d{6}))"
"""From 2019 on: a date such as 20261221 is none."""
_JOB, _POD = re.compile(_RUN), re.compile(rf"{_RUN}-[a-z0-9]{{5}}")


def past_runs(all_pods: Iterable[Object]) -> Iterator[Object]:
    """The Jobs of pods that have ended without an owner, up to the last run that has completed."""
    ended = [
        (pod, run)
        for pod in all_pods
        if pods.finished(pod) and controller(pod) is None and (run := _POD.fullmatch(fields.name(pod))) is not None
    ]
    well = [(fields.namespace(pod), run) for pod, run in ended if pods.phase(pod) == "Succeeded"]
    completed = {(place, run["job"]) for place, run in well}
    latest = {(place, run["cron_job"]): run["due"] for place, run in sorted(well, key=lambda one: one[1]["due"])}
    for pod, run in ended:
        place, made = fields.namespace(pod), fields.text(pod, "metadata", "creationTimestamp")
        if made and run["due"] <= latest.get((place, run["cron_job"]), ""):
            ending = "Complete" if (place, run["job"]) in completed else "Failed"
            yield kinds.JOB.body(
                metadata={"name": run["job"], "namespace": place, "creationTimestamp": made},
                status={"conditions": [{"type": ending, "status": "True", "lastTransitionTime": made}]},
            )


def adopt_runs(jobs: Iterable[Object]) -> None:
    """Jobs without an owner get the CronJob that their name tells of."""
    for job in jobs:
        if controller(job) is None and (run := _JOB.fullmatch(fields.name(job))) is not None:
            named = {"apiVersion": kinds.CRON_JOB.api_version, "kind": kinds.CRON_JOB.kind, "name": run["cron_job"]}
            job["metadata"]["ownerReferences"] = [named | {"controller": True}]
