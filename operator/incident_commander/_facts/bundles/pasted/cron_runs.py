"""Inference of CronJob runs from names, since tables show no owners.

A Job's name is its CronJob's name plus the scheduled Unix time in minutes (``getJobName`` in
k8s.io/kubernetes/pkg/controller/cronjob).
"""

import re
from collections.abc import Iterable, Iterator

from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields, pods
from incident_commander._facts.kube.ownership import find_controller
from incident_commander.api import kinds

_RUN = r"(?P<job>(?P<cron_job>.+)-(?P<due>(?:2[6-9]|[34]\d)\d{6}))"
"""Matches times from 2019 on, which excludes dates such as 20261221."""
_JOB, _POD = re.compile(_RUN), re.compile(rf"{_RUN}-[a-z0-9]{{5}}")


def past_runs(all_pods: Iterable[Object]) -> Iterator[Object]:
    """Yield inferred Jobs for finished pods without owners, up to the last successful run."""
    finished = [
        (pod, run)
        for pod in all_pods
        if pods.is_finished(pod)
        and find_controller(pod) is None
        and (run := _POD.fullmatch(fields.name(pod))) is not None
    ]
    succeeded = [(fields.namespace(pod), run) for pod, run in finished if pods.phase(pod) == "Succeeded"]
    completed = {(namespace, run["job"]) for namespace, run in succeeded}
    latest = {
        (namespace, run["cron_job"]): run["due"]
        for namespace, run in sorted(succeeded, key=lambda entry: entry[1]["due"])
    }
    for pod, run in finished:
        namespace, created = fields.namespace(pod), fields.text(pod, "metadata", "creationTimestamp")
        if created and run["due"] <= latest.get((namespace, run["cron_job"]), ""):
            outcome = "Complete" if (namespace, run["job"]) in completed else "Failed"
            yield kinds.JOB.body(
                metadata={"name": run["job"], "namespace": namespace, "creationTimestamp": created},
                status={"conditions": [{"type": outcome, "status": "True", "lastTransitionTime": created}]},
            )


def adopt_runs(jobs: Iterable[Object]) -> None:
    """Set the owner of each ownerless Job to the CronJob in its name."""
    for job in jobs:
        if find_controller(job) is None and (run := _JOB.fullmatch(fields.name(job))) is not None:
            owner = {"apiVersion": kinds.CRON_JOB.api_version, "kind": kinds.CRON_JOB.kind, "name": run["cron_job"]}
            job["metadata"]["ownerReferences"] = [owner | {"controller": True}]
