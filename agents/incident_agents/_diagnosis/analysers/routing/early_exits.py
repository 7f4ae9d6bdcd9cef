"""Errors spike during rollouts because pods stop listening on SIGTERM before load balancers deregister them.

https://kubernetes.io/docs/tutorials/services/pods-and-endpoint-termination-flow/
"""

import re
from collections.abc import Iterator, Sequence
from datetime import datetime, timedelta

from incident_agents._diagnosis.case import Case, cached_per_case
from incident_agents._diagnosis.confidence import Basis, estimate
from incident_agents._diagnosis.finding import Finding, build_workload_finding
from incident_agents._diagnosis.remedy import Remedy
from incident_agents._diagnosis.topology.ingresses import find_ingresses_for
from incident_agents._diagnosis.workload import Workload
from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander._facts.logs.times import find_time
from incident_commander._facts.redaction.trim import event_time
from incident_commander._facts.snapshot import citing
from incident_commander._facts.snapshot.evidence import Log, Note
from incident_commander.api import kinds
from incident_commander.api.causes import Cause
from incident_commander.api.statement import Citation

_GATEWAY_ERROR = re.compile(r"(?<![\w.:/-])50[234](?![\w.:/-])|Connection refused\) while connecting to upstream")
_ERROR_KEYWORDS = ("502", "503", "504", "connecting to upstream")
_DEREGISTRATION_DELAY = timedelta(seconds=30)
"""How long load balancers may keep sending requests to a terminating pod."""
_MIN_FAILURES = 3


def find_early_exits(case: Case) -> Iterator[Finding]:
    """Yield a finding per healthy workload whose requests failed while its pods were being replaced."""
    failures: Sequence[tuple[datetime, str, Citation]] | None = None
    for workload in case.workloads:
        terminations = (
            _list_terminations(case, workload)
            if workload.ready and not case.list_unhealthy_pods(workload) and not _has_pre_stop_hook(workload)
            else []
        )
        if not terminations:
            continue
        failures = [*_list_failed_requests(case)] if failures is None else failures
        names = {name for name, _ in terminations} | _list_upstream_prefixes(case, workload)
        dropped = [
            citation
            for at, line, citation in failures
            if any(timedelta(0) <= at - end <= _DEREGISTRATION_DELAY for _, end in terminations)
            and any(name in line for name in names)
        ]
        if len(dropped) >= _MIN_FAILURES:
            yield _build_finding(workload, dropped)


@cached_per_case
def _list_killing_events(case: Case) -> list[Object]:
    return [event for event in case.evidence.list_objects(kinds.EVENT) if fields.text(event, "reason") == "Killing"]


def _list_terminations(case: Case, workload: Workload) -> list[tuple[str, datetime]]:
    """Return the name and termination time of each pod of the workload that no longer exists."""
    existing = {fields.name(pod) for pod in workload.pods}
    terminations = []
    for event in _list_killing_events(case) if workload.kind == "Deployment" else ():
        pod = fields.text(event, "involvedObject", "name")
        at = fields.parse_moment(event_time(event))
        is_owned = pod.rsplit("-", 2)[0] == workload.name and fields.namespace(event) == workload.namespace
        if at is not None and is_owned and pod not in existing:
            terminations.append((pod, at))
    return terminations


def _has_pre_stop_hook(workload: Workload) -> bool:
    """Return True if any container of the workload has a preStop hook."""
    spec = fields.mapping(workload.object, "spec", "template", "spec")
    return any(fields.mapping(container, "lifecycle", "preStop") for container in fields.items(spec, "containers"))


def _list_upstream_prefixes(case: Case, workload: Workload) -> set[str]:
    """Return the workload's upstream names as ingress-nginx logs them: ``[NAMESPACE-SERVICE-``."""
    services = (s for s in case.services(workload.namespace) if case.is_behind(workload, s))
    return {
        f"[{workload.namespace}-{fields.name(s)}-" for s in services if any(True for _ in find_ingresses_for(case, s))
    }


def _list_failed_requests(case: Case) -> Iterator[tuple[datetime, str, Citation]]:
    """Yield the time, line and citation of each gateway error in the logs and pasted notes."""
    sources: Sequence[Log | Note] = (*case.evidence.logs, *case.evidence.notes)
    for source in sources:
        for line in source.lines:
            if not any(keyword in line for keyword in _ERROR_KEYWORDS) or not _GATEWAY_ERROR.search(line):
                continue
            at = find_time(line[:200].encode("utf-8", "replace"))
            if at is not None:
                citation = citing.cite_log(source, line) if isinstance(source, Log) else citing.cite_note(source, line)
                yield at, line, citation


def _build_finding(workload: Workload, dropped: Sequence[Citation]) -> Finding:
    """Build the finding for pods that stop listening on SIGTERM while they still receive traffic."""
    return build_workload_finding(
        Cause.GATEWAY_MISROUTED,
        workload,
        confidence=estimate(Basis.INTERPRETED, timing=True),
        summary=(
            f"pods of {workload.ref} stop listening on SIGTERM but receive traffic for a few more seconds: "
            f"{len(dropped)} requests failed during pod replacement"
        ),
        evidence=[*dropped[:3], citing.cite_object(workload.object, "spec.template.spec.containers")],
        facts={
            "remedy": Remedy(
                "Add a preStop hook that sleeps 15 s (less than terminationGracePeriodSeconds) to the pod template "
                f"of {workload.short_ref}, so that pods keep serving until they are deregistered.",
                target=workload.short_ref,
            ),
            "avoid": "rolling back: it replaces all pods again and causes the same errors",
        },
    )
