"""A Service's selector matches no pod, or its port does not reach the container."""

import re
from collections.abc import Iterator
from dataclasses import replace
from typing import Any

from incident_agents._diagnosis.analysers.routing.edited_services import (
    find_callers_of_removed_port,
    find_retargeted_callers,
    infer_callers_from_edit,
    was_target_declared,
)
from incident_agents._diagnosis.analysers.routing.protocol_selection import (
    find_misdeclared_protocols,
    find_undeclared_protocols,
)
from incident_agents._diagnosis.analysers.routing.selectors import find_overbroad_selectors
from incident_agents._diagnosis.analysers.routing.service_types import check_service_types
from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.confidence import Basis, estimate
from incident_agents._diagnosis.custom_resources.relations import find_managing_resources
from incident_agents._diagnosis.failure.timing import find_onset
from incident_agents._diagnosis.finding import Finding, Needs, Question, build_object_finding
from incident_agents._diagnosis.remedy import Remedy
from incident_agents._diagnosis.symptoms.presumed_callers import describe_presumed_caller
from incident_agents._diagnosis.symptoms.store_errors import CAUSES
from incident_agents._diagnosis.topology import endpoints
from incident_agents._diagnosis.topology.callers import find_client_errors, requested_port
from incident_agents._diagnosis.topology.configuration import configured_ports, list_address_settings, settings_by_host
from incident_agents._diagnosis.topology.stores import bypasses_service, find_service_backend
from incident_agents._diagnosis.workload import Workload
from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields, pods
from incident_commander._facts.kube.ownership import selects
from incident_commander._facts.logs.addresses import LoggedConnectionError
from incident_commander._facts.logs.lexicon import get_phrases
from incident_commander._facts.snapshot import citing
from incident_commander._facts.snapshot.evidence import reference
from incident_commander._facts.workloads.config_state import readiness_changed_at
from incident_commander.api import kinds
from incident_commander.api.causes import Cause

QUESTION = Question(
    topic="Service selectors and ports",
    causes={Cause.SERVICE_PROTOCOL_MISMATCH, Cause.SERVICE_SELECTS_NOTHING, Cause.SERVICE_WRONG_PORT},
    needs=Needs(kinds=(kinds.SERVICE,)),
)


def analyse(case: Case) -> Iterator[Finding]:
    """Yield a finding per misconfigured Service."""
    if not case.evidence.was_collected(kinds.POD):
        return
    yield from find_overbroad_selectors(case)
    yield from check_service_types(case)
    yield from find_misdeclared_protocols(case)
    yield from find_undeclared_protocols(case)
    for service in case.evidence.list_objects(kinds.SERVICE):
        selector = fields.strings(service, "spec", "selector")
        if not selector or fields.text(service, "spec", "type") == "ExternalName":
            continue
        selected = [p for p in case.topology.pods_of(service) if not pods.is_finished(p)]
        if selected:
            yield from _check_protocols(case, service, selected)
            yield from _check_ports(case, service, [_fill_containers(case, pod) for pod in selected])
        elif not case.evidence.is_outside_dump(kinds.POD, fields.namespace(service)):
            yield from _check_empty_selection(case, service, selector)


def _fill_containers(case: Case, pod: Object) -> Object:
    """Fill in a pod from a pasted table with its template's containers. Those fields must not be cited."""
    bare = case.evidence.pasted and fields.mapping(pod, "spec", "containers", 0).keys() <= {"name"}
    workload = case.workload_of(pod) if bare else None
    containers = fields.items(workload.object, "spec", "template", "spec", "containers") if workload is not None else []
    return {**pod, "spec": {**fields.mapping(pod, "spec"), "containers": containers}} if containers else pod


def _check_empty_selection(case: Case, service: Object, selector: dict[str, str]) -> Iterator[Finding]:
    """Yield a finding if the Service's selector matches none of the intended pods."""
    active = find_active_version(case, service)
    if active is None and any(selects(selector, _get_pod_labels(w)) for w in case.workloads):
        return  # the selector is correct; its workload currently has no pods
    if endpoints.count_ready_endpoints(case, service):
        return
    intended = active or _find_intended_workload(case, service, selector)
    if case.evidence.pasted and intended is not None and not _get_pod_labels(intended):
        return  # the paste does not include the pod's labels
    evidence = [citing.cite_object(service, "spec.selector"), *endpoints.cite_endpoints(case, service)]
    if intended is not None:
        evidence.append(citing.cite_object(intended.object, "spec.template.metadata.labels"))
        # In pasted input the workload may only be inferred from its pods.
        evidence += [
            citing.cite_object(pod, "metadata.labels") for pod in intended.active_pods[:1] if case.evidence.pasted
        ]
    callers = [caller for caller, _ in find_client_errors(case, service)]
    is_intended = intended is not None and (active is not None or not _is_superseded(case, service, intended))
    # An operator creates its Services before their pods.
    owned = bool(find_managing_resources(case, service))
    is_subject = case.is_target(service) or (case.evidence.pasted and _is_only_candidate(case, service))
    is_needed = (is_intended or callers or is_subject) and not owned
    confidence = estimate(
        Basis.OBSERVED, intended is not None, callers, alternatives=intended is None, impact=is_needed
    )
    selector_text = ",".join(f"{k}={v}" for k, v in sorted(selector.items()))
    hint = f"; {intended.ref} has similar labels" if intended is not None else ""
    presumed = infer_callers_from_edit(case, service) if is_needed else []
    yield build_object_finding(
        Cause.SERVICE_SELECTS_NOTHING,
        service,
        confidence=confidence,
        summary=(
            f"Service {fields.name(service)} selects {selector_text}, which no pod "
            f"has{hint}{describe_presumed_caller(presumed)}"
        ),
        evidence=evidence,
        facts={"service": fields.name(service), "selector": selector_text},
        affected=[intended, *callers, *presumed],
    )


def _is_only_candidate(case: Case, service: Object) -> bool:
    """Return True if this is the only pasted Service, or the only one without endpoints."""
    pasted = case.evidence.list_objects(kinds.SERVICE)
    empty = [
        s for s in pasted if fields.strings(s, "spec", "selector") and endpoints.count_ready_endpoints(case, s) == 0
    ]
    return len(pasted) == 1 or empty == [service]


def _is_superseded(case: Case, service: Object, intended: Workload) -> bool:
    """Return True if another Service selects the workload and no client is configured with this one."""
    others = [
        s for s in case.services(intended.namespace) if s is not service and find_service_backend(case, s) is intended
    ]
    name = fields.name(service)
    has_clients = any(
        case.service_at(s.address, w.namespace) is service
        for w, s in settings_by_host(case, intended.namespace).get(name, ())
    )
    return not has_clients and bool(others)


def _get_pod_labels(workload: Workload) -> dict[str, str]:
    if workload.kind == "CronJob":
        return fields.strings(workload.object, "spec", "jobTemplate", "spec", "template", "metadata", "labels")
    if workload.kind == "Pod":
        return fields.strings(workload.object, "metadata", "labels")
    return workload.labels


def find_active_version(case: Case, service: Object) -> Workload | None:
    """Return the running version of a workload if the Service still selects a version that is scaled to zero."""
    selector, namespace = fields.strings(service, "spec", "selector"), fields.namespace(service)
    workloads = [w for w in case.workloads if w.namespace == namespace]
    selected = [w for w in workloads if selects(selector, _get_pod_labels(w))]
    if len(selector) < 2 or not selected or any(fields.integer(w.object, "spec", "replicas") != 0 for w in selected):
        return None
    candidates = [w for w in workloads if w.ready and _count_matching_labels(w, selector) + 1 == len(selector)]
    return (
        candidates[0]
        if len(candidates) == 1 and all(key in _get_pod_labels(candidates[0]) for key in selector)
        else None
    )


def _count_matching_labels(workload: Workload, selector: dict[str, str]) -> int:
    """Count the selector's labels that the workload's pods have."""
    return sum(_get_pod_labels(workload).get(key) == value for key, value in selector.items())


def _find_intended_workload(case: Case, service: Object, selector: dict[str, str]) -> Workload | None:
    """Return the workload that has the Service's name, or else matches the most selector labels."""
    workloads = [w for w in case.workloads if w.namespace == fields.namespace(service)]
    same_name = [w for w in workloads if w.name == fields.name(service) and w.kind != "CronJob"]
    if same_name:
        return same_name[0]
    scores = [(_count_matching_labels(w, selector), w.ref, w) for w in workloads]
    best = max(scores, default=None, key=lambda entry: entry[0])
    if best is not None and best[0] > 0:
        return best[2]
    # The same values under other keys: ``name`` where the pods have ``app``.
    return next((w for w in workloads if {*selector.values()} <= {*_get_pod_labels(w).values()}), None)


_MAX_STARTUP_SECONDS = 60
_DATABASE_ERRORS = get_phrases(*CAUSES)


def _has_ended_with_startup(case: Case, caller: Workload, error: LoggedConnectionError) -> bool:
    """Return True if a healthy caller last logged the error as it started, well before the failure."""
    pod, onset = case.find(kinds.POD, error.log.namespace, error.log.pod), find_onset(case)
    times = [at for line, at in zip(error.log.lines, error.log.times or (), strict=False) if line == error.line and at]
    if not (pod and onset and times) or case.list_unhealthy_pods(caller):
        return False
    ready_at = (readiness_changed_at(pod) or case.now).timestamp()
    return max(times) < min(ready_at + _MAX_STARTUP_SECONDS, onset - _MAX_STARTUP_SECONDS)


def _check_ports(case: Case, service: Object, selected: list[Object]) -> Iterator[Finding]:
    """Check the Service's ports against those of its selected pods."""
    ports = [port for pod in selected for port in _list_container_ports(pod)]
    declared = {n for port in ports if (n := fields.integer(port, "containerPort")) is not None}
    names = {fields.text(port, "name") for port in ports} - {""}
    # A DNS failure is unrelated to the port, and a database error shows that the port was reached.
    errors = (
        c
        for caller, c in case.connection_errors_by_service.get(reference(service), ())
        if not bypasses_service(case, service, c.address) and not _has_ended_with_startup(case, caller, c)
    )
    failed_ports = [
        requested_port(c) for c in errors if not c.is_dns_failure and _DATABASE_ERRORS.search(c.line) is None
    ]
    exposed = [fields.integer(p, "port") for p in fields.items(service, "spec", "ports")]
    for n, port in enumerate(fields.items(service, "spec", "ports")):
        target, affected = port.get("targetPort", port.get("port")), list[Workload]()
        if isinstance(target, str) and not target.isdigit():
            wrong = target not in names and not endpoints.is_port_resolved(case, service, fields.text(port, "name"))
            confidence = estimate(Basis.REPORTED)
            problem = f"targets the named port {target!r}, which no container of its pods declares"
        else:
            number = int(target) if isinstance(target, (int, str)) and len(str(target)) < 6 else 0
            # containerPort is informational, so without a logged error this is only a suspicion. It is dropped if a
            # declared port is also exposed, since metrics and peer ports are often undeclared, unless it was edited.
            wrong = bool(declared) and number not in declared and not _is_port_configured(selected[0], number)
            has_errors = any(requested == exposed[n] or (requested is None and n == 0) for requested in failed_ports)
            affected = find_retargeted_callers(case, service, port, declared | names) if wrong else []
            is_edited = bool(affected) or (
                case.is_target(service) and was_target_declared(case, service, port, declared | names)
            )
            wrong = wrong and (
                has_errors or is_edited or not _is_declared_port_exposed(case, service, declared | names)
            )
            is_only_port = len(declared) == 1 and len(exposed) == 1 and _is_main_service(case, service, selected)
            is_suspect = is_only_port or case.is_target(service)
            confidence = (
                estimate(Basis.OBSERVED, has_errors)
                if has_errors or affected
                else estimate(Basis.CIRCUMSTANTIAL, gaps=not is_suspect)
            )
            problem = f"sends to port {number}, but its pods declare {', '.join(str(d) for d in sorted(declared)[:4])}"
            problem += ", which it targeted before it was edited" if affected else ""
        if _is_port_crossed(service, port, selected):
            wrong, confidence = True, estimate(Basis.OBSERVED)
            problem = f"sends port {port.get('port')} to {target}, though its pods listen on both"
        if wrong:
            finding = _report_wrong_port(case, service, port, n, confidence, problem, declared)
            yield replace(finding, affected=finding.affected | {caller.ref for caller in affected})
    requested = {p for p in failed_ports if p is not None and p not in exposed}
    if exposed and (stranded := find_callers_of_removed_port(case, service)):
        caller, old_port = stranded[0]
        problem = f"no longer exposes port {old_port} since it was edited, but {caller.ref} still uses that port"
        finding = _report_wrong_port(
            case, service, fields.items(service, "spec", "ports")[0], 0, estimate(Basis.REPORTED), problem, declared
        )
        remedy: str = Remedy(
            f"Restore port {old_port} on Service {fields.name(service)}, or move its callers to port {exposed[0]}.",
            target=f"Service/{fields.name(service)}",
        )
        yield replace(
            finding, facts={**finding.facts, "remedy": remedy}, affected=finding.affected | {w.ref for w, _ in stranded}
        )
    elif requested and exposed and all(p is not None for p in exposed):
        problem = f"is called on port {', '.join(str(p) for p in sorted(requested)[:3])}, which it does not expose"
        finding = _report_wrong_port(
            case,
            service,
            fields.items(service, "spec", "ports")[0],
            0,
            estimate(Basis.OBSERVED, alternatives=1),
            problem,
            declared,
        )
        remedy = (
            f"Configure the clients to use port {' or '.join(map(str, exposed[:3]))}, or add port "
            f"{min(requested)} to Service {fields.name(service)}."
        )
        callers = {caller.ref: caller for caller, _ in find_client_errors(case, service)}.values()
        citations = (
            setting.citation
            for caller in callers
            for setting in list_address_settings(case, caller)
            if setting.port in requested and case.service_at(setting.address, caller.namespace) is service
        )
        yield replace(finding, evidence=(*finding.evidence, *citations), facts={**finding.facts, "remedy": remedy})


def _is_port_configured(pod: Object, port: int) -> bool:
    """Return True if the port appears in a container's command or environment, which outweighs containerPort."""
    values = (
        text
        for container in pods.containers(pod)
        for text in (
            *fields.get_strings(container.spec, "command"),
            *fields.get_strings(container.spec, "args"),
            *(fields.text(variable, "value") for variable in fields.items(container.spec, "env")),
        )
    )
    return any(re.search(rf"(?:^|[:=\s]){port}(?:$|[/\s])", text) for text in values)


_AUXILIARY_PORT = re.compile(r"metric|admin|manag|health|debug|prom|pprof", re.IGNORECASE)


def _is_port_crossed(service: Object, port: dict[str, Any], selected: list[Object]) -> bool:
    """Return True if a Service port targets another container port while the one with its own number is unused.

    The targeted port must also have its own Service port, or be an auxiliary port such as metrics.
    """
    targets = {fields.integer(p, "port"): _get_target_port(p) for p in fields.items(service, "spec", "ports")}
    number, target = fields.integer(port, "port"), _get_target_port(port)
    if selected and number != target and _targets_auxiliary_port(service, port, selected[0]):
        return True
    for container in fields.items(selected[0], "spec", "containers") if selected and number != target else ():
        names = {fields.integer(p, "containerPort"): fields.text(p, "name") for p in fields.items(container, "ports")}
        target_number = next((n for n, name in names.items() if n is not None and target in (n, name)), None)
        if (
            target_number is not None
            and number in names
            and not {number, names[number] or number} & set(targets.values())
        ):
            return targets.get(target_number) in (target_number, names[target_number]) or bool(
                _AUXILIARY_PORT.search(names[target_number])
            )
    return False


def _targets_auxiliary_port(service: Object, port: dict[str, Any], pod: Object) -> bool:
    """Return True if a Service port targets an auxiliary port although the pod declares the port's own number."""
    number, target = fields.integer(port, "port"), _get_target_port(port)
    if _AUXILIARY_PORT.search(f"{fields.name(service)} {fields.text(port, 'name')}"):
        return False
    targeted = next(
        (
            p
            for p in _list_container_ports(pod)
            if target in (fields.integer(p, "containerPort"), fields.text(p, "name"))
        ),
        {},
    )
    same_number = next((p for p in _list_container_ports(pod) if fields.integer(p, "containerPort") == number), None)
    return (
        same_number is not None
        and same_number is not targeted
        and bool(_AUXILIARY_PORT.search(fields.text(targeted, "name")))
    )


def _is_main_service(case: Case, service: Object, selected: list[Object]) -> bool:
    """Return True if the Service is named after its workload or application, unlike secondary Services."""
    workload_names = {w.name for p in selected if (w := case.workload_of(p)) is not None}
    return fields.name(service) in workload_names | {*fields.strings(service, "spec", "selector").values()}


def _get_target_port(port: dict[str, object]) -> int | str | None:
    """Return the number or name of the pod port that a Service port targets."""
    number = fields.integer(port, "targetPort")
    return number if number is not None else fields.text(port, "targetPort") or fields.integer(port, "port")


def _is_declared_port_exposed(case: Case, service: Object, declared: set[int | str]) -> bool:
    """Return True if any Service of the same pods targets a port that they declare."""
    pod_names = {fields.name(p) for p in case.topology.pods_of(service)}
    return any(
        _get_target_port(port) in declared
        for other in case.evidence.list_objects(kinds.SERVICE)
        if fields.namespace(other) == fields.namespace(service)
        and fields.strings(other, "spec", "selector")
        and {fields.name(p) for p in case.topology.pods_of(other)} >= pod_names
        for port in fields.items(other, "spec", "ports")
    )


def _check_protocols(case: Case, service: Object, selected: list[Object]) -> Iterator[Finding]:
    """Yield findings for Service ports that send UDP to a TCP port or the reverse.

    Ports exposed over both protocols, as for DNS, are skipped because pods often declare only one.
    """
    exposed = [
        (_get_target_port(port), fields.text(port, "protocol") or "TCP")
        for port in fields.items(service, "spec", "ports")
    ]
    for n, port in enumerate(fields.items(service, "spec", "ports")):
        target, protocol = exposed[n]
        served = {pod_protocol for pod in selected for pod_protocol, _ in _list_target_protocols(port, pod)}
        if not served or protocol in served or any((target, other) in exposed for other in served):
            continue
        errors = find_client_errors(case, service)
        path = next((path for _, path in _list_target_protocols(port, selected[0])), "spec.containers")
        problem = f"has protocol {protocol} for port {port.get('port')}, but its pods serve {', '.join(sorted(served))}"
        yield build_object_finding(
            Cause.SERVICE_PROTOCOL_MISMATCH,
            service,
            confidence=estimate(Basis.REPORTED, errors),
            summary=f"Service {fields.name(service)} {problem}",
            evidence=(
                citing.cite_object(service, f"spec.ports[{n}]"),
                citing.cite_object(selected[0], path),
                *endpoints.cite_endpoints(case, service),
                *(quote for _, quote in errors[:3]),
            ),
            facts={"service": fields.name(service), "port": str(port.get("port", "")), "protocol": protocol},
            affected=[caller for caller, _ in errors],
        )


def _list_target_protocols(port: dict[str, Any], pod: Object) -> Iterator[tuple[str, str]]:
    """Yield the protocol and field path of each declared pod port that the Service port targets."""
    for container in pods.containers(pod):
        for n, declared in enumerate(fields.items(container.spec, "ports")):
            if port.get("targetPort", port.get("port")) in (declared.get("containerPort"), declared.get("name")):
                yield fields.text(declared, "protocol") or "TCP", f"{container.spec_path}.ports[{n}]"


def _report_wrong_port(
    case: Case, service: Object, port: dict[str, Any], index: int, confidence: int, problem: str, declared: set[int]
) -> Finding:
    """Build the finding for a wrong entry in a Service's ``spec.ports``."""
    errors = find_client_errors(case, service)
    facts = {
        "service": fields.name(service),
        "port": str(port.get("port", "")),
        "targetPort": str(port.get("targetPort", port.get("port", ""))),
        "containerPorts": ",".join(str(d) for d in sorted(declared)),
    }
    return build_object_finding(
        Cause.SERVICE_WRONG_PORT,
        service,
        confidence=confidence,
        summary=f"Service {fields.name(service)} {problem}",
        evidence=[
            citing.cite_object(service, f"spec.ports[{index}]"),
            *endpoints.cite_endpoints(case, service),
            *(quote for _, quote in errors[:3]),
        ],
        facts={k: v for k, v in facts.items() if v},
        # Include every configured client: the process on the wrong port may reject them with other errors.
        affected=[*(w for w, _ in errors), *(w for w, p in configured_ports(case, service) if p == port.get("port"))],
    )


def _list_container_ports(pod: Object) -> list[dict[str, Any]]:
    return [port for c in pods.containers(pod) for port in fields.items(c.spec, "ports")]
