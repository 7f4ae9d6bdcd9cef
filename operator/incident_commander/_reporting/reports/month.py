"""The monthly report for teams and management. Pure."""

from collections import Counter, defaultdict
from collections.abc import Iterable, Iterator, Mapping, Sequence
from datetime import datetime, timedelta
from statistics import quantiles

from incident_commander._facts.text.phrases import format_datetime, format_duration, format_signed_duration
from incident_commander._reporting.history.aggregate import (
    Aggregate,
    Ongoing,
    aggregate_impact,
    aggregate_outages,
    aggregate_recoveries,
)
from incident_commander._reporting.history.outages import (
    list_members,
    list_outage_durations,
    list_priced,
    merge_outages,
)
from incident_commander._reporting.history.record import Record
from incident_commander._reporting.history.records import format_month, month_before
from incident_commander._reporting.history.statistics import HEADS, format_standings, score_agents, score_runbooks
from incident_commander._reporting.reports.by_hand import (
    MIN_BASELINE_SAMPLES,
    RECOVERED_OUTCOMES,
    BaselineComparison,
    compare_with_baselines,
    list_recovery_times,
    median_duration,
)
from incident_commander._reporting.reports.document import (
    Bars,
    Block,
    Document,
    Figure,
    Items,
    Line,
    Prose,
    Section,
    Table,
)
from incident_commander.api.feedback import FeedbackVerdict
from incident_commander.api.incident import Outcome
from incident_commander.api.outcomes import OUTCOMES, Tone
from incident_commander.api.phrases import split_camel_case
from incident_commander.api.reasons import Reason

_MAX_ROWS = 10
_MAX_NAMES = 12
_NO_INCIDENTS = "No incidents ended in this month"
_WHEN_COUNTED = (
    "An incident is recorded when its alerts resolve, or an hour after it ends. It is skipped if the coordinator is "
    "down for the whole following day"
)
_MIN_ACCEPTED_FIXES = 3
"""How often a fix must have been accepted before mode Auto is suggested."""
_DURATION_BUCKETS = (
    ("up to 1 min", timedelta(minutes=1)),
    ("up to 5 min", timedelta(minutes=5)),
    ("up to 15 min", timedelta(minutes=15)),
    ("up to 1 h", timedelta(hours=1)),
    ("up to 4 h", timedelta(hours=4)),
    ("longer", timedelta.max),
)
_NOT_APPLIED = frozenset({Outcome.RECOMMENDED, Outcome.EXPIRED, Outcome.REJECTED})


def month_report(
    records: Sequence[Record],
    month: str,
    scope: str,
    incomplete: Sequence[str],
    now: datetime,
    nothing: str = _NO_INCIDENTS,
    uncounted: Sequence[str] = (),
    *,
    ongoing: Ongoing | None = None,
) -> Document:
    """Build the report for ``month`` from the ``records`` of that month and earlier ones.

    ``scope`` names the team or namespace in the title. ``nothing`` is the headline if there are no records.
    ``uncounted`` names Incidents that ended in the month but have no record.
    """
    outages, ongoing = merge_outages(records), ongoing or {}
    current = [record for record in outages if format_month(record.ended) == month]
    automatic = [record for record in current if is_automatic(record)]
    comparison = compare_with_baselines(current, outages)
    sections = (
        Section("Time to recovery", [*_build_durations(current, ongoing)]),
        Section("Monthly trend", [_build_trend(outages, ongoing)] if records else []),
        Section("Impact", [*_build_impact(current, ongoing)]),
        Section("Avoided downtime (estimate)", [*_build_avoided(comparison)]),
        Section("Outcomes", [*_build_outcomes(current)]),
        Section("Candidates for automation", [*_build_auto_candidates(records)]),
        Section("Runbook and agent accuracy", [*_build_accuracy(records)]),
        Section("Reasons for manual action", [*_build_manual_reasons(current)]),
        Section("Noisy alerts", [*_build_noisy_alerts(current)]),
        Section("Failed or undone fixes", [*_build_failed_fixes(current)]),
        Section("Missing data", [*_build_missing_data(incomplete, uncounted)]),
    )
    empty_headline = "None of the incidents that ended in this month is counted yet" if uncounted else nothing
    headline = (
        f"{len(automatic)} of {len(current)} incidents resolved without manual action" if current else empty_headline
    )
    return Document(
        title=f"{datetime.fromisoformat(f'{month}-01'):%B %Y}, {scope}",
        verdict=headline,
        tone=Tone.GOOD if current and len(automatic) * 2 >= len(current) else Tone.PLAIN,
        summary=[],
        figures=[
            *_build_figures(
                current, [record for record in outages if format_month(record.ended) == month_before(month)], ongoing
            ),
            *(
                [
                    Figure(
                        format_signed_duration(comparison.total), "avoided", comparison.describe_coverage(len(current))
                    )
                ]
                if comparison.groups
                else []
            ),
        ],
        sections=[section for section in sections if section.blocks],
        footer=f"From the records of ended Incidents, as of {format_datetime(now)}. Times are UTC.",
    )


def explain_empty_report(
    month: str, namespace: str | None, team: str | None, records: Sequence[Record], now: datetime
) -> str:
    """Explain why a report is empty, and list what has records. ``records`` must be unfiltered."""
    if month > format_month(now):
        return f"This month is in the future; {_describe_available(format_month(record.ended) for record in records)}"
    for label, requested, known in (
        ("namespace", namespace, {record.namespace for record in records}),
        ("team", team, {record.team for record in records}),
    ):
        if requested is not None and requested not in known:
            return f"No incident of {label} {requested} is on record; {_describe_available(known)}"
    matching = [record for record in records if namespace in (None, record.namespace) and team in (None, record.team)]
    return f"{_NO_INCIDENTS}; {_describe_available(format_month(record.ended) for record in matching)}"


def _describe_available(names: Iterable[str]) -> str:
    """Return a phrase that lists the names for which Incident records exist."""
    unique = sorted({*names} - {""})
    more = f" and {len(unique) - _MAX_NAMES} more" if len(unique) > _MAX_NAMES else ""
    return f"there are records of {', '.join(unique[:_MAX_NAMES])}{more}" if unique else "there are no records"


def _build_missing_data(incomplete: Sequence[str], uncounted: Sequence[str]) -> Iterator[Block]:
    """Yield the report's list of months with missing records and of Incidents that are not counted."""
    lines = [Line(f"Records of {month} are missing, or could not be read") for month in incomplete]
    if uncounted:
        ended = f"{len(uncounted)} that ended in this month {'is' if len(uncounted) == 1 else 'are'} not counted"
        more = f" and {len(uncounted) - _MAX_NAMES} more" if len(uncounted) > _MAX_NAMES else ""
        lines.append(Line(f"{ended}. {_WHEN_COUNTED}", f"{', '.join(uncounted[:_MAX_NAMES])}{more}"))
    if lines:
        yield Items(lines)


def _build_figures(records: Sequence[Record], previous_month: Sequence[Record], ongoing: Ongoing) -> Iterator[Figure]:
    """Yield the month's headline numbers: Incident count, median recovery time, cost and prevented outages."""
    if not records:
        return
    linked = sum(len(list_members(record)) - 1 for record in records)
    remarks = ((len(previous_month), "the month before"), (linked, "more merged into the same outages"))
    yield Figure(str(len(records)), "incidents", "; ".join(f"{count} {text}" for count, text in remarks if count))
    for label, start, times in (
        ("median outage", "onset", aggregate_outages(records, ongoing)),
        ("median time to recovery", "the alert", aggregate_recoveries(records, ongoing)),
    ):
        if times.median is not None:
            tail = "" if times.ongoing else f"{_describe_tail(times.measured)}; "
            yield Figure(format_duration(times.median), label, f"from {start}; {tail}{times.coverage}")
        elif times.ongoing:
            yield Figure("unknown", label, times.coverage)
    for currency, total in sum_costs(records).items():
        yield Figure(f"{total:,.0f} {currency}", "estimated cost", describe_cost_coverage(records, currency, ongoing))
    prevented = sum(record.outcome == Outcome.PREVENTED for record in records)
    if prevented:
        yield Figure(str(prevented), "prevented")
    results = Counter(record.prediction for record in records)
    if decided := results["Outage"] + results["Passed"]:
        basis = f"an alert followed {results['Outage']} of {decided} predictions that were not prevented"
        yield Figure(f"{results['Outage'] / decided:.0%}", "forecast hit rate", basis)


def _build_durations(records: Sequence[Record], ongoing: Ongoing) -> Iterator[Block]:
    """Yield a histogram of recovery times and a table that compares automatic with manual recovery."""
    durations = aggregate_outages(records, ongoing)
    if not (times := durations.measured):
        return
    buckets, at_least = [], timedelta(0)
    for name, limit in _DURATION_BUCKETS:
        buckets.append((name, float(sum(at_least < time <= limit or (not at_least and not time) for time in times))))
        at_least = limit
    others = ("ongoing", len(durations.ongoing)), ("unknown", durations.unknown), ("no impact", durations.harmless)
    buckets += [(name, float(count)) for name, count in others if count]
    yield Bars("Incidents by the time from the failure's onset to recovery", buckets)
    groups: dict[str, list[Record]] = defaultdict(list)
    for record in records:
        if aggregate_outages([record], ongoing).measured:
            groups[_describe_handling(record)].append(record)
    rows = []
    for name, group in sorted(groups.items()):
        outages = list_outage_durations(group)
        values = (median_duration(list_recovery_times(group)), median_duration(outages), max(outages))
        rows.append((name, str(len(group)), *map(format_duration, values)))
    yield Table(("", "Incidents", "Median from alert", "Median from onset", "Longest outage"), rows, numbers=True)


def _describe_handling(record: Record) -> str:
    """Name what ended the outage. An escalation alone does not show that a human acted."""
    if is_automatic(record):
        return "Automatic"
    if record.why in (Reason.CAUSE_REMAINS, Reason.VERIFIED) and record.changed is not None:
        return "Mitigated, then escalated"
    return "With manual action" if record.people or record.followed else "Left to on-call"


def _build_outcomes(records: Sequence[Record]) -> Iterator[Block]:
    """Yield a bar chart of Incidents by outcome."""
    names = {outcome.value: text.label for outcome, text in OUTCOMES.items()}
    counts = Counter(record.state or names.get(record.outcome, split_camel_case(record.outcome)) for record in records)
    if counts:
        yield Bars("Incidents by outcome", [(name, float(count)) for name, count in counts.most_common()])


def _build_manual_reasons(records: Sequence[Record]) -> Iterator[Block]:
    """Yield a table of the reasons for manual action, with the most common causes of each."""
    causes: dict[str, Counter[str]] = defaultdict(Counter)
    for record in records:
        if not is_automatic(record):
            # Older records of a mitigation hold the entry before the escalation.
            reason = Reason.CAUSE_REMAINS if record.why == Reason.VERIFIED else record.why
            causes[reason][_describe_cause(record)] += 1
    rows = [
        (
            split_camel_case(reason) or "unknown",
            str(counts.total()),
            ", ".join(cause for cause, _ in counts.most_common(3)),
        )
        for reason, counts in sorted(causes.items(), key=lambda pair: -pair[1].total())
    ]
    if rows:
        yield Table(("Reason", "Incidents", "Top causes"), rows[:_MAX_ROWS])


def _build_noisy_alerts(records: Sequence[Record]) -> Iterator[Block]:
    """Yield the alerts whose Incidents mostly resolved without intervention."""
    fired = Counter(name for record in records for name in record.alerts)
    healed = Counter(
        name
        for record in records
        if record.outcome == Outcome.SELF_HEALED and is_automatic(record) and not record.root
        for name in record.alerts
    )
    noisy = [(name, count) for name, count in healed.most_common(_MAX_ROWS) if count * 2 > fired[name]]
    if noisy:
        yield Prose("These alerts mostly resolved without intervention. Increase their `for` duration or fix the rule.")
        yield Table(("Alert", "Incidents", "Self-healed"), [(n, str(fired[n]), str(c)) for n, c in noisy], numbers=True)


def _build_failed_fixes(records: Sequence[Record]) -> Iterator[Block]:
    failed = [record for outage in records for record in list_members(outage) if has_failed_fix(record)]
    if failed:
        rows = [(_format_name(r), r.runbook, _describe_cause(r), _describe_undo(r)) for r in failed]
        yield Table(("Incident", "Runbook", "Cause", "Result"), rows[:_MAX_ROWS])


def _describe_cause(record: Record) -> str:
    if record.score is not None and record.score.verdict is FeedbackVerdict.WRONG:
        return f"{record.score.real_cause or 'Unknown'} (corrected by a user)"
    return split_camel_case(record.cause or "unknown")


def _format_outage(duration: Aggregate, if_ongoing: str = "at least {}, ongoing") -> str:
    """Format the duration of a single outage."""
    if duration.ongoing:
        return if_ongoing.format(format_duration(duration.ongoing[0]))
    return "unknown" if duration.unknown else format_duration(duration.total)


def describe_cost_coverage(records: Sequence[Record], currency: str, ongoing: Ongoing) -> str:
    """State how many outages a total cost covers, and how many of them continue to add to it."""
    priced = [record for record in records if currency in sum_costs([record])]
    running = len(aggregate_outages(priced, ongoing).ongoing)
    return f"known for {len(priced)} of {len(records)} incidents" + (f"; still rising for {running}" if running else "")


def _describe_undo(record: Record) -> str:
    if any(trial.taken_back for trial in record.tried):
        return "undone by a user"
    return "undone" if record.undone else "not undone"


def _build_impact(records: Sequence[Record], ongoing: Ongoing) -> Iterator[Block]:
    """Yield the total duration of user impact and a table of the most expensive Incidents."""
    priced = sorted((r for r in records if any(sum_costs([r]).values())), key=lambda r: -max(sum_costs([r]).values()))
    impact = aggregate_impact(records, ongoing)
    if impact.measured:
        bound = "at least " if impact.unknown or impact.ongoing else ""
        yield Prose(f"Users were affected for {bound}{format_duration(impact.total)} in total ({impact.coverage}).")
    elif impact.unknown or impact.ongoing:
        yield Prose(f"User impact is {impact.coverage}.")
    if priced:
        rows = [
            (
                _format_name(r),
                _describe_cause(r),
                _format_outage(aggregate_outages([r], ongoing)),
                _format_outage(aggregate_impact([r], ongoing), "ongoing"),
                ", ".join(f"{total:,.2f} {currency}" for currency, total in sum_costs([r]).items()),
            )
            for r in priced[:_MAX_ROWS]
        ]
        yield Table(("Incident", "Cause", "Outage", "User impact", "Estimated cost"), rows)
        if len(priced) > _MAX_ROWS:
            yield Prose(f"These are the {_MAX_ROWS} most expensive of {len(priced)} incidents with a cost.")
        yield Prose(
            "An outage lasts from onset to recovery; user impact counts whole metric samples that miss the objective. "
            "Costs come from each target's ServiceProfile; the Incident's own report shows the formula."
        )


def _build_avoided(comparison: BaselineComparison) -> Iterator[Block]:
    """Yield the report's section on downtime avoided compared with manual recovery."""
    if comparison.groups:
        result = "lost" if comparison.total < timedelta() else "avoided"
        yield Prose(
            f"About {format_duration(abs(comparison.total))} {result}: "
            "the typical manual recovery time minus the actual time, summed over fixed incidents with measured impact."
        )
        rows = [
            (
                str(len(times)),
                format_duration(median_duration(times)),
                format_duration(baseline.median),
                format_signed_duration(avoided.time),
                avoided.range_text,
                baseline.basis,
            )
            for baseline, times, avoided in comparison.groups[:_MAX_ROWS]
        ]
        yield Table(("Fixed", "Median", "Manual baseline", "Avoided", "Range", "Source"), rows)
    if comparison.unknown:
        yield Prose(
            f"No estimate for {comparison.unknown} fixed incident{'' if comparison.unknown == 1 else 's'}: a "
            f"baseline needs {MIN_BASELINE_SAMPLES} manually fixed incidents in the namespace, or byHand in a "
            "ServiceProfile."
        )


def _build_trend(records: Sequence[Record], ongoing: Ongoing) -> Table:
    """Build a table of Incident count, automation rate, median recovery time and cost per month."""
    months: dict[str, list[Record]] = defaultdict(list)
    for record in records:
        months[format_month(record.ended)].append(record)
    rows = []
    for month, group in sorted(months.items()):
        times = aggregate_recoveries(group, ongoing)
        median = "" if times.median is None else format_duration(times.median)
        median += f" ({times.coverage})" if times.unknown or times.ongoing else ""
        money = ", ".join(
            f"{total:,.0f} {name} ({describe_cost_coverage(group, name, ongoing)})"
            for name, total in sum_costs(group).items()
        )
        ratio = f"{sum(map(is_automatic, group)) / len(group):.0%}"
        rows.append((month, str(len(group)), ratio, median.strip(), money))
    return Table(("Month", "Incidents", "Automatic", "Median recovery", "Estimated cost"), rows, numbers=True)


def _build_auto_candidates(records: Sequence[Record]) -> Iterator[Block]:
    """Yield the Runbooks whose fixes users consistently approved or applied manually."""
    by_runbook: dict[tuple[str, str], Counter[str]] = defaultdict(Counter)
    for record in records:
        if record.runbook and record.mode != "Auto":
            by_runbook[record.namespace, record.runbook].update(_classify_record(record))
    rows = []
    for (namespace, runbook), counts in sorted(by_runbook.items()):
        accepted = counts["followed"] + counts["approved"]
        if accepted >= max(_MIN_ACCEPTED_FIXES, 4 * counts["ignored"]) and not counts["wrong"]:
            rows.append((namespace, runbook, str(counts["approved"]), str(counts["followed"]), str(counts["ignored"])))
    if rows:
        yield Prose(
            "Users accepted these fixes at least 80% of the time, and none was undone. Before you enable mode Auto, "
            "run `incident-commander scorecard` to see whether there is enough evidence."
        )
        yield Table(("Namespace", "Runbook", "Approved and verified", "Applied manually", "Not applied"), rows)


def _build_accuracy(records: Sequence[Record]) -> Iterator[Block]:
    """Yield accuracy tables over all recorded months, because one month has too few samples."""
    for name, standings in (("Runbook", score_runbooks(records)), ("Agent", score_agents(records))):
        if rows := format_standings([standing for standing in standings if standing.judged][:_MAX_ROWS]):
            yield Table((name, *HEADS), rows, numbers=True)


def _classify_record(record: Record) -> Iterator[str]:
    """Yield what became of an Incident's proposed fix: wrong, approved, followed (applied manually) or ignored."""
    if record.undone or record.outcome in (Outcome.REJECTED, Outcome.ROLLED_BACK):
        yield "wrong"
    elif record.outcome == Outcome.REMEDIATED:
        yield "approved"
    elif record.outcome in _NOT_APPLIED:
        yield "followed" if record.followed and record.over is not None else "ignored"


def has_failed_fix(record: Record) -> bool:
    """Return True if a fix failed or was undone."""
    return record.undone or record.outcome == Outcome.ROLLED_BACK


def is_automatic(record: Record) -> bool:
    """Return True if the Incident was resolved without manual action."""
    return record.outcome in RECOVERED_OUTCOMES and not record.people and not record.human_involved


def _describe_tail(times: Sequence[timedelta]) -> str:
    """Describe the p90 duration, or the maximum if there are too few samples."""
    if len(times) < 2 * MIN_BASELINE_SAMPLES:
        return f"the longest took {format_duration(max(times))}"
    seconds = quantiles([time.total_seconds() for time in times], n=10)[-1]
    return f"p90: {format_duration(timedelta(seconds=seconds))}"


def sum_costs(records: Sequence[Record]) -> Mapping[str, float]:
    """Return the total estimated cost by currency."""
    sums: dict[str, float] = defaultdict(float)
    for record in list_priced(records):
        sums[record.currency] += float(record.money)
    return sums


def _format_name(record: Record) -> str:
    return f"{record.namespace}/{record.name}"


def last_month(now: datetime) -> str:
    """Return the last complete month."""
    return month_before(format_month(now))
