"""The attribution stage: rank what the alert's own series shows against the analysers' findings."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace
from datetime import timedelta

from incident_agents.diagnosis._attribution.admission import ADMISSION_KINDS, has_lowered_limit
from incident_agents.diagnosis._attribution.candidates import is_bulk_edit
from incident_agents.diagnosis._attribution.effects import is_minor
from incident_agents.diagnosis._attribution.findings import build_change_finding
from incident_agents.diagnosis._attribution.offers import Offer, add_runner_up, build_offer_finding, choose_offer
from incident_agents.diagnosis._attribution.outages import Outage, find_outages
from incident_agents.diagnosis._attribution.reloads import find_reload
from incident_agents.diagnosis._attribution.replicas import describe_affected_pods, find_degraded_replica
from incident_agents.diagnosis._attribution.reversals import plan_revert
from incident_agents.diagnosis._attribution.scoring import Standing, Suspect, list_unlinked_suspects, score_changes
from incident_agents.diagnosis._attribution.traffic import describe_affected_group, find_traffic_change
from incident_agents.diagnosis.case import Case
from incident_agents.diagnosis.confidence import MAX_REMARK_CONFIDENCE, Basis, estimate
from incident_agents.diagnosis.finding import Finding
from incident_agents.diagnosis.onset import MAX_ALERT_DELAY
from incident_agents.diagnosis.ranking import CONFIDENCE_THRESHOLD, explains
from incident_agents.diagnosis.symptoms.alerts import find_workload_alerts, is_status_or_scrape_alert
from incident_agents.diagnosis.symptoms.explained_alerts import find_unexplained_alerts
from incident_agents.diagnosis.symptoms.failure_rate import deepest_failure
from incident_commander.api.causes import Cause
from incident_commander.api.hypothesis_check import HypothesisCheck
from incident_commander.api.statement import MIN_CONFIDENCE
from incident_commander.evidence import citing
from incident_commander.evidence._symptoms.signals import PLATFORM_METRIC
from incident_commander.evidence._symptoms.symptom import Quantity
from incident_commander.evidence._workloads.changes import ChangeKind, list_changes
from incident_commander.evidence.alert_expression import list_selectors
from incident_commander.evidence.kube.storage import has_claims
from incident_commander.evidence.logs.gist import extract_message

_ANALYSER = "regressions"
_TIMING_CAUSES = (Cause.CRASH_AFTER_ROLLOUT, Cause.CONFIGURATION_CHANGED, Cause.REPLICAS_CHANGED)
_POD_INPUTS = (*ADMISSION_KINDS, ChangeKind.CONFIG, ChangeKind.SECRET, ChangeKind.ACCESS)
_FAILURE_QUANTITIES = (Quantity.ERROR_RATIO, Quantity.AVAILABILITY)
_MAX_QUOTE_LENGTH = 160


def drop_superseded(case: Case, findings: Sequence[Finding]) -> list[Finding]:
    """Remove the findings that blame a change to healthy pods, where a measured onset decides that instead."""
    measured = {ref for outage in find_outages(case) for ref in _list_measured(case, outage)}
    return [f for f in findings if f.cause not in _TIMING_CAUSES or str(f.object) not in measured]


def discount_idle_autoscalers(case: Case, findings: Sequence[Finding]) -> list[Finding]:
    """Make an HPA's missing metrics a remark if ready pods fail requests and nothing shows a lack of capacity."""
    outages = find_outages(case)
    if any(find_traffic_change(outage) or outage.symptom.quantity not in _FAILURE_QUANTITIES for outage in outages):
        return list(findings)
    measured = {ref for outage in outages for ref in _list_measured(case, outage)}

    def is_idle(finding: Finding) -> bool:
        is_autoscaler = str(finding.object).startswith("HorizontalPodAutoscaler/")
        lacks_metrics = is_autoscaler and finding.facts.get("reason", "").endswith("Metric")
        return lacks_metrics and bool(finding.affected & measured) and not any(explains(finding, f) for f in findings)

    return [replace(f, confidence=min(f.confidence, MAX_REMARK_CONFIDENCE)) if is_idle(f) else f for f in findings]


def attribute(case: Case, ranked: Sequence[Finding]) -> tuple[list[Finding], Finding | None]:
    """Add the change or replica behind each outage to the ranked findings, and return them best first.

    Also return the way back to the last working state, unless one of those findings already is that.
    """
    findings, offer = list(ranked), choose_offer(case, ranked)
    is_separate = offer is not None and not _is_sole_explanation(case, offer)
    for outage in find_outages(case):
        # Only the measurement may lead to a rollback of healthy pods.
        measured = _list_measured(case, outage)
        findings = [_withhold_rollback(f) if f in ranked and str(f.object) in measured else f for f in findings]
        suspects = [offer.suspect] if offer and offer.failure is outage else score_changes(case, outage, ranked)
        best = _explain(case, outage, () if is_separate else suspects, ranked)
        if best and not any(f.key == best.key for f in findings):
            findings = [
                add_runner_up(case, best, offer),
                *(_subordinate(finding, best, outage) for finding in findings),
            ]
    findings = [_withhold_rollback(f) if _is_template_cleared(case, f, offer) else f for f in findings]
    offered = add_runner_up(case, build_offer_finding(case, offer, ranked), offer) if offer and is_separate else None
    if offer and offered and findings and _is_redundant(case, offer, offered, findings[0]):
        offered = None
    if not any(finding.confidence >= CONFIDENCE_THRESHOLD for finding in findings):
        offered = offered or find_reload(case)
        findings += () if offered else _list_weak_suspects(case, findings)
    findings.sort(key=lambda finding: -finding.confidence)
    return findings, offered and _rank_below(replace(offered.shorten(), analyser=_ANALYSER), findings)


def _list_weak_suspects(case: Case, findings: Sequence[Finding]) -> list[Finding]:
    suspected = list(filter(None, [_suspect_last_change(case)]))
    for outage in find_outages(case):
        finding = _suspect_restart(case, outage) or _suspect_unlinked_change(case, outage)
        if finding and all(f.key != finding.key for f in (*findings, *suspected)):
            suspected.append(finding)
    return suspected


def _is_sole_explanation(case: Case, offer: Offer) -> bool:
    """Return True for the last edit of ready pods or their routing. It ranks above the analysers' findings."""
    suspect, outage = offer.suspect, offer.failure
    if not isinstance(outage, Outage) or not outage.symptom.quantity.is_service_level or is_bulk_edit(offer.change):
        return False
    is_doubted = suspect.rival or suspect.counter_evidence or (suspect.link and suspect.standing < Standing.PLAUSIBLE)
    return not is_doubted and _is_revertible(case, suspect) and plan_revert(case, offer.change, None).is_last_edit


def _is_template_cleared(case: Case, finding: Finding, offer: Offer | None) -> bool:
    """Return True if the pods fail on something that their template does not contain, so a rollback is no fix."""
    if (workload := case.by_ref.get(str(finding.object))) is None:
        return False
    if offer and offer.workload is workload and offer.suspect.link and offer.change.kind in _POD_INPUTS:
        return True
    return any(has_lowered_limit(workload, pod) for pod in case.list_unhealthy_pods(workload))


def _is_redundant(case: Case, offer: Offer, offered: Finding, top: Finding) -> bool:
    """Return True for a rollback that the named cause already leads to, or advice that a report would only repeat."""
    if case.incident is None and top.confidence >= CONFIDENCE_THRESHOLD:
        revert = plan_revert(case, offer.change, None)
        return revert.is_last_edit or not revert.entries
    workload = case.by_ref.get(str(top.object))
    if workload is None or top.confidence < MIN_CONFIDENCE or "editedObjects" in offered.facts:
        return False
    name, _, revision = offered.facts.get("releasedWorkloads", "").rpartition("/")
    is_covered = top.cause.record.startup_only and workload.kind == "Deployment" and not has_claims(workload.object)
    is_planned = is_covered and top.facts.get("servedRevision") == revision
    return name == workload.short_ref and is_planned


def _rank_below(offered: Finding, findings: Sequence[Finding]) -> Finding:
    """Leave the first place to a finding that names the failure, unless it is too uncertain to act on."""
    if findings and MIN_CONFIDENCE <= findings[0].confidence < offered.confidence:
        return replace(offered, confidence=int(findings[0].confidence))
    return offered


def add_symptom(case: Case, finding: Finding) -> Finding:
    """Open an Unknown finding with the symptom and what the measurement rules out, and cite it in any other."""
    outage = next((o for o in find_outages(case) if not finding.affected or o.path & finding.affected), None)
    if outage is None or outage.cite() in finding.evidence:
        return finding
    if finding.cause is not Cause.UNKNOWN:
        return replace(finding, evidence=(*finding.evidence, outage.cite()))
    summary = "; ".join(filter(None, (outage.describe(), *list_outage_notes(case, outage), finding.summary)))
    return replace(finding, summary=summary, evidence=(outage.cite(), *finding.evidence))


def list_outage_notes(case: Case, outage: Outage) -> list[str]:
    """Describe what the measurement rules out, and which pods and requests are affected."""
    change = find_traffic_change(outage) or _describe_counter_evidence(case, outage)
    notes = (change, describe_affected_pods(outage, outage.workload), describe_affected_group(outage))
    return [note for note in notes if note]


def _describe_counter_evidence(case: Case, outage: Outage) -> str | None:
    """State the evidence against the best suspect, without the diff, so that a shortened page still includes it."""
    for suspect in score_changes(case, outage, ())[:1]:
        if reason := suspect.reason if suspect.standing is Standing.REFUTED else suspect.counter_evidence:
            edit = suspect.change.main_edit
            return f"{edit.object.short_ref} was {edit.verb} at {edit.at:%H:%M}Z, but {reason}"
    return None


def _list_measured(case: Case, outage: Outage) -> list[str]:
    """Return the workloads on the path of an error or latency outage whose pods show no failure themselves."""
    refs = sorted(outage.path.intersection(case.by_ref)) if outage.symptom.quantity.is_service_level else ()
    return [ref for ref in refs if _is_healthy(case, ref)]


def _is_healthy(case: Case, ref: str) -> bool:
    workload = case.by_ref.get(ref)
    return workload is not None and bool(workload.ready) and not case.list_unhealthy_pods(workload)


def _explain(case: Case, outage: Outage, suspects: Sequence[Suspect], ranked: Sequence[Finding]) -> Finding | None:
    revertible = (s for s in suspects if _is_revertible(case, s) and not (s.counter_evidence and is_minor(s.change)))
    suspect = next((s for s in revertible if plan_revert(case, s.change, None).is_last_edit), None)
    finding = _build_finding(case, outage, suspect, ranked) if suspect else None
    if suspect is None or suspect.standing < Standing.PLAUSIBLE:
        explained = {str(f.object) for f in ranked if f.confidence >= CONFIDENCE_THRESHOLD and f.cause.record.resource}
        candidates = (case.by_ref[ref] for ref in _list_measured(case, outage) if ref not in explained)
        replicas = list(filter(None, (find_degraded_replica(case, outage, workload) for workload in candidates)))
        finding = replicas[0] if len(replicas) == 1 and not find_traffic_change(outage) else finding
    message = citing.redact_and_truncate(outage.symptom.describe(), 256)
    checks = (
        HypothesisCheck(name="ExplainsSymptom", passed=True, message="it is on the path of the alert's requests"),
        HypothesisCheck(name="DiffersFromBaseline", passed=True, message=message),
    )
    return finding and replace(finding.shorten(), analyser=_ANALYSER, checks=checks)


def _suspect_last_change(case: Case) -> Finding | None:
    """Offer a workload's last change before an alert whose series is unavailable or has no baseline."""
    for alert, workload in find_workload_alerts(case):
        measured = (symptom for symptom in case.evidence.symptoms if symptom.fingerprint == alert.fingerprint)
        if is_status_or_scrape_alert(alert) or alert not in find_unexplained_alerts(case):
            continue
        if (selectors := list_selectors(alert)) and all(PLATFORM_METRIC.match(s.metric or "") for s in selectors):
            continue
        own = [change for change in list_changes(case.evidence) if workload.ref in change.workloads]
        if not own or not own[-1].effective or not timedelta() <= alert.starts_at - own[-1].at <= MAX_ALERT_DELAY:
            continue
        suspect = Suspect(own[-1], Standing.PLAUSIBLE)
        if _is_revertible(case, suspect) and all(s.points[0][0] > own[-1].at.timestamp() for s in measured):
            finding = build_change_finding(
                case,
                suspect.change,
                confidence=estimate(Basis.CIRCUMSTANTIAL, timing=True, alternatives=1),
                summary=f"alert {alert.name} began after {_describe_change(suspect)}, but only the timing links them",
                evidence=[citing.cite_alert(alert)],
                measured=False,
            )
            return replace(finding.shorten(), analyser=_ANALYSER)
    return None


def _suspect_restart(case: Case, outage: Outage) -> Finding | None:
    """Name a restart at the onset. It cannot be reverted, but it loads inputs that the timeline does not show."""
    for suspect in score_changes(case, outage, ()):
        change = suspect.change
        if suspect.standing is Standing.MEASURED and change.kind is ChangeKind.RESTART and not change.is_own:
            reason = "that changed no setting: it may have loaded a changed Secret or image tag, or lost state"
            finding = _build_finding(case, outage, Suspect(change, Standing.PLAUSIBLE, reason), ())
            return replace(finding.shorten(), analyser=_ANALYSER)
    return None


def _suspect_unlinked_change(case: Case, outage: Outage) -> Finding | None:
    """Name a change off the known request path with its command, at a confidence that yields no plan."""
    for suspect in list_unlinked_suspects(case, outage):
        if _is_revertible(case, suspect) and plan_revert(case, suspect.change, None).is_needed:
            finding = _build_finding(case, outage, suspect, ()).shorten()
            return replace(finding, confidence=MAX_REMARK_CONFIDENCE, analyser=_ANALYSER)
    return None


def _is_revertible(case: Case, suspect: Suspect) -> bool:
    """Return False for a change that is refuted, already replaced or ours. Failing pods have their own analysers."""
    change = suspect.change
    is_users = change.is_current and not change.is_own and change.kind is not ChangeKind.RESTART
    is_routing = change.kind in (ChangeKind.SERVICE, ChangeKind.ROUTE)  # its new backend may have no pods
    is_healthy = (any if is_routing else all)(_is_healthy(case, ref) for ref in change.workloads)
    return is_users and is_healthy and suspect.standing > Standing.REFUTED


def _build_finding(case: Case, outage: Outage, suspect: Suspect, ranked: Sequence[Finding]) -> Finding:
    change, is_measured = suspect.change, suspect.standing is Standing.MEASURED
    changed = [case.by_ref[ref] for ref in sorted(change.workloads & outage.path & case.by_ref.keys())] or [
        outage.workload
    ]
    confident = [f for f in ranked if f.confidence >= CONFIDENCE_THRESHOLD and not f.coincides]
    is_weak = suspect.standing is Standing.EARLIER or not outage.symptom.quantity.is_service_level
    if is_measured:
        confidence = estimate(Basis.OBSERVED, "baseline", suspect.reason, timing=True)
    elif suspect.rival or (is_weak and confident):
        confidence = min(MAX_REMARK_CONFIDENCE, 100 - confident[0].confidence)
    elif suspect.counter_evidence and not confident:
        confidence = MAX_REMARK_CONFIDENCE
    else:
        confidence = estimate(Basis.CIRCUMSTANTIAL, "baseline", timing=not is_weak, alternatives=1)
    cause = _describe_change(suspect)
    cause += "" if is_measured else f", but {suspect.counter_evidence or suspect.reason}"
    notes = [describe_affected_pods(outage, changed[0]), describe_affected_group(outage)]
    evidence = [outage.cite()]
    observed = (f for f in confident if not f.cause.record.inferred)
    if mechanism := next((f for f in observed if f.affected & change.workloads and f is not suspect.rival), None):
        notes.append(mechanism.summary)
        evidence += mechanism.evidence[:4]
    cause = "; ".join(filter(None, (cause, *notes)))
    summary = f"{outage.describe()}, {'when' if is_measured else 'possibly because'} {cause}"
    if mechanism is None and (failure := deepest_failure(case, changed)):
        summary += f"; it logs: {extract_message(failure.citation.value, _MAX_QUOTE_LENGTH)}"
        evidence.append(failure.citation)
    finding = build_change_finding(
        case,
        change,
        confidence=confidence,
        summary=summary,
        evidence=evidence,
        measured=is_measured,
        doubt=suspect.counter_evidence or suspect.reason,
    )
    return replace(finding, affected=finding.affected | {outage.workload.ref}, explanation=cause)


def _describe_change(suspect: Suspect) -> str:
    return f"{suspect.change.description} at {suspect.change.at:%H:%M}Z"


def _withhold_rollback(finding: Finding) -> Finding:
    return replace(finding, facts={name: value for name, value in finding.facts.items() if name != "servedRevision"})


def _subordinate(finding: Finding, best: Finding, outage: Outage) -> Finding:
    """Rank a finding about the same requests below their explanation."""
    cap = min(100 - best.confidence, MAX_REMARK_CONFIDENCE)
    if best.confidence < CONFIDENCE_THRESHOLD or finding.confidence <= cap or not finding.affected & outage.path:
        return finding
    reasons = (*finding.reasons, f"{cap} at most: the alert's series points to {best.cause}")
    explained_by = finding.explained_by if best.coincides else finding.explained_by | {best.key}
    return replace(finding, confidence=cap, reasons=reasons, explained_by=explained_by)
