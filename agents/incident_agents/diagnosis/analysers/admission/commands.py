"""What a command of kubectl or Helm was refused for, and what a controller said, where somebody saved it."""

from __future__ import annotations

import re
from collections.abc import Callable, Iterator
from functools import partial

from incident_agents.diagnosis.case import Case
from incident_agents.diagnosis.finding import Finding
from incident_agents.diagnosis.symptoms import known_errors
from incident_agents.diagnosis.symptoms.known_errors import Told
from incident_commander.api import kinds
from incident_commander.api.causes import Cause
from incident_commander.api.causes.facts import KNOWN
from incident_commander.api.meta import TargetRef
from incident_commander.api.statement import Citation
from incident_commander.evidence import citing, fields
from incident_commander.evidence.evidence import target_of
from incident_commander.evidence.logs.gist import gist
from incident_commander.evidence.logs.matcher import holding

_COMMANDS = ("kubectl", "helm")
_OF_COMMANDS = [error for error in known_errors.ALL if error.system in _COMMANDS]
_SAVED = [*_OF_COMMANDS, *(error for error in known_errors.ALL if error.system == "cluster_makers" and error.unnoticed)]
"""Of other tools' output: also why a machine does not join, which has no pods here yet."""
_TEXTS = list(dict.fromkeys(text for error in _SAVED for text in error.phrases.texts))
_OF_ANYBODY = [*_OF_COMMANDS, *(error for error in known_errors.ALL if error.unnoticed)]
"""Of a paste: who asks for help shows what matters."""
_OWN = (Cause.CONTROL_PLANE_DOWN, Cause.DISRUPTION_BLOCKED)
_ANSWER = "Error from server"
"""What kubectl puts before the words of whoever is behind the API server."""
_SURE = 80
_NAMED = re.compile(r'\b(?P<kind>[A-Z]\w+) "(?P<name>[a-z0-9.-]+)" (?:is invalid|in namespace "(?P<place>[a-z0-9-]+)")')
"""The API server's words, and Helm's."""


def refused(case: Case) -> Iterator[Finding]:
    """One finding for each error that is known."""
    first: dict[str, tuple[Told, str, Callable[[str], Citation]]] = {}
    for line, cite in _saved(case):
        if (known := _told(case, line)) is not None:
            first.setdefault(known.error.name, (known, line, cite))
    for told, line, cite in first.values():
        if told.error.unless in first or _is_state(case, told):
            continue
        cause, words = Cause.ADMISSION_REFUSED, f"{told.error.system} was refused"
        if told.error.system not in _COMMANDS:
            cause, words = Cause.APPLICATION_ERROR, "what was saved of the platform says"
        cause = told.error.cause if told.error.cause in _OWN else cause
        about = _about(case, told)
        yield Finding(
            cause=cause,
            object=about,
            confidence=_SURE,
            summary=f"{words}: {gist(line, 300, about=told.said.re)}{told.meaning}",
            evidence=(cite(line),),
            facts={fact: text for fact, text in told.advice.items() if fact in KNOWN[cause]},
            about=frozenset({str(about)} if about is not None else ()),
        )


def _is_state(case: Case, told: Told) -> bool:
    """Whether a release of Helm says the same in its conditions: then the finding is about that one."""
    objects = (one for some in case.evidence.objects.values() for one in some if one.get("kind") == "Release")
    said = (fields.text(found, "message") for one in objects for found in fields.items(one, "status", "conditions"))
    return any(map(told.error.phrases.search, said))


def _told(case: Case, line: str) -> Told | None:
    if not case.evidence.pasted:
        return known_errors.first_of(_SAVED, line)
    answered = line.startswith(_ANSWER)
    return known_errors.first_of(_OF_ANYBODY, line) or (known_errors.told_by_product(line) if answered else None)


def _saved(case: Case) -> Iterator[tuple[str, Callable[[str], Citation]]]:
    """Lines that belong to no pod that was read, each with how it is cited."""
    for note in case.evidence.notes:
        lines = note.lines if case.evidence.pasted else holding(note.lines, _TEXTS)
        yield from ((line, partial(citing.of_note, note)) for line in lines)
    for log in case.evidence.logs if case.evidence.pasted else ():
        if case.find(kinds.POD, log.namespace, log.pod) is None:
            yield from ((line, partial(citing.of_log, log)) for line in log.lines)


def _shown(case: Case, line: str) -> TargetRef | None:
    """The one among the pasted objects that the words name, else the only one of a kind that they name."""
    shown = [obj for objects in case.evidence.objects.values() for obj in objects] if case.evidence.pasted else []
    quoted, words = set(re.findall(r'"([a-z0-9.-]+)"', line)), set(re.findall(r"\w+", line))
    found = [obj for obj in shown if fields.name(obj) in quoted] or [
        obj for obj in shown if fields.text(obj, "kind") in words
    ]
    return target_of(found[0]) if len(found) == 1 else None


def _spent(case: Case, place: str) -> TargetRef | None:
    """The only PodDisruptionBudget of a namespace that allows no eviction."""
    here = (one for one in case.evidence.of(kinds.POD_DISRUPTION_BUDGET) if fields.namespace(one) == place)
    spent = [one for one in here if fields.integer(one, "status", "disruptionsAllowed") == 0]
    return target_of(spent[0]) if len(spent) == 1 else None


def _about(case: Case, told: Told) -> TargetRef | None:
    """The object that the words name, else the only workload that is not well."""
    named = told.said.groupdict()
    if named.get("node"):
        return TargetRef(api_version=kinds.NODE.api_version, kind=kinds.NODE.kind, name=named["node"])
    if told.error.cause is Cause.DISRUPTION_BLOCKED and (budget := _spent(case, named.get("place", ""))) is not None:
        return budget
    if named.get("place"):
        kind = kinds.kind_named(named["it"]) if named.get("name") else kinds.POD
        if kind is None:
            return None
        name = named.get("name") or named["it"]
        return TargetRef(api_version=kind.api_version, kind=kind.kind, namespace=named["place"], name=name)
    if (one := _NAMED.search(told.said.string)) is not None and (kind := kinds.kind_named(one["kind"])):
        return TargetRef(api_version=kind.api_version, kind=kind.kind, namespace=one["place"], name=one["name"])
    if (shown := _shown(case, told.said.string)) is not None:
        return shown
    sick = {workload.ref: workload for workload, _ in case.sick}
    sick |= {workload.ref: workload for workload in case.workloads if workload.health.healthy is False}
    alone = len(sick) == 1 and told.error.system not in _COMMANDS
    return next(iter(sick.values())).target if alone else None
