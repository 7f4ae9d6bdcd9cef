"""Context for a failing probe: known ports, the container's other probes, and timing."""

import re
from collections.abc import Iterator
from dataclasses import dataclass
from datetime import timedelta
from typing import Any

from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.confidence import Basis, estimate
from incident_agents._diagnosis.workload import Workload
from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields, pods
from incident_commander._facts.kube.ownership import selects
from incident_commander._facts.logs.lexicon import get_phrases
from incident_commander._facts.snapshot.evidence import Log

_LISTENS = re.compile(
    r"(?:listen|serving|bound|started|running|accepting|ready)[^\n]{0,80}?"
    r"(?:\bport(?:\(s\))?[ =:]{1,3}|(?:[\s=(\"'*]|0\.0\.0\.0|\[::1?\]|\blocalhost|127\.0\.0\.1):)(?P<port>\d{2,5})\b",
    re.IGNORECASE,
)
"""A local listen address in a log line. Remote addresses ("started consumer of broker:9092") do not match."""
_SIGNAL_EXIT_CODES = (137, 143)
_MIN_CLEAN_EXIT_RESTARTS = 3
"""After this many restarts, a server that exits with code 0 is assumed to be handling SIGTERM."""
_STARTUP_SECONDS = (6, 15, 30)
"""Startup times that most, many and few applications exceed."""


@dataclass(frozen=True, slots=True)
class FailingProbe:
    """A currently failing probe. ``kills`` holds the events for the container kills that it caused.

    If no kubelet event is available, ``event`` is None and ``message`` is empty.
    """

    workload: Workload
    pod: Object
    container: pods.Container
    probe: str
    spec: dict[str, Any]
    message: str
    event: Object | None
    kills: list[Object]

    @property
    def timeout_only(self) -> bool:
        """Whether the container is ready, which suggests that only the probe's timeout is too short."""
        return self.container.ready and self.probe != "readiness"

    @property
    def has_spec(self) -> bool:
        """Whether the probe's timing is known. A pod table and Events do not show it."""
        return "image" in self.container.spec or "periodSeconds" in self.spec

    @property
    def timeout(self) -> int:
        """The probe's timeout in seconds."""
        return fields.integer(self.spec, "timeoutSeconds") or 1


def get_handler(spec: dict[str, Any]) -> dict[str, Any]:
    """Return the probe's httpGet, tcpSocket or grpc handler. Empty for an exec probe."""
    return next((spec[h] for h in ("httpGet", "tcpSocket", "grpc") if isinstance(spec.get(h), dict)), {})


def known_ports(case: Case, failing: FailingProbe) -> set[int]:
    """Return the container's ports according to its spec, environment, passing readiness probe and Services."""
    spec = failing.container.spec
    ports = {n for p in fields.items(spec, "ports") if (n := fields.integer(p, "containerPort"))}
    for variable in fields.items(spec, "env"):
        if fields.text(variable, "name").upper().endswith("PORT"):
            ports.add(resolve_port(spec, fields.text(variable, "value")) or 0)
    if failing.container.ready and failing.probe != "readiness":
        ports.add(resolve_port(spec, get_handler(fields.mapping(spec, "readinessProbe")).get("port")) or 0)
    labels = fields.strings(failing.pod, "metadata", "labels")
    for service in case.services(fields.namespace(failing.pod)):
        if selects(fields.strings(service, "spec", "selector"), labels):
            for service_port in fields.items(service, "spec", "ports"):
                ports.add(resolve_port(spec, service_port.get("targetPort") or service_port.get("port")) or 0)
    return ports - {0}


def describe_protocol_mismatch(case: Case, failing: FailingProbe, port: int | None) -> str:
    """Describe a protocol mismatch on the probed port, or return an empty string.

    A mismatch is indicated by the port's name, or by a probe of another type that passes on the same port. If a
    liveness failure is only inferred, the other probe is assumed to pass.
    """
    probe_type = get_probe_type(failing.spec)
    other_probes = (fields.mapping(failing.container.spec, f"{p}Probe") for p in _PROBES if p != failing.probe)
    confirmed = any(
        get_probe_type(spec) == probe_type and get_handler(spec).get("port") == port for spec in other_probes
    )
    for declared in fields.items(failing.container.spec, "ports") if not confirmed else ():
        name = fields.text(declared, "name").lower()
        mismatch = (probe_type == "grpc" and name.startswith(_HTTP_PORT_PREFIXES)) or (
            probe_type == "httpGet" and "grpc" in name
        )
        if mismatch and port is not None and fields.integer(declared, "containerPort") == port:
            return f"uses {probe_type} on port {port}, which is declared as {name}"
    for other in _PROBES:
        spec = fields.mapping(failing.container.spec, f"{other}Probe")
        # gRPC reports a closed port and a wrong protocol alike, so a passing tcpSocket probe distinguishes them.
        inconclusive = ("exec", "") if probe_type == "grpc" else ("exec", "tcpSocket", "")
        if not spec or other == failing.probe or get_probe_type(spec) in (probe_type, *inconclusive):
            continue
        inferred = failing.event is None and failing.probe == "liveness"
        outlived = not failing.container.restarts and _has_outlived_probe(case, failing.container, spec)
        passes = inferred or (failing.container.ready if other == "readiness" else outlived)
        if passes and resolve_port(failing.container.spec, get_handler(spec).get("port")) == port:
            return f"uses {probe_type} on port {port}, where the {other} probe succeeds with {get_probe_type(spec)}"
    return ""


def _has_outlived_probe(case: Case, container: pods.Container, spec: dict[str, Any]) -> bool:
    """Return True if the container has run longer than it could have with this probe failing."""
    started = fields.moment(container.status, "state", "running", "startedAt")
    return started is None or case.now - started > timedelta(seconds=_failure_window_seconds(spec) + _SLACK_SECONDS)


def _failure_window_seconds(spec: dict[str, Any]) -> int:
    """Return the seconds from container start until a failing probe reaches its failureThreshold."""
    failure_seconds = (fields.integer(spec, "periodSeconds") or 10) * (fields.integer(spec, "failureThreshold") or 3)
    return (fields.integer(spec, "initialDelaySeconds") or 0) + failure_seconds


_PROBES = ("readiness", "liveness", "startup")
_HTTP_PORT_PREFIXES = ("http", "web")


def infer_failing_probes(workload: Workload, pod: Object) -> Iterator[FailingProbe]:
    """Yield probe failures inferred from container status. Events expire after an hour and may not be collected.

    A running but unready container has a failing readiness probe. A container that is repeatedly terminated by a signal
    may be failing its liveness or startup probe.
    """
    for container in pods.containers(pod):
        for probe in ("startup", "readiness", "liveness"):
            spec = fields.mapping(container.spec, f"{probe}Probe")
            if spec and _status_suggests_failure(container, probe):
                yield FailingProbe(workload, pod, container, probe, spec, "", None, [])
                break


def _status_suggests_failure(container: pods.Container, probe: str) -> bool:
    if probe == "readiness":
        return container.running and not container.ready and not container.restarts
    terminated = fields.mapping(container.status, "lastState", "terminated")
    killed = fields.integer(terminated, "exitCode") in _SIGNAL_EXIT_CODES and terminated.get("reason") != "OOMKilled"
    graceful = fields.integer(terminated, "exitCode") == 0 and container.restarts >= _MIN_CLEAN_EXIT_RESTARTS
    return container.restarts > 0 and (killed or graceful)


def may_have_been_killed(failing: FailingProbe) -> bool:
    """Return True unless the last exit has another reason. A list of Warning Events omits the ``Killing`` Event."""
    _, terminated = failing.container.termination() or ("", {})
    return terminated.get("reason") != "OOMKilled" and terminated.get("exitCode") in (None, *_SIGNAL_EXIT_CODES)


def get_probe_type(spec: dict[str, Any]) -> str:
    """Return the probe type: ``httpGet``, ``tcpSocket``, ``grpc`` or ``exec``."""
    return next((h for h in ("httpGet", "tcpSocket", "grpc", "exec") if h in spec), "")


def resolve_port(container: dict[str, Any], port: Any) -> int | None:
    """Resolve a numeric or named container port to its number, or return None."""
    if isinstance(port, str) and port.isascii() and port.isdigit() and len(port) < 6:
        return int(port)
    if isinstance(port, int) and not isinstance(port, bool):
        return port
    named = (p for p in fields.items(container, "ports") if port and p.get("name") == port)
    return next((fields.integer(p, "containerPort") for p in named), None)


def listening_ports(case: Case, pod: Object, container: str) -> set[int]:
    """Return the ports that the container listens on according to its log."""
    return {port for port, _, _ in iter_listening_ports(case, pod, container)}


def iter_listening_ports(case: Case, pod: Object, container: str) -> Iterator[tuple[int, Log, str]]:
    """Yield each listening port in the container's logs, with the log and line."""
    for log in case.logs(pod, container):
        for line in log.lines:
            yield from ((int(match["port"]), log, line) for match in _LISTENS.finditer(line[:500]))


def passed_before_kill(failing: FailingProbe) -> bool:
    """Return True if the killed container had passed the probe for a while.

    This is assumed if it passed a startup probe, or ran longer than a continuously failing probe would allow.
    """
    if fields.mapping(failing.container.spec, "startupProbe") and failing.probe != "startup":
        return True
    terminated = fields.mapping(failing.container.status, "lastState", "terminated")
    since, until = fields.moment(terminated, "startedAt"), fields.moment(terminated, "finishedAt")
    grace = fields.integer(failing.pod, "spec", "terminationGracePeriodSeconds") or 30
    max_seconds = _failure_window_seconds(failing.spec) + failing.timeout + grace + _SLACK_SECONDS
    return since is not None and until is not None and until - since > timedelta(seconds=max_seconds)


def was_available(workload: Workload) -> bool:
    """Return True if the Deployment was available before a restart that did not otherwise change its template."""
    available = fields.condition(workload.object, "Available")
    until = fields.moment(available, "lastTransitionTime") if available.get("status") == "False" else None
    creation_times = [at for revision in workload.revisions if (at := fields.created(revision.source)) is not None]
    return (
        until is not None
        and len(creation_times) > 1
        and not workload.earlier
        and until - min(creation_times) > _MIN_READY_TIME
    )


_MIN_READY_TIME = timedelta(minutes=1)


def premature_kill_confidence(failing: FailingProbe) -> int:
    """Return the confidence that the probe allows too little startup time, or 0 if it allows enough or passed
    before.
    """
    if not failing.has_spec:
        return 0
    most, many, few = (_failure_window_seconds(failing.spec) <= seconds for seconds in _STARTUP_SECONDS)
    return estimate(Basis.OBSERVED, most, alternatives=not many) if few and not passed_before_kill(failing) else 0


_SLACK_SECONDS = 3


def targets_tls_port(case: Case, failing: FailingProbe) -> bool:
    """Return True if the log or another probe shows that this plain HTTP probe targets a TLS port."""
    probe_handler = get_handler(failing.spec)
    if fields.text(probe_handler, "scheme") == "HTTPS":
        return False
    others = (get_handler(fields.mapping(failing.container.spec, f"{p}Probe")) for p in _PROBES if p != failing.probe)
    if any(fields.text(o, "scheme") == "HTTPS" and o.get("port") == probe_handler.get("port") for o in others):
        return True
    logs = case.logs(failing.pod, failing.container.name)
    return any(case.listen(log).find_matching_groups(_PLAIN_HTTP) for log in logs)


_PLAIN_HTTP = get_phrases("PlainHttp")


def classify_probe_change(before: dict[str, Any], now: dict[str, Any], *, known: bool) -> str:
    """Classify the change between two versions of a probe as a value of the ``problem`` fact.

    ``known`` means that the new port is used elsewhere, so a changed probe type is the more likely mistake.
    """
    old, new, type_changed = get_handler(before), get_handler(now), get_probe_type(before) != get_probe_type(now)
    if old.get("port") != new.get("port") and not (type_changed and known):
        return "Port"
    if type_changed or old.get("scheme") != new.get("scheme"):
        return "Protocol"
    return "Path" if old != new or before.get("exec") != now.get("exec") else "Timing"
