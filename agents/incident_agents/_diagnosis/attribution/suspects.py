"""Compare every change with every failure, and choose the change whose revert leads back to a state that worked."""

from collections.abc import Iterator, Sequence
from dataclasses import replace
from itertools import chain

from incident_agents._diagnosis.attribution.alert_facts import observe_alert
from incident_agents._diagnosis.attribution.candidates import is_bulk_edit, is_undo, list_candidates, merge_changes
from incident_agents._diagnosis.attribution.change_sets import DEPLOYED_TOGETHER, find_basis
from incident_agents._diagnosis.attribution.effects import classify_content, list_differences
from incident_agents._diagnosis.attribution.failures import Breakdown, Failure, iter_failures
from incident_agents._diagnosis.attribution.findings import identify_change
from incident_agents._diagnosis.attribution.links import iter_logged_links
from incident_agents._diagnosis.attribution.outages import Outage
from incident_agents._diagnosis.attribution.pod_facts import is_earlier_restriction, observe_pods
from incident_agents._diagnosis.attribution.pod_inputs import observe_kept_inputs
from incident_agents._diagnosis.attribution.request_facts import observe_logs, observe_requests
from incident_agents._diagnosis.attribution.results import assess_revert
from incident_agents._diagnosis.attribution.reversals import plan_revert
from incident_agents._diagnosis.attribution.secret_edits import is_secret_rollout
from incident_agents._diagnosis.attribution.shared_changes import list_shared_suspects
from incident_agents._diagnosis.attribution.suspect import Observation, Suspect
from incident_agents._diagnosis.case import Case, cached_per_case
from incident_agents._diagnosis.finding import Finding
from incident_agents._diagnosis.ranking import CONFIDENCE_THRESHOLD
from incident_commander._core.tables.attribution.facts import Alternative, Content, Harm, Link, Reach, Revert, Timing
from incident_commander._core.tables.attribution.table import POINTS, Decision, rank_change
from incident_commander._core.tables.cause.facts import FixResult
from incident_commander._facts.changes.change_sets import Basis
from incident_commander._facts.changes.edits import ChangeKind
from incident_commander._facts.changes.workload_changes import Change
from incident_commander._facts.kube.authors import CREATION_WINDOW
from incident_commander._facts.workloads.approver_writes import is_delegated_write
from incident_commander._fixes.planning.change_steps import SUSPECTED_CHANGE
from incident_commander.api.incident import Phase

_REPORTED = "the agents that read logs suspect it"
_TOGETHER = "these changes took effect together"
_REVERT_BY_RESULT = {FixResult.UNCHANGED: Revert.USELESS, FixResult.LASTING: Revert.TOO_LATE}


def list_suspects(case: Case, findings: Sequence[Finding]) -> list[Suspect]:
    """Return each recent change with its facts for each failure, best first."""
    if not list_candidates(case):
        return []
    confident = [finding for finding in findings if finding.confidence >= CONFIDENCE_THRESHOLD]
    failures = list(iter_failures(case, confident))
    broken = {failure.workload.ref for failure in failures if isinstance(failure, Breakdown)}
    suspects: list[Suspect] = []
    for failure in failures:
        compared = (_compare(case, failure, change, confident, broken) for change in list_candidates(case))
        recent = [s.observe(_describe(case, s)) for s in compared if s.facts.timing is not Timing.OUTLIVED]
        restricted = [s for s in recent if s.link and any(is_earlier_restriction(s, other) for other in recent)]
        recent = [suspect for suspect in recent if suspect not in restricted]
        fitting = list(filter(_fits, (*recent, *list_shared_suspects(case, failure, confident))))
        # Not every voter reads logs, so they never clear a rival or prove a change.
        weighed = (suspect.observe(_iter_rivals(case, suspect, fitting)) for suspect in recent)
        suspects += observe_kept_inputs(case, [s.observe(_read_logs(case, s, confident)) for s in weighed])
    return sorted(suspects, key=_rank, reverse=True)


def choose_suspect(case: Case, suspects: Sequence[Suspect]) -> Suspect | None:
    """Return the best suspect, together with the changes that may equally be at fault and must be reverted with it.

    A voter without logs may rank the changes differently. It confirms one that its own evidence puts on the path and
    does not clear.
    """
    suspected = [suspect for suspect in suspects if suspect.decision.is_suspected]
    status = case.incident.status if case.incident is not None else None
    reported = status.hypotheses if status is not None and status.phase in (Phase.PLANNING, Phase.VOTING) else ()
    names = {h.facts.get(SUSPECTED_CHANGE) for h in reported if h.confidence >= CONFIDENCE_THRESHOLD} - {None}
    unread = (s for s in suspects if s.facts.link is Link.PATH and not case.evidence.logs)
    assumed = (suspect.observe([(Link.LOGGED, _REPORTED)]) for suspect in unread)
    candidates = chain((_widen(case, s, suspected) for s in suspected), suspected, assumed) if names else ()
    confirmed = (s for s in candidates if s.decision.is_suspected and identify_change(s.change) in names)
    return next(chain(confirmed, (_widen(case, suspect, suspected) for suspect in suspected)), None)


def choose_shared_suspect(case: Case, findings: Sequence[Finding], suspects: Sequence[Suspect]) -> Suspect | None:
    """Return the best change in another namespace of the group, unless the failure points to a local one."""
    if not case.evidence.shared_changes or any(s.link and s.decision.is_suspected for s in suspects):
        return None
    confident = [finding for finding in findings if finding.confidence >= CONFIDENCE_THRESHOLD]
    shared = [s for failure in iter_failures(case, confident) for s in list_shared_suspects(case, failure, confident)]
    fitting = list(filter(_fits, (*suspects, *shared)))
    weighed = (s.observe(_iter_rivals(case, s, [o for o in fitting if o.change != s.change])) for s in shared)
    return max((suspect for suspect in weighed if suspect.decision.is_suspected), key=_rank, default=None)


def find_runner_up(case: Case, best: Suspect, suspects: Sequence[Suspect]) -> Change | None:
    """Return the best suspect among the changes to other objects."""
    offered = [suspect for suspect in suspects if suspect.decision in (Decision.OFFER, Decision.APPLY)]
    written = set(map(str, best.change.objects))
    changes = (_widen(case, suspect, offered).change for suspect in offered)
    return next((change for change in changes if written.isdisjoint(map(str, change.objects))), None)


@cached_per_case
def is_last_edit(case: Case, change: Change) -> bool:
    """Return True for the last edit of ready pods or of their routing, whose new backend may have no pods."""
    is_routing = change.kind in (ChangeKind.SERVICE, ChangeKind.ROUTE)
    is_ready = (any if is_routing else all)(has_only_ready_pods(case, ref) for ref in change.workloads)
    return is_ready and change.is_current and not is_bulk_edit(change) and plan_revert(case, change, None).is_last_edit


def has_only_ready_pods(case: Case, ref: str) -> bool:
    """Return True if the workload serves, and none of its pods shows a failure."""
    workload = case.by_ref.get(ref)
    return workload is not None and bool(workload.ready) and not case.list_unhealthy_pods(workload)


def _compare(case: Case, failure: Failure, change: Change, findings: Sequence[Finding], broken: set[str]) -> Suspect:
    suspect = Suspect(change, failure)
    if isinstance(failure, Outage):
        return suspect.observe(observe_requests(case, failure, change, findings, broken))
    if isinstance(failure, Breakdown):
        return suspect.observe(observe_pods(case, failure, change, findings))
    return suspect.observe(observe_alert(case, failure, change, findings))


def _describe(case: Case, suspect: Suspect) -> Iterator[Observation]:
    """Yield the facts that do not depend on the failure."""
    change = suspect.change
    yield classify_content(case, change), ""
    if not change.is_own and (tried := _REVERT_BY_RESULT.get(assess_revert(case, change))):
        yield tried, "reverting it did not help"
    yield _classify_revert(case, change), ""
    if change.is_own and suspect.facts.harm in Harm.REQUESTS | Harm.PODS:
        yield Harm.DOUBTFUL, "this operator made the change as a fix"
    secrets = filter(is_secret_rollout, list_candidates(case)) if suspect.facts.harm is Harm.PODS else ()
    if any(other is not change and find_basis(case, change, other) for other in secrets):
        yield Harm.DOUBTFUL, DEPLOYED_TOGETHER


@cached_per_case
def _classify_revert(case: Case, change: Change) -> Revert:
    namespace = change.main_edit.object.namespace
    if namespace and case.evidence.namespace not in (None, namespace) and change.kind is not ChangeKind.DNS:
        return Revert.NEEDLESS  # Another team's change is offered to that team, in its own Incident.
    if (change.is_own and is_undo(case, change)) or _is_left_to_verification(case, change):
        return Revert.NEEDLESS
    if change.kind not in (ChangeKind.RESTART, ChangeKind.JOB) and not plan_revert(case, change, None).is_needed:
        return Revert.NEEDLESS
    # A later edit does not weaken the measurement on which a new image would have been rolled back.
    is_upgrade = all(e.verb == "released" and any(d.key == "image" for d in list_differences(e)) for e in change.edits)
    return Revert.DIRECT if is_upgrade or is_last_edit(case, change) else Revert.RESTORE


def _is_left_to_verification(case: Case, change: Change) -> bool:
    """Return True for this Incident's own fix, and for a change of an object whose fix may yet work."""
    if case.incident is None:
        return False
    status, written = case.incident.status, set(map(str, change.objects))
    if change.is_own:
        return any(attempt.started_at - CREATION_WINDOW <= change.at for attempt in status.execution.attempts)
    for attempt in status.execution.attempts:
        start, end = attempt.started_at - CREATION_WINDOW, (attempt.finished_at or case.now) + CREATION_WINDOW
        if start <= change.at <= end and any(is_delegated_write(attempt.steps, edit) for edit in change.edits):
            return True
    fixes = (other for other in list_candidates(case) if other.is_own and other.at >= change.at)
    is_open = status.phase is Phase.VERIFYING and not (status.verification and status.verification.outlasted_at)
    return is_open and any(written.intersection(map(str, fix.objects)) for fix in fixes)


def _iter_rivals(case: Case, suspect: Suspect, fitting: Sequence[Suspect]) -> Iterator[Observation]:
    """Yield another change at the onset. Any such change forbids an automatic revert, but only a suspect an offer.

    Another part of the same deployment is no rival, unless it is on the path too or only the time joins the two.
    """
    for other in fitting if suspect.facts.alternative in Alternative.NONE | Alternative.EFFECT else ():
        # Restarting a changed workload is no second suspect. Restarting a dependency is: it may have lost its state.
        is_reload = other.change.kind is ChangeKind.RESTART and other.change.workloads <= suspect.change.workloads
        is_serious = suspect.facts.timing is Timing.AT_ONSET or other.decision.is_suspected
        if other is suspect or not is_serious or is_reload:
            continue
        is_off_path = other.facts.link in Link.NEIGHBOUR | Link.NONE and suspect.facts.link in POINTS | Link.PATH
        basis = find_basis(case, suspect.change, other.change) if is_off_path else None
        if basis is not Basis.OWNERSHIP:
            yield Alternative.POSSIBLE, _describe_rival(suspect.change, other)
            return
        if suspect.facts.harm in Harm.REQUESTS | Harm.PODS:
            yield Harm.DOUBTFUL, DEPLOYED_TOGETHER


def _describe_rival(change: Change, other: Suspect) -> str:
    """State the doubt. Changes that were loaded together are reported together, so neither is new to the reader."""
    if other.shared is not None:
        return f"{other.shared.describe()} at about the same time"
    if _is_loaded_together(change, rival := other.change):
        first, second = sorted(each.main_edit.object.short_ref for each in (change, rival))
        return f"either {first} or {second} may be at fault"
    return _describe_coincidence(rival)


def _describe_coincidence(rival: Change) -> str:
    return f"{rival.main_edit.object.short_ref} was {rival.main_edit.verb} at about the same time"


def _fits(suspect: Suspect) -> bool:
    """Return True if the change could have begun the failure, whether or not it can be reverted."""
    facts, change = suspect.facts, suspect.change
    is_backend = change.workloads and change.kind not in (ChangeKind.WORKLOAD, ChangeKind.JOB)
    is_unused = facts.link is Link.NONE and not is_backend
    is_cleared = is_unused or facts.reach is Reach.MISFITS or facts.alternative is Alternative.CERTAIN
    return facts.timing is Timing.AT_ONSET and (bool(suspect.link) or not is_cleared)


def _read_logs(case: Case, suspect: Suspect, findings: Sequence[Finding]) -> Iterator[Observation]:
    if isinstance(suspect.failure, Outage):
        yield from observe_logs(case, suspect.failure, suspect)
    if suspect.facts.link is Link.PATH:
        yield from iter_logged_links(case, suspect.change, suspect.failure.path, findings)


def _rank(suspect: Suspect) -> tuple[object, ...]:
    """Among changes that fit equally well, prefer the failing pods' own, then the deepest, then the latest.

    A changed Secret comes first if the failing workload reads it, and otherwise after the changes that have a revert.
    """
    failure = suspect.failure
    is_local = isinstance(failure, Breakdown) and failure.workload.ref in suspect.change.workloads
    depth = -len(failure.path) if isinstance(failure, Breakdown) else -1
    is_read = failure.workload is not None and failure.workload.ref in suspect.change.workloads
    secret = (1 if is_read else -1) if is_secret_rollout(suspect.change) else 0
    return *rank_change(suspect.facts), is_local, depth, secret, suspect.change.at


def _widen(case: Case, suspect: Suspect, suspects: Sequence[Suspect]) -> Suspect:
    """Add the suspected changes without whose revert the result would not be a state that has worked."""
    others = [other.change for other in suspects if other.failure is suspect.failure and _is_part_of(other, suspect)]
    if not others:
        return suspect
    is_loaded = any(_is_loaded_together(other, suspect.change) for other in others)
    merged = replace(suspect, change=merge_changes((suspect.change, *others)), includes_earlier_setting=is_loaded)
    if suspect.notes.get(Alternative.POSSIBLE, "") in map(_describe_coincidence, others):  # It is no rival of itself.
        merged = replace(merged, notes={**merged.notes, Alternative.POSSIBLE: _TOGETHER})
    return merged.observe([(Harm.DOUBTFUL, _TOGETHER), *_describe(case, merged)])


def _is_part_of(other: Suspect, suspect: Suspect) -> bool:
    """Return True for another edit of the same object that fits as well, or one that the same pods loaded."""
    has_job = ChangeKind.JOB in (other.change.kind, suspect.change.kind)
    if other is suspect or has_job or Decision.NAME in (other.decision, suspect.decision):
        return False
    if _is_loaded_together(other.change, suspect.change):
        return True
    is_weaker = (
        (other.facts.timing is not Timing.AT_ONSET and suspect.facts.timing is Timing.AT_ONSET)
        or (suspect.link and not other.link)
        or (other.facts.content is Content.ADDITION and suspect.facts.content is not Content.ADDITION)
    )
    is_same_object = set(map(str, other.change.objects)).intersection(map(str, suspect.change.objects))
    return bool(is_same_object or (suspect.link and other.link)) and not is_weaker


def _is_loaded_together(first: Change, second: Change) -> bool:
    """Return True for a ConfigMap edit and the release whose pods were the first to load it."""
    config, release = (first, second) if first.kind is ChangeKind.CONFIG else (second, first)
    is_pair = (config.kind, release.kind) == (ChangeKind.CONFIG, ChangeKind.RELEASE)
    return is_pair and release.workloads <= config.workloads and release.main_edit.effective[0] in config.effective
