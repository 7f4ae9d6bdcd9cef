"""Whether an Incident suspects a recorded change, and what is known against reverting it. Pure."""

from collections.abc import Iterable, Sequence
from contextlib import suppress
from typing import NamedTuple

from pydantic import ValidationError

from incident_commander._core.ports import Object
from incident_commander._facts.changes.edited import ObjectChange
from incident_commander._facts.text.phrases import join_sentences
from incident_commander._fixes.planning.change_steps import SUSPECTED_CHANGE
from incident_commander._fixes.planning.failed_reverts import CHANGE_CAUSES
from incident_commander._fixes.planning.template import can_recommend_rollback
from incident_commander._reporting.history.current import describe_correction, is_rollback_forbidden, warn_of_barrier
from incident_commander.api.causes import Cause
from incident_commander.api.cautions import goes_back, list_cautions, list_plan_warnings
from incident_commander.api.certainty import find_suspect
from incident_commander.api.incident import Incident
from incident_commander.api.names import FIELD_MANAGER_EXECUTOR
from incident_commander.api.reasons import Reason
from incident_commander.api.statement import Hypothesis

_DIAGNOSES = (Reason.DIAGNOSED, Reason.CAUSE_UNKNOWN)


class ChangeAdvice(NamedTuple):
    """Whether a change's revert command may be shown, and the text that must stand beside it."""

    is_suspect: bool
    caution: str


def advise_on_change(edit: ObjectChange, edits: Sequence[ObjectChange], incident: Incident) -> ChangeAdvice:
    """Judge one of the ``edits`` that preceded the Incident."""
    status = incident.status
    own = (other for other in edits if other.ref == edit.ref and _precedes_diagnosis(other, incident))
    is_latest = edit is max(own, key=lambda other: other.version.at, default=None)
    suspects = [] if describe_correction(incident) else [h for h in status.hypotheses if find_suspect([h])]
    is_suspect = any(_names_edit(h, edit) or (is_latest and _suspects_latest_edit(h, edit)) for h in suspects)
    is_suspect |= status.related is not None and edit.id in " ".join(status.related.revert_commands).split()
    return ChangeAdvice(is_suspect, describe_revert_risks([edit], [incident]))


def describe_revert_risks(edits: Sequence[ObjectChange], incidents: Iterable[Incident]) -> str:
    """Return what the Incidents know against reverting the edits, or an empty string."""
    hypotheses: list[Hypothesis] = []
    warnings: list[str] = []
    for incident in incidents:
        plan = incident.status.plan
        own = [h for h in incident.status.hypotheses if any(_names_edit(h, edit) for edit in edits)]
        for edit in (edit for edit in edits if _precedes_diagnosis(edit, incident)):
            own += [h for h in incident.status.hypotheses if _is_release_of(h, edit)]
            if plan and any(goes_back(step) and str(step.target) == edit.ref for step in plan.steps):
                warnings += list_plan_warnings(plan)
        hypotheses += own
        warnings += [warn_of_barrier(incident)] if own and is_rollback_forbidden(incident) else []
    cautions = list_cautions(hypotheses)
    quotes = [quote for h in hypotheses for name in ("migrated", "migrationUnknown") if (quote := h.facts.get(name))]
    return join_sentences([*cautions, *(w for w in dict.fromkeys(warnings) if not any(q in w for q in quotes))])


def parse_incidents(objects: Iterable[Object]) -> list[Incident]:
    """Return the Incidents that this release can read."""
    incidents = []
    for stored in objects:
        with suppress(ValidationError):
            incidents.append(Incident.model_validate(stored))
    return incidents


def _precedes_diagnosis(edit: ObjectChange, incident: Incident) -> bool:
    """Return True for a user's edit that the latest diagnosis could see. Reverting a later one crosses nothing."""
    status = incident.status
    latest = max((entry.at for entry in status.timeline if entry.reason in _DIAGNOSES), default=status.finished_at)
    return edit.version.by != FIELD_MANAGER_EXECUTOR and (latest is None or edit.version.at <= latest)


def _names_edit(hypothesis: Hypothesis, edit: ObjectChange) -> bool:
    facts = hypothesis.facts
    naming = (value for name, value in facts.items() if name.startswith("revertCommand") or name == SUSPECTED_CHANGE)
    return any(edit.id in value.split() for value in naming)


def _suspects_latest_edit(hypothesis: Hypothesis, edit: ObjectChange) -> bool:
    """Return True if a hypothesis that has no revert command suspects the last edit of that object."""
    facts, version = hypothesis.facts, edit.version
    if "revertCommand" in facts or edit.change_type != "Changed":
        return False
    if hypothesis.cause is Cause.CONFIGURATION_CHANGED:
        return (version.kind.kind, version.name) == ("ConfigMap", facts.get("changedConfigMap"))
    is_change = hypothesis.cause in CHANGE_CAUSES or can_recommend_rollback(hypothesis)
    return is_change and "migrated" not in facts and str(hypothesis.object) == edit.ref


def _is_release_of(hypothesis: Hypothesis, edit: ObjectChange) -> bool:
    """Return True if the edit changed the pod template of a workload that the hypothesis is about."""
    version, ref = edit.version, hypothesis.object
    entries = " ".join(hypothesis.facts.get(name, "") for name in ("releasedWorkloads", SUSPECTED_CHANGE)).split()
    is_named = any(entry.split("/")[:2] == [version.kind.kind, version.name] for entry in entries)
    if ref is None or not (str(ref) == edit.ref or (is_named and ref.namespace == version.namespace)):
        return False
    return not edit.differences or any(difference.path.startswith("spec.template") for difference in edit.differences)
