"""Let a voter without logs confirm a revert from its own change journal, and leave the link to the log readers."""

import re
from datetime import timedelta

from incident_agents._diagnosis.attribution.findings import build_change_finding, identify_change
from incident_agents._diagnosis.attribution.operands import join_effects
from incident_agents._diagnosis.attribution.reversals import plan_revert
from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.finding import Finding
from incident_commander._facts.changes.workload_changes import Change, list_all_changes
from incident_commander._fixes.planning.change_steps import SUSPECTED_CHANGE
from incident_commander._reporting.formatting.writes import get_written_object
from incident_commander.api.plan import Plan
from incident_commander.api.statement import CitationKind, Diagnosis, Hypothesis

_LOOKBACK = timedelta(hours=24)
_DOUBT = "only the logs link the change to the failure"


def confirm_change(case: Case, plan: Plan, reported: Hypothesis, diagnosis: Diagnosis) -> Finding | None:
    """Return a finding that always needs approval, if the voter's own reads show the reported change.

    The change must precede the symptom. It must also reach the failing workloads, unless a log line that the
    ``diagnosis`` cites names the changed object.
    """
    written, name = [str(get_written_object(step)) for step in plan.steps], reported.facts.get(SUSPECTED_CHANGE, "")
    edits = [e for change in join_effects(list_all_changes(case.evidence, _LOOKBACK)) for e in change.edits]
    written += (str(edit.object) for edit in edits if edit.cause and edit.cause[0] in written)
    edits = sorted((e for e in edits if str(e.object) in written), key=lambda e: (e.at, e.kind.value, str(e.object)))
    starts = [n for n, edit in enumerate(edits) if f"{name} ".startswith(f"{identify_change(Change((edit,)))} ")]
    lines = (cited.value for h in diagnosis.hypotheses for cited in h.evidence if cited.kind is CitationKind.LOG)
    workload, logged = case.by_ref.get(str(plan.object)), set(re.findall(r"[\w-]+", " ".join(lines)))
    for change in (Change(tuple(edits[n:end])) for n in starts[-1:] for end in range(n + 1, len(edits) + 1)):
        is_reached = (change.workloads | change.callers) & (case.near_refs | case.target_refs)
        is_tied = is_reached or change.main_edit.object.name in logged
        revert = plan_revert(case, change, workload)
        own = {str(write.target) for write in (revert.previews if plan.is_delegated else revert.writes)}
        is_whole = own.issuperset(str(get_written_object(step)) for step in plan.steps if not step.replaces_stuck_pod)
        if is_tied and is_whole and change.at <= (case.symptom_at or case.now):
            return build_change_finding(
                case,
                change,
                confidence=reported.confidence,
                summary=change.description,
                evidence=(),
                measured=False,
                doubt=_DOUBT,
                is_linked=plan.is_delegated,
                workload=workload,
            )
    return None
