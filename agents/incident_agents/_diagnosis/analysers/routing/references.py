"""A workload is configured with a wrong address: an unknown host, or a port that the Service does not expose.

If client and Service disagree, the side that also differs from the other clients and the container port is at fault.
"""

import re
from collections.abc import Iterator
from dataclasses import dataclass

from incident_agents._diagnosis.absence import is_fully_listed
from incident_agents._diagnosis.analysers.routing.edited_services import find_callers_of_removed_port
from incident_agents._diagnosis.analysers.routing.stale_addresses import find_stale_addresses
from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.confidence import Basis, estimate
from incident_agents._diagnosis.finding import Finding, Needs, Question, build_workload_finding
from incident_agents._diagnosis.remedy import Remedy
from incident_agents._diagnosis.symptoms.failure_rate import measure_failures
from incident_agents._diagnosis.topology import stores
from incident_agents._diagnosis.topology.aliases import GENERIC_ADDRESS_WORDS, hosts_by_word
from incident_agents._diagnosis.topology.configuration import (
    Setting,
    configured_ports,
    list_address_settings,
    settings_by_host,
)
from incident_agents._diagnosis.topology.external_hosts import is_external_host
from incident_agents._diagnosis.topology.names import (
    find_closest_name,
    format_address,
    get_services,
    is_cluster_host,
    match_services,
    name_keywords,
)
from incident_agents._diagnosis.topology.protocols import Protocol, detect_protocol
from incident_agents._diagnosis.topology.routes import is_gateway
from incident_agents._diagnosis.topology.sidecars import has_istio_sidecar
from incident_agents._diagnosis.workload import Workload, list_containers
from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields, pods
from incident_commander._facts.logs.addresses import LoggedConnectionError, is_ip, parse_config_addresses
from incident_commander._facts.snapshot import citing
from incident_commander.api import kinds
from incident_commander.api.causes import Cause

QUESTION = Question(
    topic="wrong addresses",
    causes={Cause.DEPENDENCY_ADDRESS_WRONG, Cause.GATEWAY_MISROUTED},
    needs=Needs(kinds=(kinds.SERVICE,)),
)
_MIN_AGREEING_CLIENTS = 2
_MAX_SHORT_WORD_LENGTH = 3


@dataclass(frozen=True, slots=True)
class _Mismatch:
    problem: str
    confidence: int
    detail: str
    expected: str
    service: Object | None


def analyse(case: Case) -> Iterator[Finding]:
    """Yield a finding per workload and wrong address."""
    if not case.evidence.was_collected(kinds.SERVICE):
        return
    yield from find_stale_addresses(case)
    for workload in case.workloads:
        reported: set[str] = set()
        for setting in list_address_settings(case, workload):
            key = f"{setting.address.host}:{setting.address.port}"
            mismatch = _check_address(case, workload, setting) if key not in reported else None
            if mismatch is not None:
                reported.add(key)
                yield _build_finding(case, workload, setting, mismatch)


def _build_finding(case: Case, workload: Workload, setting: Setting, mismatch: _Mismatch) -> Finding:
    """Build the finding for a wrong dependency address in the workload's configuration."""
    errors = _list_host_errors(case, workload, setting)
    address = format_address(setting.address.host, setting.address.port)
    cause = Cause.DEPENDENCY_ADDRESS_WRONG
    facts = {
        "variable": setting.name,
        "address": address,
        "expected": mismatch.expected,
        "problem": mismatch.problem,
        "protocol": _infer_protocol(case, setting, mismatch),
    }
    is_route = is_gateway(case, workload) and not facts["protocol"] and not _TELEMETRY.search(setting.name)
    if is_route or (mismatch.problem == "Service" and _ROUTE_VARIABLE.search(setting.name)):
        cause = Cause.GATEWAY_MISROUTED
        facts = {"route": setting.name, "backend": address, "expected": mismatch.expected}
    if mismatch.problem == "Scheme":
        facts["remedy"] = Remedy(
            f"Use {mismatch.expected} in {setting.name} of {workload.short_ref}.", target=workload.short_ref
        )
    evidence = [setting.citation, *(citing.cite_log(c.log, c.line) for c in errors[:2])]
    evidence += [citing.cite_object(mismatch.service, "spec.ports")] if mismatch.service is not None else []
    running_init = (
        c.name for pod in case.list_unhealthy_pods(workload) for c in pods.containers(pod) if c.init and c.running
    )
    init = next(
        (f"init container {name} of " for name in running_init if any(c.log.container == name for c in errors)), ""
    )
    return build_workload_finding(
        cause,
        workload,
        case.list_unhealthy_pods(workload),
        confidence=mismatch.confidence,
        summary=f"{init}{workload.ref} is configured to call {address}, but {mismatch.detail}",
        evidence=evidence,
        facts=facts,
        depends_on=[] if mismatch.service is not None else [f"Service/{workload.namespace}/{setting.address.host}"],
    )


def _infer_protocol(case: Case, setting: Setting, mismatch: _Mismatch) -> str:
    """Return the Service's database protocol or, for a proxy, the one implied by the configured port."""
    protocol = stores.detect_service_datastore(case, mismatch.service) if mismatch.service is not None else ""
    return protocol or (stores.get_datastore_for_port(setting.address.port) if mismatch.problem == "Port" else "")


_ROUTE_VARIABLE = re.compile(r"(?:^|_)(?:ROUTE|UPSTREAM)S?(?:_|$)", re.IGNORECASE)
"""Variable names typical of gateways and proxies."""


def _check_address(case: Case, workload: Workload, setting: Setting) -> _Mismatch | None:
    """Compare a configured address with the Services, and return any wrong host, port or scheme."""
    namespace, host, port = workload.namespace, setting.address.host, setting.address.port
    service = case.service_at(setting.address, namespace)
    if service is None:
        return (
            _check_unknown_host(case, workload, setting, namespace)
            if is_fully_listed(case.evidence, kinds.SERVICE, namespace)
            else None
        )
    exposed = [] if stores.bypasses_service(case, service, setting.address) else stores.list_ports(service)
    if port is not None and exposed and port not in exposed and not is_ip(host):
        return _check_unexposed_port(case, workload, setting, service, exposed)
    if port is not None and (usual := _find_common_port(case, workload, service)) not in (None, port):
        return _Mismatch(
            "Port",
            estimate(Basis.REPORTED, "client errors"),
            f"all other clients call that Service on port {usual}",
            str(usual),
            service,
        )
    return _check_variable_name(case, workload, setting, service, namespace) or _check_scheme(
        case, workload, setting, service
    )


_SCHEMES = {Protocol.HTTP: "http", Protocol.HTTPS: "https"}


def _check_scheme(case: Case, workload: Workload, setting: Setting, service: Object) -> _Mismatch | None:
    """Detect http:// used for a TLS port or the reverse. Meshed clients are skipped because a sidecar may add TLS."""
    backend = stores.find_service_backend(case, service) if setting.scheme in _SCHEMES.values() else None
    if (
        backend is None
        or not backend.ready
        or not _list_host_errors(case, workload, setting)
        or has_istio_sidecar(workload)
    ):
        return None
    listener = detect_protocol(case, service, setting.port, backend.ready[0])
    scheme = _SCHEMES.get(listener.protocol) if listener is not None and listener.confirmed else None
    if listener is None or scheme in (None, setting.scheme):
        return None
    address = f"{scheme}://{format_address(setting.address.host, setting.port)}"
    detail = f"it uses {setting.scheme}:// while {backend.ref} serves {listener.protocol} there"
    return _Mismatch("Scheme", estimate(Basis.REPORTED, "client errors"), detail, address, service)


def _find_common_port(case: Case, workload: Workload, service: Object) -> int | None:
    """Return the database port that all other clients use, if this workload is failing.

    The remaining ports serve administration or other protocols, and their errors are too varied to match.
    """
    if stores.detect_service_datastore(case, service) not in ("mysql", "postgresql"):
        return None
    others = [(caller.ref, port) for caller, port in configured_ports(case, service) if caller is not workload]
    ports = {port for _, port in others}
    is_failing = any(case.is_unhealthy(p) for p in workload.active_pods) or measure_failures(case, workload) is not None
    return (
        min(ports)
        if len(ports) == 1 and len({ref for ref, _ in others}) >= _MIN_AGREEING_CLIENTS and is_failing
        else None
    )


def _list_host_errors(case: Case, workload: Workload, setting: Setting) -> list[LoggedConnectionError]:
    """Return the workload's connection errors for the setting's host."""
    return [
        c
        for c in case.connection_errors[workload.ref]
        if c.address.host.split(".")[0] == setting.address.host.split(".")[0]
    ]


def _check_unknown_host(case: Case, workload: Workload, setting: Setting, namespace: str) -> _Mismatch | None:
    """Return a mismatch if a configured host that matches no Service looks like a mistake."""
    host = setting.address.host
    labels = host.split(".")
    if is_ip(host) or host in ("localhost", "kubernetes") or not setting.is_certain:
        return None
    if not is_cluster_host(host, namespace):
        return _check_namespace(case, workload, setting, namespace)
    if (mismatch := _check_short_name(case, workload, setting)) is not None:
        return mismatch
    if any(w.name == labels[0] for w in case.workloads):
        return None  # the name is correct, but its Service is missing
    closest = find_closest_name(labels[0], [fields.name(s) for s in case.services(namespace)])
    errors = _list_host_errors(case, workload, setting)
    previous = _find_previous_service(case, workload, setting, namespace)
    if not errors and not closest and not previous:
        return None  # an optional dependency that is not installed
    has_logs = any(True for p in workload.active_pods for log in case.logs(p) if log.lines)
    is_ambiguous = setting.address.port is None and _AMBIGUOUS_VARIABLE.search(setting.name) is not None
    confidence = (
        (estimate(Basis.REPORTED) if closest else estimate(Basis.OBSERVED))
        if errors
        else estimate(Basis.CIRCUMSTANTIAL, alternatives=is_ambiguous, gaps=1)
        if has_logs
        else estimate(Basis.OBSERVED, alternatives=1)
    )
    confidence = max(confidence, estimate(Basis.CIRCUMSTANTIAL, previous, timing=True)) if previous else confidence
    if (_TELEMETRY.search(setting.name) or _TELEMETRY.search(labels[0])) and not any(
        map(case.is_unhealthy, workload.active_pods)
    ):
        confidence = estimate(confidence, impact=False)
    if (
        len({w.ref for w, _ in settings_by_host(case, namespace).get(labels[0], ()) if w is not workload})
        >= _MIN_AGREEING_CLIENTS
    ):
        confidence = estimate(confidence, alternatives=1, gaps=1)  # clients agree, so the Service is probably missing
    hint = (
        f"; it was {previous} before the last rollout"
        if previous
        else f" (closest match: {closest})"
        if closest
        else ""
    )
    service = case.find(kinds.SERVICE, namespace, closest)
    return _Mismatch("Host", confidence, f"there is no Service {labels[0]}{hint}", closest, service)


def _check_short_name(case: Case, workload: Workload, setting: Setting) -> _Mismatch | None:
    """Detect a short name that fails to resolve because its Service is in another namespace."""
    host, namespace = setting.address.host, workload.namespace
    unresolved = any(c.is_dns_failure and c.address.host == host for c in _list_host_errors(case, workload, setting))
    matches = [s for s in case.evidence.list_objects(kinds.SERVICE) if fields.name(s) == host] if unresolved else []
    if len(matches) != 1 or fields.namespace(matches[0]) == namespace:
        return None
    service_namespace = fields.namespace(matches[0])
    detail = (
        f"that Service is in namespace {service_namespace}, and a short name resolves only in the client's "
        f"({namespace})"
    )
    return _Mismatch(
        "Host", estimate(Basis.REPORTED, "client errors"), detail, f"{host}.{service_namespace}", matches[0]
    )


def _find_previous_service(case: Case, workload: Workload, setting: Setting, namespace: str) -> str:
    """Return the Service that the variable pointed to in the previous revision, or an empty string."""
    for revision in workload.revisions[1:2]:
        for container in list_containers(revision.template):
            for variable in fields.items(container, "env"):
                value = fields.text(variable, "value") if fields.text(variable, "name") == setting.name else ""
                service = next(
                    (s for a in parse_config_addresses(value) if (s := case.service_at(a, namespace)) is not None), None
                )
                if service is not None:
                    return fields.name(service)
    return ""


_TELEMETRY = re.compile(
    r"(?:^|[_.-])(?:otel|otlp|open-?telemetry|telemetry|jaeger|zipkin|tempo|statsd|telegraf|dd|datadog|sentry|new_?relic"
    r"|apm|fluentd?|fluent-?bit|loki|push-?gateway|tracing|traces)(?:[_.-]|$)",
    re.IGNORECASE,
)
"""Collectors of traces, metrics and logs, which an application can run without."""


def _check_namespace(case: Case, workload: Workload, setting: Setting, namespace: str) -> _Mismatch | None:
    """Detect an address with the wrong namespace for a Service that exists in the workload's own."""
    labels = setting.address.host.split(".")
    local_service = case.find(kinds.SERVICE, namespace, labels[0])
    lookup_errors = [
        c
        for c in _list_host_errors(case, workload, setting)
        if c.is_dns_failure and c.address.host == setting.address.host
    ]
    if local_service is None or not lookup_errors or is_external_host(case, setting.address.host):
        return None
    detail = f"namespace {labels[1]} has no such Service, and {namespace} has one"
    return _Mismatch("Host", estimate(Basis.REPORTED), detail, f"{labels[0]}.{namespace}", local_service)


_AMBIGUOUS_VARIABLE = re.compile(r"(?:^|[_.-])(?:SERVERS?|NODES?|SERVICE|UPSTREAM|BACKEND|TARGET)$", re.IGNORECASE)
"""Variable names that hold a type as often as an address: STORE_BACKEND=s3, DLQ_TARGET=orders-dlq."""


def _check_unexposed_port(
    case: Case, workload: Workload, setting: Setting, service: Object, exposed: list[int]
) -> _Mismatch | None:
    """Return a mismatch if the client, rather than the Service, has the wrong port."""
    port = setting.address.port
    container_ports = {
        n
        for pod in case.topology.pods_of(service)
        for c in pods.containers(pod)
        for p in fields.items(c.spec, "ports")
        if (n := fields.integer(p, "containerPort")) is not None
    }
    other_ports = [port for caller, port in configured_ports(case, service) if caller is not workload]
    disagreeing = sum(p in exposed for p in other_ports)
    agreeing = sum(p == port for p in other_ports)
    service_at_fault = agreeing > disagreeing or (
        port in container_ports and not container_ports & set(exposed) and not disagreeing
    )
    if service_at_fault or (workload, port) in find_callers_of_removed_port(case, service):
        return None  # reported as a wrong Service port instead
    errors = _list_host_errors(case, workload, setting) or _list_port_errors(case, workload, service, port)
    confidence = estimate(Basis.OBSERVED, errors, disagreeing)
    also_uses_valid_port = any(caller is workload and p in exposed for caller, p in configured_ports(case, service))
    if not errors and also_uses_valid_port:
        confidence = estimate(confidence, impact=False)  # probably an unused secondary port: metrics, management or TLS
    ports = ", ".join(str(n) for n in exposed[:4])
    return _Mismatch("Port", confidence, f"that Service exposes {ports}", str(exposed[0]), service)


def _list_port_errors(case: Case, workload: Workload, service: Object, port: int | None) -> list[LoggedConnectionError]:
    errors = (c for c in case.connection_errors[workload.ref] if c.address.port == port)
    return [c for c in errors if case.service_at(c.address, workload.namespace) is service]


def _check_variable_name(
    case: Case, workload: Workload, setting: Setting, service: Object, namespace: str
) -> _Mismatch | None:
    """Detect a variable that is named after one Service but holds the address of another."""
    variable_words = name_keywords(setting.name)
    expected = stores.exclude_own_services(case, workload, namespace, match_services(case, namespace, variable_words))
    candidates = get_services(case, namespace)
    if stores.is_datastore_name(setting.name) or stores.detect_service_datastore(case, service):
        # ORDERS_DB_HOST refers to the orders database, not the orders service.
        expected = [
            name
            for name in expected
            if stores.is_datastore_name(name) or stores.detect_service_datastore(case, candidates[name][0])
        ]
    service_words = get_services(case, fields.namespace(service))[fields.name(service)][1]
    backend = stores.find_service_backend(case, service)
    if not setting.is_certain or (backend is not None and is_gateway(case, backend)):
        return None  # not certainly an address, or routed through a gateway
    if (
        not expected
        or fields.name(service) in expected
        or service_words & variable_words
        or _contains_service_name(service_words, setting.name)
    ):
        return None
    text = f"{setting.name} is meant for Service {expected[0]}"
    confidence = estimate(Basis.OBSERVED, is_gateway(case, workload))
    if name_keywords(setting.name) - candidates[expected[0]][1] - _collect_generic_words(case, workload):
        confidence = estimate(Basis.CIRCUMSTANTIAL, alternatives=1)
    return _Mismatch("Service", confidence, text, expected[0], service)


def _collect_generic_words(case: Case, workload: Workload) -> frozenset[str]:
    """Return words that identify no Service: address terms, the client's name and words used for several hosts."""
    counted = hosts_by_word(case, workload.namespace)
    return GENERIC_ADDRESS_WORDS | name_keywords(workload.name) | {w for w, hosts in counted.items() if len(hosts) > 1}


def _contains_service_name(service_words: frozenset[str], name: str) -> bool:
    """Return True if the variable name embeds the Service name, as in SCHEMAREGISTRY_URL or basketUrl."""
    parts = re.split(r"[^a-z0-9]+", name.lower())
    joined = {first + second for first in service_words for second in service_words if first != second}
    return bool(joined & {*parts}) or any(
        len(w) > _MAX_SHORT_WORD_LENGTH and w in part for w in service_words for part in parts
    )
