"""An application mistakes a Kubernetes service link variable for one of its own settings.

Once a Service ``orders`` exists, new containers get the Docker-style variable ``ORDERS_PORT=tcp://10.0.0.9:8080``
unless the pod sets ``enableServiceLinks: false``. An application that expects a port number in that variable fails to
start.
"""

import re
from collections.abc import Iterator
from dataclasses import dataclass, replace
from datetime import timedelta

from incident_agents._diagnosis.analysers.running.keys import has_variable
from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.confidence import Basis, estimate
from incident_agents._diagnosis.finding import Finding, Needs, Question, build_workload_finding
from incident_agents._diagnosis.symptoms.log_matches import find_last_match
from incident_agents._diagnosis.topology import stores
from incident_agents._diagnosis.workload import Workload
from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields, pods
from incident_commander._facts.kube.ownership import selects_template
from incident_commander._facts.logs.addresses import Address
from incident_commander._facts.logs.errors import has_error_wording, reports_failure
from incident_commander._facts.logs.failures import match_failure
from incident_commander._facts.logs.gist import extract_message
from incident_commander._facts.logs.lexicon import get_phrases
from incident_commander._facts.snapshot import citing
from incident_commander._facts.snapshot.evidence import Log
from incident_commander.api import kinds
from incident_commander.api.causes import Cause

QUESTION = Question(
    topic="wrong addresses",
    causes={Cause.DEPENDENCY_ADDRESS_WRONG},
    needs=Needs(kinds=(kinds.SERVICE,), logs=True),
)

_QUOTED, _UNUSABLE, _REJECTED = (
    get_phrases("ServiceLinkTaken"),
    get_phrases("PortUnusable"),
    get_phrases("LinkRejected"),
)
_MIN_HEALTHY_UPTIME = timedelta(minutes=1)
"""A container without a probe is ready until it exits, so readiness alone does not show that it works."""


@dataclass(frozen=True, slots=True)
class _Collision:
    """A service link that collides with a setting. ``service`` is None if that Service was not collected."""

    log_line: tuple[Log, str]
    service: Object | None
    variable: str
    link: str
    port: int
    confidence: int


def analyse(case: Case) -> Iterator[Finding]:
    """Yield a finding for each container that fails because of a service link variable."""
    for workload in case.workloads:
        yield from _check_pasted_logs(case, workload)
        unhealthy = case.list_unhealthy_pods(workload)
        for container in pods.containers(unhealthy[0]) if unhealthy else ():
            if container.ready or fields.flag(unhealthy[0], "spec", "enableServiceLinks") is False:
                continue
            collision = _match_by_value(case, workload, unhealthy[0], container) or _match_by_name(
                case, workload, unhealthy[0], container
            )
            if collision is not None:
                yield _build_finding(case, workload, unhealthy, container, collision)
            elif not case.evidence.logs and (new_service := _find_new_service(case, workload, container)) is not None:
                yield _build_inferred_finding(workload, unhealthy, container, new_service)


def _check_pasted_logs(case: Case, workload: Workload) -> Iterator[Finding]:
    """Yield a finding for each container of unknown state whose pasted log rejects a link's value."""
    for pod in workload.active_pods if case.evidence.pasted and not case.list_unhealthy_pods(workload) else ():
        for container in (c for c in pods.containers(pod) if not fields.mapping(c.status, "state")):
            collision = _match_by_value(case, workload, pod, container)
            if collision is not None and _is_rejection(collision.log_line[1]):
                yield _build_finding(case, workload, [pod], container, collision)


def _is_rejection(line: str) -> bool:
    """Return True if the line reports a problem with a value, and not a failed call to a valid address."""
    call = match_failure(line)
    return (reports_failure(line) or has_error_wording(line)) and not (call and call.kind.remote)


def _find_new_service(case: Case, workload: Workload, container: pods.Container) -> Object | None:
    """Return the newest Service if it is newer than the workload's release and containers started since then fail."""
    linked = [
        candidate
        for candidate in case.services(workload.namespace)
        if _link_value(candidate) and fields.created(candidate)
    ]
    service = max(linked, key=lambda candidate: fields.created(candidate) or case.now, default=None)
    created_at, released = fields.created(service), workload.history.released_at
    terminated = (container.termination() or ("", {}))[1]
    if (
        service is None
        or created_at is None
        or released is None
        or created_at <= released
        or not fields.integer(terminated, "exitCode")
    ):
        return None
    running = (
        instance for pod in workload.ready for instance in pods.containers(pod) if instance.name == container.name
    )
    starts = [fields.moment(instance.status, "state", "running", "startedAt") for instance in running]
    healthy_with_link = any(at is not None and created_at < at < case.now - _MIN_HEALTHY_UPTIME for at in starts)
    overridden = has_variable(case, case.list_unhealthy_pods(workload)[0], container, _link_variable(service))
    return (
        None
        if overridden or healthy_with_link or (fields.moment(terminated, "startedAt") or created_at) < created_at
        else service
    )


def _link_value(service: Object) -> str:
    """Return the link value for the Service's first port, or an empty string.

    https://github.com/kubernetes/kubernetes/blob/master/pkg/kubelet/envvars/envvars.go
    """
    address, port = fields.text(service, "spec", "clusterIP"), fields.integer(service, "spec", "ports", 0, "port")
    return f"tcp://{address}:{port}" if port and address not in ("", "None") else ""


def _link_variable(service: Object) -> str:
    return f"{_env_prefix(fields.name(service))}_PORT"


def _intended_port(workload: Workload, container: pods.Container, service: Object) -> str:
    """Return the target port if the Service selects the workload, otherwise the Service port."""
    port = fields.mapping(service, "spec", "ports", 0)
    if not selects_template(service, workload.object):
        return str(port["port"])
    target = port.get("targetPort", port["port"])
    ports_by_name = {
        declared.get("name"): declared.get("containerPort") for declared in fields.items(container.spec, "ports")
    }
    return str(target if isinstance(target, int) else ports_by_name.get(target) or "")


def _build_inferred_finding(
    workload: Workload, unhealthy: list[Object], container: pods.Container, service: Object
) -> Finding:
    """Build the finding for crashes that coincide with a new Service link variable, without log evidence."""
    finding = build_workload_finding(
        Cause.DEPENDENCY_ADDRESS_WRONG,
        workload,
        unhealthy,
        container.name,
        confidence=estimate(Basis.CIRCUMSTANTIAL, timing=True),
        summary=f"container {container.name} keeps exiting since it starts with "
        f"{_link_variable(service)}={_link_value(service)}, "
        f"which Kubernetes sets for the new Service {fields.name(service)}",
        evidence=[citing.cite_object(service, "metadata.creationTimestamp")],
        facts={
            "variable": _link_variable(service),
            "linkedPort": _intended_port(workload, container, service),
            "remedy": (
                f"Check the log to see whether the application reads {_link_variable(service)}. If so, set it to a "
                "port number."
            ),
        },
    )
    return replace(finding, coincides=True)


def _match_by_value(case: Case, workload: Workload, pod: Object, container: pods.Container) -> _Collision | None:
    """Detect a collision from an error that quotes the link's value."""
    error = find_last_match(case, pod, container.name, _QUOTED)
    link = _QUOTED.search(error[1]) if error is not None else None
    if error is None or link is None:
        return None
    port = int(link["port"])
    service = case.service_at(Address(link["ip"], port), workload.namespace)
    variable = _link_variable(service) if service is not None else ""
    return _Collision(error, service, variable, link["link"], port, estimate(Basis.REPORTED, error))


def _match_by_name(case: Case, workload: Workload, pod: Object, container: pods.Container) -> _Collision | None:
    """Detect a collision from an error that names the variable, or an invalid port with a Service named like the
    app.
    """
    error = find_last_match(case, pod, container.name, _REJECTED) or find_last_match(
        case, pod, container.name, _UNUSABLE
    )
    if error is None:
        return None
    rejected = _REJECTED.search(error[1])
    logged_variable = (rejected.groupdict().get("variable") or "") if rejected is not None else ""
    app_prefixes = {
        _env_prefix(container.name),
        _env_prefix(workload.name),
        *_image_env_prefixes(fields.text(container.spec, "image")),
    }
    for service in case.services(workload.namespace):
        prefix, port = _env_prefix(fields.name(service)), fields.integer(service, "spec", "ports", 0, "port")
        matches = (
            logged_variable.startswith((f"{prefix}_PORT", f"{prefix}_SERVICE_"))
            if logged_variable
            else prefix in app_prefixes
        )
        variable = logged_variable or _link_variable(service)
        if matches and port and _link_value(service) and not has_variable(case, pod, container, variable):
            return _Collision(error, service, variable, _link_value(service), port, estimate(Basis.REPORTED, rejected))
    return None


def _env_prefix(name: str) -> str:
    return re.sub(r"\W", "_", name).upper()


def _image_env_prefixes(image: str) -> set[str]:
    """Return likely variable prefixes for an image: ACTUAL and ACTUAL_SERVER for ``actual-server``."""
    name = image.rpartition("/")[2].partition("@")[0].partition(":")[0]
    parts = _env_prefix(name).split("_")
    return {"_".join(parts[:count]) for count in range(1, len(parts) + 1)}


def _build_finding(
    case: Case, workload: Workload, unhealthy: list[Object], container: pods.Container, collision: _Collision
) -> Finding:
    """Build the finding for a Service link variable that the application mistakes for its own setting."""
    name = fields.name(collision.service) if collision.service is not None else ""
    source = f"{collision.variable} comes from Service {name}" if name else "a variable comes from a Service"
    patch = '{"spec":{"template":{"spec":{"enableServiceLinks":false}}}}'
    command = (
        f"kubectl patch {workload.kind.lower()} {workload.name} -n {workload.namespace} -p '{patch}'"
        if fields.mapping(workload.object, "spec", "template")
        else f"enableServiceLinks: false in {workload.short_ref}"
    )
    variable_note = f" ({collision.variable})" if collision.variable else ""
    new_service = _find_new_service(case, workload, container)
    fixable = (
        new_service is not None
        and new_service is collision.service
        and collision.variable == _link_variable(new_service)
    )
    return build_workload_finding(
        Cause.DEPENDENCY_ADDRESS_WRONG,
        workload,
        unhealthy,
        container.name,
        confidence=collision.confidence,
        summary=f"{source}: Kubernetes sets it to {collision.link}, and container {container.name} "
        f"mistakes it for a setting of its own: {extract_message(collision.log_line[1], 200)}",
        evidence=[
            citing.cite_log(*collision.log_line),
            citing.cite_object(unhealthy[0], f"{container.path}.restartCount"),
        ],
        facts={
            "variable": collision.variable,
            "address": collision.link,
            "expected": str(collision.port),
            "linkedPort": _intended_port(workload, container, new_service)
            if new_service is not None and fixable
            else "",
            "problem": "Port",
            "protocol": stores.detect_service_datastore(case, collision.service)
            if collision.service is not None
            else stores.get_datastore_for_port(collision.port),
            "remedy": f"Disable service links, or set the variable{variable_note} in the pod: `{command}`",
            "avoid": "a rollback or a restart: Kubernetes sets that variable in each new container",
        },
    )
