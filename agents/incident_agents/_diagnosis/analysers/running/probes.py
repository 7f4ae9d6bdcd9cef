"""A probe fails because it is misconfigured or because the application does not respond.

The kubelet's message distinguishes a wrong path or scheme from no response. Declared ports, listening ports in the log
and the newest revision's changes distinguish a wrong port from an application that is not listening.
"""

import re
from collections.abc import Iterator
from dataclasses import replace
from datetime import timedelta

from incident_agents._diagnosis.analysers.running.failed_checks import (
    FailedCheck,
    find_unreachable_host,
)
from incident_agents._diagnosis.analysers.running.probe_advice import (
    port_text,
    suggest_probe_fix,
)
from incident_agents._diagnosis.analysers.running.probe_failures import HTTP_STATUS, ProbeVerdict, classify_failure
from incident_agents._diagnosis.analysers.running.slow_starts import (
    describe_startup_task,
    explain_slow_start,
    was_killed_before_listening,
)
from incident_agents._diagnosis.case import Case, exited_before_probes, group_by, probe_kills
from incident_agents._diagnosis.confidence import Basis, estimate
from incident_agents._diagnosis.finding import Finding, Needs, Question, build_workload_finding
from incident_agents._diagnosis.onset import LONG_HEALTHY_RUN
from incident_agents._diagnosis.symptoms import probe_details
from incident_agents._diagnosis.symptoms.log_highlights import COMPLAINT, quote
from incident_agents._diagnosis.symptoms.platform_failures import CONTAINER_ENDED
from incident_agents._diagnosis.symptoms.probe_details import (
    FailingProbe,
    classify_probe_change,
    get_handler,
    known_ports,
    may_have_been_killed,
    passed_before_kill,
    resolve_port,
    was_available,
)
from incident_agents._diagnosis.topology import stores
from incident_agents._diagnosis.topology.external_hosts import is_external_host
from incident_agents._diagnosis.workload import Workload
from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields, pods
from incident_commander._facts.snapshot import citing
from incident_commander._facts.workloads.config_state import readiness_changed_at
from incident_commander._facts.workloads.pod_history import has_lost_readiness, measure_fastest_start
from incident_commander.api.causes import Cause

QUESTION = Question(
    topic="probes",
    causes={Cause.APP_NOT_ANSWERING, Cause.DEPENDENCY_DOWN, Cause.PROBE_MISCONFIGURED, Cause.WORK_IN_PROGRESS},
    needs=Needs(events=True),
)

_FAILED = re.compile(r"^(?P<probe>Liveness|Readiness|Startup) probe (failed|errored)[^:]*: ?(?P<why>.*)", re.DOTALL)
_MAX_STARTUP_SECONDS = 600
"""Upper bound of the startup grace period."""
_MIN_STARTUP_GRACE = timedelta(seconds=45)
"""A younger container without restarts is treated as starting, however quickly other replicas started."""
_STARTUP_MARGIN_FACTOR = 1.5
"""Allowed startup time as a multiple of the fastest replica's."""


def analyse(case: Case) -> Iterator[Finding]:
    """Yield a finding for each failing probe of each workload's containers."""
    failures = (
        f
        for w, pod in case.unhealthy_pods
        for f in list(_find_failures_in_events(case, w, pod)) or _infer_failures(case, w, pod)
    )
    for group in group_by(failures, lambda f: (f.workload.ref, f.container.name, f.probe)).values():
        verdict = _adjust_for_slow_start(
            case, group[0], _adjust_for_earlier_success(group[0], classify_failure(case, group[0]))
        )
        # Without an event, a probe kill is only inferred, so report it only if a misconfiguration explains it.
        if group[0].event is not None or group[0].probe == "readiness" or verdict.problem:
            yield from _link_unreachable_dependency(
                case, group[0].workload, _build_finding(case, group, verdict), verdict.check
            )


def _link_unreachable_dependency(
    case: Case, workload: Workload, finding: Finding, check: FailedCheck | None
) -> Iterator[Finding]:
    """Yield the finding, linked to the dependency that its health check cannot reach.

    An external host also gets its own finding, because no other analyser reports it.
    """
    if check is None or check.missed is None:
        yield finding
        return
    host, service = check.missed.host, case.service_at(check.missed, workload.namespace)
    backend = stores.find_service_backend(case, service)
    yield replace(
        finding, depends_on=frozenset({backend.ref} if backend is not None and backend is not workload else ())
    )
    if service is None and finding.cause is Cause.APP_NOT_ANSWERING and is_external_host(case, host):
        summary = f"external host {host} is unreachable from {workload.ref}, whose health check {check.name} fails"
        facts = {"dependency": host, "dependent": workload.short_ref, "reason": "NotReached"}
        yield Finding(
            Cause.DEPENDENCY_DOWN, None, finding.confidence, summary, finding.evidence, facts, finding.affected
        )


def _find_failures_in_events(case: Case, workload: Workload, pod: Object) -> Iterator[FailingProbe]:
    """Yield each probe whose failure Events affect the pod, once per container and probe type."""
    reported: set[tuple[str, str]] = set()
    for event in case.events(pod, "Unhealthy", "ProbeWarning"):
        match = _FAILED.match(fields.text(event, "message"))
        if match is None or CONTAINER_ENDED.search(match["why"]) is not None:
            continue
        probe = match["probe"].lower()
        event_container = re.search(r"\{(.+)\}", fields.text(event, "involvedObject", "fieldPath"))
        for container in pods.containers(pod):
            spec = fields.mapping(container.spec, f"{probe}Probe")
            if (
                (not spec and "image" in container.spec)  # a pasted pod list does not show probes
                or (event_container is not None and event_container[1] != container.name)
                or (container.name, probe) in reported
            ):
                continue
            kills = probe_kills(case, pod, container.name) if probe != "readiness" else []
            if _has_impact(case, workload, pod, container, probe, kills):
                reported.add((container.name, probe))
                yield FailingProbe(workload, pod, container, probe, spec, match["why"].strip(), event, kills)


def _infer_failures(case: Case, workload: Workload, pod: Object) -> Iterator[FailingProbe]:
    for failing in probe_details.infer_failing_probes(workload, pod):
        has_impact = failing.probe != "readiness" or _has_impact(
            case, workload, pod, failing.container, failing.probe, []
        )
        if has_impact and not _is_in_startup_window(case, failing):
            yield failing


def _is_in_startup_window(case: Case, failing: FailingProbe) -> bool:
    """Return True if the container is still within the startup time that its probe allows."""
    started = fields.moment(failing.container.status, "state", "running", "startedAt")
    delay = fields.integer(failing.spec, "initialDelaySeconds") or 0
    window = delay + (fields.integer(failing.spec, "periodSeconds") or 10) * 3
    return started is not None and case.now - started < timedelta(seconds=min(window, _MAX_STARTUP_SECONDS))


def _has_impact(
    case: Case, workload: Workload, pod: Object, container: pods.Container, probe: str, kills: list[Object]
) -> bool:
    """Return True if the probe killed the container or keeps it unready beyond normal startup."""
    if kills:
        return True
    if probe != "readiness":
        return container.restarts > 0 and not container.ready and not exited_before_probes(pod, container.name)
    started = fields.moment(container.status, "state", "running", "startedAt")
    starting = started is not None and container.restarts == 0 and case.now - started < _startup_grace(workload)
    return container.running and not container.ready and not starting


def _startup_grace(workload: Workload) -> timedelta:
    """Return the time after which a start is unusually slow. A guard allows longer before the pod is replaced."""
    usual = _STARTUP_MARGIN_FACTOR * measure_fastest_start(workload.ready)
    return max(_MIN_STARTUP_GRACE, min(usual, timedelta(seconds=_MAX_STARTUP_SECONDS)))


def _build_finding(case: Case, group: list[FailingProbe], verdict: ProbeVerdict) -> Finding:
    """Build the finding for one probe that fails in a group of pods."""
    failing = group[0]
    workload, pod, container = failing.workload, failing.pod, failing.container
    verdict = _adjust_for_probe_change(case, failing, verdict, [f.pod for f in group])
    probe_fix = suggest_probe_fix(failing, verdict.problem, verdict.endpoint) if verdict.check is None else ""
    path = f"{failing.container.spec_path}.{failing.probe}Probe"
    evidence = [citing.cite_event(e) for e in (failing.event, *failing.kills[:1]) if e is not None]
    evidence += [citing.cite_object(pod, path), citing.cite_object(pod, f"{container.path}.ready")]
    if failing.event is None and container.restarts:
        evidence.append(citing.cite_object(pod, f"{container.path}.lastState.terminated.exitCode"))
    evidence += verdict.start.citations if verdict.start is not None else verdict.citations
    evidence += quote(case, pod, container.name, at_least=COMPLAINT)
    cause = _select_cause(verdict)
    is_down = cause is Cause.APP_NOT_ANSWERING and not workload.ready
    # An application that reports itself unhealthy may be waiting for something that the old pods already have.
    is_silent = cause is Cause.APP_NOT_ANSWERING and not verdict.quote
    is_stuck = workload.history.is_stuck_starting([(probe.pod, probe.container) for probe in group])
    only_release_fails = is_silent and workload.recent_rollout and bool(workload.ready) and is_stuck
    finding = build_workload_finding(
        cause,
        workload,
        [f.pod for f in group],
        container.name,
        confidence=estimate(verdict.confidence, only_release_fails, timing=only_release_fails),
        summary=f"the {failing.probe} probe of container {container.name} " + verdict.description,
        evidence=evidence,
        facts={
            "probe": failing.probe,
            "port": port_text(failing.spec),
            "problem": verdict.problem,
            "unreachableHost": find_unreachable_host(case, failing) if is_down else "",
            "selfReported": "true" if is_down and verdict.quote else "",
            "remedy": verdict.remedy or ("" if workload.recent_rollout else probe_fix),
            "lasting": probe_fix if workload.recent_rollout else "",
            "avoid": verdict.start.avoid if verdict.start is not None else verdict.avoid,
        },
    )
    finding = replace(finding, quote=verdict.quote)
    migrates = verdict.start is not None and verdict.start.migrates
    if not migrates and (finding.cause is not Cause.APP_NOT_ANSWERING or is_stuck or _hung_soon_after_release(group)):
        return finding
    return replace(finding, facts={fact: value for fact, value in finding.facts.items() if fact != "servedRevision"})


def _hung_soon_after_release(group: list[FailingProbe]) -> bool:
    """Return True if every pod of a new image stopped responding within minutes, so a restart would only repeat it."""
    workload, failing = group[0].workload, [probe.pod for probe in group]
    if (
        not workload.earlier
        or not workload.only_newest(failing)
        or any(workload.only_newest([pod]) for pod in workload.ready)
    ):
        return False
    released_at, failed_at = workload.revisions[0].since, filter(None, map(readiness_changed_at, failing))
    is_early = released_at is not None and any(at - released_at < LONG_HEALTHY_RUN for at in failed_at)
    return is_early and "image" in workload.changed(group[0].container.name)


def _select_cause(verdict: ProbeVerdict) -> Cause:
    if verdict.still_starting:
        return Cause.WORK_IN_PROGRESS  # AppNotAnswering would trigger a restart
    return Cause.PROBE_MISCONFIGURED if verdict.problem else Cause.APP_NOT_ANSWERING


_WAIT_ADVICE = (
    "Let it finish; a restart would lose its progress. If a Deployment times out, raise progressDeadlineSeconds. If "
    "the liveness probe kills it, add a startupProbe."
)


_STARTUP_PROBE_ADVICE = (
    "Allow more startup time with a startupProbe: the container is killed before it listens and logs no errors. If "
    "it still does not listen, check its log for what it is waiting on."
)


_NO_LOG_ADVICE = (
    "Read the previous container's log. If it was killed while starting, add a startupProbe (failureThreshold 30 "
    "and periodSeconds 10 allow five minutes). Otherwise fix what it is waiting on."
)
_AVOID_RESTART = "another restart: the probe has already caused one"
"""Replaces the cause's warning against relaxing the probe, which would contradict a startupProbe."""


def _adjust_for_slow_start(case: Case, failing: FailingProbe, verdict: ProbeVerdict) -> ProbeVerdict:
    """Adjust the verdict if the container is still starting, or was killed before it could finish starting."""
    readiness_only = failing.probe == "readiness" and not probe_kills(case, failing.pod, failing.container.name)
    if readiness_only and not verdict.problem and (work := describe_startup_task(case, failing)):
        description = f"{verdict.description} because the application is still starting: {work}"
        return replace(verdict, description=description, remedy=verdict.remedy or _WAIT_ADVICE, still_starting=True)
    may_kill = bool(failing.kills) or failing.event is None
    is_interrupted = (may_kill or may_have_been_killed(failing)) and verdict.problem in ("", "Timing")
    start = explain_slow_start(case, failing) if is_interrupted else None
    if (
        start is None
        and may_kill
        and failing.event is not None
        and not verdict.problem
        and was_killed_before_listening(case, failing)
    ):
        return replace(verdict, remedy=verdict.remedy or _STARTUP_PROBE_ADVICE, avoid=_AVOID_RESTART)
    no_logs = not any(log.lines for log in case.logs(failing.pod, failing.container.name))
    if start is None and failing.kills and not verdict.problem and no_logs and not passed_before_kill(failing):
        return replace(verdict, remedy=verdict.remedy or _NO_LOG_ADVICE, avoid=_AVOID_RESTART)
    if start is None:
        return verdict
    confidence = estimate(max(start.confidence, verdict.confidence), gaps=not failing.kills)
    return ProbeVerdict(confidence, start.description, "Timing", start.remedy, start)


def _adjust_for_earlier_success(failing: FailingProbe, verdict: ProbeVerdict) -> ProbeVerdict:
    """Rule out a misconfigured readiness probe if this container, or for a path an earlier pod, has passed it."""
    passed = has_lost_readiness(failing.pod, failing.container) or (
        verdict.problem == "Path" and was_available(failing.workload)
    )
    if failing.probe != "readiness" or not verdict.problem or not passed:
        return verdict
    status = HTTP_STATUS.search(failing.message)
    symptom = f"gets HTTP {status['code']}" if status is not None else "fails"
    return ProbeVerdict(
        min(verdict.confidence, estimate(Basis.OBSERVED, gaps=1)), f"{symptom}, although the container passed it before"
    )


def _adjust_for_probe_change(
    case: Case, failing: FailingProbe, verdict: ProbeVerdict, unhealthy: list[Object]
) -> ProbeVerdict:
    """Adjust the verdict if the newest revision changed the probe and only that revision's pods fail it."""
    workload, name = failing.workload, failing.container.name
    changed = workload.changed(name)
    if "probes" not in changed or not (workload.recent_rollout and workload.only_newest(unhealthy)):
        return verdict
    before = fields.mapping(workload.previous_container(name), f"{failing.probe}Probe")
    if before == failing.spec:
        return verdict
    if changed != ["probes"]:
        return replace(
            verdict, confidence=estimate(verdict.confidence, timing=verdict.problem, gaps=not verdict.problem)
        )
    known = resolve_port(failing.container.spec, get_handler(failing.spec).get("port")) in known_ports(case, failing)
    problem = verdict.problem or classify_probe_change(before, failing.spec, known=known)
    description = f"{verdict.description}; the newest revision changed only the probe"
    return ProbeVerdict(
        estimate(Basis.REPORTED, verdict.problem, timing=True), description, problem, endpoint=verdict.endpoint
    )
