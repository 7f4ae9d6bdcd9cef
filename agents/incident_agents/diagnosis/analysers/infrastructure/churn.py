"""A workload is rolled out every few minutes: some tool changes its template again and again.

Reloader notes what it restarted for (https://github.com/stakater/Reloader); others change an annotation or a variable.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from itertools import pairwise

from incident_agents.diagnosis.case import Case
from incident_agents.diagnosis.finding import Finding, of_workload
from incident_agents.diagnosis.workload import Workload
from incident_commander.api.causes import Cause
from incident_commander.evidence import citing, fields
from incident_commander.evidence.revisions import RESTARTED, Revision
from incident_commander.ports import Object

_OFTEN = 4
"""Revisions within an hour. People who try something out make some as well."""
_SURE = 78
_RESTART_MARKS = frozenset(f"annotation {key}" for key in RESTARTED)
_MAX_JITTER_SECONDS = 10
_SOURCE = re.compile(r'"kind":"(?P<kind>\w+)"[^}]*?"name":"(?P<name>[^"]+)"|"name":"(?P<only>[^"]+)"')


def restless(case: Case) -> Iterator[Finding]:
    """One finding for each workload whose revisions differ in one and the same mark alone.

    A tool writes a new value each time; who comes back to a former one has tried something, and taken it back.
    """
    for workload in case.workloads:
        recent = [r for r in workload.revisions if r.since is not None and case.fresh(r.since)]
        marks = [_differing(new.template, old.template) for new, old in pairwise(recent)]
        same = set.intersection(*marks) if len(recent) >= _OFTEN else set[str]()
        anew = [mark for mark in same if len({_marks(r.template).get(mark) for r in recent}) == len(recent)]
        anew = [mark for mark in anew if mark not in _RESTART_MARKS or _is_scheduled(recent, mark)]
        if anew:
            yield _finding(workload, min(anew), len(recent))


def _is_scheduled(revisions: Sequence[Revision], mark: str) -> bool:
    """Return True if restarts come at a fixed interval, as from a CronJob. Other restarts are taken to be manual."""
    times = [r.since for r in revisions if r.since is not None and mark in _marks(r.template)]
    intervals = [(newer - older).total_seconds() for newer, older in pairwise(times)]
    return (
        len(times) >= _OFTEN
        and min(intervals) >= 60 - _MAX_JITTER_SECONDS
        and max(intervals) - min(intervals) <= _MAX_JITTER_SECONDS
    )


def _differing(new: Object, old: Object) -> set[str]:
    """Annotations and variables with another value; nothing where the image was changed, which is a release."""
    images = [[fields.text(c, "image") for c in fields.items(t, "spec", "containers")] for t in (new, old)]
    if images[0] != images[1]:
        return set()
    marks = [_marks(template) for template in (new, old)]
    return {key for key in marks[0].keys() | marks[1].keys() if marks[0].get(key) != marks[1].get(key)}


def _marks(template: Object) -> dict[str, str]:
    found = {f"annotation {k}": v for k, v in fields.strings(template, "metadata", "annotations").items()}
    for container in fields.items(template, "spec", "containers"):
        for variable in fields.items(container, "env"):
            found[f"variable {fields.text(variable, 'name')}"] = fields.text(variable, "value")
    return found


def _finding(workload: Workload, mark: str, times: int) -> Finding:
    noted = _marks(workload.revisions[0].template).get(mark, "")
    source = _SOURCE.search(noted)
    named = (source["only"] or f"{source['kind']} {source['name']}") if source is not None else ""
    tool = "Reloader" if re.search("reloader|stakater", mark, re.IGNORECASE) else "a tool"
    why = f" whenever {named} changes" if named else ""
    remedy = (
        f"See who writes {named} every few minutes, and stop that; until then let {tool} pass {workload.name} over."
        if named
        else f"See who changes the {mark} of its template every few minutes, and stop that."
    )
    return of_workload(
        Cause.REMOVED_BY_CONTROLLER,
        workload,
        confidence=_SURE,
        summary=f"{tool} replaces the pods of {workload.ref}{why}: {times} rollouts within an hour, which differ in "
        f"the {mark} alone",
        evidence=[citing.of_object(workload.object, "metadata.generation")],
        facts={"remover": tool, "reason": mark, "remedy": remedy},
    )
