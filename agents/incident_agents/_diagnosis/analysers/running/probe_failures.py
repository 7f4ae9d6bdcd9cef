"""Classify one probe failure by the kubelet's message and the ports that the container listens on."""

import re
from dataclasses import dataclass, field, replace

from incident_agents._diagnosis.analysers.running.failed_checks import (
    FailedCheck,
    find_failed_check,
)
from incident_agents._diagnosis.analysers.running.probe_advice import (
    Endpoint,
)
from incident_agents._diagnosis.analysers.running.probe_redirects import find_probe_redirect
from incident_agents._diagnosis.analysers.running.slow_starts import (
    SlowStart,
)
from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.confidence import Basis, estimate
from incident_agents._diagnosis.summary import Summary
from incident_agents._diagnosis.symptoms.known_errors import match_known_error, prefilter_known_errors
from incident_agents._diagnosis.symptoms.probe_details import (
    FailingProbe,
    describe_protocol_mismatch,
    get_handler,
    iter_listening_ports,
    known_ports,
    listening_ports,
    passed_before_kill,
    premature_kill_confidence,
    resolve_port,
    targets_tls_port,
)
from incident_agents._diagnosis.topology import stores
from incident_agents._diagnosis.topology.names import format_address
from incident_commander._facts.kube import fields
from incident_commander._facts.logs.gist import extract_message
from incident_commander._facts.logs.lexicon import get_phrases
from incident_commander.api.statement import Citation

HTTP_STATUS = re.compile(r"statuscode: (?P<code>\d{3})")
_SCHEME, _NO_TLS = get_phrases("OtherProtocol", "PlainHttp"), get_phrases("PlainHttpAnswer")
_REFUSED = get_phrases("ConnectionRefused", "ConnectionReset", "NetworkUnreachable")
_UNREACHABLE = re.compile(r"no route to host|network is unreachable|i/o timeout")
"""Network errors. They imply nothing about the application, because a closed port is refused immediately."""
_NO_SUCH_PORT = re.compile(r'parsing "[^"]*": invalid syntax|couldn\'t find port|named port')
_NO_COMMAND = re.compile(
    r"executable file not found|\b(?:exec|stat)\b[^\n]{0,300}(?:no such file or directory|permission denied)"
    r"|not found$",
    re.IGNORECASE,
)
"""Runtime or shell errors for a missing command, but not for a missing argument file as in ``cat /tmp/ready``."""
_NO_CONNECTION = re.compile(r"failed to connect service|dial tcp [^\n]{1,80}(?:i/o timeout|deadline)", re.IGNORECASE)
"""gRPC probes report these both for a closed port and for a server that does not use gRPC."""
_TIMEOUT = re.compile(r"deadline exceeded|timeout|timed out|did not complete", re.IGNORECASE)


@dataclass(frozen=True, slots=True)
class ProbeVerdict:
    """The classification of a probe failure.

    ``problem`` is the misconfiguration, or empty if the application fails.
    """

    confidence: int
    description: str
    problem: str = ""
    remedy: str = ""
    start: SlowStart | None = None
    """The slow startup that the probe interrupted."""
    still_starting: bool = False
    """Whether the container is expected to become ready when a startup task finishes."""
    citations: tuple[Citation, ...] = ()
    avoid: str = ""
    check: FailedCheck | None = None
    quote: str = ""
    """The status reported by the health endpoint."""
    endpoint: Endpoint = field(default_factory=Endpoint)


def classify_failure(case: Case, failing: FailingProbe) -> ProbeVerdict:
    """Classify a probe failure by the kubelet's message, such as a wrong path, port or protocol."""
    message = failing.message
    if failing.event is None:
        verdict = _classify_connection_failure(case, failing)
        return replace(verdict, confidence=estimate(verdict.confidence, gaps=1 if verdict.problem else 2))
    if redirect := find_probe_redirect(case, failing):
        return ProbeVerdict(
            estimate(Basis.REPORTED), redirect.description, "Path", endpoint=Endpoint(redirect=redirect)
        )
    status = HTTP_STATUS.search(message)
    if status is not None:
        return _classify_http_status(case, failing, int(status["code"]))
    if _NO_TLS.search(message):
        description = "sends HTTPS to a port that serves plain HTTP"
        return ProbeVerdict(estimate(Basis.REPORTED), description, "Protocol", endpoint=Endpoint(scheme="HTTP"))
    if _SCHEME.search(message):
        return ProbeVerdict(
            estimate(Basis.OBSERVED, "pod spec"), "uses a different protocol from the application", "Protocol"
        )
    if _NO_SUCH_PORT.search(message):
        return ProbeVerdict(estimate(Basis.REPORTED), "uses a named port that the container does not declare", "Port")
    if "exec" in failing.spec:
        return _classify_exec_failure(failing)
    if _REFUSED.search(message) or _NO_CONNECTION.search(message):
        return _classify_connection_failure(case, failing)
    if _TIMEOUT.search(message):
        return _classify_timeout(failing)
    if "httpGet" in failing.spec and stores.detect_datastore(failing.workload) in _NON_HTTP_DATABASES:
        return ProbeVerdict(
            estimate(Basis.OBSERVED, "pod spec"),
            f"sends HTTP to {stores.detect_datastore(failing.workload)}, which does not serve HTTP",
            "Protocol",
        )
    return ProbeVerdict(estimate(Basis.INTERPRETED, alternatives=1), "fails")


def _classify_http_status(case: Case, failing: FailingProbe, code: int) -> ProbeVerdict:
    """Classify a probe's HTTP status as a probe misconfiguration or an unhealthy application."""
    if code in (401, 403, 404, 405, 406) or 300 <= code < 400:
        confidence = estimate(Basis.OBSERVED, gaps=code != 404)
        return ProbeVerdict(
            confidence,
            f"requests a path that returns {code}",
            "Path",
            _AUTHENTICATION_ADVICE if code in (401, 403) else "",
        )
    if code == 400 and targets_tls_port(case, failing):
        description = "sends plain HTTP to a TLS port and gets HTTP 400"
        return ProbeVerdict(estimate(Basis.REPORTED), description, "Protocol", endpoint=Endpoint(scheme="HTTPS"))
    if code == 400 and (host := _host_header(failing)):
        description = f"gets HTTP 400, probably because the application rejects the host {host}"
        return ProbeVerdict(
            estimate(Basis.OBSERVED),
            description,
            "",
            f"Add {host} to the application's allowed hosts or trusted domains, or set an accepted Host header in "
            "the probe's httpGet.httpHeaders.",
        )
    prefix, report = f"gets HTTP {code}: the application reports that", "it is unhealthy"
    if (check := find_failed_check(case, failing)) is None:
        return ProbeVerdict(estimate(Basis.OBSERVED, gaps=1), f"{prefix} {report}", quote=report)
    address = format_address(check.missed.host, check.missed.port) if check.missed is not None else ""
    report = f"{report} because its check {check.name} fails{f' to reach {address}' if address else ''}"
    verdict = ProbeVerdict(
        estimate(Basis.OBSERVED, gaps=1), f"{prefix} {report}", citations=(check.citation,), check=check, quote=report
    )
    if failing.probe != "liveness" or not check.dependency_failed:
        return verdict
    remedy = _LIVENESS_DEPENDENCY_ADVICE.format(
        address[:_MAX_ADDRESS_LENGTH] or f"the dependency of check {check.name}"
    )
    return replace(verdict, problem="Path", remedy=remedy, avoid="a restart: the check fails in new pods too")


_MAX_ADDRESS_LENGTH = 60
_LIVENESS_DEPENDENCY_ADVICE = (
    "Fix {}. Then point the liveness probe at a path that checks only the process (Spring Boot: "
    "/actuator/health/liveness), so that a dependency outage does not restart every pod."
)


_AUTHENTICATION_ADVICE = (
    "Point the probe at a path that needs no authentication, use a tcpSocket probe, or set an Authorization header "
    "in httpGet.httpHeaders."
)


def _host_header(failing: FailingProbe) -> str:
    """Return the probe's explicit Host header, or an empty string."""
    headers = fields.items(failing.spec, "httpGet", "httpHeaders")
    return next(
        (fields.text(header, "value") for header in headers if fields.text(header, "name").lower() == "host"), ""
    )


def _classify_exec_failure(failing: FailingProbe) -> ProbeVerdict:
    """Classify an exec probe's failure as a missing command, an error or a timeout."""
    if _NO_COMMAND.search(failing.message):
        return ProbeVerdict(estimate(Basis.OBSERVED, "pod spec"), "runs a command that does not exist", "Path")
    if not _TIMEOUT.search(failing.message):
        signature = match_known_error(prefilter_known_errors(failing.message.lower()), failing.message)
        if signature is not None:
            return ProbeVerdict(
                estimate(Basis.OBSERVED, gaps=1),
                Summary("runs a command that fails", f"{extract_message(signature.match[0])}{signature.meaning}"),
                "",
                signature.advice["remedy"],
            )
        output = "".join(extract_message(line) for line in failing.message.splitlines()[-1:])
        return ProbeVerdict(estimate(Basis.INTERPRETED, gaps=1), Summary("runs a command that fails", output))
    description = f"runs a command that takes longer than its timeoutSeconds ({failing.timeout} s)"
    if failing.container.ready and failing.probe != "readiness":
        # The application is ready, so the check itself is slow.
        return ProbeVerdict(estimate(Basis.OBSERVED, alternatives=1), description, "Timing")
    if failing.kills and passed_before_kill(failing):
        return ProbeVerdict(
            estimate(Basis.OBSERVED, alternatives=1),
            f"{description}, so the container is killed",
            remedy=_TIMEOUT_ADVICE,
        )
    return ProbeVerdict(
        estimate(Basis.INTERPRETED, gaps=1),
        description,
        remedy=_TIMEOUT_ADVICE if failing.timeout <= _SHORT_TIMEOUT_SECONDS else "",
    )


_NON_HTTP_DATABASES = frozenset({"redis", "memcached", "mysql", "postgresql"})


def _classify_connection_failure(case: Case, failing: FailingProbe) -> ProbeVerdict:
    """Classify a probe that cannot connect, because the port is closed or serves another protocol."""
    port = resolve_port(failing.container.spec, get_handler(failing.spec).get("port"))
    known = known_ports(case, failing)
    open_ports = listening_ports(case, failing.pod, failing.container.name)
    if port is not None and open_ports and port not in open_ports:
        port_list = ", ".join(str(n) for n in sorted(open_ports)[:3])
        confidence = estimate(Basis.REPORTED) if port not in known else estimate(Basis.OBSERVED)
        description = f"checks port {port}, but the application listens on {port_list}"
        endpoint = Endpoint(listening_port=min(open_ports) if len(open_ports) == 1 else None)
        return ProbeVerdict(confidence, description, "Port", endpoint=endpoint)
    if port is not None and known and port not in known:
        endpoint = Endpoint(declared_ports=tuple(sorted(known)[:3]))
        port_list = ", ".join(map(str, endpoint.declared_ports))
        description = (
            f"checks port {port}, which is not declared anywhere (the container and its Service use {port_list})"
        )
        return ProbeVerdict(estimate(Basis.OBSERVED, "pod spec"), description, "Port", endpoint=endpoint)
    if port in open_ports and _has_ip_family_mismatch(case, failing, port):
        description = f"connects over IPv6, but the application listens on port {port} over IPv4 only (0.0.0.0)"
        return ProbeVerdict(
            estimate(Basis.OBSERVED, "pod spec"),
            description,
            remedy="Configure the application to listen on :: instead of 0.0.0.0, using its host option or variable.",
        )
    if port in open_ports and _is_loopback_only(case, failing, port):
        description = Summary("cannot connect to the pod IP", f"the application listens only on 127.0.0.1, port {port}")
        return ProbeVerdict(estimate(Basis.OBSERVED, "pod spec"), description, remedy=_BIND_ADDRESS_ADVICE)
    if (description := describe_protocol_mismatch(case, failing, port)) != "":
        return ProbeVerdict(estimate(Basis.OBSERVED), description, "Protocol")
    may_kill = bool(failing.kills) or (failing.event is None and failing.probe != "readiness")
    if may_kill and (confidence := premature_kill_confidence(failing)):
        return ProbeVerdict(confidence, "kills the container before it starts listening", "Timing")
    confidence, where = estimate(Basis.OBSERVED, alternatives=1), f"port {port}" if port else "its port"
    if (network_error := _UNREACHABLE.search(failing.message)) is not None:
        return ProbeVerdict(confidence, f"cannot reach {where} ({network_error[0]})")
    if failing.event is None:
        return ProbeVerdict(confidence, "fails, and no Event gives the reason")
    return ProbeVerdict(confidence, f"finds nothing listening on {where}")


_BIND_ADDRESS_ADVICE = (
    "Configure the application to listen on 0.0.0.0 instead of localhost, using its host or bind option or a "
    "variable such as HOST."
)
_LOOPBACK = re.compile(r"127\.0\.0\.1|\blocalhost\b|\[::1\]")


def _list_listening_lines(case: Case, failing: FailingProbe, port: int) -> list[str]:
    listening = iter_listening_ports(case, failing.pod, failing.container.name)
    return [line for open_port, _, line in listening if open_port == port]


def _is_loopback_only(case: Case, failing: FailingProbe, port: int) -> bool:
    """Return True if the application listens only on loopback while the kubelet probes the pod IP."""
    lines = _list_listening_lines(case, failing, port)
    return not fields.text(get_handler(failing.spec), "host") and all(_LOOPBACK.search(line) for line in lines)


def _has_ip_family_mismatch(case: Case, failing: FailingProbe, port: int) -> bool:
    """Return True if the probe uses IPv6, as for a primary IPv6 pod IP, but the application listens only on IPv4."""
    lines = _list_listening_lines(case, failing, port)
    probed_host = fields.text(get_handler(failing.spec), "host") or fields.text(failing.pod, "status", "podIP")
    return ":" in probed_host and all(f"0.0.0.0:{port}" in line for line in lines)


def _classify_timeout(failing: FailingProbe) -> ProbeVerdict:
    if failing.kills and (confidence := premature_kill_confidence(failing)):
        description = f"kills the container during startup, when it takes more than {failing.timeout} s to respond"
        return ProbeVerdict(estimate(confidence, gaps=1), description, "Timing")
    description = f"gets no response within {failing.timeout} s"
    if failing.timeout <= _SHORT_TIMEOUT_SECONDS and passed_before_kill(failing):
        return ProbeVerdict(estimate(Basis.OBSERVED, alternatives=1), description, remedy=_TIMEOUT_ADVICE)
    return ProbeVerdict(estimate(Basis.OBSERVED, alternatives=1), description)


_SHORT_TIMEOUT_SECONDS = 2
_TIMEOUT_ADVICE = (
    "If responses are only occasionally slow, raise timeoutSeconds of the probe (for example to 5; the default is "
    "1). If the application hangs, check its log for what it is waiting on."
)
