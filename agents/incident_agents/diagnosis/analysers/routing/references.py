"""A workload was given a wrong address: a host that no Service has, a port that the Service does not offer.

Which side is wrong when they differ: the one that stands alone against the other callers and the container's port.
"""

from __future__ import annotations

import re
from collections.abc import Iterator
from dataclasses import dataclass

from incident_agents.diagnosis.absence import all_read
from incident_agents.diagnosis.analysers.routing.edited_services import left_at_port
from incident_agents.diagnosis.analysers.routing.kept_addresses import kept_addresses
from incident_agents.diagnosis.analysers.routing.told_names import told_elsewhere
from incident_agents.diagnosis.analysers.stores.visitors import emptying
from incident_agents.diagnosis.case import Case
from incident_agents.diagnosis.finding import Finding, Needs, Question, of_workload
from incident_agents.diagnosis.remedy import Remedy
from incident_agents.diagnosis.symptoms.failure_rate import failing
from incident_agents.diagnosis.topology import stores
from incident_agents.diagnosis.topology.aliases import OF_ADDRESSES, hosts_by_word
from incident_agents.diagnosis.topology.configuration import Setting, given, ports_given, settings
from incident_agents.diagnosis.topology.external_hosts import is_outside
from incident_agents.diagnosis.topology.names import in_cluster, meant, nearest, services, words, written
from incident_agents.diagnosis.topology.protocols import Protocol, served
from incident_agents.diagnosis.topology.routes import passes_on
from incident_agents.diagnosis.topology.sidecars import meshed
from incident_agents.diagnosis.workload import Workload, containers_of
from incident_commander.api import kinds
from incident_commander.api.causes import Cause
from incident_commander.evidence import citing, fields, pods
from incident_commander.evidence.addresses import Complaint, in_value, is_ip
from incident_commander.ports import Object

QUESTION = Question(
    topic="wrong addresses",
    causes={Cause.DEPENDENCY_ADDRESS_WRONG, Cause.GATEWAY_MISROUTED},
    needs=Needs(kinds=(kinds.SERVICE,)),
)
_ODD = 92
_NOT_MISSED = 40
_CHANGED = 72
"""A rollout took the right address away, whatever the program says of it."""
_NAMED_ALIKE = 28
_AGREED, _MISSING = 2, 20
_OF_IT = 36
"""ORDER_EVENTS_URL is the address of the orders' events, which may be anybody's."""
_SHORT = 3


@dataclass(frozen=True, slots=True)
class _Wrong:
    problem: str
    confidence: int
    words: str
    expected: str
    service: Object | None


def analyse(case: Case) -> Iterator[Finding]:
    """One finding for each workload and wrong address."""
    if not case.evidence.asked(kinds.SERVICE):
        return
    yield from emptying(case)
    yield from told_elsewhere(case)
    yield from kept_addresses(case)
    for workload in case.workloads:
        done: set[str] = set()
        for setting in settings(case, workload):
            key = f"{setting.address.host}:{setting.address.port}"
            wrong = _wrong(case, workload, setting) if key not in done else None
            if wrong is not None:
                done.add(key)
                yield _finding(case, workload, setting, wrong)


def _finding(case: Case, workload: Workload, setting: Setting, wrong: _Wrong) -> Finding:
    heard = _heard(case, workload, setting)
    address = written(setting.address.host, setting.address.port)
    cause = Cause.DEPENDENCY_ADDRESS_WRONG
    facts = {
        "variable": setting.name,
        "address": address,
        "expected": wrong.expected,
        "problem": wrong.problem,
        "protocol": _protocol(case, setting, wrong),
    }
    of_gateway = passes_on(case, workload) and not facts["protocol"] and not _WATCHES.search(setting.name)
    if of_gateway or (wrong.problem == "Service" and _OF_ROUTES.search(setting.name)):
        cause = Cause.GATEWAY_MISROUTED
        facts = {"route": setting.name, "backend": address, "expected": wrong.expected}
    if wrong.problem == "Scheme":
        facts["remedy"] = Remedy(
            f"Write {wrong.expected} in {setting.name} of {workload.short}.", target=workload.short
        )
    evidence = [setting.citation, *(citing.of_log(c.log, c.line) for c in heard[:2])]
    evidence += [citing.of_object(wrong.service, "spec.ports")] if wrong.service is not None else []
    waits = (c.name for pod in case.sick_of(workload) for c in pods.containers(pod) if c.init and c.running)
    init = next((f"init container {name} of " for name in waits if any(c.log.container == name for c in heard)), "")
    return of_workload(
        cause,
        workload,
        case.sick_of(workload),
        confidence=wrong.confidence,
        summary=f"{init}{workload.ref} is configured to call {address}, but {wrong.words}",
        evidence=evidence,
        facts=facts,
        depends_on=[] if wrong.service is not None else [f"Service/{workload.namespace}/{setting.address.host}"],
    )


def _protocol(case: Case, setting: Setting, wrong: _Wrong) -> str:
    """Of the Service, or, of what stands before a database, of the port that the caller was given."""
    known = stores.kind_of_service(case, wrong.service) if wrong.service is not None else ""
    return known or (stores.kind_at(setting.address.port) if wrong.problem == "Port" else "")


_OF_ROUTES = re.compile(r"(?:^|_)(?:ROUTE|UPSTREAM)S?(?:_|$)", re.IGNORECASE)
"""Variables of whoever passes requests on."""


def _wrong(case: Case, workload: Workload, setting: Setting) -> _Wrong | None:
    place, host, port = workload.namespace, setting.address.host, setting.address.port
    service = case.service_at(setting.address, place)
    if service is None:
        return _no_service(case, workload, setting, place) if all_read(case.evidence, kinds.SERVICE, place) else None
    offered = [] if stores.leads_past(case, service, setting.address) else stores.ports_of(service)
    if port is not None and offered and port not in offered and not is_ip(host):
        return _no_port(case, workload, setting, service, offered)
    if port is not None and (usual := _usual(case, workload, service)) not in (None, port):
        return _Wrong("Port", _ODD, f"all others call that Service at port {usual}", str(usual), service)
    return _other_service(case, workload, setting, service, place) or _other_scheme(case, workload, setting, service)


_SCHEMES = {Protocol.HTTP: "http", Protocol.HTTPS: "https"}


def _other_scheme(case: Case, workload: Workload, setting: Setting, service: Object) -> _Wrong | None:
    """It fails to call a port with TLS without, or the other way round. A sidecar may add TLS on the way."""
    behind = stores.behind_service(case, service) if setting.scheme in _SCHEMES.values() else None
    if behind is None or not behind.ready or not _heard(case, workload, setting) or meshed(workload):
        return None
    serves = served(case, service, setting.port, behind.ready[0])
    scheme = _SCHEMES.get(serves.protocol) if serves is not None and serves.shown else None
    if serves is None or scheme in (None, setting.scheme):
        return None
    address = f"{scheme}://{written(setting.address.host, setting.port)}"
    words = f"by {setting.scheme}://, and {behind.ref} serves {serves.protocol} there"
    return _Wrong("Scheme", _ODD, words, address, service)


def _usual(case: Case, workload: Workload, service: Object) -> int | None:
    """The port of a database at which all others call it, where this workload fails.

    The others are for administration or another protocol, and refuse everybody in their own words.
    """
    if stores.kind_of_service(case, service) not in ("mysql", "postgresql"):
        return None
    others = [(caller.ref, port) for caller, port in ports_given(case, service) if caller is not workload]
    ports = {port for _, port in others}
    in_trouble = any(case.unwell(p) for p in workload.living) or failing(case, workload) is not None
    return min(ports) if len(ports) == 1 and len({ref for ref, _ in others}) >= _AGREED and in_trouble else None


def _heard(case: Case, workload: Workload, setting: Setting) -> list[Complaint]:
    """What the workload says about that host."""
    return [
        c for c in case.complaints[workload.ref] if c.address.host.split(".")[0] == setting.address.host.split(".")[0]
    ]


def _no_service(case: Case, workload: Workload, setting: Setting, place: str) -> _Wrong | None:
    host = setting.address.host
    labels = host.split(".")
    if is_ip(host) or host in ("localhost", "kubernetes") or not setting.sure:
        return None
    if not in_cluster(host, place):
        return _no_namespace(case, workload, setting, place)
    if (there := _in_other_namespace(case, workload, setting)) is not None:
        return there
    if any(w.name == labels[0] for w in case.workloads):
        return None  # the name is right: its Service is what is missing
    near = nearest(labels[0], [fields.name(s) for s in case.services(place)])
    heard = _heard(case, workload, setting)
    before = _before(case, workload, setting, place)
    if not heard and not near and not before:
        return None  # an optional dependency that is not installed: nobody misses it
    silent = any(True for p in workload.living for log in case.logs(p) if log.lines)
    vague = setting.address.port is None and _VAGUE.search(setting.name) is not None
    confidence = (90 if near else 78) if heard else (_NAMED_ALIKE if vague else 46) if silent else 66
    confidence = max(confidence, _CHANGED if before else 0)
    if (_WATCHES.search(setting.name) or _WATCHES.search(labels[0])) and not any(map(case.unwell, workload.living)):
        confidence = min(confidence, _NOT_MISSED)
    if len({w.ref for w, _ in given(case, place).get(labels[0], ()) if w is not workload}) >= _AGREED:
        confidence -= _MISSING  # so many are not wrong in the same way: it is the Service that is missing
    tail = f"; it was {before} before the last rollout" if before else f" ({near} would be close)" if near else ""
    service = case.find(kinds.SERVICE, place, near)
    return _Wrong("Host", confidence, f"there is no Service {labels[0]}{tail}", near, service)


def _in_other_namespace(case: Case, workload: Workload, setting: Setting) -> _Wrong | None:
    """A short name that cannot be resolved leads to the caller's own namespace alone, and its Service is in another."""
    host, place = setting.address.host, workload.namespace
    lost = any(c.of_name and c.address.host == host for c in _heard(case, workload, setting))
    found = [s for s in case.evidence.of(kinds.SERVICE) if fields.name(s) == host] if lost else []
    if len(found) != 1 or fields.namespace(found[0]) == place:
        return None
    there = fields.namespace(found[0])
    words_ = f"that Service is in namespace {there}, and a short name leads to the caller's own ({place})"
    return _Wrong("Host", _ODD, words_, f"{host}.{there}", found[0])


def _before(case: Case, workload: Workload, setting: Setting, place: str) -> str:
    """The Service whose address the variable held in the revision before the newest one."""
    for revision in workload.revisions[1:2]:
        for container in containers_of(revision.template):
            for variable in fields.items(container, "env"):
                held = fields.text(variable, "value") if fields.text(variable, "name") == setting.name else ""
                found = next((s for a in in_value(held) if (s := case.service_at(a, place)) is not None), None)
                if found is not None:
                    return fields.name(found)
    return ""


_WATCHES = re.compile(
    r"(?:^|[_.-])(?:otel|otlp|open-?telemetry|telemetry|jaeger|zipkin|tempo|statsd|telegraf|dd|datadog|sentry|new_?relic"
    r"|apm|fluentd?|fluent-?bit|loki|push-?gateway|tracing|traces)(?:[_.-]|$)",
    re.IGNORECASE,
)
"""Who takes traces, metrics and logs: a service does its work without."""


def _no_namespace(case: Case, workload: Workload, setting: Setting, place: str) -> _Wrong | None:
    """The address has a namespace in which no such Service is to be found, and the workload's own has one."""
    labels = setting.address.host.split(".")
    here = case.find(kinds.SERVICE, place, labels[0])
    lost = [c for c in _heard(case, workload, setting) if c.of_name and c.address.host == setting.address.host]
    if here is None or not lost or is_outside(case, setting.address.host):
        return None
    words_ = f"namespace {labels[1]} has no such Service, and {place} has one"
    return _Wrong("Host", 90, words_, f"{labels[0]}.{place}", here)


_VAGUE = re.compile(r"(?:^|[_.-])(?:SERVERS?|NODES?|SERVICE|UPSTREAM|BACKEND|TARGET)$", re.IGNORECASE)
"""Variables of such names hold a kind of thing as often as an address: STORE_BACKEND=s3, DLQ_TARGET=orders-dlq."""


def _no_port(case: Case, workload: Workload, setting: Setting, service: Object, offered: list[int]) -> _Wrong | None:
    port = setting.address.port
    served = {
        n
        for pod in case.topology.pods_of(service)
        for c in pods.containers(pod)
        for p in fields.items(c.spec, "ports")
        if (n := fields.integer(p, "containerPort")) is not None
    }
    others = [port for caller, port in ports_given(case, service) if caller is not workload]
    against = sum(p in offered for p in others)
    along = sum(p == port for p in others)
    alone = along > against or (port in served and not served & set(offered) and not against)
    if alone or (workload, port) in left_at_port(case, service):
        return None  # the Service stands alone: that is another cause
    heard = _heard(case, workload, setting) or _by_port(case, workload, service, port)
    confidence = 78 + (10 if heard else 0) + (4 if against else 0)
    right_beside = any(caller is workload and p in offered for caller, p in ports_given(case, service))
    if not heard and right_beside:
        confidence = 46  # another thing of the same program, that nobody misses: metrics, management, TLS
    ports = ", ".join(str(n) for n in offered[:4])
    return _Wrong("Port", confidence, f"that Service offers {ports}", str(offered[0]), service)


def _by_port(case: Case, workload: Workload, service: Object, port: int | None) -> list[Complaint]:
    said = (c for c in case.complaints[workload.ref] if c.address.port == port)
    return [c for c in said if case.service_at(c.address, workload.namespace) is service]


def _other_service(case: Case, workload: Workload, setting: Setting, service: Object, place: str) -> _Wrong | None:
    """The variable is named after one Service and holds the address of another one."""
    said = words(setting.name)
    wanted = stores.not_of(case, workload, place, meant(case, place, said))
    known = services(case, place)
    if stores.is_said(setting.name) or stores.kind_of_service(case, service):
        # ORDERS_DB_HOST is the database of orders, and not orders.
        wanted = [name for name in wanted if stores.is_said(name) or stores.kind_of_service(case, known[name][0])]
    own = services(case, fields.namespace(service))[fields.name(service)][1]
    behind = stores.behind_service(case, service)
    if not setting.sure or (behind is not None and passes_on(case, behind)):
        return None  # a name of something else, or the way to it through a gateway
    if not wanted or fields.name(service) in wanted or own & said or _is_within(own, setting.name):
        return None
    text = f"{setting.name} is meant for Service {wanted[0]}"
    confidence = 80 if passes_on(case, workload) else 76
    if words(setting.name) - known[wanted[0]][1] - _shared(case, workload):
        confidence = _OF_IT
    return _Wrong("Service", confidence, text, wanted[0], service)


def _shared(case: Case, workload: Workload) -> frozenset[str]:
    """Words that do not tell Services apart: those of addresses, of the caller, and of variables for several."""
    counted = hosts_by_word(case, workload.namespace)
    return OF_ADDRESSES | words(workload.name) | {w for w, hosts in counted.items() if len(hosts) > 1}


def _is_within(own: frozenset[str], name: str) -> bool:
    """Names run together as well: SCHEMAREGISTRY_URL is that of schema-registry, basketUrl that of basket."""
    parts = re.split(r"[^a-z0-9]+", name.lower())
    together = {one + other for one in own for other in own if one != other}
    return bool(together & {*parts}) or any(len(w) > _SHORT and w in part for w in own for part in parts)
