"""A workload is configured with a read-only replica while other clients use the primary."""

from collections import Counter
from collections.abc import Iterator

from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.confidence import Basis, estimate
from incident_agents._diagnosis.finding import Finding, Needs, Question, build_workload_finding
from incident_agents._diagnosis.symptoms.log_matches import find_recent_matches
from incident_agents._diagnosis.topology import stores
from incident_agents._diagnosis.topology.configuration import Setting, list_address_settings
from incident_agents._diagnosis.workload import Workload
from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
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

_READ_ONLY = get_phrases("ReadOnly")


def analyse(case: Case) -> Iterator[Finding]:
    """Yield a finding per workload whose writes are rejected through a Service that no other client uses."""
    if not case.evidence.was_collected(kinds.SERVICE):
        return
    for workload in case.workloads:
        rejection = next(iter(find_recent_matches(case, workload, _READ_ONLY)[-1:]), None)
        for setting in list_address_settings(case, workload) if rejection is not None else ():
            service = case.service_at(setting.address, workload.namespace)
            database = stores.find_service_backend(case, service)
            if rejection is not None and service is not None and database is not None and database is not workload:
                client_counts = _count_other_clients(case, workload, _find_primary(case, database) or database)
                if client_counts and fields.name(service) not in client_counts:
                    yield _build_finding(
                        case, workload, setting, service, client_counts.most_common(1)[0][0], rejection
                    )
                    break


def _find_primary(case: Case, database: Workload) -> Workload | None:
    """Return the database's primary: another database of the same kind that its configuration points to."""
    kind = stores.detect_datastore(database)
    for setting in list_address_settings(case, database) if kind else ():
        service = case.service_at(setting.address, database.namespace)
        other = stores.find_service_backend(case, service)
        if other is not None and other is not database and stores.detect_datastore(other) == kind:
            return other
    return None


def _count_other_clients(case: Case, workload: Workload, database: Workload) -> Counter[str]:
    """Count the references from other workloads to each of the database's Services."""
    return Counter(
        fields.name(service)
        for other in case.workloads
        if other is not workload and other is not database
        for setting in list_address_settings(case, other)
        if (service := case.service_at(setting.address, other.namespace)) is not None
        and stores.find_service_backend(case, service) is database
    )


def _build_finding(
    case: Case, workload: Workload, setting: Setting, service: Object, expected: str, rejection: tuple[Log, str]
) -> Finding:
    """Build the finding for a client that is configured with a read-only replica's Service."""
    name = fields.name(service)
    return build_workload_finding(
        Cause.DEPENDENCY_ADDRESS_WRONG,
        workload,
        case.list_unhealthy_pods(workload),
        confidence=estimate(Basis.OBSERVED, "write errors", "other clients"),
        summary=f"{workload.ref} is configured to call {name}, which is read-only; other clients call {expected}",
        evidence=[setting.citation, citing.cite_log(*rejection), citing.cite_object(service, "spec.selector")],
        facts={
            "variable": setting.name,
            "address": setting.address.host,
            "expected": expected,
            "problem": "Service",
            "protocol": stores.detect_service_datastore(case, service),
        },
    )
