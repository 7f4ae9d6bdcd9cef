"""An application runs and says, in words whose meaning is known, what keeps it from its work."""

from __future__ import annotations

import re
from collections.abc import Iterator
from dataclasses import dataclass, replace
from datetime import timedelta

from incident_agents.diagnosis.analysers.infrastructure.crowding import at_crowder
from incident_agents.diagnosis.analysers.running.ended_work import ended_work
from incident_agents.diagnosis.analysers.running.idle_replicas import idle_replicas
from incident_agents.diagnosis.analysers.running.lone_members import lone_members
from incident_agents.diagnosis.analysers.running.mixed_builds import mixed_builds
from incident_agents.diagnosis.analysers.running.shown_logs import shown_logs
from incident_agents.diagnosis.analysers.stores.lagging import backlogs
from incident_agents.diagnosis.analysers.stores.rival_masters import rival_masters
from incident_agents.diagnosis.case import Case
from incident_agents.diagnosis.finding import Finding, Needs, Question, of_workload
from incident_agents.diagnosis.remedy import Remedy
from incident_agents.diagnosis.symptoms import known_errors
from incident_agents.diagnosis.symptoms.alerts import alerted
from incident_agents.diagnosis.symptoms.failure_rate import failing
from incident_agents.diagnosis.symptoms.known_errors import ANY, KnownError, Told, first_of, possible_in
from incident_agents.diagnosis.symptoms.log_highlights import wraps
from incident_agents.diagnosis.symptoms.shared_files import sharing
from incident_agents.diagnosis.symptoms.store_errors import CAUSES
from incident_agents.diagnosis.topology import stores
from incident_agents.diagnosis.topology.accounts import account_of, grant
from incident_agents.diagnosis.topology.calls import calls
from incident_agents.diagnosis.topology.cloud_roles import without_role
from incident_agents.diagnosis.topology.controllers import controls, title
from incident_agents.diagnosis.topology.coordinators import forgetful
from incident_agents.diagnosis.topology.watchers import watcher
from incident_agents.diagnosis.workload import Workload
from incident_commander.api.causes import Cause
from incident_commander.api.causes.facts import KNOWN
from incident_commander.evidence import citing, fields, pods
from incident_commander.evidence.evidence import Log, reference, target_of
from incident_commander.evidence.logs import Level
from incident_commander.evidence.logs.gist import gist
from incident_commander.evidence.logs.heads import head_of
from incident_commander.evidence.logs.levels import relayed
from incident_commander.evidence.logs.transcript import LATELY, NOW, Remark

QUESTION = Question(
    topic="what applications say of themselves",
    causes={Cause.APPLICATION_ERROR} | {error.cause for error in known_errors.ALL if error.cause is not None},
    needs=Needs(logs=True),
)

_ALWAYS = [error for error in known_errors.TELLING if error.resource or error.of_node or error.unnoticed]
"""What counts though nobody complains: a limit, what one node alone has, or what others suffer from."""
_LOGINS = [error for error in known_errors.EVERYDAY if error.cause is Cause.DATABASE_CREDENTIALS_INVALID]
_OFTEN = 3
_ASKED = 56
"""Of a controller that is well: the object that asks for what it cannot do says more, if there is one."""
_PASSING = re.compile(r"(?i)deadline exceeded|i/o timeout|timed out|connection refused|no route to host|reset by peer")
"""An attempt may fail so on any cluster, and the next one succeeds: it counts when it is said often."""
_HEADLINE = 200
"""Characters of what it says that a summary has room for."""


@dataclass(frozen=True, slots=True)
class _Said:
    told: Told
    log: Log
    remark: Remark


def analyse(case: Case) -> Iterator[Finding]:
    """Those of ``_found``; what a neighbour on the node takes from them is a finding about that one."""
    yield from at_crowder(case, _found(case))
    yield from lone_members(case)
    yield from rival_masters(case)
    yield from mixed_builds(case)
    yield from idle_replicas(case)
    yield from ended_work(case)
    yield from shown_logs(case)


def _found(case: Case) -> Iterator[Finding]:
    """One finding for each workload that runs and is not well, or is complained of; a limit counts by itself."""
    called = {workload.ref for _, workload in alerted(case)} | case.target_refs | backlogs(case).keys()
    for workload in case.workloads:
        sick = case.sick_of(workload)
        felt = bool(sick) or workload.ref in called or _gave_up(workload) or failing(case, workload) is not None
        felt = felt or (case.evidence.pasted and any(True for _ in case.listen_to(workload)))  # who asks shows its log
        said = _first_hand([one for one in _said(case, workload, felt=felt) if not _passed(case, one)])
        often = [one for one in said if one.remark.count >= (1 if sick else _OFTEN) or one.told.error not in _ALWAYS]
        counting = [
            one
            for one in (*often, *(one for one in said if one.told.error.unnoticed))
            if felt or one.told.error.resource or one.told.error.unnoticed or _only_node(case, workload, said, one)
        ]
        if not counting and (first := _first_error(case, workload)) is not None:
            yield replace(_finding(case, workload, first, ""), confidence=_FIRST)
            continue
        unmissed = not felt and not counting
        if unmissed:
            counting = list(_persistent(case, workload))
        if counting:
            best = max(
                counting, key=lambda one: (not wraps(one.remark.line), one.remark.count >= _OFTEN, one.remark.last)
            )
            found = _finding(case, workload, best, _only_node(case, workload, said, best))
            asked = unmissed and controls(case, workload)
            most = _ASKED if asked else _CEASED if _ceased(case, best) else found.confidence
            yield replace(found, confidence=min(found.confidence, most))


_FIRST, _BEFORE = 60, timedelta(minutes=1)


def _first_error(case: Case, workload: Workload) -> _Said | None:
    """Of one that fails on and on, a refused login right before: clients say that once, then only that they fail."""
    fails = failing(case, workload)
    if fails is None or fails.began is None or stores.kind_of(workload):
        return None
    for listened in (one for one in case.listen_to(workload) if not one.log.previous):
        for remark in listened.holding([text for error in _LOGINS for text in error.phrases.texts]):
            told, at = first_of(_LOGINS, remark.line), listened.told_at(remark.last)
            if told is not None and at is not None and at >= fails.began - _BEFORE and not _calm(remark.line):
                return _Said(told, listened.log, remark)
    return None


_CEASED, _PAUSES, _SILENT = 56, 10, timedelta(minutes=1)


def _ceased(case: Case, said: _Said) -> bool:
    """Whether it was said again and again, and no more since before the alert, while the log goes on."""
    listened, places = case.listen(said.log), said.remark.places
    first, last, ends = (listened.told_at(n) for n in (places[0], places[-1], len(said.log.lines) - 1))
    if first is None or last is None or ends is None or len(places) < _PAUSES or said.told.error.for_good:
        return False
    silent = ends - last > max(_SILENT, _PAUSES * (last - first) / len(places))
    return silent and case.symptom_at is not None and last < case.symptom_at


def _passed(case: Case, said: _Said) -> bool:
    seldom = said.remark.count < _OFTEN and not case.evidence.pasted  # who copies a line has chosen it
    return seldom and _PASSING.search(said.remark.line) is not None


def _first_hand(said: list[_Said]) -> list[_Said]:
    """Without what another one of them explains."""
    names = {one.told.error.name for one in said}
    alone = {ANY} if len(names) > 1 else set()
    return [one for one in said if one.told.error.unless not in names | alone]


def _persistent(case: Case, workload: Workload) -> Iterator[_Said]:
    """What a program that nobody misses goes on to complain of: it may do its work in vain."""
    for said in _said(case, workload, felt=True):
        listened = case.listen(said.log)
        if not said.told.error.of_node and said.remark.count >= _OFTEN and listened.recency(said.remark.last) >= NOW:
            yield said


def _said(case: Case, workload: Workload, *, felt: bool) -> Iterator[_Said]:
    """What is said until now by containers that run; of those that end ``crashes`` tells."""
    ended = {
        (fields.name(pod), container.name)
        for pod in workload.living
        for container in pods.containers(pod)
        if not container.running and not _gave_up(workload)
    }
    for listened in case.listen_to(workload):
        log = listened.log
        if log.previous or (log.pod, log.container) in ended:
            continue
        possible = possible_in(listened.everything) if felt else _ALWAYS
        for remark in listened.holding([text for error in possible for text in error.phrases.texts]):
            told = first_of(possible, remark.line)
            if told is None or (told.error.asked and not case.evidence.pasted):
                continue
            if _calm(remark.line) and not (told.error.quiet or told.error.unnoticed):
                continue
            if told.error.until and any(re.search(told.error.until, line) for line in log.lines[remark.last :]):
                continue
            if listened.recency(remark.last) >= LATELY or ((felt or told.error.unnoticed) and told.error.for_good):
                yield _Said(told, log, remark)


def _gave_up(workload: Workload) -> bool:
    """Whether it ended in order, though it is no Job: who takes work from somebody may be sent away."""
    return workload.kind not in ("Job", "CronJob") and any(pods.phase(pod) == "Succeeded" for pod in workload.living)


def _only_node(case: Case, workload: Workload, said: list[_Said], one: _Said) -> str:
    """The node whose pods alone say it, where others of the workload run elsewhere and say something else."""
    if not one.told.error.of_node:
        return ""
    nodes = {fields.name(pod): fields.text(pod, "spec", "nodeName") for pod in workload.living}
    saying = {nodes[other.log.pod] for other in said if other.told.error is one.told.error}
    others = {nodes[fields.name(pod)] for pod in workload.ready if any(case.logs(pod))} - saying
    return next(iter(saying)) if len(saying) == 1 and others else ""


def _calm(line: str) -> bool:
    head = head_of(line.encode("utf-8", "replace"))
    return Level.UNKNOWN < max(head.level, relayed(head.message)) < Level.WARN


def _finding(case: Case, workload: Workload, said: _Said, node: str) -> Finding:
    error, line = said.told.error, said.remark.line
    pod = next(pod for pod in workload.living if fields.name(pod) == said.log.pod)
    # A program that runs says so of another one, which it would start.
    cause = error.cause if error.cause not in (None, Cause.BAD_COMMAND) else Cause.APPLICATION_ERROR
    shared, remedy = sharing(workload, said.told)
    facts = {**said.told.advice, **remedy, "resource": error.resource}
    account = account_of(case, workload) if error.right else None
    if account is not None:
        facts["remedy"] = Remedy(grant(account, said.told.named), target=reference(account))
    other = watcher(case, workload) if error.by_others else None
    if other is not None:
        shared = f"; {fields.text(other, 'kind')} {fields.name(other)} has the same address asked{shared}"
    store = _store(case, workload, error)
    lost = without_role(case, workload, pod) if error.system == "accounts" else None
    if lost is not None:
        shared = f"; {lost.words}{shared}"
        facts |= {"remedy": lost.remedy, "avoid": "more rights for the nodes' own role: all their pods would have them"}
    keeper = forgetful(case, store or workload) if error.coordinated else None
    if keeper is not None:
        shared = f"; {keeper.ref} has no volume, so that what it kept went with its pod{shared}"
        facts["remedy"] = Remedy(
            f"Give {keeper.ref} a volume that stays (volumeClaimTemplates). {error.remedy}", target=keeper.ref
        )
    whose = f" of {workload.ref}" if store is not None else ""
    where = f"; only on node {node}" if node else shared
    did = "ended" if _gave_up(workload) else "runs"
    finding = of_workload(
        cause,
        store or workload,
        [pod] if store is None else [],
        said.log.container if store is None else "",
        confidence=76 if case.unwell(pod) else 70 if not error.resource else 62,
        summary=f"container {said.log.container}{whose} {did}, but says: "
        f"{gist(line, _HEADLINE, about=said.told.said.re)}{said.told.meaning}{where}",
        evidence=[
            citing.of_log(said.log, line),
            *([citing.of_object(pod, "spec.nodeName")] if node else []),
            *(citing.of_object(one, "spec") for one in (account, other) if one is not None),
            *([lost.cited] if lost is not None else []),
        ],
        facts={fact: value for fact, value in facts.items() if fact in KNOWN[cause]},
        about=[workload, pod, keeper],
        depends_on=calls(case)[workload.ref] if cause in CAUSES.values() else (),
    )
    if keeper is not None:
        return replace(finding, object=keeper.target)
    return finding if other is None else replace(finding, object=target_of(other))


def _store(case: Case, workload: Workload, error: KnownError) -> Workload | None:
    """The store, or another part of the same system, that is to be changed where the program can only tell of it."""
    if error.whose:
        beside = (w for w in case.workloads if w.namespace == workload.namespace and error.whose in title(case, w))
        return next((w for w in beside if w is not workload), None) if error.whose not in workload.name else None
    if not error.at_store or stores.kind_of(workload) == error.system:
        return None
    return next((store for _, store in stores.used_by(case, workload, error.system) if store is not None), None)
