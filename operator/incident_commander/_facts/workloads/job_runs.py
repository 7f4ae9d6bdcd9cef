"""Summarise the Jobs that could change data, and decide whether one concerns a workload. Pure."""

import hashlib
import re
from collections.abc import Iterable, Sequence

from incident_commander._core.ports import Object
from incident_commander._core.ports.job_runs import JobRun
from incident_commander._facts.kube import fields, pods
from incident_commander._facts.kube.image_tags import split_image
from incident_commander._facts.kube.migrators import is_migration_job, runs_migration_tool
from incident_commander._facts.kube.mounts import get_sources, pod_spec
from incident_commander._facts.kube.ownership import find_controller, list_claims
from incident_commander._facts.logs.addresses import parse_hosts
from incident_commander._facts.workloads.pod_history import has_run

_HOOK_ANNOTATIONS = ("helm.sh/hook", "argocd.argoproj.io/hook")
_TEST_HOOKS = frozenset({"test", "test-success", "test-failure"})
_LABELS = {
    "app": ("app", "app.kubernetes.io/name"),
    "release": ("release", "app.kubernetes.io/instance", "argocd.argoproj.io/instance"),
}
_GENERIC_WORDS = frozenset({"db", "database", "data", "schema", "sql", "postgres", "mysql", "job", "upgrade", "update"})
"""Words in a Job's label that do not name an application."""
_SCHEDULED_NAME = re.compile(r"-\d{8,}$")
"""A CronJob appends the scheduled time in minutes. A pod does not name the owner of its Job."""
_CLUSTER_CA = "kube-root-ca.crt"
_MAX_ITEMS, _MAX_TEXT_LENGTH = 16, 253


def summarise_job(job: Object) -> JobRun | None:
    """Summarise a Job, or return None for a test hook, an unstarted Job or an ordinary run of a CronJob."""
    created, owner = fields.created(job), find_controller(job)
    is_manual = fields.text(job, "metadata", "annotations", "cronjob.kubernetes.io/instantiate") == "manual"
    is_scheduled = owner is not None and owner.kind == "CronJob" and not is_manual
    is_unstarted = fields.flag(job, "spec", "suspend") and not fields.mapping(job, "status").get("startTime")
    hooks = (fields.text(job, "metadata", "annotations", key) for key in _HOOK_ANNOTATIONS)
    hook = next(filter(None, hooks), "")
    if created is None or is_unstarted or hook in _TEST_HOOKS or (is_scheduled and not is_migration_job(job)):
        return None
    failed = fields.condition(job, "Failed")
    failed_at = fields.moment(failed, "lastTransitionTime") if failed.get("status") == "True" else None
    return JobRun(
        fields.name(job),
        created,
        fields.moment(job, "status", "completionTime") or failed_at,
        _limit(list_images(job)),
        _limit(_list_labels(job)),
        _limit(_list_connections(job)),
        hook[:_MAX_TEXT_LENGTH],
    )


def summarise_job_pods(members: Iterable[Object]) -> list[JobRun]:
    """Summarise the started pods that belong to a Job, or that run to completion without a controller."""
    runs = []
    for pod in members:
        owner, metadata = find_controller(pod), fields.mapping(pod, "metadata")
        is_bare = owner is None and fields.text(pod, "spec", "restartPolicy") in ("Never", "OnFailure")
        containers = list(pods.containers(pod)) if is_bare or (owner and owner.kind == "Job") else []
        if not any(map(has_run, containers)):
            continue
        name = owner.name if owner else fields.name(pod)
        owners = [{"kind": "CronJob", "name": name, "controller": True}] if _SCHEDULED_NAME.search(name) else []
        job = {
            "kind": "Job",
            "metadata": {key: metadata.get(key) for key in ("creationTimestamp", "labels", "annotations")}
            | {"name": name, "ownerReferences": owners},
            "spec": {"template": {"spec": pod_spec(pod)}},
        }
        if run := summarise_job(job):
            ends = (fields.moment(c.status, "state", "terminated", "finishedAt") for c in containers)
            ended_at = max(filter(None, ends), default=run.started_at) if pods.is_finished(pod) else None
            runs.append(run._replace(ended_at=ended_at))
    return runs


def may_concern(run: JobRun, workload: Object) -> bool:
    """Return False only if the Job shares nothing with the workload, and its labels name another application."""
    repositories = {split_image(image)[0] for image in list_images(workload)}
    if (
        f"-{fields.name(workload)}-" in f"-{run.name}-"
        or any(split_image(image)[0] in repositories for image in run.images)
        or {*run.labels} & _list_labels(workload)
        or {*run.connections} & _list_connections(workload)
        or len(run.connections) >= _MAX_ITEMS
    ):
        return True
    words = {word for label in run.labels for word in label.partition("=")[2].split("-")} - _GENERIC_WORDS
    return not any(word.isalpha() and not runs_migration_tool({"name": word}) for word in words)


def list_images(obj: Object) -> set[str]:
    """Return the images of a pod, workload or Job, including those of init containers."""
    return {fields.text(spec, "image") for spec in pods.all_containers(pod_spec(obj))}


def _list_labels(obj: Object) -> set[str]:
    labels = fields.strings(obj, "metadata", "labels") | fields.strings(obj, "spec", "template", "metadata", "labels")
    return {f"{name}={labels[key]}" for name, keys in _LABELS.items() for key in keys if key in labels}


def _list_connections(obj: Object) -> set[str]:
    """Return short digests, because a host is parsed from a variable that may hold a credential."""
    spec = pod_spec(obj)
    values = (fields.text(entry, "value") for c in pods.all_containers(spec) for entry in fields.items(c, "env"))
    names = (
        *(f"{kind.kind}/{name}" for kind, name in get_sources(obj) if name != _CLUSTER_CA),
        *(f"PersistentVolumeClaim/{name}" for name in list_claims({"spec": spec})),
        *(address.host for value in values for address in parse_hosts(value)),
    )
    return {hashlib.sha256(name.encode(errors="replace")).hexdigest()[:4] for name in names}


def _limit(texts: Iterable[str]) -> tuple[str, ...]:
    ordered: Sequence[str] = sorted(texts)
    return tuple(text[:_MAX_TEXT_LENGTH] for text in ordered[:_MAX_ITEMS])
