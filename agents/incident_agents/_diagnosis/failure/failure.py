"""The failure that a diagnosis has to explain."""

from collections.abc import Iterator, Sequence
from dataclasses import dataclass

from incident_agents._diagnosis.attribution.outages import find_outages
from incident_agents._diagnosis.case import Case, cached_per_case
from incident_agents._diagnosis.failure.faults import find_faulty_refs
from incident_agents._diagnosis.failure.requests import count_failed_requests, is_working
from incident_agents._diagnosis.failure.timing import has_telemetry
from incident_agents._diagnosis.failure.visible import find_visible_failure
from incident_agents._diagnosis.symptoms.present import Symptom, find_symptoms
from incident_commander._core.tables.cause.facts import Standing
from incident_commander._facts.metrics.symptoms.symptom import Quantity
from incident_commander.api.causes.impact import Impact
from incident_commander.api.statement import CitationKind


@dataclass(frozen=True, slots=True)
class Failure:
    """Everything that is seen or reported to fail now. Each symptom has its objects and its kind."""

    standing: Standing
    symptoms: Sequence[Symptom]

    @property
    def conclusive(self) -> list[Symptom]:
        """The symptoms that rule out a Healthy verdict, the most significant first."""
        return [symptom for symptom in self.symptoms if symptom.is_conclusive]


@cached_per_case
def find_failure(case: Case) -> Failure:
    """Establish the failure."""
    targets = [workload for workload in case.workloads if workload.ref in case.target_refs]
    is_answered = bool(targets) and has_telemetry(case) and all(is_working(case, workload) for workload in targets)
    symptoms = [s for s in find_symptoms(case) if not (is_answered and _is_question(s) and not case.evidence.pasted)]
    symptoms += _iter_failed_requests(case)
    return Failure(_assess_standing(case, symptoms), symptoms)


def _is_question(symptom: Symptom) -> bool:
    """Return True for a user's request, which shows no failure by itself."""
    return not (symptom.refs or symptom.citations or symptom.is_conclusive)


def _iter_failed_requests(case: Case) -> Iterator[Symptom]:
    for outage in (outage for outage in find_outages(case) if outage.symptom.quantity.is_service_level):
        if outage.symptom.queue:
            yield Symptom(f"{outage.workload.ref} does not keep up with its queue", frozenset({outage.workload.ref}))
            continue
        is_slow = outage.symptom.quantity in (Quantity.LATENCY, Quantity.SLOW_RATIO)
        description = f"requests to {outage.workload.ref} {'are slow' if is_slow else 'fail'}"
        yield Symptom(
            description, frozenset({outage.workload.ref}), impact=Impact.SLOWNESS if is_slow else Impact.ERRORS
        )
    for workload in case.workloads:
        if (failed := count_failed_requests(case, workload)) and failed.times:
            yield Symptom(
                f"{workload.ref} logged {len(failed.times)} failed requests",
                frozenset({workload.ref}),
                case.is_in_scope(workload.ref, workload.namespace),
                impact=Impact.ERRORS,
            )


def _assess_standing(case: Case, symptoms: Sequence[Symptom]) -> Standing:
    alerts = [s for s in symptoms if any(citation.kind is CitationKind.ALERT for citation in s.citations)]
    if any(s not in alerts and not _is_question(s) for s in symptoms):
        return Standing.NEW
    if visible := find_visible_failure(case):
        return Standing.CHRONIC if visible.is_chronic else Standing.NEW
    if find_faulty_refs(case):
        return Standing.NEW
    return Standing.ALERT_ONLY if alerts else Standing.REPORTED if symptoms else Standing.NONE
