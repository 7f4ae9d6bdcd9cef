"""A burst of errors at each release: pods close their port as soon as they are told to end, and are asked for some more
seconds, until everybody in front has learned that they go.

https://kubernetes.io/docs/tutorials/services/pods-and-endpoint-termination-flow/
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from datetime import datetime, timedelta

from incident_agents.diagnosis.case import Case
from incident_agents.diagnosis.finding import Finding, of_workload
from incident_agents.diagnosis.remedy import Remedy
from incident_agents.diagnosis.topology.ingresses import leading_to
from incident_agents.diagnosis.workload import Workload
from incident_commander.api import kinds
from incident_commander.api.causes import Cause
from incident_commander.api.statement import Citation
from incident_commander.evidence import citing, fields
from incident_commander.evidence.evidence import Log, Note
from incident_commander.evidence.logs.times import time_in
from incident_commander.evidence.trim import event_time

_FAILED = re.compile(r"(?<![\w.:/-])50[234](?![\w.:/-])|Connection refused\) while connecting to upstream")
_PIECES = ("502", "503", "504", "connecting to upstream")
_LEARNED = timedelta(seconds=30)
"""Until then load balancers may send requests to a pod that goes."""
_OFTEN = 3
_SURE = 78


def ended_early(case: Case) -> Iterator[Finding]:
    """One finding for each workload that is well but for the seconds in which its pods were replaced."""
    failed: Sequence[tuple[datetime, str, Citation]] | None = None
    for workload in case.workloads:
        ends = _ends(case, workload) if workload.ready and not case.sick_of(workload) and not _waits(workload) else []
        if not ends:
            continue
        failed = [*_failed(case)] if failed is None else failed
        names = {name for name, _ in ends} | _upstreams(case, workload)
        lost = [
            cited
            for at, line, cited in failed
            if any(timedelta(0) <= at - end <= _LEARNED for _, end in ends) and any(name in line for name in names)
        ]
        if len(lost) >= _OFTEN:
            yield _finding(workload, lost)


def _ends(case: Case, workload: Workload) -> list[tuple[str, datetime]]:
    """Its pods that were told to end, and are gone."""
    living = {fields.name(pod) for pod in workload.pods}
    found = []
    for event in case.evidence.of(kinds.EVENT) if workload.kind == "Deployment" else ():
        pod = fields.text(event, "involvedObject", "name")
        at = fields.parse_moment(event_time(event)) if fields.text(event, "reason") == "Killing" else None
        own = pod.rsplit("-", 2)[0] == workload.name and fields.namespace(event) == workload.namespace
        if at is not None and own and pod not in living:
            found.append((pod, at))
    return found


def _waits(workload: Workload) -> bool:
    """Whether somebody has thought of it."""
    spec = fields.mapping(workload.object, "spec", "template", "spec")
    return any(fields.mapping(one, "lifecycle", "preStop") for one in fields.items(spec, "containers"))


def _upstreams(case: Case, workload: Workload) -> set[str]:
    """Its Services behind an Ingress, as ingress-nginx writes them: ``[NAMESPACE-SERVICE-``."""
    own = (s for s in case.services(workload.namespace) if case.is_behind(workload, s))
    return {f"[{workload.namespace}-{fields.name(s)}-" for s in own if any(True for _ in leading_to(case, s))}


def _failed(case: Case) -> Iterator[tuple[datetime, str, Citation]]:
    """Requests that met nobody, by the logs of those in front, and by what somebody saved of theirs."""
    sources: Sequence[Log | Note] = (*case.evidence.logs, *case.evidence.notes)
    for source in sources:
        for line in source.lines:
            if not any(piece in line for piece in _PIECES) or not _FAILED.search(line):
                continue
            at = time_in(line[:200].encode("utf-8", "replace"))
            if at is not None:
                cited = citing.of_log(source, line) if isinstance(source, Log) else citing.of_note(source, line)
                yield at, line, cited


def _finding(workload: Workload, lost: Sequence[Citation]) -> Finding:
    return of_workload(
        Cause.GATEWAY_MISROUTED,
        workload,
        confidence=_SURE,
        summary=f"pods of {workload.ref} close their port as soon as they are told to end (SIGTERM), and are still "
        f"sent requests for some seconds: {len(lost)} failed while they were replaced",
        evidence=[*lost[:3], citing.of_object(workload.object, "spec.template.spec.containers")],
        facts={
            "remedy": Remedy(
                "Have pods serve on until everybody has learned that they go: a preStop "
                "hook that sleeps 15 s, below terminationGracePeriodSeconds, in the "
                f"template of {workload.short}.",
                target=workload.short,
            ),
            "avoid": "a rollback: it replaces all pods once more, with the same errors",
        },
    )
