"""Choose the change whose revert leads back to the last state that worked, whatever form the failure takes."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace

from incident_agents.diagnosis._attribution.breakdowns import Breakdown, find_breakdown, score_breakdown
from incident_agents.diagnosis._attribution.candidates import list_candidates, list_timeline, merge_changes
from incident_agents.diagnosis._attribution.clients import iter_new_clients, iter_new_writers
from incident_agents.diagnosis._attribution.effects import is_minor, list_differences
from incident_agents.diagnosis._attribution.findings import build_change_finding, choose_workload, identify_change
from incident_agents.diagnosis._attribution.links import find_link, logs_another_error
from incident_agents.diagnosis._attribution.outages import Outage, build_request_graph, find_outages
from incident_agents.diagnosis._attribution.reversals import plan_revert
from incident_agents.diagnosis._attribution.scoring import Standing, Suspect, score_changes
from incident_agents.diagnosis.case import Case
from incident_agents.diagnosis.confidence import Basis, estimate
from incident_agents.diagnosis.finding import Finding
from incident_agents.diagnosis.onset import MAX_ALERT_DELAY
from incident_agents.diagnosis.ranking import CONFIDENCE_THRESHOLD
from incident_agents.diagnosis.symptoms.failure_rate import deepest_failure
from incident_agents.diagnosis.topology.calls import transitive_callees, transitive_callers
from incident_agents.diagnosis.workload import RECENT_ROLLOUT, Workload
from incident_commander.api.causes import Cause
from incident_commander.api.incident import Phase
from incident_commander.api.statement import CitationKind
from incident_commander.evidence._workloads.changes import Change, ChangeKind
from incident_commander.evidence._workloads.dependents import build_stub
from incident_commander.evidence._workloads.ownership import selects_template
from incident_commander.evidence.evidence import reference
from incident_commander.evidence.logs.gist import extract_message
from incident_commander.planning._change_steps import FAILURE_LINK, LAST_WORKING_STATE, NEXT_REMEDY, SUSPECTED_CHANGE


@dataclass(frozen=True, slots=True)
class Offer:
    """A change that the evidence does not refute, and the failure that it would explain."""

    suspect: Suspect
    workload: Workload | None
    """None if the failing workload was deleted."""
    failure: Outage | Breakdown | None
    """None if neither a series nor a pod dates the failure."""
    runner_up: Change | None = None
    """The best candidate among the changes to other objects."""

    @property
    def change(self) -> Change:
        """The change to revert."""
        return self.suspect.change


def choose_offer(case: Case, findings: Sequence[Finding]) -> Offer | None:
    """Return the best candidate, together with the edits of the same objects that may equally be at fault."""
    if not list_timeline(case):
        return None
    offers = [offer for offer in _iter_offers(case, findings) if _is_users_change(case, offer.change)]
    offers.sort(key=lambda offer: _rank(case, offer), reverse=True)
    offers = [offer for offer in offers if plan_revert(case, offer.change, None).is_needed]
    widened = [_widen(offer, offers) for offer in offers]
    # A voter without logs may rank its candidates differently. It confirms any that its own evidence leaves standing.
    status = case.incident.status if case.incident is not None else None
    reported = status.hypotheses if status is not None and status.phase in (Phase.PLANNING, Phase.VOTING) else ()
    names = {hypothesis.facts.get(SUSPECTED_CHANGE) for hypothesis in reported}
    best = next((o for o in (*widened, *offers) if identify_change(o.change) in names), next(iter(widened), None))
    written = set(map(str, best.change.objects if best else ()))
    others = (offer.change for offer in widened if written.isdisjoint(map(str, offer.change.objects)))
    return best and replace(best, runner_up=next(others, None))


def add_runner_up(case: Case, finding: Finding, offer: Offer | None) -> Finding:
    """Record in the offered change's finding how to revert the next candidate."""
    if offer is None or offer.runner_up is None or finding.facts.get(SUSPECTED_CHANGE) != identify_change(offer.change):
        return finding
    other = build_change_finding(case, offer.runner_up, confidence=0, summary="", evidence=(), measured=False).facts
    if "revertCommand" not in other:
        return finding
    return replace(finding, facts={**finding.facts, NEXT_REMEDY: other["remedy"]})


def _iter_offers(case: Case, findings: Sequence[Finding]) -> Iterator[Offer]:
    outages, graph = find_outages(case), build_request_graph(case)
    confident = [finding for finding in findings if finding.confidence >= CONFIDENCE_THRESHOLD]
    targets = {w.ref for w in case.workloads if case.is_in_scope(w.ref, w.namespace)}
    path = targets.union(*(transitive_callees(graph, ref) for ref in targets), *(outage.path for outage in outages))
    path |= {ref for finding in confident[:1] for ref in (*finding.affected, *finding.depends_on)}
    workloads = [case.by_ref[ref] for ref in sorted(path & case.by_ref.keys(), key=lambda r: (r not in targets, r))]
    # A dependency whose old pods all still serve does not make its callers fail.
    exposed = (workload for workload in workloads if workload.ref in targets or not workload.surges)
    breakdowns = list(filter(None, (find_breakdown(case, workload, confident) for workload in exposed)))
    latest = max((outage.onset[1] for outage in outages), default=case.now.timestamp())
    broken, is_explained = set(), False
    for breakdown in breakdowns:
        is_target = breakdown.workload.ref in targets
        if is_target or (case.symptom_at or case.now) - breakdown.onset <= 2 * MAX_ALERT_DELAY:
            broken.add(breakdown.workload.ref)
            for suspect in score_breakdown(case, breakdown, findings):
                edit = suspect.change.main_edit
                if edit.kind is ChangeKind.SERVICE and edit.verb == "created" and not suspect.link:
                    continue  # Pods that cannot use a new Service could not do so before it existed either.
                if is_target or suspect.change.at.timestamp() <= latest:
                    is_explained = True
                    yield Offer(suspect, breakdown.workload, breakdown)
    for outage in outages:
        yield from (on_path := list(_iter_outage_offers(case, outage, findings, broken)))
        if outage.symptom.quantity.is_service_level and not (on_path or is_explained):
            yield from (Offer(suspect, outage.workload, outage) for suspect in iter_new_clients(case, outage))
    if not outages and (confident or case.is_alert_triggered):
        running = [workload for workload in workloads if workload.ref not in broken]
        yield from (linked := list(_iter_undated_offers(case, running, findings)))
        if case.is_alert_triggered and not (linked or broken):
            for workload in (workload for workload in running if workload.ref in targets):
                yield from (Offer(suspect, workload, None) for suspect in iter_new_writers(case, {workload.ref}))


def _iter_outage_offers(case: Case, outage: Outage, findings: Sequence[Finding], broken: set[str]) -> Iterator[Offer]:
    for scored in score_changes(case, outage, findings):
        change = scored.change
        suspect = replace(scored, link=find_link(case, change, outage.path - broken, findings))
        if broken & outage.path and suspect.standing is Standing.MEASURED:
            suspect = replace(suspect, standing=Standing.PLAUSIBLE, reason="")
        if _is_callers_error(suspect.rival, change):
            suspect = replace(suspect, rival=None)
        is_before = change.at.timestamp() <= outage.onset[1]
        if is_before if suspect.link else _is_timing_enough(case, outage, suspect, findings, broken):
            is_edited = (
                (change.main_edit.verb not in ("created", "deleted") or change.kind is ChangeKind.CONFIG)
                and not change.callers
                and not change.main_edit.is_shared
            )
            yield Offer(suspect, (choose_workload(case, change) if is_edited else None) or outage.workload, outage)


def _is_callers_error(finding: Finding | None, change: Change) -> bool:
    """Return True for an error that a changed Service's caller logs. It may be the effect, so it clears nothing."""
    if finding is None or change.kind is not ChangeKind.SERVICE:
        return False
    return finding.cause is Cause.APPLICATION_ERROR and str(finding.object) in change.callers


def _is_timing_enough(
    case: Case, outage: Outage, suspect: Suspect, findings: Sequence[Finding], broken: set[str]
) -> bool:
    """Return True if the change fits the onset, and nothing else explains the failed requests."""
    change, graph = suspect.change, build_request_graph(case)
    rival = suspect.rival
    if rival and rival.cause.record.brought_by and rival.affected & change.workloads and not is_minor(change):
        # A wrong setting looks like a fault of the dependency that it is about.
        keys = {difference.key for edit in change.edits for difference in list_differences(edit)}
        rival = rival if not keys or "image" in keys else None
    if rival and str(rival.object).startswith("NetworkPolicy/") and change.kind is ChangeKind.NETWORK_POLICY:
        # Policies add up, so the one that blocks need not be the one that stopped allowing.
        rival = rival if change.main_edit.verb == "created" else None
    if rival or suspect.counter_evidence or not outage.symptom.quantity.is_service_level:
        return False
    if any(w.active_pods and not w.ready for w in case.workloads if w.ref in change.workloads & outage.path - broken):
        return False  # Its new pods are still starting, and may yet serve or show why they fail.
    if failing := broken & outage.path:
        dependants = change.workloads.union(*(transitive_callers(graph, ref) for ref in change.workloads))
        if is_minor(change) or not failing <= dependants or change.kind is ChangeKind.ROUTE:
            return False
    if logs_another_error(case, change, outage.path):
        return False
    if suspect.standing is Standing.EARLIER:  # Open connections and caches can hide an edit or a deletion for minutes.
        is_explained = any(finding.confidence >= CONFIDENCE_THRESHOLD for finding in findings)
        return not (is_explained or is_minor(change) or change.main_edit.verb == "created")
    return suspect.standing >= Standing.PLAUSIBLE


def _iter_undated_offers(case: Case, workloads: Sequence[Workload], findings: Sequence[Finding]) -> Iterator[Offer]:
    """Yield the changes before the alert that the failure itself points to."""
    began = case.symptom_at or case.now
    affected = case.target_refs.union(*(f.affected for f in findings if f.confidence >= CONFIDENCE_THRESHOLD))
    for change in (change for change in list_candidates(case) if began - RECENT_ROLLOUT <= change.at <= began):
        if not workloads and _removes_target(case, change):
            yield Offer(Suspect(change, Standing.PLAUSIBLE, link="the alert is about what was deleted"), None, None)
        for workload in (w for w in workloads if case.is_alert_triggered or w.ref in affected):
            if link := find_link(case, change, {workload.ref}, findings):
                yield Offer(Suspect(change, Standing.PLAUSIBLE, link=link), workload, None)
                break


def _removes_target(case: Case, change: Change) -> bool:
    """Return True if the change deleted the Incident's target, or the workload behind it."""
    deleted = (e.recorded.before for e in change.edits if e.verb == "deleted" and e.is_current and e.recorded)
    stubs = map(build_stub, filter(None, deleted))
    return any(reference(stub) in case.target_refs or selects_template(case.target or {}, stub) for stub in stubs)


def _is_users_change(case: Case, change: Change) -> bool:
    """Return False for a restart, for this operator's change, and for one whose fix is being verified."""
    namespace = change.main_edit.object.namespace
    if namespace and case.evidence.namespace not in (None, namespace) and change.kind is not ChangeKind.DNS:
        return False  # Another team's change is offered to that team, in its own Incident.
    written = set(map(str, change.objects))
    fixes = (other for other in list_candidates(case) if other.is_own and other.at >= change.at)
    is_verifying = case.incident is not None and case.incident.status.phase is Phase.VERIFYING
    is_fixed = is_verifying and any(written.intersection(map(str, fix.objects)) for fix in fixes)
    return not change.is_own and not is_fixed and change.kind is not ChangeKind.RESTART


def _rank(case: Case, offer: Offer) -> tuple[object, ...]:
    """Prefer a proven change, then one that the failure points to, a substantial one, the deepest and the latest."""
    suspect, ref = offer.suspect, offer.failure.workload.ref if isinstance(offer.failure, Breakdown) else ""
    depth = -len(transitive_callees(build_request_graph(case), ref)) if ref else 0
    is_local = ref in offer.change.workloads
    is_major = not is_minor(offer.change)
    is_proven = is_major and suspect.standing is Standing.MEASURED
    return is_proven, bool(suspect.link), suspect.standing, is_major, is_local, depth, offer.change.at


def _widen(offer: Offer, offers: Sequence[Offer]) -> Offer:
    """Add the other suspected edits of the same workloads. A minor edit stays if a substantial one is suspected."""
    written = set(map(str, offer.change.objects))
    others = [
        other.change
        for other in offers
        if other.failure is offer.failure and other.change is not offer.change
        if written.intersection(map(str, other.change.objects)) or (offer.suspect.link and other.suspect.link)
        if other.suspect.standing >= offer.suspect.standing and (other.suspect.link or not offer.suspect.link)
        if is_minor(offer.change) or not is_minor(other.change)
    ]
    if not others:
        return offer
    change, standing = merge_changes((offer.change, *others)), min(offer.suspect.standing, Standing.PLAUSIBLE)
    return replace(offer, suspect=replace(offer.suspect, change=change, standing=standing))


def build_offer_finding(case: Case, offer: Offer, findings: Sequence[Finding]) -> Finding:
    """Build the finding from which the revert is planned. Approvers see its summary, so it quotes the error."""
    suspect, failure, link = offer.suspect, offer.failure, offer.suspect.link
    is_measured = suspect.standing is Standing.MEASURED and not suspect.counter_evidence and not is_minor(offer.change)
    if is_measured or link:
        confidence = estimate(Basis.OBSERVED, is_measured, timing=True, alternatives=not is_measured)
    else:
        confidence = estimate(Basis.CIRCUMSTANTIAL, "baseline", timing=True, alternatives=1)
    doubt = (
        "its harm was not measured"
        if link
        else (suspect.standing < Standing.MEASURED and suspect.reason) or "only the timing links them"
    )
    subject = offer.workload.ref if offer.workload is not None else case.evidence.target
    symptom = failure.describe() if failure is not None else f"{subject} is affected"
    cause = f"{offer.change.description} at {offer.change.at:%H:%M}Z"
    logged = deepest_failure(case, filter(None, [offer.workload]))
    cause += f"; {link}" if link else "" if is_measured else f", but {doubt}"
    summary = f"{symptom}, after {cause}"
    named = (f for f in findings[:1] if f.confidence >= CONFIDENCE_THRESHOLD and str(f.object) == subject)
    lines = (cited for finding in named for cited in finding.evidence if cited.kind is CitationKind.LOG)
    error = logged.citation if logged else next(lines, None)
    summary += f"; it logs: {extract_message(error.value, 160)}" if error else ""
    finding = build_change_finding(
        case,
        offer.change,
        confidence=confidence,
        summary=summary,
        evidence=filter(None, (failure.cite() if failure else None, error)),
        measured=is_measured,
        doubt=doubt,
        is_linked=bool(link),
        workload=offer.workload,
    )
    finding = replace(finding, explanation=cause)
    facts = {LAST_WORKING_STATE: "true"} | ({FAILURE_LINK: link} if link else {})
    # A later edit does not weaken the measurement on which a new image would have been rolled back.
    is_upgrade = all(
        edit.verb == "released" and any(d.key == "image" for d in list_differences(edit)) for edit in offer.change.edits
    )
    if is_measured and isinstance(failure, Outage) and suspect.rests_on_timing and not is_upgrade:
        facts["unproven"] = "the harm began with the change, but another fault at that moment would look the same"
    return replace(finding, facts=facts | dict(finding.facts), coincides=True)
