"""A log that somebody shows, of a program of which nothing else is known: it may run, or have ended.

He shows it since something is wrong, so that what is known to end programs counts in it, whatever came after.
"""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import replace
from datetime import timedelta

from incident_agents.diagnosis.analysers.custom.reconcile_errors import subject
from incident_agents.diagnosis.case import Case
from incident_agents.diagnosis.finding import Finding, of_workload
from incident_agents.diagnosis.symptoms.exit_reason import ExitReason, exit_reason
from incident_agents.diagnosis.symptoms.known_errors import KnownError
from incident_agents.diagnosis.symptoms.store_errors import CAUSES
from incident_agents.diagnosis.workload import Workload
from incident_commander.api.causes import Cause
from incident_commander.api.causes.facts import KNOWN
from incident_commander.evidence import fields, pods
from incident_commander.evidence.evidence import target_of
from incident_commander.evidence.logs import Level
from incident_commander.evidence.logs.heads import level_in
from incident_commander.ports import Object

_SURE, _PERHAPS = 70, 60
"""Where it says what is wrong; where programs that go on say so as well."""
_LONG = timedelta(hours=1)
_HEADLINE = 200
"""Characters of what it says that a summary has room for."""


def shown_logs(case: Case) -> Iterator[Finding]:
    """One finding for each program that says, in words whose meaning is known, what is wrong.

    Of a controller it is about what that works at, where it names it.
    """
    for workload in case.workloads if case.evidence.pasted else ():
        for pod in workload.living:
            for container in pods.containers(pod):
                if fields.mapping(container.status, "state"):
                    continue
                why = exit_reason(case, pod, container.name, _HEADLINE)
                error = why.error if why is not None else None
                if why is None or error is None or _outlived(case, workload, error):
                    continue
                if error.quiet or not _calm(why):
                    yield _finding(workload, pod, container.name, why, error)


def _outlived(case: Case, workload: Workload, error: KnownError) -> bool:
    """Whether it is a mishap of every day, after which the log goes on for long without it."""
    logs = case.listen_to(workload) if error.everyday else ()
    after = [listened.goes_on(remark.last) for listened in logs for remark in listened.heard(error.phrases)]
    return min(after, default=timedelta(0)) > _LONG


def _calm(why: ExitReason) -> bool:
    return Level.UNKNOWN < level_in(why.cited.value) < Level.WARN


def _finding(workload: Workload, pod: Object, container: str, why: ExitReason, error: KnownError) -> Finding:
    others = error.everyday and error.cause in CAUSES.values()  # those of stores, which tell of themselves
    cause = Cause.APPLICATION_ERROR if error.cause in (None, Cause.BAD_COMMAND) or others else error.cause
    facts = {**why.advice, "resource": error.resource, "key": why.named}
    found = of_workload(
        cause,
        workload,
        [pod],
        container,
        confidence=_SURE if why.settled else _PERHAPS,
        summary=f"container {container} says: {why.said}{why.meaning}",
        evidence=[why.cited],
        facts={fact: value for fact, value in facts.items() if fact in KNOWN[cause]},
        about=[workload, pod],
    )
    worked_at = subject(why.known.said.string) if why.known is not None else None
    return replace(found, object=target_of(worked_at)) if worked_at is not None else found
