"""A database, a cache or a broker refuses its callers, in words that are the same in every client library.

The caller's log holds them, the store's own, or the answer to the store's probe. Exhausted connections, read-only
mode, locks and lag are troubles of the store; a refused login is one of the caller.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Iterator
from dataclasses import dataclass, field, replace
from datetime import datetime, timedelta
from functools import partial

from incident_agents.diagnosis.analysers.performance.suspects import slow_ones
from incident_agents.diagnosis.analysers.stores.connection_takers import with_taker
from incident_agents.diagnosis.analysers.stores.lagging import backlogs
from incident_agents.diagnosis.analysers.stores.nightly_users import with_user
from incident_agents.diagnosis.analysers.stores.rotated_credentials import read_anew, rotated, unread
from incident_agents.diagnosis.analysers.stores.sessions import leaked
from incident_agents.diagnosis.case import Case, grouped, once
from incident_agents.diagnosis.finding import Finding, Needs, Question, of_workload, or_undo
from incident_agents.diagnosis.metrics.movements import movements
from incident_agents.diagnosis.symptoms import known_errors
from incident_agents.diagnosis.symptoms.alerts import fires
from incident_agents.diagnosis.symptoms.dead_threads import cut_off, dead_thread
from incident_agents.diagnosis.symptoms.failure_rate import failing
from incident_agents.diagnosis.symptoms.known_errors import first_of
from incident_agents.diagnosis.symptoms.store_errors import ERRORS, POOL, RELATIONAL
from incident_agents.diagnosis.topology import stores
from incident_agents.diagnosis.topology.callers import known_services
from incident_agents.diagnosis.topology.calls import above, calls
from incident_agents.diagnosis.workload import Workload
from incident_commander.api.causes import Cause
from incident_commander.api.statement import Citation
from incident_commander.evidence import citing, fields, pods
from incident_commander.evidence.evidence import reference
from incident_commander.evidence.logs import Level
from incident_commander.evidence.logs.gist import gist
from incident_commander.evidence.logs.levels import level_of
from incident_commander.evidence.logs.transcript import LATELY, NOW, OVER
from incident_commander.evidence.structured import message_of
from incident_commander.ports import Object

QUESTION = Question(
    topic="databases and brokers",
    causes={
        Cause.CACHE_MEMORY_EXHAUSTED,
        Cause.DATABASE_CONNECTIONS_EXHAUSTED,
        Cause.DATABASE_CREDENTIALS_INVALID,
        Cause.DATABASE_LOCK_CONTENTION,
        Cause.DATABASE_READ_ONLY,
        Cause.MESSAGE_QUEUE_BACKLOG,
        Cause.REPLICATION_LAG,
    },
    needs=Needs(events=True, logs=True),
)

_SAY = {
    Cause.DATABASE_CREDENTIALS_INVALID: "refuses the login of",
    Cause.DATABASE_CONNECTIONS_EXHAUSTED: "has no connection left for",
    Cause.DATABASE_READ_ONLY: "takes no writes from",
    Cause.DATABASE_LOCK_CONTENTION: "keeps locks that time out for",
    Cause.REPLICATION_LAG: "serves old data to",
    Cause.CACHE_MEMORY_EXHAUSTED: "has no memory left for",
    Cause.MESSAGE_QUEUE_BACKLOG: "has a backlog for",
}
_OWN_POOL = "the pool of connections to {} is empty, too small or not given back to, at"
_LESS = 12
"""When several stores of the kind may be meant, the later ones."""
_TOGETHER = 2
"""So many callers whose pools are empty at once have not each too small a pool."""
_LATE, _APART = timedelta(hours=1), timedelta(minutes=5)
"""What came within this is new; what came so soon after another came with it."""
_STOPPED = 74
_PASSED_ON = "FastCGI sent in stderr"
"""So nginx logs what the program behind it says: of the two that one goes first."""
_HELD_UP = 76
"""Everyday locks, but that callers are slow since."""
_HOLDS = 86
_RARE = 0.005
"""Of what a workload says: once among hundreds of lines, with others after it, was a passing trouble."""
_OFTEN = 3
_MUCH = 0.15
"""Of what a workload says: below it, one that is well has tried again with success."""


@dataclass
class _Heard:
    """What one workload says about one trouble with stores of one kind. ``last``: where in its log, 1 is the end."""

    workload: Workload
    cause: Cause
    kind: str
    user: str = ""
    count: int = 0
    last: float = 0.0
    lines: int = 0
    holds: bool = False
    """Whether it told of a state that lasts, and that nothing has ended since."""
    said: list[tuple[Citation, str]] = field(default_factory=list)

    def hear(self, line: str, citation: Citation, at: float, user: str, times: int = 1) -> None:
        self.count += times
        self.last = max(self.last, at)
        self.user = user or self.user
        self.said = [*self.said[:1], (citation, line)]


def analyse(case: Case) -> Iterator[Finding]:
    """One finding for each workload and trouble with a store."""
    everything = [heard for workload in case.workloads for heard in _listen(case, workload).values()]
    everything = [h for h in everything if not _is_turned_away(h)] + _turned_away(case, everything)
    meant = [(heard, _meant(case, heard)) for heard in everything]
    certain = {(ref, heard.cause) for heard, possible in meant if len(possible) == 1 for ref in possible}
    pooled = sum(h.kind == POOL for h in everything)
    for heard, possible in meant:
        likely = [pair for ref, pair in possible.items() if (ref, heard.cause) in certain] or [*possible.values()]
        most = 1 if heard.cause is Cause.DATABASE_CREDENTIALS_INVALID else 3
        for place, (service, store) in enumerate(likely[:most]):
            found = _finding(case, heard, service, store, alone=heard.kind == POOL and pooled < _TOGETHER)
            second_hand = _PASSED_ON in heard.said[-1][1]
            found = replace(found, confidence=max(1, found.confidence - _LESS * place - second_hand))
            yield with_user(case, with_taker(case, found, store), store)
    yield from leaked(case)
    yield from _stopped(case)
    yield from _cut_off(case)


def _stopped(case: Case) -> Iterator[Finding]:
    """Who works with a broker and has lost the thread that did so."""
    for workload in case.workloads:
        dead = dead_thread(case, workload)
        brokers = [kind for kind in ("amqp", "kafka") if dead is not None and stores.named(case, workload, kind)]
        if dead is None or not brokers:
            continue
        store = next((store for _, store in stores.used_by(case, workload, brokers[0]) if store is not None), None)
        yield of_workload(
            Cause.MESSAGE_QUEUE_BACKLOG,
            workload,
            list(workload.ready),
            dead.log.container or "",
            confidence=_STOPPED,
            summary=f"{workload.ref} takes no more messages: an exception ended its thread {dead.name}, and it has "
            f"logged nothing for {dead.minutes} min: {gist(dead.reason, 160)}",
            evidence=[citing.of_log(dead.log, dead.reason)],
            facts={
                "dependency": store.name if store is not None else "",
                "remedy": f"Restart {workload.name}, and have it survive a message like the one that ended its thread.",
            },
            about=[workload, *([store] if store is not None else [])],
        )


_WAITING = re.compile(r"queue|backlog|\blag|waiting (?:task|message|job)|pending (?:task|message|job)", re.IGNORECASE)
"""In what an alert says: that work piles up."""


def _cut_off(case: Case) -> Iterator[Finding]:
    """Who lost its broker, connected again, and takes no more work, while an alert says that work piles up."""
    piled = [a for a in case.alerts if fires(case, a) and _WAITING.search(" ".join((a.name, *a.annotations.values())))]
    places = {alert.labels.get("namespace") for alert in piled}
    for workload in case.workloads if piled else ():
        cut = cut_off(case, workload) if places & {workload.namespace, None} and not stores.kind_of(workload) else None
        if cut is None:
            continue
        yield of_workload(
            Cause.MESSAGE_QUEUE_BACKLOG,
            workload,
            list(workload.ready),
            cut.log.container or "",
            confidence=_STOPPED,
            summary=f"{workload.ref} takes no more work from its queue: it lost its broker, and has logged nothing for "
            f"{cut.minutes} min: {gist(cut.reason, 160)}",
            evidence=[citing.of_log(cut.log, cut.reason), *(citing.of_alert(alert) for alert in piled[:1])],
            facts={
                "remedy": f"Restart {workload.name}: kubectl rollout restart {workload.kind}/{workload.name} -n "
                f"{workload.namespace}; then update its client library, and give it a liveness probe that sees this."
            },
        )


_Store = tuple[Object | None, Workload | None]
"""Its Service and what is behind that, as far as they are known."""


def _own(heard: _Heard) -> bool:
    """Whether the store says it of itself."""
    return stores.kind_of(heard.workload) == heard.kind


def _is_turned_away(heard: _Heard) -> bool:
    return _own(heard) and heard.cause is Cause.DATABASE_CREDENTIALS_INVALID


def _turned_away(case: Case, everything: list[_Heard]) -> list[_Heard]:
    """The store turned somebody away: who, its callers say, else the address in the store's words does."""
    complaining = {h.workload.ref for h in everything if h.cause is Cause.DATABASE_CREDENTIALS_INVALID}
    found: dict[str, _Heard] = {}
    for heard in filter(_is_turned_away, everything):
        for citation, line in heard.said:
            caller = next((w for ip, w in _by_address(case).items() if _spoken(ip, line)), None)
            if caller is not None and caller.ref not in complaining:
                fresh = _Heard(caller, heard.cause, heard.kind, heard.user, heard.count - 1)
                found.setdefault(caller.ref, fresh).hear(line, citation, heard.last, heard.user)
    return list(found.values())


@once
def _by_address(case: Case) -> dict[str, Workload]:
    return {ip: w for w in case.workloads for p in w.living if (ip := fields.text(p, "status", "podIP"))}


def _spoken(ip: str, line: str) -> bool:
    return re.search(rf"(?<![\d.]){re.escape(ip)}(?![\d.])", line[:2000]) is not None


def _meant(case: Case, heard: _Heard) -> dict[str, _Store]:
    """The stores that the words may be about: those that they name, else all of the kind that the workload uses."""
    if _own(heard):
        return {heard.workload.ref: (None, heard.workload)}
    found: dict[str, _Store] = {}
    possible = RELATIONAL if heard.kind == POOL else (heard.kind,)
    for kind in [k for k in possible if stores.named(case, heard.workload, k)] or possible:
        for service, store in stores.used_by(case, heard.workload, kind):
            found.setdefault(store.ref if store is not None else reference(service or {}), (service, store))
    told = {ref: pair for ref, pair in found.items() if any(_names(line, *pair) for _, line in heard.said)}
    return told or found or dict(_named(case, heard)) or {"": (None, None)}


def _named(case: Case, heard: _Heard) -> Iterator[tuple[str, _Store]]:
    """Whom it calls, and names in these words: a store need not show by its image or its port what it is."""
    for service in known_services(case, heard.workload).values() if heard.kind != POOL else ():
        store = stores.behind_service(case, service)
        if store is not None and any(_names(line, service, None) for _, line in heard.said):
            yield store.ref, (service, store)


def _names(line: str, service: Object | None, store: Workload | None) -> bool:
    """Whether a line says that it is about this store."""
    names = {fields.name(service), store.name if store is not None else ""} - {""}
    return any(re.search(rf"(?<![\w.-]){re.escape(name)}(?![\w-])", line[:2000]) is not None for name in names)


_ERRORS_OF = {kind: tuple(e for e in ERRORS if e.kind == kind) for kind in {e.kind for e in ERRORS}}
"""A store says of itself what its own kind says."""


def _listen(case: Case, workload: Workload) -> dict[tuple[Cause, str], _Heard]:
    found: dict[tuple[Cause, str], _Heard] = {}
    own = stores.kind_of(workload)
    remarks = list(_remarks(case, workload))
    everything = "\n".join(said.line for said in remarks).lower()
    possible = [
        e for e in (_ERRORS_OF.get(own, ()) if own else ERRORS) if any(t in everything for t in e.phrases.texts)
    ]
    for said in remarks if possible else ():
        for error in possible:
            key = error.cause, error.kind
            if error.until is not None and key in found and error.until.search(said.line) is not None:
                found[key].holds = False
            match = error.phrases.match(said.line)
            if match is not None and not (error.cause in _PASSING and not own and _calm(said.line)):
                heard = found.setdefault(key, _Heard(workload, *key))
                heard.hear(said.line, said.citation(), said.at(), match.groupdict().get("user") or "", said.times)
                heard.holds = heard.holds or error.until is not None
    lines = sum(len(log.lines) for pod in workload.living for log in case.logs(pod))
    for heard in found.values():
        heard.lines = lines
    return found


@dataclass(frozen=True, slots=True)
class _Said:
    """Something that is said, how often, how late, and its citation (made when it is needed)."""

    line: str
    times: int
    at: Callable[[], float]
    citation: Callable[[], Citation]


def _remarks(case: Case, workload: Workload) -> Iterator[_Said]:
    """What its pods log, and what its probes are answered."""
    for pod in workload.living:
        for log in case.logs(pod):
            listened = case.listen(log)
            for remark in listened.remarks:
                at, citation = partial(listened.recency, remark.last), partial(citing.of_log, log, remark.line)
                yield _Said(remark.line, remark.count, at, citation)
        if not pods.ready(pod):
            for event in case.events(pod, "Unhealthy"):
                yield _Said(fields.text(event, "message"), 1, lambda: 1.0, partial(citing.of_event, event))


def _finding(case: Case, heard: _Heard, service: Object | None, store: Workload | None, *, alone: bool) -> Finding:
    workload, own = heard.workload, _own(heard)
    sick = case.sick_of(workload)
    confidence = _confidence(heard, bool(sick), known=store is not None or service is not None, alone=alone)
    evidence = [citation for citation, _ in heard.said] + [citing.of_object(p, "status.phase") for p in sick[:1]]
    name = store.name if store is not None else fields.name(service) or _unnamed(heard.kind)
    dependent = "" if own else workload.short
    callers = "its callers" if own else workload.ref
    refused = heard.cause is Cause.DATABASE_CREDENTIALS_INVALID
    acted_on = workload if refused or store is None or alone else store
    said = _OWN_POOL.format(name) if alone else f"{name} {_SAY[heard.cause]}"
    changed = rotated(case, workload, [citation.ref for citation, _ in heard.said]) if refused else None
    tail = f"; {changed.name} was changed after it had started, and is read at the start alone" if changed else ""
    asked = [store] if store is not None else [case.by_ref[ref] for ref in sorted(calls(case)[workload.ref])]
    read = (read_anew(case, workload, one) for one in asked if refused and sick and changed is None)
    anew = next(filter(None, read), None)
    if anew is not None:
        changed, tail = anew, f"; {anew.name} was probably changed: it has read that at its start, and {name} since"
    evidence += changed.evidence if changed is not None else ()
    behind = unread(case, store) if refused and changed is None and store is not None else None
    if behind is not None and store is not None:
        acted_on, tail = (workload if behind.kept else store), f"; {behind.words}"
    if heard.cause is Cause.DATABASE_CONNECTIONS_EXHAUSTED and store is not None and not alone:
        newest = _newest_caller(case, store)
        tail = f"; newest among its callers: {newest.ref} (pods: {len(newest.living)})" if newest is not None else ""
        evidence += [citing.of_object(newest.object, "metadata.creationTimestamp")] if newest is not None else []
    if acted_on is not workload:
        confidence += 2
    if heard.cause is Cause.DATABASE_LOCK_CONTENTION and heard.last >= LATELY and heard.count >= _OFTEN:
        confidence = max(confidence, _HELD_UP if store is not None and _holds_up(case, store) else 0)
    of_store = [service, *(p for p in store.living if not pods.ready(p))] if store is acted_on and store else []
    found = of_workload(
        heard.cause,
        acted_on,
        sick if acted_on is workload else [],
        confidence=min(confidence + (6 if changed else 0), 94),
        summary=f"{said} {callers}: {message_of(heard.said[-1][1])}{tail}",
        evidence=evidence,
        facts={"dependency": name, "user" if refused else "dependent": heard.user if refused else dependent}
        | ({"ownPool": "true"} if alone else {})
        | ({"changedSinceStart": anew.name.replace(" ", "/")} if anew is not None else {})
        | _advice(heard)
        | ({"remedy": behind.remedy} if behind is not None else {})
        | ({"remedy": changed.remedy, "avoid": "changing the password once more"} if changed is not None else {}),
        about=[workload, *sick, *of_store],
        # A pool empties where connections are not given back in time: whatever is wrong with the store explains it.
        depends_on=[store] if heard.kind == POOL else [],
    )
    return _with_release(found, workload) if alone else found


def _with_release(found: Finding, workload: Workload) -> Finding:
    """A pool that empties in a program that is new: a restart would only gain time."""
    if not workload.recent_release or not workload.only_newest(list(workload.living)):
        return found
    told = replace(found, summary=f"{found.summary}; this is its newest revision, which came right before")
    return or_undo(told, "See where the newest revision takes connections that it does not give back.", workload)


def _unnamed(kind: str) -> str:
    return "its database" if kind == POOL else f"the {kind} store"


def _advice(heard: _Heard) -> dict[str, str]:
    """What helps, where it is known what the store or its client says."""
    told = (first_of(_KNOWN[heard.cause], line) for _, line in reversed(heard.said) if heard.cause in _KNOWN)
    return next((one.advice for one in told if one is not None), {})


_KNOWN = grouped((error for error in known_errors.ALL if error.cause is not None), lambda error: error.cause)


def _newest_caller(case: Case, store: Workload) -> Workload | None:
    """Who was made, or got more pods, in the last hour and after all other callers: he may hold what they lack."""
    grown: list[tuple[datetime, str, Workload]] = []
    for caller in case.workloads:
        if store.ref not in calls(case).get(caller.ref, ()):
            continue
        made = fields.created(caller.object)
        born = sorted(at for pod in caller.living if (at := fields.created(pod)) is not None)
        more = [at for at in born if at > case.now - _LATE] if not caller.recent_rollout else []
        since = more[0] if 0 < len(more) < len(born) else made
        if since is None:
            return None
        grown.append((since, caller.ref, caller))
    grown.sort(reverse=True)
    if len(grown) < _TOGETHER or grown[0][0] < max(case.now - _LATE, grown[1][0] + _APART):
        return None
    return grown[0][2]


def _holds_up(case: Case, store: Workload) -> bool:
    """Whether somebody who calls a store is measured to be slower or to fall behind, or mostly fails by timeouts."""
    late = case.once("slow ones", lambda: slow_ones(movements(case)).keys() | backlogs(case).keys())
    waiting = (case.by_ref[ref] for ref in above(calls(case), store.ref))
    timed_out = any(_TIMEOUT.search(one.value) for w in waiting if (fails := failing(case, w)) for one in fails.said)
    return timed_out or any(store.ref in called and ref in late for ref, called in calls(case).items())


_TIMEOUT = re.compile(r"time(?:d )?out", re.IGNORECASE)
_PASSING = frozenset({Cause.DATABASE_LOCK_CONTENTION, Cause.REPLICATION_LAG, Cause.MESSAGE_QUEUE_BACKLOG})
"""What every busy store says now and then, and recovers from."""


def _calm(line: str) -> bool:
    """Whether a line says by its level that nothing is wrong: a check that went well names what it checked."""
    return Level.UNKNOWN < level_of(line.encode("utf-8", "replace")) < Level.WARN


def _confidence(heard: _Heard, sick: bool, *, known: bool, alone: bool) -> int:
    if heard.holds:
        return _HOLDS
    sure = 76 + (6 if heard.count >= _OFTEN else 0) + (8 if sick else 0)
    if heard.last < LATELY:
        sure -= 30 if sick or heard.last >= OVER else 50
    if heard.count < _OFTEN and not sick:
        everyday = heard.cause in _PASSING and heard.count < _MUCH * heard.lines
        sure -= 50 if everyday else 30 if heard.cause in _PASSING else 8
    elif heard.cause in _PASSING and not sick and (heard.count < _MUCH * heard.lines or not known):
        sure -= 36
    if not sick and heard.last < NOW and heard.count < _RARE * heard.lines:
        sure -= 40
    if heard.kind == POOL:
        sure -= 24 if alone else 16
    elif not known:
        # No such store is known here: the words may be somebody else's, and some of them are anybody's.
        sure -= 12 if heard.kind in RELATIONAL else 34
    return sure
