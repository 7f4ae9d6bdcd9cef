"""The scorecard, as the command, the REST API and the console show it."""

from collections import defaultdict
from collections.abc import Collection, Iterator, Sequence

from incident_commander._facts.redaction.outbound import redact
from incident_commander._fixes.planning.policy import parse_stored_policy
from incident_commander._reporting.history.record import Record
from incident_commander._reporting.history.statistics import compute_wilson_interval, round_interval
from incident_commander._reporting.history.switches import Switch, SwitchPlace
from incident_commander._reporting.scorecard.gather import ScorecardData
from incident_commander._reporting.scorecard.score import FixResult, Score, ScoredProposal
from incident_commander._reporting.scorecard.tally import AUTO_CRITERIA, ActionTally, Readiness, tally_actions
from incident_commander._reporting.views.base import View
from incident_commander._reporting.views.declaration_score import DeclarationScore, count_undeclared
from incident_commander._reporting.views.outage_score import OutageScore, count_outages
from incident_commander._reporting.views.policy_change import PolicyChange, suggest_policy_change
from incident_commander.api.feedback import FeedbackVerdict
from incident_commander.api.meta import Timestamp
from incident_commander.api.plan import ActionName

_NODE_ACTIONS = frozenset({ActionName.CORDON_NODE, ActionName.UNCORDON_NODE, ActionName.DRAIN_NODE})


class ActionScore(View):
    """The record of one action in one namespace."""

    action: str
    """The actions of a plan with several are joined by " + ". A custom fix has its Runbook in parentheses."""
    total: int
    results: dict[FixResult, int]
    approved: int
    """Fixes that a user approved. They are also in `results`."""
    agreed: int
    judged: int
    """Fixes whose result is known."""
    low_percent: int
    high_percent: int
    """The 95% Wilson interval of `agreed` / `judged`, rounded outwards."""
    minutes_saved: int
    """The total time from the quorum to the same change by a user, or to the approved and verified fix."""
    readiness: Readiness
    """Whether the record supports mode Auto."""
    reason: str


class Disagreement(View):
    """An Incident whose fix or diagnosis turned out to be wrong or unnecessary."""

    name: str
    at: Timestamp
    target: str
    action: str
    """Empty if no fix was proposed."""
    result: FixResult
    detail: str
    is_retained: bool | None
    """Whether the Incident still exists, if that was checked."""


class ProposerScore(View):
    """The record of one author's FixProposals in one namespace. Those that were never applied are not counted."""

    author: str
    applied: int
    remediated: int
    no_harm: int
    failed: int
    """Fixes that failed verification, or after which the Incident needed another fix."""
    undone: int
    """Fixes that the operator, their author or another user undid. They may also be in `failed`."""


class SwitchScore(View):
    """The Incidents of one namespace whose fix a switch delayed or blocked by being off."""

    place: SwitchPlace
    """Where to set it: in the chart's values, in the RemediationPolicy, or as a label."""
    setting: str
    """The setting, with the value that would have helped."""
    blocked: int
    delayed: int


class NamespaceScore(View):
    """The scorecard of one namespace."""

    namespace: str
    actions: list[ActionScore]
    diagnoses_right: int
    diagnoses_wrong: int
    disagreements: list[Disagreement]
    policy_change: PolicyChange | None
    proposers: list[ProposerScore] = []
    switches: list[SwitchScore] = []
    outages: OutageScore | None = None
    undeclared: list[DeclarationScore] = []


class Scorecard(View):
    """How the operator's fixes compare with what users did and what verification measured."""

    days: int
    criteria: str
    namespaces: list[NamespaceScore]
    gaps: list[str]


def build_scorecard(data: ScorecardData, retained: Collection[str] | None = None) -> Scorecard:
    """Build the redacted scorecard, busiest namespace first. ``retained`` has the UIDs of the existing Incidents."""
    groups: dict[str, list[Record]] = defaultdict(list)
    for record in sorted(data.records, key=lambda record: record.began, reverse=True):
        groups[record.namespace].append(record)
    names = sorted(groups, key=lambda name: (-len(groups[name]), name))
    namespaces = [_build_namespace(name, groups[name], data, retained) for name in names]
    namespaces = [score for score in namespaces if score.outages or any(r.score for r in groups[score.namespace])]
    return redact(Scorecard(days=data.days, criteria=AUTO_CRITERIA, namespaces=namespaces, gaps=list(data.gaps)))


def _build_namespace(
    namespace: str, records: Sequence[Record], data: ScorecardData, retained: Collection[str] | None
) -> NamespaceScore:
    scored = [(tally, _build_row(tally, data)) for tally in tally_actions(records)]
    rows = {tally.actions: row for tally, row in scored if not tally.runbook}  # A custom fix vouches for no action.
    # A policy allows single actions, so a plan with several cannot vouch for one whose own record is bad.
    refuted = {action for actions, row in rows.items() if row.readiness == "NotSupported" for action in actions}
    supported = {
        a for key, row in rows.items() if row.readiness == "Supported" and refuted.isdisjoint(key) for a in key
    }
    verdicts = [record.score.verdict for record in records if record.score]
    return NamespaceScore(
        namespace=namespace,
        actions=[row for _, row in scored],
        diagnoses_right=verdicts.count(FeedbackVerdict.RIGHT),
        diagnoses_wrong=verdicts.count(FeedbackVerdict.WRONG),
        disagreements=[item for record in records for item in _iter_disagreements(record, retained)],
        policy_change=_suggest_change(namespace, supported, data) if supported else None,
        proposers=list(_iter_proposers(records)),
        switches=_count_switches(records),
        outages=count_outages(records),
        undeclared=count_undeclared(records),
    )


def _count_switches(records: Sequence[Record]) -> list[SwitchScore]:
    """Count the Incidents for each switch that still exists, most frequent first."""
    groups: dict[tuple[SwitchPlace, str], list[str]] = defaultdict(list)
    for record in records:
        for switch in (record.score or Score()).switches or ():
            if Switch(switch.place, switch.setting).exists:
                groups[switch.place, switch.setting].append(switch.effect)
    return [
        SwitchScore(place=place, setting=setting, blocked=effects.count("Blocked"), delayed=effects.count("Delayed"))
        for (place, setting), effects in sorted(groups.items(), key=lambda item: (-len(item[1]), item[0]))
    ]


def _iter_proposers(records: Sequence[Record]) -> Iterator[ProposerScore]:
    groups: dict[str, list[ScoredProposal]] = defaultdict(list)
    for record in records:
        for fix in record.score.proposed if record.score else ():
            groups[fix.author].append(fix)
    for author, fixes in sorted(groups.items()):
        results = [fix.result for fix in fixes]
        yield ProposerScore(
            author=author,
            applied=len(fixes),
            remediated=results.count("Remediated"),
            no_harm=results.count("NoHarm"),
            failed=results.count("Failed"),
            undone=sum(fix.is_undone for fix in fixes),
        )


def _suggest_change(namespace: str, actions: set[ActionName], data: ScorecardData) -> PolicyChange:
    if data.policies is None:
        return PolicyChange(manifest="", notes=["To see the policy change, you need ClusterRole incident-verifier."])
    if actions & _NODE_ACTIONS:
        return PolicyChange(manifest="", notes=["Node actions affect all namespaces, so no policy is suggested."])
    return suggest_policy_change(namespace, actions, [parse_stored_policy(stored) for stored in data.policies])


def _build_row(tally: ActionTally, data: ScorecardData) -> ActionScore:
    low, high = round_interval(compute_wilson_interval(tally.agreed, tally.judged))
    counts, (readiness, reason) = tally.counts, tally.assess(is_complete=data.is_complete)
    if tally.runbook and readiness == "Supported":
        reason += " To enable Auto, list the Runbook in the policy's spec.autoRunbooks."
    return ActionScore(
        action=tally.fixes[0][1].label,
        total=len(tally.fixes),
        results={result: counts[result] for result in FixResult if counts[result]},
        approved=sum(fix.approved for _, fix in tally.fixes),
        agreed=tally.agreed,
        judged=tally.judged,
        low_percent=low,
        high_percent=high,
        minutes_saved=sum(fix.seconds_saved for _, fix in tally.fixes) // 60,
        readiness=readiness,
        reason=reason,
    )


def _iter_disagreements(record: Record, retained: Collection[str] | None) -> Iterator[Disagreement]:
    score, correction = record.score or Score(), ""
    entries = [(fix.label, fix.result, fix.note) for fix in score.fixes if fix.result.agrees is False]
    if score.verdict is FeedbackVerdict.WRONG:
        correction = f"diagnosed as {record.cause}; real cause: {score.real_cause or 'not given'}"
        entries = entries or [("", FixResult.WRONG_DIAGNOSIS, "")]
    for action, result, note in entries:
        yield Disagreement(
            name=record.name,
            at=record.began,
            target=record.target,
            action=action,
            result=result,
            detail="; ".join(filter(None, (note, correction))),
            is_retained=None if retained is None else record.uid in retained,
        )
