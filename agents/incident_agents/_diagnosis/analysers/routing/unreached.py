"""Logs reveal a wrong address: a port that the Service does not expose, or a database that other clients reach.

The source of the address, such as a Secret or a built-in default, is not visible.
"""

from collections.abc import Iterator, Sequence

from incident_agents._diagnosis.analysers.routing.edited_services import find_callers_of_removed_port
from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.confidence import Basis, estimate
from incident_agents._diagnosis.finding import Finding, Needs, Question, build_workload_finding
from incident_agents._diagnosis.symptoms.log_matches import MIN_MATCHES
from incident_agents._diagnosis.topology import stores
from incident_agents._diagnosis.topology.configuration import Setting, configured_ports, list_address_settings
from incident_agents._diagnosis.topology.external_hosts import TELEMETRY
from incident_agents._diagnosis.topology.names import find_closest_name, is_cluster_host
from incident_agents._diagnosis.topology.routes import is_gateway
from incident_agents._diagnosis.topology.sidecars import find_undeclared_protocol, has_istio_sidecar
from incident_agents._diagnosis.workload import Workload
from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields, pods
from incident_commander._facts.logs.addresses import LoggedConnectionError, is_connection_failure, is_ip
from incident_commander._facts.logs.lexicon import get_phrases
from incident_commander._facts.logs.matcher import Phrases
from incident_commander._facts.logs.transcript import RECENCY_CURRENT, RECENCY_RECENT
from incident_commander._facts.snapshot import citing
from incident_commander._facts.snapshot.evidence import Log, reference
from incident_commander.api import kinds
from incident_commander.api.causes import Cause
from incident_commander.api.statement import Citation

QUESTION = Question(
    topic="wrong addresses",
    causes={Cause.DEPENDENCY_ADDRESS_WRONG, Cause.GATEWAY_MISROUTED},
    needs=Needs(kinds=(kinds.SERVICE,), logs=True),
)

_DATABASE_UNREACHABLE = get_phrases("DatabaseNotReached")


def analyse(case: Case) -> Iterator[Finding]:
    """Yield a finding per workload and Service or database that it addresses incorrectly."""
    driver_errors = {w.ref: error for w in case.workloads if (error := _find_driver_error(case, w)) is not None}
    for workload in case.workloads:
        configured = list_address_settings(case, workload)
        yield from _find_unexposed_ports(case, workload, configured)
        yield from _find_unknown_hosts(case, workload, {s.address.host for s in configured})
        yield from _find_localhost_calls(case, workload)
        if driver_errors.keys() == {workload.ref}:
            yield from _report_sole_failing_client(case, workload, driver_errors[workload.ref])


def _find_driver_error(case: Case, workload: Workload) -> tuple[Log, str] | None:
    """Return the latest database connection error that omits the address, if it is ongoing.

    Older errors are ignored because a client that starts before its database logs them too.
    """
    if stores.detect_datastore(workload):
        return None
    unhealthy = {fields.name(pod) for pod in case.list_unhealthy_pods(workload) if not pods.is_ready(pod)}
    for indexed_log in case.listen_to(workload):
        log, errors = indexed_log.log, indexed_log.find_matching_groups(_DATABASE_UNREACHABLE)
        min_recency = RECENCY_RECENT if log.pod in unhealthy else RECENCY_CURRENT
        if errors and (log.pod in unhealthy if log.previous else indexed_log.recency(errors[-1].last) >= min_recency):
            return log, errors[-1].line
    return None


def _report_sole_failing_client(case: Case, workload: Workload, error: tuple[Log, str]) -> Iterator[Finding]:
    """Report a wrong address for the only client that cannot reach a healthy database."""
    for kind in ("mysql", "postgresql"):
        for service, database in stores.find_used_datastores(case, workload, kind)[:1]:
            if (
                database is None
                or not database.ready
                or (service and has_istio_sidecar(workload) and find_undeclared_protocol(database, service, None))
            ):
                continue
            unhealthy = case.list_unhealthy_pods(workload)
            yield build_workload_finding(
                Cause.DEPENDENCY_ADDRESS_WRONG,
                workload,
                unhealthy,
                confidence=estimate(Basis.CIRCUMSTANTIAL, "other clients", unhealthy),
                summary=(
                    f"{workload.ref} cannot reach {database.ref}, which is healthy and has no other failing clients: "
                    "its host or port setting is probably wrong"
                ),
                evidence=[citing.cite_log(*error), *([citing.cite_object(service, "spec.ports")] if service else [])],
                facts={"problem": "Port", "protocol": kind},
            )


def _find_unexposed_ports(case: Case, workload: Workload, configured: Sequence[Setting]) -> Iterator[Finding]:
    """Yield findings for logged calls to a port that the Service lacks and that no visible setting contains."""
    seen = {(s.address.host, s.address.port) for s in configured}
    by_service: dict[str, tuple[Object, list[LoggedConnectionError]]] = {}
    for error in case.connection_errors[workload.ref]:
        service = case.service_at(error.address, workload.namespace)
        host, port = error.address.host, error.address.port
        if service is None or port is None or (host, port) in seen:
            continue
        is_pod_ip = is_ip(host) and host != fields.text(service, "spec", "clusterIP")
        exposed = (
            [] if is_pod_ip or stores.bypasses_service(case, service, error.address) else stores.list_ports(service)
        )
        if exposed and port not in exposed and not _is_port_used_by_others(case, workload, service, port):
            by_service.setdefault(reference(service), (service, []))[1].append(error)
    for service, errors in by_service.values():
        port = errors[-1].address.port
        if (workload, port) in find_callers_of_removed_port(case, service):
            continue
        ports = ", ".join(map(str, stores.list_ports(service)[:4]))
        address = f"{errors[-1].address.host}:{port}"
        evidence = [*(citing.cite_log(c.log, c.line) for c in errors[-2:]), citing.cite_object(service, "spec.ports")]
        problem = f"calls Service {fields.name(service)} on port {port}, but the Service exposes {ports}"
        facts = {"problem": "Port", "protocol": stores.detect_service_datastore(case, service)}
        confidence = estimate(Basis.OBSERVED, case.list_unhealthy_pods(workload))
        yield _build_finding(case, workload, problem, address, ports, confidence, evidence, facts)


def _build_finding(
    case: Case,
    workload: Workload,
    problem: str,
    address: str,
    expected: str,
    confidence: int,
    evidence: list[Citation],
    facts: dict[str, str],
) -> Finding:
    """Report a wrong address, or a wrong route if the workload is a gateway."""
    gateway = is_gateway(case, workload) and not facts["protocol"]
    route = {"backend": address, "expected": expected}
    return build_workload_finding(
        Cause.GATEWAY_MISROUTED if gateway else Cause.DEPENDENCY_ADDRESS_WRONG,
        workload,
        case.list_unhealthy_pods(workload),
        confidence=confidence,
        summary=f"{workload.ref} {problem}",
        evidence=evidence,
        facts=route if gateway else {"address": address, "expected": expected, **facts},
    )


def _find_unknown_hosts(case: Case, workload: Workload, configured_hosts: set[str]) -> Iterator[Finding]:
    """Yield findings for ongoing lookups of a name that no Service has.

    The name must resemble a Service, be a gateway's route target, or block an init container.
    """
    namespace = workload.namespace
    names = [fields.name(s) for s in case.services(namespace)]
    if not names:
        return
    unresolved: dict[str, list[LoggedConnectionError]] = {}
    for error in case.connection_errors[workload.ref]:
        host = error.address.host
        is_candidate = is_cluster_host(host, namespace) and not is_ip(host) and host not in configured_hosts
        if is_candidate and error.is_dns_failure and case.service_at(error.address, namespace) is None:
            unresolved.setdefault(host.split(".")[0], []).append(error)
    for name, errors in unresolved.items():
        closest = find_closest_name(name, names)
        exists = any(w.name == name for w in case.workloads)
        is_relevant = (
            closest or (is_gateway(case, workload) and len(errors) > 1) or _blocks_init_container(workload, errors)
        )
        if exists or max(c.at for c in errors) < RECENCY_RECENT or not is_relevant:
            continue
        unhealthy = case.list_unhealthy_pods(workload)
        if not unhealthy and all(TELEMETRY.search(c.line) for c in errors):
            continue
        hint = f" (closest match: {closest})" if closest else ""
        evidence = [citing.cite_log(c.log, c.line) for c in errors[-3:]]
        facts = {"problem": "Host", "protocol": ""}
        problem = f"looks up {name}, which is not a Service in its namespace{hint}"
        yield _build_finding(
            case, workload, problem, name, closest, estimate(Basis.OBSERVED, unhealthy, gaps=1), evidence, facts
        )


def _find_localhost_calls(case: Case, workload: Workload) -> Iterator[Finding]:
    """Yield findings for calls to another Service's port on localhost, the usual default for an unset address.

    Pods with several containers are skipped because one may be a proxy.
    """
    for pod in workload.active_pods[:1]:
        specs = [c.spec for c in pods.containers(pod)]
        declared = {fields.integer(p, "containerPort") for spec in specs for p in fields.items(spec, "ports")}
        for log in case.logs(pod) if len(specs) == 1 else ():
            indexed_log = case.listen(log)
            matches = [
                (r, match)
                for r in indexed_log.find_matching_groups(_LOCALHOST)
                if (match := _LOCALHOST.search(r.line)) is not None
            ]
            refused = [
                (r, p)
                for r, match in matches
                if (p := int(match["port"])) not in declared and is_connection_failure(r.line)
            ]
            if (
                sum(r.count for r, _ in refused) < MIN_MATCHES
                or max(indexed_log.recency(r.last) for r, _ in refused) < RECENCY_CURRENT
            ):
                continue
            line_group, port = refused[-1]
            exposing = [
                s
                for s in case.services(workload.namespace)
                if stores.find_service_backend(case, s) not in (None, workload) and port in stores.list_ports(s)
            ]
            if exposing:
                service = fields.name(exposing[0])
                problem = (
                    f"calls port {port} on localhost, where no process listens; Service {service} exposes that port"
                )
                facts = {"problem": "Host", "protocol": stores.detect_service_datastore(case, exposing[0])}
                citations = [citing.cite_log(log, line_group.line)]
                yield _build_finding(
                    case, workload, problem, f"localhost:{port}", service, estimate(Basis.OBSERVED), citations, facts
                )


_LOCALHOST = Phrases([r"(?:localhost|127\.0\.0\.1)(?:/127\.0\.0\.1)?(?::|', port=)(?P<port>\d{2,5})\b"])


def _blocks_init_container(workload: Workload, errors: Sequence[LoggedConnectionError]) -> bool:
    """Return True if the errors come from an unfinished init container, which blocks the pod's startup."""
    waiting = {
        (fields.name(pod), container.name)
        for pod in workload.active_pods
        for container in pods.containers(pod)
        if container.init and container.status
        if fields.integer(container.status, "state", "terminated", "exitCode") != 0
    }
    return any((c.log.pod, c.log.container) in waiting for c in errors)


def _is_port_used_by_others(case: Case, workload: Workload, service: Object, port: int) -> bool:
    """Return True if other clients use the same port, which suggests that the Service changed."""
    configured = configured_ports(case, service)
    logged = ((w, error.address.port) for w, error in case.connection_errors_by_service.get(reference(service), ()))
    return any(requested == port and w is not workload for w, requested in (*configured, *logged))
