"""Offer to restart the readers of a Secret or ConfigMap that changed after they started."""

import shlex
from collections.abc import Iterator
from dataclasses import replace

from incident_agents._diagnosis.attribution.candidates import list_candidates
from incident_agents._diagnosis.attribution.effects import is_minor
from incident_agents._diagnosis.attribution.outages import Outage, find_outages
from incident_agents._diagnosis.attribution.replicas import iter_replicas
from incident_agents._diagnosis.attribution.traffic import find_traffic_change
from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.confidence import Basis, estimate
from incident_agents._diagnosis.finding import Finding, build_workload_finding
from incident_agents._diagnosis.remedy import Remedy
from incident_agents._diagnosis.symptoms.config_edits import find_stale_config
from incident_agents._diagnosis.topology.stores import detect_datastore
from incident_agents._diagnosis.workload import Workload
from incident_commander._facts.changes.edits import ChangeKind, ObjectEdit
from incident_commander._facts.changes.workload_changes import Change
from incident_commander._facts.metrics.symptoms.symptom import Quantity
from incident_commander._fixes.planning.change_steps import LAST_WORKING_STATE, Reversal, encode_reversals
from incident_commander.api.causes import Cause
from incident_commander.api.plan import ActionName

_MAX_DISTANCE_SECONDS = {ChangeKind.SECRET: 3600, ChangeKind.CONFIG: 120}
"""Between the edit and the onset, in either order. Open connections outlive a password, and settings are staged."""


def find_reload(case: Case) -> Finding | None:
    """Return a finding if requests began to fail around an edit that the pods on their path have not loaded."""
    edits = [edit for change in reversed(list_candidates(case)) if not change.is_own for edit in change.edits]
    for outage in find_outages(case):
        if outage.symptom.quantity not in (Quantity.ERROR_RATIO, Quantity.AVAILABILITY) or find_traffic_change(outage):
            continue
        for edit in (e for e in edits if e.is_current and e.verb != "deleted" and not is_minor(Change((e,)))):
            is_close = abs(outage.onset[1] - edit.at.timestamp()) < _MAX_DISTANCE_SECONDS.get(edit.kind, 0)
            if is_close and (readers := list(_iter_stale_readers(case, outage, edit))):
                return _build_finding(outage, edit, readers)
    return None


def _iter_stale_readers(case: Case, outage: Outage, edit: ObjectEdit) -> Iterator[Workload]:
    """Skip a database, which reads its password only once, and a workload with a pod that works with the old value."""
    affected = outage.path | {reading.subject for reading in outage.stepped}
    for reader in (case.by_ref[ref] for ref in sorted(edit.workloads & affected & case.by_ref.keys())):
        serves = any(replicas.partition()[1] for replicas in iter_replicas(outage, reader))
        if find_stale_config(reader) == edit.object.short_ref and not detect_datastore(reader) and not serves:
            yield reader


def _build_finding(outage: Outage, edit: ObjectEdit, readers: list[Workload]) -> Finding:
    source, first, names = edit.object.short_ref, readers[0], ", ".join(reader.short_ref for reader in readers)
    command = shlex.join(("kubectl", "rollout", "restart", first.short_ref, "-n", first.namespace))
    cause = f"{source} was {edit.verb} at {edit.at:%H:%M}Z and the pods of {names} still use the old value"
    finding = build_workload_finding(
        Cause.HARMFUL_CHANGE,
        first,
        confidence=estimate(Basis.CIRCUMSTANTIAL, "baseline", timing=True, alternatives=1),
        summary=f"{outage.describe()}, possibly because {cause}",
        evidence=(outage.cite(), edit.citation),
        facts={
            LAST_WORKING_STATE: "true",
            **encode_reversals([Reversal(ActionName.RESTART_ROLLOUT, reader.target) for reader in readers]),
            "unproven": f"only the timing suggests that the pods need the new {source}",
            "changedBy": Change((edit,)).author,
            "remedy": Remedy(f"Restart one reader of {source}, and the others once it serves", command=command),
        },
        affected=(outage.workload, *readers),
    )
    return replace(finding, coincides=True, explanation=cause)
