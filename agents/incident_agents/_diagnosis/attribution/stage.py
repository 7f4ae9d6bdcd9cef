"""The attribution stage: rank what the alert's own series shows against the analysers' findings."""

from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace

from incident_agents._diagnosis.attribution.admission import has_lowered_limit
from incident_agents._diagnosis.attribution.alternatives import is_about_lost_backend
from incident_agents._diagnosis.attribution.explanations import explain
from incident_agents._diagnosis.attribution.failures import Failure
from incident_agents._diagnosis.attribution.findings import build_change_finding
from incident_agents._diagnosis.attribution.outages import Outage, find_dated_workloads, find_outages
from incident_agents._diagnosis.attribution.reloads import find_reload
from incident_agents._diagnosis.attribution.replicas import describe_affected_pods, find_degraded_replica
from incident_agents._diagnosis.attribution.results import assess_fix_result
from incident_agents._diagnosis.attribution.reversals import plan_revert
from incident_agents._diagnosis.attribution.secret_edits import is_secret_rollout
from incident_agents._diagnosis.attribution.shared_changes import (
    explain_shared,
    is_effect_of_shared,
    mark_for_forwarding,
)
from incident_agents._diagnosis.attribution.suspect import Suspect
from incident_agents._diagnosis.attribution.suspects import (
    choose_shared_suspect,
    choose_suspect,
    find_runner_up,
    has_only_ready_pods,
    is_last_edit,
    list_suspects,
)
from incident_agents._diagnosis.attribution.traffic import describe_affected_group, find_traffic_change
from incident_agents._diagnosis.attribution.urgency import grade_outage
from incident_agents._diagnosis.attribution.workers import find_queue, iter_queue_findings
from incident_agents._diagnosis.case import Case, cached_per_case
from incident_agents._diagnosis.failure.failure import find_failure
from incident_agents._diagnosis.finding import MAX_FACT_LENGTH, Finding, Key
from incident_agents._diagnosis.ranking import CONFIDENCE_THRESHOLD, explains
from incident_commander._core.consensus.autonomy.record import format_name
from incident_commander._core.tables.attribution.facts import Alternative, Link, Timing
from incident_commander._core.tables.attribution.table import Decision, Rule
from incident_commander._core.tables.cause.facts import CauseFacts, Fit, Path
from incident_commander._facts.changes.edits import ChangeKind
from incident_commander._facts.changes.timing import ADMISSION_KINDS
from incident_commander._facts.kube.storage import has_claims
from incident_commander._facts.metrics.symptoms.symptom import Quantity
from incident_commander._facts.metrics.workers.health import QUEUE_FACT
from incident_commander._facts.snapshot import citing
from incident_commander._fixes.planning.change_steps import NEXT_REMEDY, REQUEST_HARM
from incident_commander.api.causes import Cause
from incident_commander.api.hypothesis_check import HypothesisCheck
from incident_commander.api.statement import MIN_CONFIDENCE

_ANALYSER = "regressions"
_TIMING_CAUSES = (Cause.CRASH_AFTER_ROLLOUT, Cause.CONFIGURATION_CHANGED, Cause.REPLICAS_CHANGED)
_POD_INPUTS = (*ADMISSION_KINDS, ChangeKind.CONFIG, ChangeKind.SECRET, ChangeKind.ACCESS, ChangeKind.NODE)
_UNRIVALLED = Alternative.NONE | Alternative.EFFECT
_FAILURE_QUANTITIES = (Quantity.ERROR_RATIO, Quantity.AVAILABILITY)


@dataclass(frozen=True, slots=True)
class Attributed:
    """A finding about a change or a replica, and the keys of the findings that only describe its effects."""

    finding: Finding
    effects: frozenset[Key]
    offered: Suspect | None = None
    """The change, if it is offered beside the finding that names the failure."""

    @property
    def is_offer(self) -> bool:
        """Whether the finding is an offer rather than the diagnosis."""
        return self.offered is not None


def drop_superseded(case: Case, findings: Sequence[Finding]) -> list[Finding]:
    """Remove the findings that blame a change to healthy pods, where a measured onset decides that instead."""
    measured = {ref for outage in find_outages(case) for ref in _list_measured(case, outage)}
    dated = {ref for ref in find_dated_workloads(case) if ref in case.by_ref and has_only_ready_pods(case, ref)}
    findings = [f for f in findings if f.cause is not Cause.CRASH_AFTER_ROLLOUT or str(f.object) not in dated]
    if any(symptom.queue for symptom in case.evidence.symptoms):  # Consumption says more than a backlog's growth.
        findings = [f for f in findings if f.analyser != "lagging" or f.cause is not Cause.MESSAGE_QUEUE_BACKLOG]
    return [f for f in findings if f.cause not in _TIMING_CAUSES or str(f.object) not in measured]


def is_idle_autoscaler(case: Case, finding: Finding, rivals: Sequence[Finding]) -> bool:
    """Return True for an HPA's missing metrics, if ready pods fail requests and nothing shows a lack of capacity."""
    is_autoscaler, outages = str(finding.object).startswith("HorizontalPodAutoscaler/"), find_outages(case)
    if not (is_autoscaler and finding.facts.get("reason", "").endswith("Metric")):
        return False
    if any(find_traffic_change(outage) or outage.symptom.quantity not in _FAILURE_QUANTITIES for outage in outages):
        return False
    measured = {ref for outage in outages for ref in _list_measured(case, outage)}
    return bool(finding.affected & measured) and not any(explains(finding, rival) for rival in rivals)


def attribute(case: Case, ranked: Sequence[Finding]) -> list[Attributed]:
    """Return the change or replica behind each failure, and the way back to the last working state."""
    confident = [finding for finding in ranked if finding.confidence >= CONFIDENCE_THRESHOLD]
    attributed = [
        Attributed(replica, frozenset(f.key for f in ranked if f.affected & outage.path))
        for outage, replica in _iter_replicas(case, confident)
    ]
    suspects = list_suspects(case, [*ranked, *(entry.finding for entry in attributed)])
    best = choose_suspect(case, suspects)
    remote = choose_shared_suspect(case, [*ranked, *(entry.finding for entry in attributed)], suspects)
    if remote and remote.shared and best is None:
        finding = _finish(case, explain_shared(case, remote, remote.shared), remote.failure)
        keys = frozenset(f.key for f in ranked if is_effect_of_shared(case, remote.shared, f))
        return [*attributed, Attributed(finding, keys)]
    for suspect in _select_reported(case, best, suspects):
        is_offer = suspect is best and not _is_whole_explanation(case, suspect)
        known = [*(entry.finding for entry in reversed(attributed) if not entry.is_offer), *ranked]
        effects = [f for f in known if _is_effect(case, suspect, f, is_offer=is_offer)]
        explained = {key for entry in attributed for key in entry.effects}
        mechanisms = [f for f in effects if f.key not in explained and _is_mechanism(case, suspect, f)]
        finding = explain(case, suspect, confident, mechanisms, is_offer=is_offer)
        if remote and remote.shared and suspect is best:
            finding = mark_for_forwarding(finding, remote.shared)
        finding = _finish(case, _add_runner_up(case, finding, suspect, suspects), suspect.failure)
        attributed.append(Attributed(finding, frozenset(f.key for f in effects), suspect if is_offer else None))
    is_explained = best is not None or any(entry.finding.confidence >= CONFIDENCE_THRESHOLD for entry in attributed)
    for queue_outage, state in () if is_explained else iter_queue_findings(case, confident):
        effects = [finding for finding in ranked if finding.affected & state.affected]
        attributed.append(Attributed(_finish(case, state, queue_outage), frozenset(f.key for f in effects)))
    return attributed


def settle_offer(
    case: Case, attributed: Sequence[Attributed], findings: Sequence[Finding], offered: Finding | None
) -> Finding | None:
    """Return the offer, unless the best finding already leads to it. With no cause at all, a reload may be offered."""
    suspect = next((entry.offered for entry in attributed if entry.offered), None)
    if suspect and offered and not (findings and _is_redundant(case, suspect, offered, findings[0])):
        return offered
    has_cause = any(finding.confidence >= CONFIDENCE_THRESHOLD for finding in findings)
    return None if has_cause else (reload := find_reload(case)) and _finish(case, reload, None)


def _select_reported(case: Case, best: Suspect | None, suspects: Sequence[Suspect]) -> Iterator[Suspect]:
    """Yield the best suspect, and for each other outage its own explanation or, without any, its listed change."""
    yield from filter(None, [best])
    for outage in (outage for outage in find_outages(case) if best is None or best.failure is not outage):
        for suspect in [s for s in suspects if s.failure is outage and s.decision is not Decision.IGNORE][:1]:
            if best is None or (_is_whole_explanation(case, best) and _is_whole_explanation(case, suspect)):
                yield suspect


def _is_whole_explanation(case: Case, suspect: Suspect) -> bool:
    """Return True if the change is the diagnosis. Any other is offered beside the finding that names the failure."""
    if is_secret_rollout(suspect.change) and suspect.facts.timing is Timing.AT_ONSET and suspect.decision.is_suspected:
        # No fix for the symptom helps, because any new pod loads the same Secret.
        return suspect.facts.link not in Link.NEIGHBOUR | Link.NONE and suspect.facts.alternative in _UNRIVALLED
    if suspect.rule in (Rule.RESTART, Rule.PRECEDES, Rule.DELAYED):
        return suspect.rule is Rule.RESTART or is_last_edit(case, suspect.change)
    is_direct = suspect.facts.timing is Timing.AT_ONSET and suspect.facts.link not in Link.NEIGHBOUR | Link.NONE
    is_outage = isinstance(suspect.failure, Outage) and suspect.decision.is_suspected
    is_disputed = suspect.facts.alternative in Alternative.FINDING | Alternative.LIKELY | Alternative.CERTAIN
    return is_outage and is_direct and not is_disputed and is_last_edit(case, suspect.change)


def _is_effect(case: Case, suspect: Suspect, finding: Finding, *, is_offer: bool) -> bool:
    """Return True if the finding only describes what the change did, or blames a release that merely exposed it."""
    change, is_on_path = suspect.change, bool(finding.affected & suspect.failure.path)
    if not is_offer:
        return is_on_path
    if change.kind is ChangeKind.JOB:
        return is_on_path and finding.cause is Cause.APPLICATION_ERROR
    is_released = finding.facts.get("recentRollout") == "true"
    if any(edit.kind is ChangeKind.EFFECT and str(edit.object) in finding.affected for edit in change.edits):
        return is_released  # The controller would repeat a rollout that was rolled back.
    inputs = (edit for edit in change.edits if edit.kind in _POD_INPUTS and str(finding.object) in edit.workloads)
    is_exposed = bool(suspect.link and change.kind in _POD_INPUTS) or suspect.includes_earlier_setting
    return is_about_lost_backend(case, change, finding) or (is_released and is_exposed and any(inputs))


def _is_mechanism(case: Case, suspect: Suspect, effect: Finding) -> bool:
    """Return True if the effect is worth quoting, because it shows how the change breaks what it reached."""
    reached = suspect.failure.path if suspect.change.kind is ChangeKind.JOB else suspect.change.workloads
    is_misleading = effect.cause is Cause.REPLICA_DEGRADED or is_about_lost_backend(case, suspect.change, effect)
    is_weak = effect.confidence < CONFIDENCE_THRESHOLD or (effect.comparison and effect.comparison.fit is Fit.WEAK)
    return bool(effect.affected & reached) and not (effect.coincides or is_misleading or is_weak)


def _iter_replicas(case: Case, confident: Sequence[Finding]) -> Iterator[tuple[Outage, Finding]]:
    """Yield each outage in which one replica of one workload fails, and no exhausted resource explains that."""
    explained = {str(finding.object) for finding in confident if finding.cause.record.resource}
    for outage in find_outages(case):
        candidates = (case.by_ref[ref] for ref in _list_measured(case, outage) if ref not in explained)
        replicas = list(filter(None, (find_degraded_replica(case, outage, workload) for workload in candidates)))
        if len(replicas) == 1 and not find_traffic_change(outage):
            yield outage, _finish(case, replicas[0], outage)


def _add_runner_up(case: Case, finding: Finding, best: Suspect, suspects: Sequence[Suspect]) -> Finding:
    """Record in the best suspect's finding how to revert the next one."""
    if (change := find_runner_up(case, best, suspects)) is None:
        return finding
    other = build_change_finding(case, change, confidence=0, summary="", evidence=(), measured=False).facts
    remedy = ("That release may have migrated data. " if "migrationUnknown" in other else "") + other["remedy"]
    remedy = remedy.replace(command, f"`{command}`") if (command := other.get("revertCommand")) else remedy
    next_remedy = {NEXT_REMEDY: remedy} if command and len(remedy) <= MAX_FACT_LENGTH else {}
    return replace(finding, facts={**finding.facts, **next_remedy})


def _finish(case: Case, finding: Finding, failure: Failure | None) -> Finding:
    """Name the analyser, and record the facts and the checks that a measured step passes."""
    if isinstance(failure, Outage):
        message = citing.redact_and_truncate(failure.symptom.describe(), 256)
        path = f"it is on the path of the alert's {failure.symptom.unit}"
        checks = (
            HypothesisCheck(name="ExplainsSymptom", passed=True, message=path),
            HypothesisCheck(name="DiffersFromBaseline", passed=True, message=message),
        )
        finding = replace(finding, checks=checks if finding.affected & failure.path else ())
    facts = finding.comparison or CauseFacts(path=Path.DIRECT)
    facts = replace(facts, standing=find_failure(case).standing, result=assess_fix_result(case, finding))
    return replace(finding.shorten(), analyser=_ANALYSER, comparison=facts)


def _is_redundant(case: Case, offer: Suspect, offered: Finding, top: Finding) -> bool:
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


def add_symptom(case: Case, finding: Finding) -> Finding:
    """Open an Unknown finding with the symptom and what the measurement rules out, and cite it in any other."""
    if queue := find_queue(case, finding):
        finding = replace(finding, facts={QUEUE_FACT: queue.queue, **finding.facts})
    outage = next((o for o in find_outages(case) if not finding.affected or o.path & finding.affected), None)
    if outage and finding.cause is not Cause.UNKNOWN and (harm := grade_outage(outage, str(finding.object))):
        finding = replace(finding, facts={REQUEST_HARM: format_name(harm), **finding.facts})
    if outage is None or outage.cite() in finding.evidence:
        return finding
    if finding.cause is not Cause.UNKNOWN:
        return replace(finding, evidence=(*finding.evidence, outage.cite()))
    notes = (describe_lead(case, outage), *list_extent(outage))
    summary = "; ".join(filter(None, (outage.describe(), *notes, finding.summary)))
    return replace(finding, summary=summary, evidence=(outage.cite(), *finding.evidence))


def describe_lead(case: Case, outage: Outage) -> str | None:
    """Describe a change of the traffic, or else what the measurement rules out."""
    return find_traffic_change(outage) or _describe_counter_evidence(case, outage)


def list_extent(outage: Outage) -> list[str]:
    """Describe which pods and requests are affected."""
    return list(filter(None, (describe_affected_pods(outage, outage.workload), describe_affected_group(outage))))


def _describe_counter_evidence(case: Case, outage: Outage) -> str | None:
    """State the evidence against the best change, without the diff, so that a shortened page still includes it."""
    on_path = (s for s in _list_unrivalled(case) if s.failure is outage and s.facts.link is not Link.NONE)
    suspect = next(on_path, None)
    if suspect is None or suspect.decision.is_suspected or not suspect.doubt:
        return None
    edit = suspect.change.main_edit
    return f"{edit.object.short_ref} was {edit.verb} at {edit.at:%H:%M}Z, but {suspect.doubt}"


@cached_per_case
def _list_unrivalled(case: Case) -> list[Suspect]:
    return list_suspects(case, ())


def _list_measured(case: Case, outage: Outage) -> list[str]:
    """Return the workloads on the path of an error or latency outage whose pods show no failure themselves.

    An estimate from five-minute rates merges successive outages, so it cannot overrule the analysers.
    """
    is_exact = outage.symptom.quantity.is_service_level and outage.symptom.estimate is None
    refs = sorted(outage.path.intersection(case.by_ref)) if is_exact else ()
    return [ref for ref in refs if has_only_ready_pods(case, ref)]


def withhold_unproven_rollback(case: Case, finding: Finding) -> Finding:
    """Allow no rollback of healthy pods, which only the measurement may lead to, or of a limit that a webhook set."""
    workload = case.by_ref.get(str(finding.object))
    is_measured = any(str(finding.object) in _list_measured(case, outage) for outage in find_outages(case))
    is_mutated = workload and any(has_lowered_limit(workload, pod) for pod in case.list_unhealthy_pods(workload))
    if not (is_measured or is_mutated):
        return finding
    return replace(finding, facts={name: value for name, value in finding.facts.items() if name != "servedRevision"})
