"""Containers that exit: because they cannot be started, since the last rollout, or for a reason of their own.

Out-of-memory kills and kills by a failing liveness probe have analysers of their own.
"""

from __future__ import annotations

import re
from collections.abc import Collection, Iterator
from dataclasses import dataclass, replace

from incident_agents.diagnosis.analysers.infrastructure.crowding import at_crowder
from incident_agents.diagnosis.analysers.startup.keys import has_variable
from incident_agents.diagnosis.case import Case, grouped, probe_kills
from incident_agents.diagnosis.finding import LONGEST, Finding, Needs, Question, of_workload
from incident_agents.diagnosis.remedy import Remedy
from incident_agents.diagnosis.symptoms import known_errors
from incident_agents.diagnosis.symptoms.config_edits import was_restarted_for_edit
from incident_agents.diagnosis.symptoms.exit_reason import ExitReason, exit_reason
from incident_agents.diagnosis.symptoms.left_behind import emptied, left_behind, still_held
from incident_agents.diagnosis.symptoms.log_highlights import empty, last_words, quote
from incident_agents.diagnosis.symptoms.mounted_over import Over, mounted_over
from incident_agents.diagnosis.symptoms.shared_files import sharing
from incident_agents.diagnosis.symptoms.store_errors import CAUSES, RELATIONAL
from incident_agents.diagnosis.symptoms.unseen_mounts import likely_advice
from incident_agents.diagnosis.topology.cluster_dns import cluster_dns
from incident_agents.diagnosis.topology.file_servers import network_share
from incident_agents.diagnosis.topology.nodes import memory_ran_out
from incident_agents.diagnosis.topology.stores import behind_service, used_by
from incident_agents.diagnosis.workload import Workload
from incident_commander.api.causes import Cause
from incident_commander.api.causes.facts import KNOWN
from incident_commander.api.statement import Citation, CitationKind
from incident_commander.evidence import citing, fields, pods
from incident_commander.evidence.logs.gist import gist
from incident_commander.evidence.logs.heads import level_in
from incident_commander.evidence.logs.levels import Level
from incident_commander.evidence.logs.lexicon import phrases
from incident_commander.evidence.owners import claims_of
from incident_commander.ports import Object

QUESTION = Question(
    topic="crashing containers",
    causes={Cause.BAD_COMMAND, Cause.CRASH_AFTER_ROLLOUT, Cause.CRASH_LOOP}
    | {error.cause for error in known_errors.ALL if error.cause is not None},
    needs=Needs(events=True),
)

_CANNOT_START = phrases("CommandNotStarted")
_UNRESOLVED = phrases("DNSFailure")
_START_REASONS = frozenset({"StartError", "ContainerCannotRun", "RunContainerError", "CreateContainerError"})
_AFTER_SIGTERM = (0, 1, 2, 137, 143)
"""How programs end when they are asked, or forced, to."""
_KILLED = 137
_MANY = 5
"""So many restarts are a symptom even when the container is ready in between."""
_UNDERSTOOD = 16
"""Points of confidence where it is known what its last words mean."""
_ENDS_WELL = Remedy(
    explanation="Its command ends, and nothing failed:", action="let it run in the foreground, or make it a Job."
)
_HOOK = (
    "Mend the command of its postStart hook, or let it succeed in any case (|| true): it runs beside the program, "
    "which may not be ready yet."
)
_VERSION = re.compile(r"(:[\w.-]+)?(@sha256:\w+)?$")
_SIGNALS = {132: "SIGILL", 135: "SIGBUS", 139: "SIGSEGV", 159: "SIGSYS"}
"""By exit code, as Linux numbers them on x86 and ARM."""
_HEADLINE = 200
"""Characters of what it said last that a summary has room for."""


@dataclass(frozen=True, slots=True)
class _Crash:
    pod: Object
    container: pods.Container
    path: str
    reason: str
    message: str
    code: int | None

    @property
    def signal(self) -> str:
        """Its name, if the kernel ended the program for a fault of its own."""
        return _SIGNALS.get(self.code or 0, "")


def analyse(case: Case) -> Iterator[Finding]:
    """Those of ``_found``; what a neighbour on the node takes from them is a finding about that one."""
    yield from at_crowder(case, _found(case))


def _found(case: Case) -> Iterator[Finding]:
    """One finding for each workload and container that exits."""
    ended = ((w, _crash(case, w, pod, container)) for w, pod in case.sick for container in pods.containers(pod))
    found = ((workload, crash) for workload, crash in ended if crash is not None)
    for group in grouped(found, lambda pair: (pair[0].ref, pair[1].container.name)).values():
        crashes = [crash for _, crash in group]
        finding = _finding(case, group[0][0], crashes)
        if all(case.recovered(c.container) and c.container.restarts < _MANY for c in crashes):
            finding = replace(finding, confidence=min(finding.confidence, 40))
        yield finding


def _crash(case: Case, workload: Workload, pod: Object, container: pods.Container) -> _Crash | None:
    """How the container ended, when it did so on its own account."""
    if container.waiting in ("RunContainerError", "CreateContainerError"):
        path = f"{container.path}.state.waiting"
        return _Crash(pod, container, path, container.waiting, container.waiting_message, None)
    path, state = container.termination() or ("", {})
    code, reason = fields.integer(state, "exitCode"), fields.text(state, "reason")
    looping = container.waiting == "CrashLoopBackOff"
    if reason == "OOMKilled" or (code is None and not looping and not reason):
        return None
    if not looping and (code == 0 or not case.fresh(fields.moment(state, "finishedAt"))):
        return None
    if code in _AFTER_SIGTERM and probe_kills(case, pod, container.name):
        return None
    if code == _KILLED and memory_ran_out(case, fields.text(pod, "spec", "nodeName")):
        return None
    message = fields.text(state, "message")
    # A paste may show a Job's log alone, and no failed pod that would be quoted for it.
    done = fields.condition(workload.object, "Complete").get("status") == "True"
    open_ = case.evidence.pasted and looping and workload.kind == "Job" and not done
    if workload.kind in ("Job", "CronJob") and not open_ and not _cannot_start(code, reason, message):
        return None
    return _Crash(pod, container, path, reason, message, code)


def _misplaced(case: Case, workload: Workload, crash: _Crash, said: str, changed: Collection[str]) -> Over:
    """The image of another container, or a volume in the way. ``changed``: by the newest revision, if it is new."""
    name = crash.container.name
    if "image" in changed and (other := _exchanged(workload, name)):
        return Over(
            f"; it has the image of container {other}, and that one its own",
            Remedy(
                f"Give containers {name} and {other} of {workload.short} their own images again.", target=workload.short
            ),
        )
    return mounted_over(case, crash.pod, crash.container, crash.message, said, new="volumes" in changed)


def _exchanged(workload: Workload, name: str) -> str:
    """The container whose image it got with the newest revision, and that got its own."""
    new, old = (_images(revision.template) for revision in workload.revisions[:2])
    swapped = (o for o in new if o != name and new[o] == old.get(name) != old.get(o) == new.get(name))
    return next(swapped, "")


def _images(template: Object) -> dict[str, str]:
    """Of each container, without tag and digest."""
    containers = fields.items(template, "spec", "containers")
    return {fields.text(c, "name"): _VERSION.sub("", fields.text(c, "image")) for c in containers}


def _asked_in_vain(case: Case, workload: Workload, pod: Object) -> bool:
    """Whether it asked somebody before its end who is not well either: then its last words tell the consequence."""
    for said in case.complaints[workload.ref]:
        service = case.service_at(said.address, workload.namespace) if said.log.pod == fields.name(pod) else None
        behind = behind_service(case, service)
        if behind is not None and behind is not workload and case.sick_of(behind):
            return True
    return False


def _cannot_start(code: int | None, reason: str, message: str) -> bool:
    return code in (126, 127) or reason in _START_REASONS or bool(_CANNOT_START.search(message))


def _finding(case: Case, workload: Workload, crashes: list[_Crash]) -> Finding:
    crashes.sort(key=lambda c: (-c.container.restarts, fields.name(c.pod)))
    worst = crashes[0]
    sick = [c.pod for c in crashes]
    name = worst.container.name
    changed = workload.changed(name)
    how = f"exit code {worst.code}" if worst.code is not None else worst.reason or worst.container.waiting
    since_rollout = workload.recent_rollout and workload.only_newest(sick) and not was_restarted_for_edit(workload)
    rolled = f"; the newest revision changed {', '.join(changed)}" if changed and since_rollout else ""

    why = exit_reason(case, worst.pod, name, _HEADLINE)
    error = why.error if why is not None else None
    evidence = _evidence(case, worst, why)
    words = f": {why.said}{why.meaning}" if why is not None else _without_complaint(worst, evidence[0])
    hooked = case.events(worst.pod, "FailedPostStartHook") if fields.mapping(worst.container.spec, "lifecycle") else []
    if hooked:
        words = f": its postStart hook fails, for which the kubelet ends it{words}"
        evidence.insert(0, citing.of_event(hooked[0]))
    if error is not None and error.of_node and (node := _only_node(workload, sick)):
        words += f"; only on node {node}"
        evidence.append(citing.of_object(worst.pod, "spec.nodeName"))
    shared, alone = sharing(workload, why.known if why is not None else None)
    words += shared
    share = network_share(case, worst.pod) if error is not None and error.single and not shared else ""
    if share:
        words += f"; its volume is on a network share ({share}), where such locks do not hold"
        alone = {
            "remedy": "Put its files on a disk of its own (block storage, ReadWriteOnce), or use a database server."
        }
    remnant = left_behind(case, workload, worst.pod, worst.container, why.cited.value) if why is not None else ""
    only_probes = why is not None and changed == ["probes"]  # they end no program that says why it ends
    goes_back = since_rollout and not remnant and not only_probes and (error is None or error.rollback)
    facts = {"exitCode": str(worst.code) if worst.code is not None else "", "changed": ",".join(changed)}
    if remnant:
        facts["remedy"] = _one_after_another(remnant, why.advice["remedy"] if why and error and error.cause else "")
        facts["avoid"] = "a rollback, or one more restart: the program itself is well"
    elif hooked:
        facts["remedy"] = _HOOK
    elif why is None:
        facts |= _unsaid_advice(worst, back=goes_back and workload.served is not None)
    elif goes_back and workload.served is not None:
        facts["lasting"] = why.advice.get("remedy", "")
    else:
        facts |= why.advice | likely_advice(case, worst.pod, why.known) | _held(case, workload, worst, why) | alone

    said = why.cited.value if why is not None else ""
    over = _misplaced(case, workload, worst, said, changed if since_rollout else ())
    words += over.words
    facts |= over.advice(now=not goes_back or workload.served is None)
    if _cannot_start(worst.code, worst.reason, worst.message) or (error and error.cause is Cause.BAD_COMMAND):
        evident = error is not None or worst.reason in _START_REASONS or bool(_CANNOT_START.search(worst.message))
        blamed = since_rollout and {"command", "args", "image"} & set(changed)
        return of_workload(
            Cause.BAD_COMMAND,
            workload,
            sick,
            name,
            confidence=(85 if evident else 72) + (7 if blamed else 0),
            summary=f"the command of container {name} cannot be run ({how}){words}{rolled}",
            evidence=evidence,
            facts=facts,
        )
    if goes_back:
        before = 12 if workload.served else {"true": 12, "unknown": -4, "false": -20}[workload.previous_healthy]
        return of_workload(
            Cause.CRASH_AFTER_ROLLOUT,
            workload,
            sick,
            name,
            confidence=72 + before + (4 if changed else -12),
            summary=f"container {name} of the newest revision exits ({how}){words}{rolled}; {_before(workload)}",
            evidence=[*evidence[:3], *_rollout_evidence(workload, name), *evidence[3:]],
            facts=facts,
        )
    if any(case.logs(worst.pod, name)):
        folder = emptied(workload, worst.pod, worst.container, why.cited.value) if why is not None else ""
        facts["damagedFiles"] = folder or "none"
    cause = _cause(case, worst, why)
    looping = worst.container.waiting == "CrashLoopBackOff" or worst.container.restarts >= 2
    settled = why is not None and why.settled and not _asked_in_vain(case, workload, worst.pod)
    tail = "; no rollout explains it" if error is None and not _unseen(case, workload) else ""
    facts |= {
        "key": why.named if why is not None else "",
        "resource": error.resource if error is not None else "",
    }
    dns = cluster_dns(case)
    if cause is Cause.DATABASE_LOCK_CONTENTION:
        facts["dependency"] = _database(case, workload)
    finding = of_workload(
        cause,
        workload,
        sick,
        name,
        confidence=(66 if looping else 46) + (_UNDERSTOOD if settled else 0),
        summary=f"container {name} keeps exiting ({how}, {worst.container.restarts} restarts){words}{tail}",
        evidence=evidence,
        facts={fact: value for fact, value in facts.items() if fact in KNOWN[cause]},
        depends_on=[dns.ref] if why is not None and _UNRESOLVED.match(why.cited.value) and dns is not None else [],
    )
    return replace(finding, settled=settled)


def _held(case: Case, workload: Workload, crash: _Crash, why: ExitReason) -> dict[str, str]:
    """What comes before all other advice, where who holds a lock may be at work."""
    caution = still_held(case, workload, crash.pod, why.cited.value)
    return {"remedy": _one_after_another(caution, why.advice.get("remedy", ""))} if caution else {}


def _one_after_another(first: str, then: str) -> str:
    """The first alone where both are too long."""
    both = f"{first}. {then}".strip()
    return both if len(both) <= LONGEST else f"{first}."


def _unsaid_advice(crash: _Crash, *, back: bool) -> dict[str, str]:
    """For one that gave no reason. ``back``: going back comes first, as against what a program says itself."""
    advice = told.advice if (told := _told(crash)) is not None else {}
    if back and crash.signal:
        return {"lasting": advice.get("remedy", "")}
    return {"remedy": _ends_well(crash.container) if crash.code == 0 else "", **advice}


_LIMITED = re.compile(
    r"(?:^|\s)(?:-n|--?(?:num|max)[-_](?:runs?|jobs?|time|requests)|--once|--stop-when-empty)(?:[= ]\d+)?(?=\s|$)"
)
"""How workers and schedulers are told to end after so much work: Airflow, Laravel, Symfony."""


def _ends_well(container: pods.Container) -> str:
    """An argument may say itself after how much work it is to end."""
    written = " ".join((*fields.words(container.spec, "command"), *fields.words(container.spec, "args")))
    found = _LIMITED.search(written)
    if found is None:
        return _ENDS_WELL
    return Remedy(
        explanation="It ends as it is told to, after so much work:",
        action=f"take {found[0].strip()} out of its arguments.",
    )


def _only_node(workload: Workload, sick: list[Object]) -> str:
    """The node of all that exit, where others of the workload are ready, and none of them on that node."""
    nodes, others = ({fields.text(pod, "spec", "nodeName") for pod in pods} for pods in (sick, workload.ready))
    return next(iter(nodes)) if len(nodes) == 1 and others and not nodes & others else ""


def _without_complaint(crash: _Crash, first: Citation) -> str:
    if crash.code == 0:
        return ": its command ends by itself"
    last = f", and said last: {gist(first.value, _HEADLINE)}" if first.kind is CitationKind.LOG else ""
    if (told := _told(crash)) is not None:
        words = f": {gist(told.said.string, _HEADLINE, about=told.said.re)}{told.meaning}"
        return words + last if crash.signal else words
    if (refused := _CANNOT_START.search(crash.message)) is not None:
        return f": {gist(crash.message, _HEADLINE, about=refused.re)}"
    return last


def _told(crash: _Crash) -> known_errors.Told | None:
    """What the kubelet's words mean, or a signal; of who cannot be started they are the runtime's, about a command."""
    words = f"ended by {crash.signal}" if crash.signal else crash.message
    if not crash.signal and not _cannot_start(crash.code, crash.reason, words):
        return known_errors.told_by_product(words)
    return known_errors.first_of(known_errors.possible_in(words.lower()), words)


def _cause(case: Case, crash: _Crash, why: ExitReason | None) -> Cause:
    """What its last words mean, unless the container has what it misses, or a store or a full claim tells of itself."""
    error = why.error if why is not None else None
    if why is None or error is None or error.cause is None or (error.everyday and error.cause in CAUSES.values()):
        return Cause.CRASH_LOOP
    if error.cause is Cause.CONFIG_MISSING and has_variable(case, crash.pod, crash.container, why.named):
        return Cause.CRASH_LOOP
    return Cause.CRASH_LOOP if error.cause is Cause.RESOURCE_LIMIT_REACHED and claims_of(crash.pod) else error.cause


def _database(case: Case, workload: Workload) -> str:
    """What a workload migrates when it starts, by the name of its Service where that is known."""
    used = (service for kind in RELATIONAL for service, _ in used_by(case, workload, kind) if service is not None)
    return fields.name(next(used, None)) or "its database"


def _before(workload: Workload) -> str:
    if workload.served is not None and workload.served.number:
        return f"revision {workload.served.number} has served"
    known = {"true": "served", "false": "did not run well either"}
    return f"the revision before {known.get(workload.previous_healthy, 'is not known to have served')}"


def _evidence(case: Case, crash: _Crash, why: ExitReason | None) -> list[Citation]:
    """What it said first: an exit code alone tells nobody what to do."""
    said = [why.cited] if why is not None else []
    if why is None and crash.code:
        said = [last for last in last_words(case, crash.pod, crash.container.name)[:1] if _parting(last.value)]
    said += [cited for cited in quote(case, crash.pod, crash.container.name, most=3) if cited not in said]
    said = said[:3] or last_words(case, crash.pod, crash.container.name)[:1]
    known = {"reason": crash.reason, "exitCode": crash.code is not None, "message": crash.message}
    paths = [f"{crash.path}.{part}" for part, is_known in known.items() if is_known]
    paths.append(f"{crash.container.path}.restartCount")
    return [*said[:2], *(citing.of_object(crash.pod, path) for path in paths), *said[2:]]


def _parting(line: str) -> bool:
    """Whether it has no level: so programs print why they give up, after all that they log."""
    return level_in(line) is Level.UNKNOWN and not empty(line)


def _rollout_evidence(workload: Workload, container: str) -> list[Citation]:
    """What changed, when, and that the revision before ran."""
    newest, before = (revision.source for revision in workload.revisions[:2])
    places = [*workload.differences(container)[:4], (newest, "metadata.creationTimestamp")]
    if fields.integer(before, "status", "readyReplicas") is not None:
        places.append((before, "status.readyReplicas"))
    return [citing.of_object(source, path) for source, path in places]


def _unseen(case: Case, workload: Workload) -> bool:
    """Whether somebody pasted nothing that tells of its rollouts."""
    return case.evidence.pasted and workload.rollout_age is None
