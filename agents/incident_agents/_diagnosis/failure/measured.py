"""Find metrics that rule out a Healthy verdict although no alert fires."""

from collections.abc import Iterator

import numpy as np

from incident_agents._diagnosis.attribution.outages import find_unalerted_outages
from incident_agents._diagnosis.case import Case, cached_per_case
from incident_agents._diagnosis.localise.ranking import localise
from incident_agents._diagnosis.metrics.measures import Measure
from incident_agents._diagnosis.metrics.movements import list_readings
from incident_agents._diagnosis.symptoms.present import Symptom
from incident_commander._facts.metrics.series import to_arrays
from incident_commander._facts.snapshot import citing
from incident_commander.api import kinds

_MIN_RISE = {"failing": 0.05, "slow": 1000.0}
"""The rise in the error ratio, and in milliseconds of latency, that matters whatever the service's objectives."""
_MIN_GROWTH_SECONDS, _MIN_GROWTH_MESSAGES, _MAX_SAMPLE_AGE_SECONDS = 1800, 100, 300


def iter_degraded_requests(case: Case) -> Iterator[Symptom]:
    """Yield the large, ongoing rises in errors or latency, even if their origin is uncertain."""
    for outage in () if case.is_alert_triggered else find_unalerted_outages(case):
        yield Symptom(outage.describe(), frozenset({outage.workload.ref}), citations=(outage.cite(),))
    for suspect in (suspect for suspect in localise(case) if suspect.is_significant):
        workload = suspect.workload
        for shift in suspect.changes if case.is_in_scope(workload.ref, workload.namespace) else ():
            source, symptom = shift.signal.quantity.source, shift.signal.quantity.symptom
            if source == "requests" and symptom and shift.after - shift.before >= _MIN_RISE[symptom]:
                cited = shift.signal.cite(shift.describe())
                if cited.ref not in _list_deleted_pod_series(case):
                    yield Symptom(f"{workload.ref} has degraded ({shift.describe()})", citations=(cited,))


@cached_per_case
def _list_deleted_pod_series(case: Case) -> set[str]:
    """Return the references of deleted pods' series, which outlast the pods by the query's rate window."""
    return {
        citing.cite_series(reading.name, reading.source, "").ref
        for reading in list_readings(case)
        if (pod := reading.source.labels.get("pod"))
        and (workload := case.by_ref.get(reading.subject))
        and case.find(kinds.POD, workload.namespace, pod) is None
    }


def iter_growing_backlogs(case: Case) -> Iterator[Symptom]:
    """Yield the queues that grow in most samples and never shrink."""
    for reading in (reading for reading in list_readings(case) if reading.measure is Measure.BACKLOG):
        workload, (times, values) = case.by_ref.get(reading.subject), to_arrays(reading.points)
        if workload is None or not len(times) or not case.is_in_scope(workload.ref, workload.namespace):
            continue
        duration, steps = times[-1] - times[0], np.diff(values)
        if (
            duration >= _MIN_GROWTH_SECONDS
            and case.now.timestamp() - times[-1] <= _MAX_SAMPLE_AGE_SECONDS
            and steps.sum() >= _MIN_GROWTH_MESSAGES
            and steps.min() >= 0
            and np.median(steps) > 0
        ):
            growth = f"rose from {values[0]:.0f} to {values[-1]:.0f} in {duration / 60:.0f} min"
            cited = citing.cite_series(reading.name, reading.source, growth)
            yield Symptom(f"a backlog is not draining ({cited.ref} {growth})", citations=(cited,))
