"""Find what else, apart from other changes, could explain failed or slow requests."""

from collections.abc import Iterator, Sequence, Set

from incident_agents._diagnosis.attribution.effects import is_minor, is_stop, list_differences
from incident_agents._diagnosis.attribution.links import list_used_workloads
from incident_agents._diagnosis.attribution.outages import (
    Outage,
    build_request_graph,
    find_unalerted_outages,
    list_dependants,
)
from incident_agents._diagnosis.attribution.suspect import Observation
from incident_agents._diagnosis.attribution.traffic import find_traffic_change, has_usual_load
from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.finding import Finding
from incident_agents._diagnosis.topology.calls import transitive_callees
from incident_agents._diagnosis.topology.stores import find_service_backend
from incident_commander._core.tables.attribution.facts import Alternative
from incident_commander._facts.changes.edits import ChangeKind
from incident_commander._facts.changes.timing import PROPAGATION_SECONDS, is_loaded_by_pods
from incident_commander._facts.changes.workload_changes import Change
from incident_commander._facts.kube import fields
from incident_commander._facts.metrics.symptoms.symptom import Quantity
from incident_commander._facts.metrics.workers.health import QueueState
from incident_commander._facts.redaction.trim import event_time
from incident_commander._facts.snapshot.evidence import reference
from incident_commander._facts.workloads.config_state import readiness_changed_at
from incident_commander.api.causes import Cause
from incident_commander.api.statement import MIN_CONFIDENCE


def iter_alternatives(
    case: Case, outage: Outage, change: Change, findings: Sequence[Finding], broken: Set[str]
) -> Iterator[Observation]:
    """Yield the other explanations, strongest first. A new client or Job reaches whatever it uses."""
    used = list_used_workloads(case, change, outage.path)
    reached = change.workloads | used
    if not used and (traffic := find_traffic_change(outage)):
        yield Alternative.CERTAIN, traffic
    if outage.symptom.queue and outage.workload.ref in change.workloads:
        if outage.symptom.queue.state is QueueState.BROKER_DOWN:
            yield Alternative.LIKELY, "publishing stopped too, as when the broker fails"
        for other in (other for other in find_unalerted_outages(case) if other.workload.ref in outage.path - reached):
            yield Alternative.POSSIBLE, f"requests to the dependency {other.workload.ref} got worse too"
    if is_loaded_by_pods(change):
        yield from ((Alternative.LIKELY, note) for note in _iter_failing_dependencies(case, outage, reached))
    rivals = [finding for finding in findings if _is_rival(case, outage, change, reached, finding)]
    for rival in sorted(rivals, key=lambda finding: _may_be_effect(change, finding)):
        strength = Alternative.FINDING if _may_be_effect(change, rival) else Alternative.LIKELY
        yield strength, f"another finding ({rival.cause.label}) would also explain the failure"
    for ref in sorted(broken & outage.path):
        yield (Alternative.LIKELY if is_minor(change) else Alternative.POSSIBLE), f"the pods of {ref} fail"
    yield from ((Alternative.POSSIBLE, note) for note in _iter_unhealthy_workloads(case, outage, reached))
    yield from ((Alternative.POSSIBLE, note) for note in _iter_scale_downs(case, outage, change))
    if findings:
        yield Alternative.EFFECT, ""


def _iter_failing_dependencies(case: Case, outage: Outage, reached: frozenset[str]) -> Iterator[str]:
    """Skip a dependency that a changed caller may overload, slow with costlier requests, or be denied by."""
    callees = {callee for ref in reached for callee in transitive_callees(build_request_graph(case), ref)}
    dependencies = callees - list_dependants(case, reached)
    for reading in outage.stepped:
        symptom = reading.symptom
        is_failing = symptom.quantity is Quantity.ERROR_RATIO and not symptom.is_refusal and has_usual_load(symptom)
        if is_failing and reading.subject in dependencies and reading.exporter not in reached:
            yield f"the errors come from its dependency {reading.subject}, whose load did not surge"


def _iter_unhealthy_workloads(case: Case, outage: Outage, reached: frozenset[str]) -> Iterator[str]:
    """Describe the unhealthy dependencies, and the workloads off the known path that failed at the onset."""
    dependants, known = list_dependants(case, reached), list_dependants(case, outage.path)
    for workload, pod in case.unhealthy_pods:
        if workload.ref in outage.path - dependants:
            yield f"the dependency {workload.ref} is unhealthy"
        failed_at = (readiness_changed_at(pod) or case.now).timestamp()
        is_at_onset = outage.onset[0] - PROPAGATION_SECONDS <= failed_at <= outage.onset[1] + PROPAGATION_SECONDS
        if is_at_onset and workload.namespace == outage.workload.namespace and workload.ref not in known | dependants:
            yield f"{workload.short_ref} began failing at about the same time"


def _iter_scale_downs(case: Case, outage: Outage, change: Change) -> Iterator[str]:
    """Describe each HPA that removed pods from the path at the onset. The timeline omits automatic scaling."""
    written = set(map(str, change.objects))
    for workload in (case.by_ref[ref] for ref in sorted(outage.path.intersection(case.by_ref))):
        for hpa in case.topology.autoscalers(workload.object):
            for event in () if reference(hpa) in written else case.events(hpa, "SuccessfulRescale"):
                at = (fields.parse_moment(event_time(event)) or case.now).timestamp()
                is_at_onset = outage.onset[0] - PROPAGATION_SECONDS <= at <= outage.onset[1]
                if is_at_onset and "All metrics below target" in fields.text(event, "message"):
                    yield f"an autoscaler scaled {workload.short_ref} down at about the same time"


def _is_rival(case: Case, outage: Outage, change: Change, reached: frozenset[str], finding: Finding) -> bool:
    """Return True if a finding locates the fault in something that the change did not reach."""
    if finding.coincides or finding.cause.record.inferred or finding.cause is Cause.DEPENDENCY_ADDRESS_WRONG:
        return False
    graph, touched = build_request_graph(case), reached | set(map(str, change.objects))
    is_dependency = finding.facts.get("dependency") in {ref.rpartition("/")[2] for ref in reached - change.workloads}
    if finding.depends_on & touched or is_dependency or is_about_lost_backend(case, change, finding):
        return False
    callers = touched | change.callers | list_dependants(case, reached)
    if finding.cause is Cause.APPLICATION_ERROR:
        # A backend that knows its public URL seems to call its proxy, but the alert's requests reach it afterwards.
        in_front = transitive_callees(graph | dict.fromkeys(touched, frozenset[str]()), outage.workload.ref)
        callers -= transitive_callees(graph, outage.workload.ref) - in_front - touched - {outage.workload.ref}
    if str(finding.object) not in callers:
        is_part = str(finding.object).startswith(("Service/", "Ingress/", "Horizontal")) and finding.affected & touched
        return not is_part and (finding.object is None or bool(finding.affected & outage.path))
    blamed = finding.depends_on & outage.path.union(*(transitive_callees(graph, ref) for ref in reached))
    if blamed - callers:
        return not outage.is_healthy_at(blamed - callers)
    names_dependency = not blamed and not {"dependency", "unreachableHost"}.isdisjoint(finding.facts)
    return names_dependency or finding.cause is Cause.TRAFFIC_SURGE


def is_about_lost_backend(case: Case, change: Change, finding: Finding) -> bool:
    """Return True for a finding about a Service whose workload the change left without pods."""
    service = case.object_of(finding.object) if finding.cause is Cause.SERVICE_SELECTS_NOTHING else None
    backend = find_service_backend(case, service)
    return backend is not None and any(is_stop(edit) and str(edit.object) == backend.ref for edit in change.edits)


def _may_be_effect(change: Change, finding: Finding) -> bool:
    """Return True if the finding blames something else, but the change would produce the same evidence."""
    if finding.confidence < MIN_CONFIDENCE:
        return True
    if str(finding.object).startswith("NetworkPolicy/"):
        # Policies add up, so the one that blocks need not be the one that stopped allowing.
        return change.kind is ChangeKind.NETWORK_POLICY and change.main_edit.verb != "created"
    # A wrong setting looks like a fault of the dependency that it is about.
    keys = {difference.key for edit in change.edits for difference in list_differences(edit)}
    is_setting = bool(keys) and "image" not in keys and not is_minor(change)
    return is_setting and bool(finding.cause.record.brought_by and finding.affected & change.workloads)
