"""A dependency is down, according to a workload's connection errors and environment variables."""

import re
from collections.abc import Iterator
from dataclasses import dataclass, field

from incident_agents._diagnosis.absence import is_fully_listed
from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.confidence import Basis, estimate
from incident_agents._diagnosis.finding import Finding, Needs, Question
from incident_agents._diagnosis.summary import Summary
from incident_agents._diagnosis.symptoms.config_edits import find_stale_config
from incident_agents._diagnosis.symptoms.health import is_release_starting
from incident_agents._diagnosis.symptoms.log_highlights import is_fatal_line
from incident_agents._diagnosis.symptoms.present import group_by_node
from incident_agents._diagnosis.topology import endpoints
from incident_agents._diagnosis.topology.callers import find_configured_services, list_failed_calls
from incident_agents._diagnosis.topology.endpoints import is_api_server
from incident_agents._diagnosis.topology.external_hosts import is_external_host
from incident_agents._diagnosis.topology.names import format_address
from incident_agents._diagnosis.topology.stores import find_service_backend
from incident_agents._diagnosis.workload import Workload
from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields, pods
from incident_commander._facts.logs.addresses import LoggedConnectionError
from incident_commander._facts.logs.gist import extract_message
from incident_commander._facts.logs.heads import get_level
from incident_commander._facts.logs.levels import Level
from incident_commander._facts.logs.lexicon import get_phrases
from incident_commander._facts.logs.transcript import RECENCY_CURRENT
from incident_commander._facts.snapshot import citing
from incident_commander._facts.snapshot.evidence import Log, build_target_ref, reference
from incident_commander._facts.workloads.remote_services import resolve_remote_service
from incident_commander.api import kinds
from incident_commander.api.causes import Cause
from incident_commander.api.meta import TargetRef
from incident_commander.api.statement import Citation

QUESTION = Question(
    topic="dependencies that are down",
    causes={Cause.DEPENDENCY_DOWN},
    needs=Needs(logs=True),
)

_SERVER_ERRORS = get_phrases("ServerError")
"""Server error responses. The connection works, so reconnecting would not help."""
_MIN_ERRORS = 3
_NETWORK_ERRORS = get_phrases(
    "ConnectionLost", "ConnectionReset", "DNSFailure", "NetworkUnreachable", "NotConnected", "Timeout"
)
_CLIENT_SIDE_ERRORS = re.compile(
    r"\b4\d\d\b|auth|denied|password|token|credential|certificate|\bpool|\bstale|cached|connection"
)


@dataclass
class _Dependency:
    """A dependency of a workload, with the errors that the workload logs about it."""

    name: str
    service: Object | None
    errors: list[LoggedConnectionError] = field(default_factory=list)


def analyse(case: Case) -> Iterator[Finding]:
    """Yield a finding per workload and unavailable dependency."""
    for workload in case.workloads:
        if workload.ready and any(workload.ref in event.refs for event in group_by_node(case)):
            continue  # Its pods on other nodes work with the same dependencies.
        for dependency in _collect_dependencies(case, workload).values():
            if (finding := _build_finding(case, workload, dependency)) is not None:
                yield finding
        yield from _find_ready_but_failing(case, workload)


def _find_ready_but_failing(case: Case, workload: Workload) -> Iterator[Finding]:
    """Yield findings for reachable dependencies that make all pods of the workload fail.

    The dependency needs the fix; restarting the client does not help.
    """
    if (
        workload.ready
        or workload.has_untried_rollout
        or find_stale_config(workload)
        or not (unhealthy := case.list_unhealthy_pods(workload))
    ):
        return
    configured_services = find_configured_services(case, workload)
    for service in case.services(workload.namespace):
        name, backend = fields.name(service), find_service_backend(case, service)
        if (
            backend is None
            or backend is workload
            or not backend.ready
            or not ("-" in name or reference(service) in configured_services)
        ):
            continue
        errors = [(log, line) for log, line in _find_errors_mentioning(case, workload, name) if not log.previous]
        if errors:
            yield Finding(
                cause=Cause.DEPENDENCY_DOWN,
                object=backend.target,
                confidence=estimate(Basis.INTERPRETED, "failing client"),
                summary=Summary(
                    f"{name} is ready but fails requests from {workload.ref}", extract_message(errors[-1][1])
                ),
                evidence=(citing.cite_log(*errors[-1]),),
                facts=workload.facts(unhealthy[0]) | {"dependency": name, "dependent": workload.short_ref},
                affected=frozenset({workload.ref, *(reference(p) for p in unhealthy)}),
                depends_on=frozenset({reference(service), backend.ref}),
            )


def _find_errors_mentioning(case: Case, workload: Workload, name: str) -> Iterator[tuple[Log, str]]:
    """Yield repeated errors that mention the dependency, excluding network and client-side errors."""
    name_pattern = re.compile(rf"(?<![\w-]){re.escape(name)}(?![\w-])")
    for indexed_log in case.listen_to(workload):
        for line_group in indexed_log.iter_containing((name,)):
            is_ongoing = line_group.count >= _MIN_ERRORS and indexed_log.recency(line_group.last) >= RECENCY_CURRENT
            excluded = _NETWORK_ERRORS.search(line_group.line) or _CLIENT_SIDE_ERRORS.search(line_group.low)
            if (
                is_ongoing
                and get_level(line_group.line) >= Level.ERROR
                and name_pattern.search(line_group.low)
                and not excluded
            ):
                yield indexed_log.log, line_group.line


def _collect_dependencies(case: Case, workload: Workload) -> dict[str, _Dependency]:
    """Return the in-cluster dependencies in the workload's errors and, if unhealthy, its configuration."""
    dependencies: dict[str, _Dependency] = {}
    for error in list_failed_calls(case, workload):
        service = case.service_at(error.address, workload.namespace)
        if service is not None and case.is_behind(workload, service):
            continue
        if service is None and (is_external_host(case, error.address.host) or is_api_server(error.address)):
            continue  # reported by the ``external`` and ``control_plane`` analysers
        name = fields.name(service) if service is not None else format_address(error.address.host, error.address.port)
        dependencies.setdefault(name, _Dependency(name, service)).errors.append(error)
    if any(case.is_unhealthy(p) for p in workload.active_pods):
        for service in find_configured_services(case, workload).values():
            if not case.is_behind(workload, service):
                name = fields.name(service)
                dependencies.setdefault(name, _Dependency(name, service))
    return dependencies


def _build_finding(case: Case, workload: Workload, dependency: _Dependency) -> Finding | None:
    """Build the finding for an unreachable dependency, or return None if the evidence does not support it."""
    unhealthy = case.list_unhealthy_pods(workload)
    confidence, reason = _assess_dependency(case, workload, dependency, unhealthy)
    if confidence == 0:
        return None
    backend = find_service_backend(case, dependency.service) or _find_workload_by_host(case, workload, dependency)
    object_, points_to = _resolve_target(case, dependency, backend)
    return Finding(
        cause=Cause.DEPENDENCY_DOWN,
        object=object_,
        confidence=confidence,
        summary=Summary(f"{workload.ref} cannot reach {dependency.name}", reason),
        evidence=(
            *(citing.cite_log(c.log, c.line) for c in _deduplicate_errors(dependency.errors)[:3]),
            *_cite_state(case, dependency.service, backend),
        ),
        facts=workload.facts(next(iter(unhealthy), None))
        | {"dependency": dependency.name, "dependent": workload.short_ref},
        affected=frozenset({workload.ref, *(reference(p) for p in unhealthy)}),
        depends_on=frozenset(points_to),
    )


def _find_workload_by_host(case: Case, workload: Workload, dependency: _Dependency) -> Workload | None:
    """Return the workload named like the dependency's host, if Services were not collected."""
    if dependency.service is not None or case.evidence.was_collected(kinds.SERVICE):
        return None
    name, namespace = (*dependency.name.partition(":")[0].split("."), "")[:2]
    namespaces = (workload.namespace, namespace)
    return next((w for w in case.workloads if w.name == name and w.namespace in namespaces and w is not workload), None)


def _assess_dependency(
    case: Case, workload: Workload, dependency: _Dependency, unhealthy: list[Object]
) -> tuple[int, str]:
    """Return the confidence that the dependency is down, and the reason. Zero means no finding."""
    service, error_count = dependency.service, len(dependency.errors)
    backend = _find_workload_by_host(case, workload, dependency)
    # If the previous revision is healthy with the same dependency, the dependency is unlikely to be the cause.
    exonerated = (
        workload.has_untried_rollout and workload.only_newest(unhealthy) and workload.previous_healthy == "true"
    )
    rollout_faults = 2 * exonerated  # the new revision's code or its configuration
    if error_count and (remote := resolve_remote_service(case.evidence, dependency.errors[-1].address.host)):
        confidence, reason = _assess_remote_service(case, workload, dependency, remote)
        return estimate(confidence, alternatives=rollout_faults), reason
    if service is None:
        if not error_count or not unhealthy:
            return 0, ""
        if backend is not None and not backend.ready:
            return estimate(Basis.OBSERVED, alternatives=rollout_faults), f"{backend.ref} has no ready pod"
        is_fatal = any(is_fatal_line(c.line) for c in dependency.errors)
        confidence = estimate(Basis.CIRCUMSTANTIAL, impact=error_count >= _MIN_ERRORS or is_fatal)
        listed = is_fully_listed(case.evidence, kinds.SERVICE, workload.namespace)
        return (
            estimate(confidence, alternatives=rollout_faults),
            f"it logs connection errors{', and the host is not a Service in this namespace' if listed else ''}",
        )
    if fields.text(service, "spec", "type") == "ExternalName":
        return (
            estimate(Basis.INTERPRETED, alternatives=1) if error_count and unhealthy else 0
        ), "the dependency is outside the cluster"
    addresses = endpoints.count_ready_endpoints(case, service)
    if addresses is None:
        return (
            estimate(Basis.INTERPRETED, alternatives=1, gaps=1) if error_count and unhealthy else 0
        ), "it logs connection errors; the endpoints could not be read"
    if addresses == 0:
        if error_count and (server := find_service_backend(case, service)) and is_release_starting(case, server):
            # A confident finding would end the diagnosis before the new pods show whether they can start.
            return estimate(Basis.CIRCUMSTANTIAL), "that Service has no ready endpoint while its new pods start"
        if error_count:
            return estimate(
                Basis.OBSERVED, error_count >= 2, alternatives=rollout_faults
            ), "that Service has no ready endpoint"
        return estimate(
            Basis.CIRCUMSTANTIAL, alternatives=rollout_faults
        ), "its environment references that Service, which has no ready endpoint"
    if (
        error_count >= _MIN_ERRORS
        and not workload.ready
        and _SERVER_ERRORS.search(dependency.errors[-1].line)
        and not exonerated
    ):
        return estimate(Basis.INTERPRETED, "failing client"), "the dependency's pods are ready but return errors"
    if error_count and unhealthy:
        return estimate(
            Basis.CIRCUMSTANTIAL, alternatives=1 + rollout_faults
        ), "it logs connection errors, but that Service has ready endpoints now"
    return 0, ""


def _assess_remote_service(
    case: Case, workload: Workload, dependency: _Dependency, remote: tuple[str, str]
) -> tuple[int, str]:
    """Rate a Service in another namespace by its shared health, or else by the caller's errors alone."""
    service, health = f"Service {remote[1]} in namespace {remote[0]}", case.evidence.shared_health.get(remote)
    reason = f"{service} {health.description}" if health else f"check the endpoints of {service}, which was not read"
    if health is not None and health.is_down:
        return estimate(Basis.OBSERVED, len(dependency.errors) >= 2), reason
    is_severe = len(dependency.errors) >= _MIN_ERRORS or any(is_fatal_line(c.line) for c in dependency.errors)
    if case.list_unhealthy_pods(workload):
        return estimate(Basis.CIRCUMSTANTIAL, impact=is_severe), reason
    return (
        estimate(Basis.INTERPRETED, alternatives=1, gaps=1)
        if is_severe and case.incident is not None and workload.ref in case.target_refs
        else 0
    ), reason


def _resolve_target(
    case: Case, dependency: _Dependency, backend: Workload | None
) -> tuple[TargetRef | None, list[str]]:
    if dependency.service is None and backend is None:
        return None, []
    points_to = [reference(dependency.service)] if dependency.service is not None else []
    if backend is None:
        return build_target_ref(dependency.service) if dependency.service is not None else None, points_to
    return backend.target, [
        *points_to,
        backend.ref,
        *(reference(p) for p in backend.active_pods if case.is_unhealthy(p)),
    ]


def _cite_state(case: Case, service: Object | None, backend: Workload | None) -> list[Citation]:
    if service is None:
        return []
    citations = endpoints.cite_endpoints(case, service)[:1]
    if backend is not None:
        unready = [p for p in backend.active_pods if not pods.is_ready(p)]
        citations += [citing.cite_object(p, "status.phase") for p in unready[:1]]
        if backend.kind == "Deployment":
            citations.append(citing.cite_object(backend.object, "status.readyReplicas"))
    return citations


def _deduplicate_errors(errors: list[LoggedConnectionError]) -> list[LoggedConnectionError]:
    """Return the last occurrence of each distinct error line, newest first."""
    by_line: dict[str, LoggedConnectionError] = {}
    for error in reversed(errors):
        by_line.setdefault(error.line, error)
    return list(by_line.values())
