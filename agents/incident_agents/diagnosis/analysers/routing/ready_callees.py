"""Callers fail or stop being ready, and whom they call stays ready: he was changed right before, or may be wedged."""

from __future__ import annotations

import re
from collections.abc import Iterator
from dataclasses import replace

from incident_agents.diagnosis.case import Case
from incident_agents.diagnosis.finding import Finding, Needs, Question, of_workload, or_undo
from incident_agents.diagnosis.ranking import BAR
from incident_agents.diagnosis.remedy import Remedy
from incident_agents.diagnosis.symptoms.callees import ChangedCallee, changed_callees, unchanged_callees
from incident_agents.diagnosis.symptoms.failure_rate import Failure, failing, failure_behind
from incident_agents.diagnosis.symptoms.log_highlights import COMPLAINT, quote
from incident_agents.diagnosis.topology.callers import known_services
from incident_agents.diagnosis.topology.calls import below, calls
from incident_agents.diagnosis.topology.stores import behind_service
from incident_agents.diagnosis.workload import Workload
from incident_commander.api.causes import Cause
from incident_commander.api.statement import Citation
from incident_commander.evidence import citing, fields
from incident_commander.evidence.authors import tool

QUESTION = Question(
    topic="changes before the trouble",
    causes={Cause.CRASH_AFTER_ROLLOUT, Cause.CONFIGURATION_CHANGED, Cause.APP_NOT_ANSWERING},
    needs=Needs(),
)

_NAMED, _UNHEARD, _COINCIDES = 78, 78, 54
"""Who suffers names him, or he complains himself; nobody's log is read, so that it is as likely as a fault
of the caller's own; logs tell of something else."""
_EDITED = 71
"""A ready caller names him who was edited: more than an error of any program, less than one of a known kind."""
_ANSWERS = re.compile(r"Readiness probe failed.*statuscode: 5\d\d")


def analyse(case: Case) -> Iterator[Finding]:
    """One finding for each such caller and callee. It explains the caller's trouble only where a log says so."""
    yield from _of_changes(case)
    for caller in case.workloads if not case.evidence.logs else ():
        yield from _only_callee(case, caller)


def _only_callee(case: Case, caller: Workload) -> Iterator[Finding]:
    """Who answers that he is not well does not hang: he may as well speak of the only one whom he needs."""
    callees = unchanged_callees(case, caller)
    events = (event for pod in case.sick_of(caller) for event in case.events(pod, "Unhealthy"))
    answer = next((one for one in events if _ANSWERS.search(fields.text(one, "message"))), None)
    if len(callees) == 1 and answer is not None:
        finding = of_workload(
            Cause.APP_NOT_ANSWERING,
            callees[0],
            confidence=_UNHEARD - 1,
            summary=f"{callees[0].ref} is ready, but may fail {caller.short}, which says that it is not well",
            evidence=[citing.of_event(answer)],
            facts={"remedy": f"See in the logs of {caller.name} and {callees[0].name} which of them fails."},
        )
        yield replace(finding, coincides=True)


def _of_changes(case: Case) -> Iterator[Finding]:
    """While the caller is ready too, it is the last resort, unless he complains of the very one who was edited."""
    for found in changed_callees(case):
        caller, callee, change = found
        serves = not case.sick_of(caller)
        released = change.edit is None and change.secret is None
        if serves and released and failing(case, callee) is not None:
            continue  # his own failures tell more: regressions.py
        said = next(_said(case, found), None)
        what, cited, facts = _told(found)
        called = callee.ref in below(calls(case), caller.ref)
        who = f"its caller {caller.short}" if called else f"{caller.short}, whose store it may feed,"
        weak = serves and not (said and change.edit and callee.ref in calls(case)[caller.ref])
        quoted = said or failure_behind(case, caller)
        finding = of_workload(
            Cause.CRASH_AFTER_ROLLOUT if released else Cause.CONFIGURATION_CHANGED,
            callee,
            confidence=BAR if weak else _EDITED if serves else _of_unready(case, heard=said is not None),
            summary=f"{callee.ref} is ready, but {who} fails since {what} at "
            f"{change.at:%H:%M:%S} UTC" + (quoted.after(caller, 200) if quoted else ""),
            evidence=[quoted.cited, cited] if quoted else [cited],
            facts={"avoid": f"a restart of {caller.name}: it would get the same answers"} | facts,
            about=[caller, *case.sick_of(caller)] if said and not weak else [],
        )
        if released:
            finding = _with_advice(finding, callee, by_people=serves)
        yield replace(finding, coincides=weak or said is None)


def _of_unready(case: Case, *, heard: bool) -> int:
    return _NAMED if heard else _COINCIDES if case.evidence.logs else _UNHEARD


def _told(found: ChangedCallee) -> tuple[str, Citation, dict[str, str]]:
    """What was changed, where that stands, and the facts of it."""
    caller, callee, (_, edit, secret) = found
    if edit is not None:
        cited = citing.of_object(edit.config_map, f"metadata.managedFields[{edit.place}].time")
        return f"{tool(edit.by)} changed its ConfigMap {fields.name(edit.config_map)}", cited, edit.facts
    if secret is not None:
        name, by = fields.name(secret[0]), tool(secret[1].by)
        remedy = Remedy(
            f"Give {caller.short} the key or certificate that fits the new Secret {name}, and "
            f"restart it. Or restore that Secret, unless it had leaked, and restart {callee.name}.",
            target=caller.short,
        )
        cited = citing.of_object(secret[0], secret[1].path)
        return f"{by} changed its Secret {name}", cited, {"changedBy": by, "remedy": remedy}
    cited = citing.of_object(callee.revisions[0].source, "metadata.creationTimestamp")
    return f"its newest revision came ({_changed(callee)})", cited, {}


def _with_advice(finding: Finding, callee: Workload, *, by_people: bool) -> Finding:
    """While all pods are ready, the time alone is no reason for a machine to roll back."""
    left = replace(finding, facts={k: v for k, v in finding.facts.items() if not by_people or k != "servedRevision"})
    words = f"See whether {callee.name} answers late or otherwise since its release, and mend that."
    return left if left.facts.keys() & {"remedy", "servedRevision"} else or_undo(left, words, callee)


def _changed(workload: Workload) -> str:
    names = [fields.text(one, "name") for one in fields.items(workload.revisions[0].template, "spec", "containers")]
    variables = [variable for name in names for variable in workload.changed_variables(name)]
    parts = [part for name in names for part in workload.changed(name) if part != "env"]
    return ", ".join(dict.fromkeys((*parts, *variables[:3]))) or "the same containers"


def _said(case: Case, found: ChangedCallee) -> Iterator[Failure]:
    """Complaints of the caller that name the way to the callee; else, where it is not ready, those of the callee."""
    way = {found.callee.name}
    for service in known_services(case, found.caller).values():
        behind = behind_service(case, service)
        if behind is not None and found.callee.ref in {behind.ref, *below(calls(case), behind.ref)}:
            way.add(fields.name(service))
    named = re.compile(rf"(?<![a-z0-9-])(?:{'|'.join(map(re.escape, sorted(way)))})(?![a-z0-9-])", re.IGNORECASE)
    sick = case.sick_of(found.caller)
    for pod in sick or found.caller.ready:
        complaints = quote(case, pod, at_least=COMPLAINT)
        yield from (Failure(found.caller, cited) for cited in complaints if named.search(cited.value))
    for pod in found.callee.ready if sick else ():
        yield from (Failure(found.callee, cited) for cited in quote(case, pod, at_least=COMPLAINT))
