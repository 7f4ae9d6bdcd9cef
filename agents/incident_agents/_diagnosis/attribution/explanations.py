"""Turn a suspect into a finding, with a confidence that follows from the table's row."""

from collections.abc import Sequence
from dataclasses import replace

from incident_agents._diagnosis.attribution.caveats import find_restarted_datastore
from incident_agents._diagnosis.attribution.findings import build_change_finding, choose_workload
from incident_agents._diagnosis.attribution.links import quotes_new_value
from incident_agents._diagnosis.attribution.outages import Outage
from incident_agents._diagnosis.attribution.replicas import describe_affected_pods
from incident_agents._diagnosis.attribution.suspect import Suspect
from incident_agents._diagnosis.attribution.traffic import describe_affected_group
from incident_agents._diagnosis.attribution.urgency import assess_change_fit
from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.confidence import MAX_REMARK_CONFIDENCE, Basis, estimate
from incident_agents._diagnosis.failure.errors import choose_error
from incident_agents._diagnosis.failure.fit import assess_fit
from incident_agents._diagnosis.finding import Finding
from incident_agents._diagnosis.workload import Workload
from incident_commander._core.tables.attribution.facts import Harm, Link, Timing
from incident_commander._core.tables.attribution.table import Decision, Rule
from incident_commander._core.tables.cause import facts as causes
from incident_commander._facts.changes.edits import ChangeKind
from incident_commander._facts.logs.gist import extract_message
from incident_commander._fixes.planning.change_steps import CHANGE_FIT, FAILURE_LINK, LAST_WORKING_STATE
from incident_commander.api.causes import Cause
from incident_commander.api.certainty import RESTARTED_DATASTORE
from incident_commander.api.statement import Citation, CitationKind

_MAX_QUOTE_LENGTH = 160
_BASES = {Link.PROOF: causes.Basis.REPORTED, Link.SYMPTOM: causes.Basis.REPORTED, Link.LOGGED: causes.Basis.OBSERVED}
_DOUBT_BY_RULE = {
    Rule.RESTART: "that changed no setting: it may have loaded a changed Secret or image tag, or lost state",
    Rule.MEASURED_RESTORE: "another fault at that moment would look the same",
}


def explain(
    case: Case, suspect: Suspect, findings: Sequence[Finding], effects: Sequence[Finding], *, is_offer: bool
) -> Finding:
    """Build the finding from which a revert is planned. Approvers see its summary, so it quotes the error.

    ``effects`` are the confident ``findings`` that the change explains. An offer stands beside the named cause.
    """
    change, failure, link = suspect.change, suspect.failure, suspect.link
    is_measured = suspect.decision is Decision.APPLY
    mechanism = next((finding for finding in effects if not finding.cause.record.inferred), None)
    refs = frozenset(w.ref for w in (*_list_changed(case, suspect), *filter(None, [failure.workload])))
    named = [mechanism] if mechanism else [f for f in findings[:1] if str(f.object) in refs]
    chosen = choose_error(case, refs, [cited for finding in named for cited in finding.evidence])
    is_worker = isinstance(failure, Outage) and failure.symptom.queue is not None
    if is_worker and chosen and assess_fit(case, chosen.citation) not in causes.FITS:
        chosen = None  # No failed requests can be compared with the error, so it must have begun with the failure.
    if not link and chosen and quotes_new_value(change, chosen.message):
        link = "the error quotes the new value"
    doubt = _DOUBT_BY_RULE.get(suspect.rule) or suspect.doubt
    doubt = doubt or ("no request metric confirms the harm" if link else "only the timing links it to the failure")
    event = f"{change.description} at {change.at:%H:%M}Z"
    grounds = f"; {link}" if link else ""
    grounds += "" if is_measured or (link and not suspect.doubt) else f", but {doubt}"
    effect = f"; {mechanism.summary}" if mechanism else ""
    cause = "; ".join(filter(None, (event + grounds, *_list_notes(case, suspect)))) + effect
    headline = f"{event} by {change.authors}{grounds}"
    error = chosen.citation if chosen and chosen.citation.kind is CitationKind.LOG and not mechanism else None
    summary = f"{failure.describe()}, {'when' if is_measured else 'after' if link else 'possibly because'} {cause}"
    summary += f"; it logs: {extract_message(error.value, _MAX_QUOTE_LENGTH)}" if error else ""
    finding = build_change_finding(
        case,
        change,
        confidence=_estimate(suspect, findings, is_confirmed=is_offer and mechanism is not None),
        summary=summary,
        evidence=filter(None, (failure.cite(), error, *(mechanism.evidence[:4] if mechanism else ()))),
        measured=is_measured,
        doubt=doubt,
        is_linked=bool(link),
        workload=_choose_subject(case, suspect) if is_offer else None,
    )
    facts = {LAST_WORKING_STATE: "true"} if is_offer and suspect.decision is not Decision.NAME else {}
    facts |= {FAILURE_LINK: link} if suspect.link and (is_offer or not is_measured) else {}
    is_starting = any(f.cause is Cause.WORK_IN_PROGRESS and str(f.object) in change.workloads for f in findings)
    if not (is_measured or is_starting) and (fit := assess_change_fit(case, suspect)):
        facts[CHANGE_FIT] = fit.value
    if isinstance(failure, Outage) and not link and (datastore := find_restarted_datastore(case, failure, change)):
        facts[RESTARTED_DATASTORE] = datastore.short_ref
    facts |= finding.facts
    affected = finding.affected | ({failure.workload.ref} if failure.workload else set())
    comparison = _compare(case, suspect, chosen.citation if chosen else None)
    coincides = is_offer or not is_measured
    sentences = (headline, *(mechanism.sentences or [mechanism.summary])) if mechanism else ()
    finding = replace(finding, explanation=headline + effect, sentences=sentences)
    return replace(finding, facts=facts, affected=affected, coincides=coincides, comparison=comparison)


def _estimate(suspect: Suspect, findings: Sequence[Finding], *, is_confirmed: bool) -> int:
    facts = suspect.facts
    if suspect.decision is Decision.LIST:
        return min((MAX_REMARK_CONFIDENCE, *(100 - f.confidence for f in findings if not f.coincides)))
    if suspect.decision is Decision.APPLY or suspect.rule is Rule.MEASURED_RESTORE:
        return estimate(Basis.OBSERVED, "baseline", facts.link is Link.PROOF, timing=True)
    if suspect.link:
        return estimate(Basis.OBSERVED, is_confirmed, timing=True, alternatives=not is_confirmed)
    has_baseline = facts.timing is not Timing.UNDATED
    is_close = facts.timing in Timing.AT_ONSET | Timing.HIDDEN and facts.harm is not Harm.INDIRECT
    return estimate(Basis.CIRCUMSTANTIAL, has_baseline, timing=is_close or not has_baseline, alternatives=1)


def _choose_subject(case: Case, suspect: Suspect) -> Workload | None:
    """Return the changed workload if it is on the requests' path, or else the failing one, which voters can check."""
    change, edit = suspect.change, suspect.change.main_edit
    is_edited = edit.verb not in ("created", "deleted") or change.kind is ChangeKind.CONFIG
    is_on_path = isinstance(suspect.failure, Outage) and change.workloads & suspect.failure.path
    is_local = is_edited and is_on_path and not (change.callers or edit.is_shared)
    return (choose_workload(case, change) if is_local else None) or suspect.failure.workload


def _list_changed(case: Case, suspect: Suspect) -> list[Workload]:
    """Return the changed workloads on the path, or else the failing one."""
    refs = sorted(suspect.change.workloads & suspect.failure.path & case.by_ref.keys())
    return [case.by_ref[ref] for ref in refs] or list(filter(None, [suspect.failure.workload]))


def _list_notes(case: Case, suspect: Suspect) -> list[str | None]:
    if not isinstance(outage := suspect.failure, Outage):
        return []
    return [describe_affected_pods(outage, _list_changed(case, suspect)[0]), describe_affected_group(outage)]


def _compare(case: Case, suspect: Suspect, error: Citation | None) -> causes.CauseFacts:
    """Translate the attribution facts for the cause table. Only an undisputed link can confirm a change."""
    facts = suspect.facts
    return causes.CauseFacts(
        path=causes.Path.UNKNOWN if facts.link in Link.NEIGHBOUR | Link.NONE else causes.Path.DIRECT,
        timing=causes.Timing.CHANGED,
        basis=_BASES.get(Link.PATH if suspect.doubt else facts.link, causes.Basis.CIRCUMSTANTIAL),
        fit=assess_fit(case, error) if error else causes.Fit.UNKNOWN,
    )
