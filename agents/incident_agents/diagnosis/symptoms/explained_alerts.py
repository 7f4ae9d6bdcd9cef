"""Why an alert fires though nothing is wrong: Kubernetes' own state says it, or the alert is no alarm at all.

An alert that tells of requests, errors or anything else that objects do not show is never explained by them.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator
from dataclasses import dataclass
from datetime import datetime, timedelta

from incident_agents.diagnosis.absence import all_read
from incident_agents.diagnosis.case import Case, once
from incident_agents.diagnosis.metrics.working_sets import working_set
from incident_agents.diagnosis.symptoms.alerts import alerted, fires, of_objects, of_scraping, unfounded
from incident_agents.diagnosis.symptoms.old_jobs import failed, is_over, successor
from incident_agents.diagnosis.topology.stores import behind_service
from incident_commander.api import kinds
from incident_commander.api.incident import Alert
from incident_commander.api.kinds import Kind
from incident_commander.api.meta import TargetRef
from incident_commander.api.statement import Severity
from incident_commander.evidence import fields, pods
from incident_commander.evidence.health import finished_at
from incident_commander.evidence.trim import event_time
from incident_commander.intake.foreign import is_signal
from incident_commander.intake.severity import severity_of
from incident_commander.intake.target import candidates
from incident_commander.ports import Object

_SHOWN = 5
"""Sentences; the page has room for no more."""
_NAMED = 3
_WORKING = {"scheduler": "Scheduled", "controllermanager": "SuccessfulCreate"}
"""Parts of the control plane, as names of alerts have them, and the event by which each shows that it works."""
_PASSING = (kinds.POD, kinds.JOB, kinds.REPLICA_SET)
"""What comes and goes: that one does not exist any more is no loss."""
_LASTING = (kinds.DEPLOYMENT, kinds.STATEFUL_SET, kinds.DAEMON_SET, kinds.REPLICA_SET)


@dataclass(frozen=True, slots=True)
class Explanation:
    """``words`` go on after "fires". ``lasts``: it stays true, so that nobody has to look again."""

    words: str
    lasts: bool = True
    subject: str = ""
    """The alert's object as ``Kind name``. If set, ``words`` is a relative clause about that object."""


def explanations(case: Case) -> list[str]:
    """A sentence for each reason, with the alerts that it explains, and the objects that they are about."""
    found: dict[str, tuple[dict[str, None], dict[str, None]]] = {}
    for alert in case.told:
        if fires(case, alert, any_severity=True) and (why := explanation(case, alert)) is not None:
            names, objects = found.setdefault(why.words, ({}, {}))
            names[alert.name] = None
            if why.subject:
                objects[why.subject] = None
    sentences = [
        f"{_listed([*names])} {'fires' if len(names) == 1 else 'fire'} "
        f"{f'about {_listed([*objects])}, ' if objects else ''}{why}"
        for why, (names, objects) in found.items()
    ]
    more = len(sentences) - _SHOWN
    return [*sentences[:_SHOWN], *([f"{more} more reasons explain other alerts"] if more > 0 else [])]


def all_explained(case: Case) -> bool:
    """Whether alerts fire, and each of them has a harmless reason that lasts."""
    firing = [explanation(case, alert) for alert in case.told if fires(case, alert, any_severity=True)]
    return bool(firing) and all(why is not None and why.lasts for why in firing)


@once
def unexplained(case: Case) -> Iterator[Alert]:
    """Those that call somebody about what was asked about, and that neither good health nor any reason contradicts."""
    place, anything = case.evidence.namespace, case.evidence.target is None
    attributed = [alert for alert, _ in alerted(case)]
    for alert in case.alerts:
        here = anything and place in (None, alert.labels.get("namespace", place))
        if (case.called or here or alert in attributed) and fires(case, alert) and not unfounded(alert):
            yield from [alert] if explanation(case, alert) is None else []


def gone_namespace(case: Case, namespace: str | None) -> bool:
    """Whether there is no such namespace, or it is being deleted.

    Every cluster has the namespace ``default``: a list without it is not a list of all.
    """
    whole = case.find(kinds.NAMESPACE, "", "default") is not None
    if not namespace or not whole or kinds.NAMESPACE.resource in case.evidence.partial:
        return False
    found = case.find(kinds.NAMESPACE, "", namespace)
    return found is None or bool(fields.text(found, "metadata", "deletionTimestamp"))


def explanation(case: Case, alert: Alert) -> Explanation | None:
    """Why it fires though nothing is wrong; None where nothing tells."""
    return case.once(("explanation", id(alert)), lambda: next(_explained(case, alert), None))


def _explained(case: Case, alert: Alert) -> Iterator[Explanation]:
    if is_signal(alert):
        yield Explanation("on purpose: it shows that alerting works, or silences others")
        return
    named = candidates(alert.labels)
    if gone_namespace(case, named.namespace):
        there = case.find(kinds.NAMESPACE, "", named.namespace or "") is not None
        state = "is being deleted" if there else "does not exist in this cluster"
        yield Explanation(f"about namespace {named.namespace}, which {state}")
    refs = [ref for ref in named.refs if ref not in named.suggested]  # those need never have existed
    for ref in refs:
        if ref.kind != "Node" or _speaks_for(case, ref, {other.kind for other in refs} - {"Node"}):
            yield from _of(case, alert, ref)
    if severity_of(alert.labels) is Severity.INFO:
        yield Explanation("for information only")
    if of_scraping(alert):
        yield from _unscraped(case, alert, named.refs)
    if _FAILED_PODS.search(alert.name) and not named.refs and named.namespace:
        yield from _of_failed(case, alert, named.namespace)
    if "overcommit" in alert.name.lower() and not named.refs:
        yield Explanation("to warn of the failure of a node: all pods have found room", lasts=False)


_FAILED_PODS = re.compile(r"(?i)pods?.{0,12}(?:failed|evicted)|(?:failed|evicted).{0,12}pod")


def _of_failed(case: Case, alert: Alert, namespace: str) -> Iterator[Explanation]:
    """An alert that counts the failed pods of a namespace: harmless where each of them is, and none is new."""
    here = (pod for pod in case.evidence.of(kinds.POD) if fields.namespace(pod) == namespace)
    ended = [pod for pod in here if pods.phase(pod) == "Failed"]
    told = [found for pod in ended if not case.fresh(ended_at(pod)) for found in _of_pod(case, alert, pod)]
    if len(told) == len(ended) and _all_read(case, kinds.POD, namespace):
        yield from told[:1]


def _speaks_for(case: Case, node: TargetRef, others: set[str]) -> bool:
    """Whether a node is what an alert is about, or took that with it; else it is only where that was measured."""
    ran_there = not others.isdisjoint(("Pod", "DaemonSet")) and "PersistentVolumeClaim" not in others
    return not others or (ran_there and case.object_of(node) is None)


def _of(case: Case, alert: Alert, ref: TargetRef) -> Iterator[Explanation]:
    kind = kinds.kind_of(ref.api_version, ref.kind)
    obj = case.object_of(ref)
    if kind is None:
        return
    if obj is None:
        if (kind == kinds.NODE or (kind in _PASSING and of_objects(alert))) and _all_read(case, kind, ref.namespace):
            yield Explanation(subject=f"{ref.kind} {ref.name}", words="which does not exist any more")
        return
    if kind == kinds.POD:
        yield from _of_pod(case, alert, obj)
    elif kind == kinds.JOB:
        yield from _of_job(case, obj)
    elif kind == kinds.HORIZONTAL_POD_AUTOSCALER:
        least, most = (fields.integer(obj, "spec", part) for part in ("minReplicas", "maxReplicas"))
        if least is not None and least == most and "max" in alert.name.lower():
            yield Explanation(
                subject=f"HPA {ref.name}",
                words=f"whose minimum and maximum are both {most}: it is always at its maximum",
            )
        elif "max" in alert.name.lower() and fields.condition(obj, "ScalingLimited").get("status") == "False":
            yield Explanation(subject=f"HPA {ref.name}", words="whose metrics ask for no more than it has", lasts=False)
    elif of_objects(alert) and kind in _LASTING:
        workload = case.workload_of(obj)
        if workload is not None and workload.health.healthy:
            how = "whose pods are all ready" if workload.ready else "which is to run no pods"
            yield Explanation(subject=f"{ref.kind} {ref.name}", words=how, lasts=False)
    elif kind == kinds.NODE and of_objects(alert) and fields.condition(obj, "Ready").get("status") == "True":
        yield Explanation(
            subject=f"Node {ref.name}",
            words=f"which is ready{_since(case, fields.condition(obj, 'Ready'))}",
            lasts=False,
        )


def _of_pod(case: Case, alert: Alert, pod: Object) -> Iterator[Explanation]:
    name, place = fields.name(pod), fields.namespace(pod)
    if pods.phase(pod) == "Succeeded":
        yield Explanation(subject=f"Pod {name}", words="which has completed")
    elif pods.phase(pod) == "Failed":
        why = fields.text(pod, "status", "reason") or fields.text(fields.condition(pod, "DisruptionTarget"), "reason")
        ended = "were evicted" if why == "Evicted" else f"ended ({why})" if why else "failed"
        workload = case.workload_of(pod)
        if workload is not None and workload.object is not pod and workload.health.healthy:
            command = f"kubectl delete pods -n {place} --field-selector=status.phase=Failed"
            yield Explanation(
                f"about pods that {ended}{_ago(case, ended_at(pod))} and were replaced; delete them: {command}"
            )
    elif pods.terminating(pod) and not pods.lingers(pod, case.now):
        yield Explanation(subject=f"Pod {name}", words="which is being deleted")
    elif _counts_cache(alert):
        yield from _of_memory(case, pod, alert.labels.get("container", ""))
    elif of_objects(alert) and pods.ready(pod) and not case.unwell(pod):
        again = f"; {restart}" if (restart := last_restart(case, [pod])) else ""
        yield Explanation(
            subject=f"Pod {name}",
            words=f"which is ready{_since(case, fields.condition(pod, 'Ready'))}{again}",
            lasts=False,
        )


def last_restart(case: Case, own: Iterable[Object]) -> str:
    """When a container of these pods ended last, in words; empty where none has."""
    statuses = (container.status for pod in own for container in pods.containers(pod))
    last = max(
        filter(None, (fields.moment(one, "lastState", "terminated", "finishedAt") for one in statuses)), default=None
    )
    return f"its last restart was {_span(case.now - last)} ago" if last is not None else ""


_MEMORY = re.compile(r"(?i)(?:container|pod).{0,12}memory")
_OWN_MEMORY = re.compile(r"(?i)heap|jvm|oom|leak|grow|request|low|under")
"""What is not told by how much of its limit a container uses."""
_ROOMY, _POINTS = 0.7, 10


def _counts_cache(alert: Alert) -> bool:
    """Whether its rule may: it names that metric, or the alert is called after a container's memory."""
    named = any("container_memory_usage_bytes" in text for text in (alert.generator_url, *alert.annotations.values()))
    return named or bool(_MEMORY.search(alert.name) and not _OWN_MEMORY.search(alert.name))


def _of_memory(case: Case, pod: Object, name: str) -> Iterator[Explanation]:
    """Who reads or writes files fills his limit with their cache, which the kernel takes back before it kills.

    https://docs.kernel.org/admin-guide/cgroup-v2.html#memory-interface-files
    """
    container, workload = pods.container(pod, name), case.workload_of(pod)
    if container is None or workload is None or container.restarts or not pods.ready(pod):
        return
    limit = fields.quantity(container.spec, "resources", "limits", "memory")
    points, cite = working_set(case, workload, pod, name)
    if limit and cite is not None and len(points) >= _POINTS and "working_set" in cite("").ref:
        share = max(value for _, value in points) / float(limit)
        if share <= _ROOMY:
            yield Explanation(
                subject=f"Pod {fields.name(pod)}",
                words=f"whose working set stays at {share:.0%} of its limit or below: a rule "
                "on container_memory_usage_bytes counts the page cache too, which the kernel takes back",
                lasts=False,
            )


def _of_job(case: Case, job: Object) -> Iterator[Explanation]:
    name = fields.name(job)
    if fields.flag(job, "spec", "suspend"):
        yield Explanation(subject=f"Job {name}", words="which is suspended")
    elif fields.condition(job, "Complete").get("status") == "True":
        yield Explanation(subject=f"Job {name}", words="which has completed")
    elif failed(job):
        when, later = _ago(case, finished_at(job)), successor(case, job)
        delete = f"delete it: kubectl delete job {name} -n {fields.namespace(job)}"
        if later is not None:
            yield Explanation(
                subject=f"Job {name}",
                words=f"which failed{when}; {fields.name(later)} has completed since, so {delete}",
            )
        elif is_over(case, job):
            yield Explanation(
                subject=f"Job {name}", words=f"which failed{when}; unless its work is still missed, {delete}"
            )


def _unscraped(case: Case, alert: Alert, refs: tuple[TargetRef, ...]) -> Iterator[Explanation]:
    """Whom Prometheus cannot scrape may work: that it does is to be seen elsewhere."""
    blind = "because Prometheus cannot scrape it, as on managed clusters"
    for component, reason in _WORKING.items():
        done = [event_time(e) for e in case.evidence.of(kinds.EVENT) if fields.text(e, "reason") == reason]
        at = fields.parse_moment(max(done, default="")) if component in alert.name.lower() else None
        if at is not None and case.fresh(at) and at > alert.starts_at:
            yield Explanation(f"{blind}; it works: its last {reason} was {_span(case.now - at)} ago")
    if not refs and not candidates(alert.labels).namespace:
        yield Explanation(f"{blind}; nothing here shows that it does not work", lasts=False)
    for ref in refs:
        obj = case.object_of(ref)
        workload = behind_service(case, obj) if obj is not None and ref.kind == "Service" else None
        workload = workload or (case.workload_of(obj) if obj is not None else None)
        if workload is not None and workload.health.healthy:
            how = "whose pods are ready" if workload.ready else "which runs no pods"
            yield Explanation(f"because Prometheus gets no metrics of {workload.ref}, {how}", lasts=False)


def _all_read(case: Case, kind: Kind, namespace: str | None) -> bool:
    """Whether an object that was not found does not exist: all of its kind were read, there where it would be."""
    # Of what every cluster has an empty list is one that was not answered.
    return all_read(case.evidence, kind, namespace) and (kind != kinds.NODE or bool(case.evidence.of(kind)))


def ended_at(pod: Object) -> datetime | None:
    """When a failed pod ended, as far as its status says."""
    turned = fields.moment(fields.condition(pod, "DisruptionTarget"), "lastTransitionTime")
    ends = [fields.moment(c.status, "state", "terminated", "finishedAt") for c in pods.containers(pod)]
    return turned or max((at for at in ends if at is not None), default=None)


def _since(case: Case, condition: Object) -> str:
    at = fields.moment(condition, "lastTransitionTime")
    return f", for {_span(case.now - at)} now" if at is not None and at < case.now else ""


def _ago(case: Case, at: datetime | None) -> str:
    return f" {_span(case.now - at)} ago" if at is not None and at < case.now else ""


def _span(time: timedelta) -> str:
    """In the largest unit of which there are two: ``3 days``, ``40 minutes``."""
    seconds = int(time.total_seconds())
    for unit, length in (("days", 86400), ("hours", 3600), ("minutes", 60)):
        if seconds >= 2 * length:
            return f"{seconds // length} {unit}"
    return f"{max(seconds, 0)} seconds"


def _listed(names: list[str]) -> str:
    more = [f"{len(names) - _NAMED} more"] if len(names) > _NAMED else []
    *first, last = [*names[:_NAMED], *more]
    return f"{', '.join(first)} and {last}" if first else last
