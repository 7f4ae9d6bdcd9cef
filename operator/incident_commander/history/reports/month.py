"""The report about a month, for a team and for who pays for it. Pure."""

from __future__ import annotations

from collections import Counter, defaultdict
from collections.abc import Iterable, Iterator, Mapping, Sequence
from datetime import datetime, timedelta
from statistics import quantiles

from incident_commander.api.incident import Outcome
from incident_commander.api.outcomes import OUTCOMES, Tone
from incident_commander.history.record import Record
from incident_commander.history.records import month_before, month_of
from incident_commander.history.reports.by_hand import ALONE, ENOUGH, Held, half, held_against_people, times_of
from incident_commander.history.reports.document import (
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
from incident_commander.history.statistics import HEADS, in_words, of_agents, of_runbooks
from incident_commander.history.words.text import moment, spaced, span

_MOST = 10
_NAMED = 12
_NONE = "No incidents ended in this month"
_WHEN_COUNTED = (
    "An incident counts when its alerts are over, or an hour after its end; never if the coordinator was away for the "
    "day after it"
)
_TRIED = 3
"""Times that a fix must have been right before it is put forward for Auto."""
_SPANS = (
    ("up to 1 min", timedelta(minutes=1)),
    ("up to 5 min", timedelta(minutes=5)),
    ("up to 15 min", timedelta(minutes=15)),
    ("up to 1 h", timedelta(hours=1)),
    ("up to 4 h", timedelta(hours=4)),
    ("longer", timedelta.max),
)
_NOT_TOUCHED = frozenset({Outcome.RECOMMENDED, Outcome.EXPIRED, Outcome.REJECTED})


def month_report(
    records: Sequence[Record],
    month: str,
    scope: str,
    incomplete: Sequence[str],
    now: datetime,
    nothing: str = _NONE,
    uncounted: Sequence[str] = (),
) -> Document:
    """``records``: of this month and of those before it. ``scope``: whose, for the title. ``nothing``: what is said
    where there are none. ``uncounted``: names of Incidents that ended in it and have no record.
    """
    own = [record for record in records if month_of(record.ended) == month]
    alone = [record for record in own if _alone(record)]
    held = held_against_people(own, records)
    sections = (
        Section("How long it took until all was well", [*_durations(own)]),
        Section("Month by month", [_trend(records)] if records else []),
        Section("What it cost", [*_cost(own)]),
        Section("What was avoided (estimate)", [*_avoided(held)]),
        Section("How they ended", [*_ends(own)]),
        Section("What to let it do by itself next", [*_next(records)]),
        Section("How often Runbooks and agents were right", [*_standings(records)]),
        Section("Why people were needed", [*_reasons(own)]),
        Section("Alerts that called for nothing", [*_noisy(own)]),
        Section("Fixes that did not help, or were taken back", [*_wrong(own)]),
        Section("Not whole", [*_missing(incomplete, uncounted)]),
    )
    none = "None of the incidents that ended in this month is counted yet" if uncounted else nothing
    share = f"{len(alone)} of {len(own)} incidents were over without people" if own else none
    return Document(
        title=f"{datetime.fromisoformat(f'{month}-01'):%B %Y}, {scope}",
        verdict=share,
        tone=Tone.GOOD if own and len(alone) * 2 >= len(own) else Tone.PLAIN,
        summary=[],
        figures=[
            *_figures(own, [record for record in records if month_of(record.ended) == month_before(month)]),
            *([Figure(span(held.total), "avoided", "an estimate; see below")] if held.total else []),
        ],
        sections=[section for section in sections if section.blocks],
        footer=f"From the records of ended Incidents, as of {moment(now)}. Times are UTC.",
    )


def nothing_in(month: str, namespace: str | None, team: str | None, records: Sequence[Record], now: datetime) -> str:
    """Why there may be nothing to tell, and of what there is something. ``records``: of everybody."""
    if month > month_of(now):
        return f"This month is yet to come; {_there(month_of(record.ended) for record in records)}"
    for what, asked, known in (
        ("namespace", namespace, {record.namespace for record in records}),
        ("team", team, {record.team for record in records}),
    ):
        if asked is not None and asked not in known:
            return f"No incident of {what} {asked} is on record; {_there(known)}"
    own = [record for record in records if namespace in (None, record.namespace) and team in (None, record.team)]
    return f"{_NONE}; {_there(month_of(record.ended) for record in own)}"


def _there(names: Iterable[str]) -> str:
    found = sorted({*names} - {""})
    more = f" and {len(found) - _NAMED} more" if len(found) > _NAMED else ""
    return f"there are records of {', '.join(found[:_NAMED])}{more}" if found else "there are no records"


def _missing(incomplete: Sequence[str], uncounted: Sequence[str]) -> Iterator[Block]:
    lines = [Line(f"Records of {month} are missing, or could not be read") for month in incomplete]
    if uncounted:
        ended = f"{len(uncounted)} that ended in this month {'is' if len(uncounted) == 1 else 'are'} not counted"
        more = f" and {len(uncounted) - _NAMED} more" if len(uncounted) > _NAMED else ""
        lines.append(Line(f"{ended}. {_WHEN_COUNTED}", f"{', '.join(uncounted[:_NAMED])}{more}"))
    if lines:
        yield Items(lines)


def _figures(own: Sequence[Record], before: Sequence[Record]) -> Iterator[Figure]:
    if not own:
        return
    yield Figure(str(len(own)), "incidents", f"{len(before)} the month before" if before else "")
    if times := times_of(own):
        yield Figure(span(half(times)), "until half of them were over", _tail(times))
    for currency, total in _sums(own).items():
        priced = sum(record.currency == currency for record in own)
        yield Figure(f"{total:,.0f} {currency}", "estimated cost", f"known for {priced} of {len(own)}")
    prevented = sum(record.outcome == Outcome.PREVENTED for record in own)
    if prevented:
        yield Figure(str(prevented), "prevented")


def _durations(own: Sequence[Record]) -> Iterator[Block]:
    times = times_of(own)
    if not times:
        return
    shown, at_least = [], timedelta(0)
    for name, limit in _SPANS:
        shown.append((name, float(sum(at_least < time <= limit or (not at_least and not time) for time in times))))
        at_least = limit
    if still := len(own) - len(times):
        shown.append(("not known", float(still)))
    yield Bars("Incidents by the time from the first alert to the last one resolved", shown)
    rows = []
    for name, some in (
        ("Without people", [r for r in own if _alone(r)]),
        ("With people", [r for r in own if not _alone(r)]),
    ):
        if known := times_of(some):
            rows.append((name, str(len(known)), span(half(known)), span(max(known))))
    yield Table(("", "Incidents", "Half were over after", "The longest took"), rows, numbers=True)


def _ends(own: Sequence[Record]) -> Iterator[Block]:
    names = {outcome.value: text.label for outcome, text in OUTCOMES.items()}
    counted = Counter(names.get(record.outcome, spaced(record.outcome)) for record in own)
    if counted:
        yield Bars("Incidents by how they ended", [(name, float(count)) for name, count in counted.most_common()])


def _reasons(own: Sequence[Record]) -> Iterator[Block]:
    """Why it was handed over, and with which causes."""
    causes: dict[str, Counter[str]] = defaultdict(Counter)
    for record in own:
        if not _alone(record):
            causes[record.why][record.cause or "unknown"] += 1
    rows = [
        (spaced(why) or "unknown", str(found.total()), ", ".join(spaced(cause) for cause, _ in found.most_common(3)))
        for why, found in sorted(causes.items(), key=lambda pair: -pair[1].total())
    ]
    if rows:
        yield Table(("Why", "Incidents", "Most often with"), rows[:_MOST])


def _noisy(own: Sequence[Record]) -> Iterator[Block]:
    """Alerts of which most ended with nobody's help."""
    fired = Counter(name for record in own for name in record.alerts)
    healed = Counter(
        name for record in own if record.outcome == Outcome.SELF_HEALED and _alone(record) for name in record.alerts
    )
    noisy = [(name, count) for name, count in healed.most_common(_MOST) if count * 2 > fired[name]]
    if noisy:
        yield Prose("Let them wait longer, or mend the rule: most of their incidents ended with nobody's help.")
        yield Table(
            ("Alert", "Incidents", "Over by themselves"), [(n, str(fired[n]), str(c)) for n, c in noisy], numbers=True
        )


def _wrong(own: Sequence[Record]) -> Iterator[Block]:
    wrong = [record for record in own if record.undone or record.outcome == Outcome.ROLLED_BACK]
    if wrong:
        rows = [(_named(r), r.runbook, spaced(r.cause), _undone(r)) for r in wrong]
        yield Table(("Incident", "Runbook", "Against", ""), rows[:_MOST])


def _undone(record: Record) -> str:
    if any(trial.taken_back for trial in record.tried):
        return "taken back by a person"
    return "taken back" if record.undone else "not taken back"


def _cost(own: Sequence[Record]) -> Iterator[Block]:
    priced = sorted((r for r in own if r.currency), key=lambda r: -float(r.money))
    minutes = [float(record.minutes) for record in own if record.minutes and not record.minutes_unmeasured]
    if minutes:
        yield Prose(f"Users felt incidents for {span(timedelta(minutes=sum(minutes)))} in all.")
    if unmeasured := sum(bool(record.minutes_unmeasured) for record in own):
        yield Prose(f"User impact was not measured for {unmeasured} of {len(own)} incidents.")
    if priced:
        rows = [(_named(r), spaced(r.cause), r.minutes, f"{r.money} {r.currency}") for r in priced[:_MOST]]
        yield Table(("Incident", "Cause", "Minutes", "Estimated cost"), rows)
        yield Prose("Worked out by the ServiceProfile of each target; each Incident's own report has the formula.")


def _avoided(held: Held) -> Iterator[Block]:
    if held.found:
        yield Prose(
            f"About {span(held.total)} of incidents: for each fixed one with measured impact, how long people "
            "usually take on their own, less how long it took."
        )
        rows = [
            (str(len(times)), span(half(times)), span(before.half), span(avoided.time), avoided.between, before.basis)
            for before, times, avoided in held.found[:_MOST]
        ]
        yield Table(("Fixed", "Half took up to", "People usually take", "Avoided", "Between", "From"), rows)
    if held.unknown:
        yield Prose(
            f"Nothing is claimed for {held.unknown} that {'was' if held.unknown == 1 else 'were'} fixed: that takes "
            f"{ENOUGH} incidents of the namespace that people mended themselves, or byHand in a ServiceProfile."
        )


def _trend(records: Sequence[Record]) -> Table:
    months: dict[str, list[Record]] = defaultdict(list)
    for record in records:
        months[month_of(record.ended)].append(record)
    rows = []
    for month, some in sorted(months.items()):
        times, money = times_of(some), ", ".join(f"{total:,.0f} {name}" for name, total in _sums(some).items())
        share = f"{sum(map(_alone, some)) / len(some):.0%}"
        rows.append((month, str(len(some)), share, span(half(times)) if times else "", money))
    return Table(("Month", "Incidents", "Without people", "Half were over after", "Estimated cost"), rows, numbers=True)


def _next(records: Sequence[Record]) -> Iterator[Block]:
    """Runbooks whose fixes people agreed with: by approving them, or by doing the same themselves."""
    found: dict[tuple[str, str], Counter[str]] = defaultdict(Counter)
    for record in records:
        if record.runbook and record.mode != "Auto":
            found[record.namespace, record.runbook].update(_judged(record))
    rows = []
    for (namespace, runbook), said in sorted(found.items()):
        right = said["followed"] + said["approved"]
        if right >= max(_TRIED, 4 * said["ignored"]) and not said["wrong"]:
            rows.append((namespace, runbook, str(said["approved"]), str(said["followed"]), str(said["ignored"])))
    if rows:
        yield Prose(
            "At least four times out of five people agreed with these fixes, and none had to be taken back. "
            "A RemediationPolicy with mode Auto saves the wait."
        )
        yield Table(("Namespace", "Runbook", "Approved, and it helped", "Done by people themselves", "Not done"), rows)


def _standings(records: Sequence[Record]) -> Iterator[Block]:
    """Of all months that are on record: one has too few."""
    for name, found in (("Runbook", of_runbooks(records)), ("Agent", of_agents(records))):
        if rows := in_words([one for one in found if one.judged][:_MOST]):
            yield Table((name, *HEADS), rows, numbers=True)


def _judged(record: Record) -> Iterator[str]:
    if record.undone or record.outcome in (Outcome.REJECTED, Outcome.ROLLED_BACK):
        yield "wrong"
    elif record.outcome == Outcome.REMEDIATED:
        yield "approved"
    elif record.outcome in _NOT_TOUCHED:
        yield "followed" if record.followed and record.over is not None else "ignored"


def _alone(record: Record) -> bool:
    return record.outcome in ALONE and not record.people and not record.human_involved


def _tail(times: Sequence[timedelta]) -> str:
    """The slowest tenth, where there are enough to tell."""
    if len(times) < 2 * ENOUGH:
        return f"the longest took {span(max(times))}"
    seconds = quantiles([time.total_seconds() for time in times], n=10)[-1]
    return f"one in ten took more than {span(timedelta(seconds=seconds))}"


def _sums(some: Sequence[Record]) -> Mapping[str, float]:
    sums: dict[str, float] = defaultdict(float)
    for record in some:
        if record.currency:
            sums[record.currency] += float(record.money)
    return sums


def _named(record: Record) -> str:
    return f"{record.namespace}/{record.name}"


def last_month(now: datetime) -> str:
    """The last that is over."""
    return month_before(month_of(now))
