"""Explain benign alerts: those that Kubernetes state contradicts, and those that do not report a problem.

Object status never explains an alert about requests, errors or anything else that it cannot show.
"""

import re
from collections.abc import Iterable, Iterator
from dataclasses import dataclass
from datetime import datetime

from incident_agents._diagnosis.absence import is_fully_listed
from incident_agents._diagnosis.case import Case, cached_per_case
from incident_agents._diagnosis.metrics.working_sets import working_set
from incident_agents._diagnosis.symptoms.alerts import (
    find_workload_alerts,
    is_firing,
    is_scrape_alert,
    is_status_alert,
    is_status_or_scrape_alert,
)
from incident_agents._diagnosis.symptoms.old_jobs import find_later_success, has_job_failed, is_obsolete_job
from incident_agents._diagnosis.topology.stores import find_service_backend
from incident_commander._core.ports import Object
from incident_commander._facts.intake.foreign import is_signal
from incident_commander._facts.intake.severity import get_severity
from incident_commander._facts.intake.target import get_alert_candidates
from incident_commander._facts.kube import fields, pods
from incident_commander._facts.redaction.trim import event_time
from incident_commander._facts.text.phrases import format_duration
from incident_commander._facts.workloads.health import finished_at
from incident_commander.api import kinds
from incident_commander.api.incident import Alert
from incident_commander.api.kinds import Kind
from incident_commander.api.meta import TargetRef
from incident_commander.api.statement import Severity

_MAX_SENTENCES = 5
"""More do not fit on one screen."""
_MAX_LISTED = 3
_ACTIVITY_EVENTS = {"scheduler": "Scheduled", "controllermanager": "SuccessfulCreate"}
"""Maps a control plane component, as spelled in alert names, to the event reason that shows it is working."""
_TRANSIENT_KINDS = (kinds.POD, kinds.JOB, kinds.REPLICA_SET)
"""Kinds that are routinely deleted, so their absence is not a failure."""
_CONTROLLER_KINDS = (kinds.DEPLOYMENT, kinds.STATEFUL_SET, kinds.DAEMON_SET, kinds.REPLICA_SET)


@dataclass(frozen=True, slots=True)
class Explanation:
    """Why an alert is benign. ``description`` follows "is firing"; ``is_final`` means that no recheck is needed."""

    description: str
    is_final: bool = True
    subject: str = ""
    """The alert's object as ``Kind name``. If set, ``description`` is a relative clause about that object."""


def list_explanations(case: Case) -> list[str]:
    """Return one sentence per benign reason, listing its alerts and their objects."""
    by_reason: dict[str, tuple[dict[str, None], dict[str, None]]] = {}
    for alert in case.source_alerts:
        if is_firing(case, alert, any_severity=True) and (why := find_explanation(case, alert)) is not None:
            names, objects = by_reason.setdefault(why.description, ({}, {}))
            names[alert.name] = None
            if why.subject:
                objects[why.subject] = None
    sentences = [
        f"{_format_list([*names])} {'is' if len(names) == 1 else 'are'} firing "
        f"{f'for {_format_list([*objects])}, ' if objects else ''}{why}"
        for why, (names, objects) in by_reason.items()
    ]
    more = len(sentences) - _MAX_SENTENCES
    return [*sentences[:_MAX_SENTENCES], *([f"{more} more reasons explain other alerts"] if more > 0 else [])]


def all_explained(case: Case) -> bool:
    """Return True if alerts are firing and each has a permanent benign explanation."""
    firing = [
        find_explanation(case, alert) for alert in case.source_alerts if is_firing(case, alert, any_severity=True)
    ]
    return bool(firing) and all(reason is not None and reason.is_final for reason in firing)


@cached_per_case
def find_unexplained_alerts(case: Case) -> Iterator[Alert]:
    """Yield the firing alerts in scope that have no benign explanation and are not about status or scraping.

    Alerts from before a fix are left out, because verification checks them separately.
    """
    namespace, has_no_target = case.evidence.namespace, case.evidence.target is None
    attributed = [alert for alert, _ in find_workload_alerts(case)]
    for alert in (alert for alert in case.alerts if not case.predates_fix(alert)):
        in_scope = has_no_target and namespace in (None, alert.labels.get("namespace", namespace))
        if (
            (case.is_alert_triggered or in_scope or alert in attributed)
            and is_firing(case, alert)
            and not is_status_or_scrape_alert(alert)
        ):
            yield from [alert] if find_explanation(case, alert) is None else []


def is_namespace_gone(case: Case, namespace: str | None) -> bool:
    """Return True if the namespace does not exist or is being deleted.

    Every cluster has a ``default`` namespace, so a list without it is incomplete.
    """
    is_complete = case.find(kinds.NAMESPACE, "", "default") is not None
    if not namespace or not is_complete or kinds.NAMESPACE.resource in case.evidence.partial:
        return False
    obj = case.find(kinds.NAMESPACE, "", namespace)
    return obj is None or bool(fields.text(obj, "metadata", "deletionTimestamp"))


def find_explanation(case: Case, alert: Alert) -> Explanation | None:
    """Return why the alert is benign, or None if there is no such explanation."""
    return case.memoize(("explanation", id(alert)), lambda: next(_iter_explanations(case, alert), None))


def _iter_explanations(case: Case, alert: Alert) -> Iterator[Explanation]:
    """Yield the reasons why a firing alert needs no remediation, in order of preference."""
    if is_signal(alert):
        yield Explanation("by design: it tests the alerting pipeline or inhibits other alerts")
        return
    objects = get_alert_candidates(alert)
    if is_namespace_gone(case, objects.namespace):
        exists = case.find(kinds.NAMESPACE, "", objects.namespace or "") is not None
        state = "is being deleted" if exists else "does not exist in this cluster"
        yield Explanation(f"for namespace {objects.namespace}, which {state}")
    refs = [ref for ref in objects.refs if ref not in objects.suggested]  # guessed objects may never have existed
    for ref in refs:
        if ref.kind != "Node" or _is_node_subject(case, ref, {other.kind for other in refs} - {"Node"}):
            yield from _explain_object(case, alert, ref)
    if get_severity(alert.labels) is Severity.INFO:
        yield Explanation("for information only")
    if is_scrape_alert(alert):
        yield from _explain_scrape_failure(case, alert, objects.refs)
    if _FAILED_PODS.search(alert.name) and not objects.refs and objects.namespace:
        yield from _explain_failed_pods(case, alert, objects.namespace)
    if "overcommit" in alert.name.lower() and not objects.refs:
        yield Explanation(
            "as a capacity warning in case a node fails: all pods are currently scheduled", is_final=False
        )


_FAILED_PODS = re.compile(r"(?i)pods?.{0,12}(?:failed|evicted)|(?:failed|evicted).{0,12}pod")


def _explain_failed_pods(case: Case, alert: Alert, namespace: str) -> Iterator[Explanation]:
    """Explain an alert on a namespace's failed pods if all of them are old and were replaced."""
    in_namespace = (pod for pod in case.evidence.list_objects(kinds.POD) if fields.namespace(pod) == namespace)
    failed_pods = [pod for pod in in_namespace if pods.phase(pod) == "Failed"]
    reasons = [
        reason for pod in failed_pods if not case.fresh(ended_at(pod)) for reason in _explain_pod(case, alert, pod)
    ]
    if len(reasons) == len(failed_pods) and _is_list_complete(case, kinds.POD, namespace):
        yield from reasons[:1]


def _is_node_subject(case: Case, node: TargetRef, others: set[str]) -> bool:
    """Return True if the node is the alert's subject, or was removed together with the alert's pod.

    Otherwise the node label only identifies where the metric was measured.
    """
    ran_there = not others.isdisjoint(("Pod", "DaemonSet")) and "PersistentVolumeClaim" not in others
    return not others or (ran_there and case.object_of(node) is None)


def _explain_object(case: Case, alert: Alert, ref: TargetRef) -> Iterator[Explanation]:
    """Yield why the current state of the alert's object makes the alert benign.

    Deletion explains an alert only for nodes and for status alerts on routinely deleted kinds, and only if the kind was
    fully listed.
    """
    kind = kinds.find_kind(ref.api_version, ref.kind)
    obj = case.object_of(ref)
    if kind is None:
        return
    if obj is None:
        if (kind == kinds.NODE or (kind in _TRANSIENT_KINDS and is_status_alert(alert))) and _is_list_complete(
            case, kind, ref.namespace
        ):
            yield Explanation(subject=f"{ref.kind} {ref.name}", description="which no longer exists")
        return
    if kind == kinds.POD:
        yield from _explain_pod(case, alert, obj)
    elif kind == kinds.JOB:
        yield from _explain_job(case, obj)
    elif kind == kinds.HORIZONTAL_POD_AUTOSCALER:
        minimum, maximum = (fields.integer(obj, "spec", part) for part in ("minReplicas", "maxReplicas"))
        if minimum is not None and minimum == maximum and "max" in alert.name.lower():
            yield Explanation(
                subject=f"HPA {ref.name}",
                description=f"whose minimum and maximum are both {maximum}: it is always at its maximum",
            )
        elif "max" in alert.name.lower() and fields.condition(obj, "ScalingLimited").get("status") == "False":
            yield Explanation(
                subject=f"HPA {ref.name}", description="whose metrics require no more replicas", is_final=False
            )
    elif is_status_alert(alert) and kind in _CONTROLLER_KINDS:
        workload = case.workload_of(obj)
        if workload is not None and workload.health.healthy:
            state = "whose pods are all ready" if workload.ready else "which is scaled to zero"
            yield Explanation(subject=f"{ref.kind} {ref.name}", description=state, is_final=False)
    elif kind == kinds.NODE and is_status_alert(alert) and fields.condition(obj, "Ready").get("status") == "True":
        yield Explanation(
            subject=f"Node {ref.name}",
            description=f"which is ready{_format_since(case, fields.condition(obj, 'Ready'))}",
            is_final=False,
        )


def _explain_pod(case: Case, alert: Alert, pod: Object) -> Iterator[Explanation]:
    """Explain an alert on a pod that completed, was replaced, is terminating, is ready, or only fills page cache."""
    name, namespace = fields.name(pod), fields.namespace(pod)
    if pods.phase(pod) == "Succeeded":
        yield Explanation(subject=f"Pod {name}", description="which has completed")
    elif pods.phase(pod) == "Failed":
        reason = fields.text(pod, "status", "reason") or fields.text(
            fields.condition(pod, "DisruptionTarget"), "reason"
        )
        outcome = "were evicted" if reason == "Evicted" else f"terminated ({reason})" if reason else "failed"
        workload = case.workload_of(pod)
        if workload is not None and workload.object is not pod and workload.health.healthy:
            command = f"kubectl delete pods -n {namespace} --field-selector=status.phase=Failed"
            yield Explanation(
                f"for pods that {outcome}{_format_ago(case, ended_at(pod))} and were replaced; delete them: {command}"
            )
    elif pods.is_terminating(pod) and not pods.is_stuck_terminating(pod, case.now):
        yield Explanation(subject=f"Pod {name}", description="which is being deleted")
    elif _may_count_page_cache(alert):
        yield from _explain_page_cache(case, pod, alert.labels.get("container", ""))
    elif is_status_alert(alert) and pods.is_ready(pod) and not case.is_unhealthy(pod):
        restart_note = f"; {restart}" if (restart := last_restart(case, [pod])) else ""
        yield Explanation(
            subject=f"Pod {name}",
            description=f"which is ready{_format_since(case, fields.condition(pod, 'Ready'))}{restart_note}",
            is_final=False,
        )


def last_restart(case: Case, workload_pods: Iterable[Object]) -> str:
    """Describe the last container restart among the pods, or return an empty string if there was none."""
    statuses = (container.status for pod in workload_pods for container in pods.containers(pod))
    last = max(
        filter(None, (fields.moment(status, "lastState", "terminated", "finishedAt") for status in statuses)),
        default=None,
    )
    return f"its last restart was {format_duration(case.now - last)} ago" if last is not None else ""


_MEMORY_ALERT = re.compile(r"(?i)(?:container|pod).{0,12}memory")
_OTHER_MEMORY_ALERT = re.compile(r"(?i)heap|jvm|oom|leak|grow|request|low|under")
"""Memory alerts that are not about usage relative to the container's limit."""
_MAX_WORKING_SET_RATIO, _MIN_SAMPLES = 0.7, 10


def _may_count_page_cache(alert: Alert) -> bool:
    """Return True if the alert's metric or name suggests that it counts page cache as memory usage."""
    if "predict_linear" in alert.generator_url:
        return False  # Low usage does not refute a trend.
    uses_metric = any(
        "container_memory_usage_bytes" in text for text in (alert.generator_url, *alert.annotations.values())
    )
    return uses_metric or bool(_MEMORY_ALERT.search(alert.name) and not _OTHER_MEMORY_ALERT.search(alert.name))


def _explain_page_cache(case: Case, pod: Object, name: str) -> Iterator[Explanation]:
    """Explain a memory alert caused by page cache, which the kernel reclaims before an OOM kill.

    https://docs.kernel.org/admin-guide/cgroup-v2.html#memory-interface-files
    """
    container, workload = pods.container(pod, name), case.workload_of(pod)
    if container is None or workload is None or container.restarts or not pods.is_ready(pod):
        return
    limit = fields.quantity(container.spec, "resources", "limits", "memory")
    points, _ = working_set(case, workload, pod, name, exact=True)
    if limit and len(points) >= _MIN_SAMPLES:
        ratio = max(value for _, value in points) / float(limit)
        if ratio <= _MAX_WORKING_SET_RATIO:
            yield Explanation(
                subject=f"Pod {fields.name(pod)}",
                description=f"whose working set stays at {ratio:.0%} of its limit or below: a rule "
                "on container_memory_usage_bytes counts the page cache too, which the kernel can reclaim",
                is_final=False,
            )


def _explain_job(case: Case, job: Object) -> Iterator[Explanation]:
    """Explain an alert on a Job that is suspended or complete, or whose failure is old or was followed by a success."""
    name = fields.name(job)
    if fields.flag(job, "spec", "suspend"):
        yield Explanation(subject=f"Job {name}", description="which is suspended")
    elif fields.condition(job, "Complete").get("status") == "True":
        yield Explanation(subject=f"Job {name}", description="which has completed")
    elif has_job_failed(job):
        when, later = _format_ago(case, finished_at(job)), find_later_success(case, job)
        delete = f"delete it: kubectl delete job {name} -n {fields.namespace(job)}"
        if later is not None:
            yield Explanation(
                subject=f"Job {name}",
                description=f"which failed{when}; {fields.name(later)} has completed since, so {delete}",
            )
        elif is_obsolete_job(case, job):
            yield Explanation(
                subject=f"Job {name}", description=f"which failed{when}; unless it needs a rerun, {delete}"
            )


def _explain_scrape_failure(case: Case, alert: Alert, refs: tuple[TargetRef, ...]) -> Iterator[Explanation]:
    """Explain a scrape alert, using other evidence that the target is working."""
    prefix = "because Prometheus cannot scrape the component, which is common on managed clusters"
    for component, reason in _ACTIVITY_EVENTS.items():
        event_times = [
            event_time(e) for e in case.evidence.list_objects(kinds.EVENT) if fields.text(e, "reason") == reason
        ]
        at = fields.parse_moment(max(event_times, default="")) if component in alert.name.lower() else None
        if at is not None and case.fresh(at) and at > alert.starts_at:
            yield Explanation(
                f"{prefix}; it is working: its last {reason} event was {format_duration(case.now - at)} ago"
            )
    if not refs and not get_alert_candidates(alert).namespace:
        yield Explanation(f"{prefix}; there is no evidence that it is down", is_final=False)
    for ref in refs:
        obj = case.object_of(ref)
        workload = find_service_backend(case, obj) if obj is not None and ref.kind == "Service" else None
        workload = workload or (case.workload_of(obj) if obj is not None else None)
        if workload is not None and workload.health.healthy:
            state = "whose pods are ready" if workload.ready else "which runs no pods"
            yield Explanation(f"because Prometheus gets no metrics from {workload.ref}, {state}", is_final=False)


def _is_list_complete(case: Case, kind: Kind, namespace: str | None) -> bool:
    """Return True if the kind was fully listed, so that a missing object does not exist."""
    # Every cluster has nodes, so an empty node list means that the request failed.
    return is_fully_listed(case.evidence, kind, namespace) and (
        kind != kinds.NODE or bool(case.evidence.list_objects(kind))
    )


def ended_at(pod: Object) -> datetime | None:
    """Return when a failed pod terminated, if its status records that."""
    disrupted_at = fields.moment(fields.condition(pod, "DisruptionTarget"), "lastTransitionTime")
    finish_times = [fields.moment(c.status, "state", "terminated", "finishedAt") for c in pods.containers(pod)]
    return disrupted_at or max((at for at in finish_times if at is not None), default=None)


def _format_since(case: Case, condition: Object) -> str:
    at = fields.moment(condition, "lastTransitionTime")
    return f", for {format_duration(case.now - at)} now" if at is not None and at < case.now else ""


def _format_ago(case: Case, at: datetime | None) -> str:
    return f" {format_duration(case.now - at)} ago" if at is not None and at < case.now else ""


def _format_list(names: list[str]) -> str:
    more = [f"{len(names) - _MAX_LISTED} more"] if len(names) > _MAX_LISTED else []
    *first, last = [*names[:_MAX_LISTED], *more]
    return f"{', '.join(first)} and {last}" if first else last
