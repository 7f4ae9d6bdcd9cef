"""A probe fails: does it ask the wrong thing, or does the application not answer?

The kubelet's words tell a wrong path or scheme from silence; declared ports, ports that the log says are listened
on, and what the newest revision changed tell a wrong port from an application that does not listen.
"""

from __future__ import annotations

import re
from collections.abc import Iterator
from dataclasses import dataclass, replace
from datetime import timedelta

from incident_agents.diagnosis.analysers.running import probe_details
from incident_agents.diagnosis.analysers.running.failed_checks import FailedCheck, failed_check
from incident_agents.diagnosis.analysers.running.probe_advice import (
    DECLARED_PORTS,
    HTTP_TO_TLS_PORT,
    HTTPS_TO_PLAIN_PORT,
    LISTENS_ON,
    correction,
    port_text,
)
from incident_agents.diagnosis.analysers.running.probe_details import (
    Failing,
    answered_once,
    difference,
    handler,
    impatience,
    known_ports,
    listened,
    listening,
    number_of,
    other_protocol,
    takes_tls,
    was_available,
    was_ready,
)
from incident_agents.diagnosis.analysers.running.probe_redirects import redirected
from incident_agents.diagnosis.analysers.running.slow_starts import SlowStart, busy, cut_short, slow_start
from incident_agents.diagnosis.case import Case, ended_sooner, grouped, probe_kills
from incident_agents.diagnosis.finding import Finding, Needs, Question, of_workload
from incident_agents.diagnosis.symptoms.known_errors import first_of, possible_in
from incident_agents.diagnosis.symptoms.log_highlights import COMPLAINT, quote
from incident_agents.diagnosis.symptoms.platform_failures import CONTAINER_ENDED
from incident_agents.diagnosis.topology import stores
from incident_agents.diagnosis.topology.external_hosts import is_outside
from incident_agents.diagnosis.topology.names import written
from incident_agents.diagnosis.workload import Workload
from incident_commander.api.causes import Cause
from incident_commander.api.statement import Citation
from incident_commander.evidence import citing, fields, pods
from incident_commander.evidence.logs.gist import gist
from incident_commander.evidence.logs.lexicon import phrases
from incident_commander.ports import Object

QUESTION = Question(
    topic="probes",
    causes={Cause.APP_NOT_ANSWERING, Cause.DEPENDENCY_DOWN, Cause.PROBE_MISCONFIGURED, Cause.WORK_IN_PROGRESS},
    needs=Needs(events=True),
)

_FAILED = re.compile(r"^(?P<probe>Liveness|Readiness|Startup) probe (failed|errored)[^:]*: ?(?P<why>.*)", re.DOTALL)
_STATUS = re.compile(r"statuscode: (?P<code>\d{3})")
_SCHEME, _NO_TLS = phrases("OtherProtocol", "PlainHttp"), phrases("PlainHttpAnswer")
_REFUSED = phrases("ConnectionRefused", "ConnectionReset", "NetworkUnreachable")
_UNREACHED = re.compile(r"no route to host|network is unreachable|i/o timeout")
"""A port at which nobody listens is refused at once: these say nothing of the application."""
_NO_SUCH_PORT = re.compile(r'parsing "[^"]*": invalid syntax|couldn\'t find port|named port')
_NO_COMMAND = re.compile(
    r"executable file not found|\b(?:exec|stat)\b[^\n]{0,300}(?:no such file or directory|permission denied)"
    r"|not found$",
    re.IGNORECASE,
)
"""The runtime's words, or a shell's. A command that misses another file, as ``cat /tmp/ready`` does, was there."""
_NO_CONNECTION = re.compile(r"failed to connect service|dial tcp [^\n]{1,80}(?:i/o timeout|deadline)", re.IGNORECASE)
"""The gRPC probes say so of a closed port as well as of a peer that is no gRPC server."""
_SLOW = re.compile(r"deadline exceeded|timeout|timed out|did not complete", re.IGNORECASE)
_LONGEST = 600
"""Seconds that any application is given to start."""
_SETTLING = timedelta(seconds=45)
"""A container that started less than this ago, and never restarted, is only starting, however fast others were."""
_MARGIN = 1.5
"""Times as long as its fastest sibling took."""
_READY_AGAIN = timedelta(minutes=30)
"""Who turned ready that long after his start had been ready before."""
_UNSAID = 8
"""How much less sure it is without the kubelet's words."""


@dataclass(frozen=True, slots=True)
class _Verdict:
    """``problem``: what is wrong with the probe; empty where the application does not answer it."""

    confidence: int
    words: str
    problem: str = ""
    remedy: str = ""
    start: SlowStart | None = None
    """Amid which the probe ended the container."""
    at_work: bool = False
    """It will answer when its work is done."""
    cited: tuple[Citation, ...] = ()
    avoid: str = ""
    check: FailedCheck | None = None
    quote: str = ""
    """What the health endpoint reports."""


def analyse(case: Case) -> Iterator[Finding]:
    """One finding for each workload, container and probe that fails."""
    seen = (f for w, pod in case.sick for f in list(_failing(case, w, pod)) or _unsaid(case, w, pod))
    for group in grouped(seen, lambda f: (f.workload.ref, f.container.name, f.probe)).values():
        verdict = _unfinished(case, group[0], _unless_passed(group[0], _judge(case, group[0])))
        # That a container was ended for its liveness probe is only a guess when nobody says so: it wants a reason.
        if group[0].event is not None or group[0].probe == "readiness" or verdict.problem:
            yield from _with_missed(case, group[0].workload, _finding(case, group, verdict), verdict.check)


def _with_missed(case: Case, workload: Workload, found: Finding, check: FailedCheck | None) -> Iterator[Finding]:
    """Whatever is wrong with whom a check does not reach explains it; nobody here tells of a host outside."""
    if check is None or check.missed is None:
        yield found
        return
    host, service = check.missed.host, case.service_at(check.missed, workload.namespace)
    behind = stores.behind_service(case, service)
    yield replace(found, depends_on=frozenset({behind.ref} if behind is not None and behind is not workload else ()))
    if service is None and found.cause is Cause.APP_NOT_ANSWERING and is_outside(case, host):
        summary = f"{host}, outside of the cluster, cannot be reached by {workload.ref}, whose check {check.name} fails"
        facts = {"dependency": host, "dependent": workload.short, "reason": "NotReached"}
        yield Finding(Cause.DEPENDENCY_DOWN, None, found.confidence, summary, found.evidence, facts, found.about)


def _failing(case: Case, workload: Workload, pod: Object) -> Iterator[Failing]:
    done: set[tuple[str, str]] = set()
    for event in case.events(pod, "Unhealthy", "ProbeWarning"):
        match = _FAILED.match(fields.text(event, "message"))
        if match is None or CONTAINER_ENDED.search(match["why"]) is not None:
            continue
        probe = match["probe"].lower()
        named = re.search(r"\{(.+)\}", fields.text(event, "involvedObject", "fieldPath"))
        for container in pods.containers(pod):
            spec = fields.mapping(container.spec, f"{probe}Probe")
            if not spec or (named is not None and named[1] != container.name) or (container.name, probe) in done:
                continue
            kills = probe_kills(case, pod, container.name) if probe != "readiness" else []
            if _still(case, workload, pod, container, probe, kills):
                done.add((container.name, probe))
                yield Failing(workload, pod, container, probe, spec, match["why"].strip(), event, kills)


def _unsaid(case: Case, workload: Workload, pod: Object) -> Iterator[Failing]:
    for failing in probe_details.unsaid(workload, pod):
        still = failing.probe != "readiness" or _still(case, workload, pod, failing.container, failing.probe, [])
        if still and not _given_time(case, failing):
            yield failing


def _given_time(case: Case, failing: Failing) -> bool:
    """Whether a container has not yet run for as long as its probe itself allows it to start."""
    started = fields.moment(failing.container.status, "state", "running", "startedAt")
    delay = fields.integer(failing.spec, "initialDelaySeconds") or 0
    patience = delay + (fields.integer(failing.spec, "periodSeconds") or 10) * 3
    return started is not None and case.now - started < timedelta(seconds=min(patience, _LONGEST))


def _still(
    case: Case, workload: Workload, pod: Object, container: pods.Container, probe: str, kills: list[Object]
) -> bool:
    """Whether the failing matters: the container is not ready past its start, or was ended for it."""
    if kills:
        return True
    if probe != "readiness":
        return container.restarts > 0 and not container.ready and not ended_sooner(pod, container.name)
    started = fields.moment(container.status, "state", "running", "startedAt")
    starting = started is not None and container.restarts == 0 and case.now - started < _start(workload, container.name)
    return container.running and not container.ready and not starting


def _start(workload: Workload, name: str) -> timedelta:
    """How long a container may take to become ready, by what it took in the pods that are."""
    took = []
    for sibling in workload.ready:
        same = pods.container(sibling, name)
        started = fields.moment(same.status, "state", "running", "startedAt") if same is not None else None
        ready = fields.moment(fields.condition(sibling, "Ready"), "lastTransitionTime")
        if started is not None and ready is not None and started <= ready < started + _READY_AGAIN:
            took.append(ready - started)
    return max(_SETTLING, min(_MARGIN * min(took, default=timedelta(0)), timedelta(seconds=_LONGEST)))


def _finding(case: Case, group: list[Failing], verdict: _Verdict) -> Finding:
    failing = group[0]
    workload, pod, container = failing.workload, failing.pod, failing.container
    verdict = _with_change(case, failing, verdict, [f.pod for f in group])
    correct = correction(failing, verdict.problem, verdict.words) if verdict.check is None else ""
    path = f"{failing.container.spec_path}.{failing.probe}Probe"
    evidence = [citing.of_event(e) for e in (failing.event, *failing.kills[:1]) if e is not None]
    evidence += [citing.of_object(pod, path), citing.of_object(pod, f"{container.path}.ready")]
    if failing.event is None and container.restarts:
        evidence.append(citing.of_object(pod, f"{container.path}.lastState.terminated.exitCode"))
    evidence += verdict.start.cited if verdict.start is not None else verdict.cited
    evidence += quote(case, pod, container.name, at_least=COMPLAINT)
    finding = of_workload(
        _cause(verdict),
        workload,
        [f.pod for f in group],
        container.name,
        confidence=verdict.confidence,
        summary=f"the {failing.probe} probe of container {container.name} {verdict.words}",
        evidence=evidence,
        facts={
            "probe": failing.probe,
            "port": port_text(failing.spec),
            "problem": verdict.problem,
            "remedy": verdict.remedy or ("" if workload.recent_rollout else correct),
            "lasting": correct if workload.recent_rollout else "",
            "avoid": verdict.start.avoid if verdict.start is not None else verdict.avoid,
        },
    )
    finding = replace(finding, quote=verdict.quote)
    migrates = verdict.start is not None and verdict.start.migrates
    if not migrates and (finding.cause is not Cause.APP_NOT_ANSWERING or _never_answered(group)):
        return finding
    return replace(finding, facts={fact: value for fact, value in finding.facts.items() if fact != "servedRevision"})


def _never_answered(group: list[Failing]) -> bool:
    """Whether no pod of the newest revision is, or was, ready: then a restart would bring the same again."""
    workload = group[0].workload
    newest = workload.only_newest([failing.pod for failing in group])
    return newest and not any(map(was_ready, group)) and not any(workload.only_newest([p]) for p in workload.ready)


def _cause(verdict: _Verdict) -> Cause:
    if verdict.at_work:
        return Cause.WORK_IN_PROGRESS  # whoever does not answer is restarted
    return Cause.PROBE_MISCONFIGURED if verdict.problem else Cause.APP_NOT_ANSWERING


_LET_IT = (
    "Let it finish, without a restart: it would begin anew. If its rollout gives up meanwhile, raise "
    "progressDeadlineSeconds; if its liveness probe ends it, add a startupProbe."
)


_LONGER = (
    "Give it longer to start, by a startupProbe: it is ended before it listens, and says of nothing that failed. If it "
    "does not listen then either, see in its log what it waits for."
)


_EITHER = (
    "Read its last log: if it was still starting when it was ended, give it longer by a startupProbe (failureThreshold "
    "30 and periodSeconds 10 are five minutes); else mend what it waits for."
)


def _unfinished(case: Case, failing: Failing, verdict: _Verdict) -> _Verdict:
    """Whether the probe asks the right thing, and too early; or finds out that it is not ready yet, as it should."""
    patient = failing.probe == "readiness" and not probe_kills(case, failing.pod, failing.container.name)
    if patient and not verdict.problem and (work := busy(case, failing)):
        words = f"{verdict.words}, for it is still at work: {work}"
        return replace(verdict, words=words, remedy=verdict.remedy or _LET_IT, at_work=True)
    ends = bool(failing.kills) or failing.event is None
    start = slow_start(case, failing) if ends and verdict.problem in ("", "Timing") else None
    if start is None and ends and failing.event is not None and not verdict.problem and cut_short(case, failing):
        return replace(verdict, remedy=verdict.remedy or _LONGER)
    unread = not any(log.lines for log in case.logs(failing.pod, failing.container.name))
    if start is None and failing.kills and not verdict.problem and unread and not answered_once(failing):
        return replace(verdict, remedy=verdict.remedy or _EITHER)
    if start is None:
        return verdict
    sure = max(start.confidence, verdict.confidence) - (_UNSAID if failing.event is None else 0)
    return _Verdict(sure, start.words, "Timing", start.remedy, start)


def _unless_passed(failing: Failing, verdict: _Verdict) -> _Verdict:
    """A readiness probe that this container has passed asks the right thing; its path also if an earlier pod has."""
    passed = was_ready(failing) or (verdict.problem == "Path" and was_available(failing.workload))
    if failing.probe != "readiness" or not verdict.problem or not passed:
        return verdict
    status = _STATUS.search(failing.why)
    fails = f"is answered with {status['code']}" if status is not None else "fails"
    return _Verdict(min(verdict.confidence, 72), f"{fails}, though that container had passed it before")


def _judge(case: Case, failing: Failing) -> _Verdict:
    why = failing.why
    if failing.event is None:
        found = _refused(case, failing)
        less = _UNSAID if found.problem else 2 * _UNSAID
        return replace(found, confidence=found.confidence - less)
    if words := redirected(case, failing):
        return _Verdict(90, words, "Path")
    status = _STATUS.search(why)
    if status is not None:
        return _answered(case, failing, int(status["code"]))
    if _NO_TLS.search(why):
        return _Verdict(88, HTTPS_TO_PLAIN_PORT, "Protocol")
    if _SCHEME.search(why):
        return _Verdict(86, "speaks another protocol than the application", "Protocol")
    if _NO_SUCH_PORT.search(why):
        return _Verdict(90, "names a port that the container does not have", "Port")
    if "exec" in failing.spec:
        return _of_command(failing)
    if _REFUSED.search(why) or _NO_CONNECTION.search(why):
        return _refused(case, failing)
    if _SLOW.search(why):
        return _slow(failing)
    if "httpGet" in failing.spec and stores.kind_of(failing.workload) in _NO_HTTP:
        return _Verdict(84, f"speaks HTTP to {stores.kind_of(failing.workload)}, which does not", "Protocol")
    return _Verdict(56, "fails")


def _answered(case: Case, failing: Failing, code: int) -> _Verdict:
    if code in (401, 403, 404, 405, 406) or 300 <= code < 400:
        sure = 80 if code == 404 else 74
        return _Verdict(sure, f"asks for a path that answers {code}", "Path", _NO_LOGIN if code in (401, 403) else "")
    if code == 400 and takes_tls(case, failing):
        return _Verdict(88, HTTP_TO_TLS_PORT, "Protocol")
    if code == 400 and (host := _host(failing)):
        words = f"is answered with 400, as when an application does not take requests for the host {host}"
        return _Verdict(
            80,
            words,
            "",
            f"Let it take requests for {host} too (trusted domains, allowed hosts), or have "
            "the probe send a host that it takes: httpGet.httpHeaders, name Host.",
        )
    prefix, report = f"is answered with {code}: the application says", "it is not well"
    if (check := failed_check(case, failing)) is None:
        return _Verdict(72, f"{prefix} {report}", quote=report)
    missed = written(check.missed.host, check.missed.port) if check.missed is not None else ""
    report = f"{report}, as its check {check.name} fails{f', which does not reach {missed}' if missed else ''}"
    found = _Verdict(72, f"{prefix} {report}", cited=(check.cited,), check=check, quote=report)
    if failing.probe != "liveness" or not check.of_others:
        return found
    remedy = _ONLY_ITSELF.format(missed[:60] or f"what its check {check.name} does not reach")
    return replace(found, problem="Path", remedy=remedy, avoid="a restart: the check fails in new pods too")


_ONLY_ITSELF = (
    "Mend {}. And have the liveness probe ask a path that tells of the process alone "
    "(Spring Boot: /actuator/health/liveness): now all its pods are ended whenever that one is away."
)


_NO_LOGIN = (
    "Have the probe ask a path that needs no login, or only whether the port is open (tcpSocket); else send a login: "
    "httpGet.httpHeaders, name Authorization."
)


def _host(failing: Failing) -> str:
    """The host that the probe names by itself."""
    headers = fields.items(failing.spec, "httpGet", "httpHeaders")
    return next((fields.text(one, "value") for one in headers if fields.text(one, "name").lower() == "host"), "")


def _of_command(failing: Failing) -> _Verdict:
    if _NO_COMMAND.search(failing.why):
        return _Verdict(84, "runs a command that does not exist", "Path")
    if not _SLOW.search(failing.why):
        told = first_of(possible_in(failing.why.lower()), failing.why)
        if told is not None:
            return _Verdict(
                72, f"runs a command that fails: {gist(told.said[0])}{told.meaning}", "", told.advice["remedy"]
            )
        return _Verdict(60, "runs a command that fails")
    words = f"runs a command that takes longer than its timeoutSeconds ({failing.timeout} s)"
    if failing.container.ready and failing.probe != "readiness":
        # The application is well enough to be ready: it is the check that takes long.
        return _Verdict(68, words, "Timing")
    if failing.kills and answered_once(failing):
        return _Verdict(64, f"{words}, and ends it", remedy=_PATIENT)
    return _Verdict(60, words, remedy=_PATIENT if failing.timeout <= _HASTY else "")


_NO_HTTP = frozenset({"redis", "memcached", "mysql", "postgresql"})


def _refused(case: Case, failing: Failing) -> _Verdict:
    """Nothing listens on the port that the probe asks, or nothing that speaks its protocol."""
    port = number_of(failing.container.spec, handler(failing.spec).get("port"))
    known = known_ports(case, failing)
    heard = listened(case, failing.pod, failing.container.name)
    if port is not None and heard and port not in heard:
        other = ", ".join(str(n) for n in sorted(heard)[:3])
        sure = 90 if port not in known else 76
        return _Verdict(sure, f"asks port {port}, {LISTENS_ON} {other}", "Port")
    if port is not None and known and port not in known:
        other = ", ".join(str(n) for n in sorted(known)[:3])
        words = f"asks port {port}, which nothing else knows ({DECLARED_PORTS} {other})"
        return _Verdict(86, words, "Port")
    if port in heard and _by_ipv4_alone(case, failing, port):
        words = f"comes by IPv6, and the application listens on port {port} by IPv4 alone (0.0.0.0)"
        return _Verdict(84, words, remedy="Have it listen on :: instead of 0.0.0.0: its host option or variable.")
    if port in heard and _by_itself_alone(case, failing, port):
        words = f"finds nothing at the pod's address: the application listens on port {port} of 127.0.0.1 alone"
        return _Verdict(84, words, remedy=_ANYWHERE)
    if (words := other_protocol(case, failing, port)) != "":
        return _Verdict(80, words, "Protocol")
    ends = bool(failing.kills) or (failing.event is None and failing.probe != "readiness")
    if ends and (sure := impatience(failing)):
        return _Verdict(sure, "ends the container before it has started to listen", "Timing")
    if (lost := _UNREACHED.search(failing.why)) is not None:
        return _Verdict(68, f"does not get through to port {port or '?'} ({lost[0]})")
    return _Verdict(68, f"finds nothing listening on port {port or '?'}")


_ANYWHERE = "Have it listen on 0.0.0.0 instead of localhost: its host or bind option, or a variable such as HOST."
_LOOPBACK = re.compile(r"127\.0\.0\.1|\blocalhost\b|\[::1\]")


def _by_itself_alone(case: Case, failing: Failing, port: int) -> bool:
    """Whether only its own pod reaches it, and the kubelet asks from outside."""
    lines = [line for at, _, line in listening(case, failing.pod, failing.container.name) if at == port]
    return not fields.text(handler(failing.spec), "host") and all(_LOOPBACK.search(line) for line in lines)


def _by_ipv4_alone(case: Case, failing: Failing, port: int) -> bool:
    """Whether the pod is asked by IPv6, as the kubelet does where that is its first address."""
    lines = [line for at, _, line in listening(case, failing.pod, failing.container.name) if at == port]
    asked = fields.text(handler(failing.spec), "host") or fields.text(failing.pod, "status", "podIP")
    return ":" in asked and all(f"0.0.0.0:{port}" in line for line in lines)


def _slow(failing: Failing) -> _Verdict:
    if failing.kills and (sure := impatience(failing)):
        words = f"ends the container when it takes more than {failing.timeout} s to answer while it starts"
        return _Verdict(sure - 6, words, "Timing")
    words = f"gets no answer within {failing.timeout} s"
    if failing.timeout <= _HASTY and probe_details.answered_once(failing):
        return _Verdict(66, words, remedy=_PATIENT)
    return _Verdict(66, words)


_HASTY = 2
_PATIENT = (
    "If it only takes longer now and then, raise timeoutSeconds of the probe (5; the default is 1). If it hangs, see "
    "in its log what it waits for."
)


def _with_change(case: Case, failing: Failing, verdict: _Verdict, sick: list[Object]) -> _Verdict:
    """A probe that the newest revision changed, failing only there, is the suspect."""
    workload, name = failing.workload, failing.container.name
    changed = workload.changed(name)
    if "probes" not in changed or not (workload.recent_rollout and workload.only_newest(sick)):
        return verdict
    before = fields.mapping(workload.previous_container(name), f"{failing.probe}Probe")
    if before == failing.spec:
        return verdict
    if changed != ["probes"]:
        return replace(verdict, confidence=verdict.confidence + (8 if verdict.problem else -4))
    known = number_of(failing.container.spec, handler(failing.spec).get("port")) in known_ports(case, failing)
    problem = verdict.problem or difference(before, failing.spec, known=known)
    words = f"{verdict.words}; the newest revision changed nothing but the probe"
    return _Verdict(max(90, verdict.confidence + 4), words, problem)
