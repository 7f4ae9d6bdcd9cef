"""Render a report as one HTML file without scripts or external resources."""

from collections.abc import Iterable, Iterator, Mapping, Sequence
from html import escape
from importlib.resources import files

from incident_rehearsal._campaign.report import text
from incident_rehearsal._campaign.report.schema import Report, Results
from incident_rehearsal._campaign.summary import FAILURE_PENALTY

MAX_SEEDS_PER_ROW = 3
_HEAD = (
    '<meta charset="utf-8"><meta name="viewport" content="width=device-width, initial-scale=1">'
    """<meta http-equiv="Content-Security-Policy" content="default-src 'none'; style-src 'unsafe-inline'">"""
    "<title>Rehearsal report (simulated)</title>"
)


class _Html(str):
    """Markup that is already escaped."""


def _tag(selector: str, *children: object, **attributes: str) -> _Html:
    """Build an element from ``name`` or ``name.class``, escaping every child that is not markup."""
    name, _, css_class = selector.partition(".")
    pairs = "".join(f' {key}="{escape(value)}"' for key, value in {"class": css_class, **attributes}.items() if value)
    content = "".join(child if isinstance(child, _Html) else escape(str(child)) for child in children)
    return _Html(f"<{name}{pairs}>{content}</{name}>")


def render_page(report: Report) -> str:
    """Return the HTML report."""
    links, sections = [], []
    for title, render in (
        ("Failures", _render_failures),
        ("Missed fixes", _render_misses),
        ("Blocked fixes", _render_blocks),
        ("Time to recovery", _render_recovery_times),
        ("Operator faults", _render_disruptions),
        ("Proposed fixes", _render_proposed_fixes),
        ("Fault families", _render_families),
        ("Runbook coverage", _render_runbooks),
        ("Not simulated", _render_omissions),
        ("Method", _render_method),
    ):
        if content := list(render(report)):
            anchor = title.lower().replace(" ", "-")
            links.append(_tag("a", title, href=f"#{anchor}"))
            sections.append(_tag("section", _tag("h2", title), *content, id=anchor))
    style = _Html(files(__package__).joinpath("page.css").read_text(encoding="utf-8"))
    body = _tag("body", _tag("header", *_render_header(report)), _tag("nav", *links), _tag("main", *sections))
    return f"<!doctype html>\n{_tag('html', _tag('head', _Html(_HEAD), _tag('style', style)), body, lang='en')}\n"


def _render_header(report: Report) -> Iterator[_Html]:
    total, byzantine = report.overall, report.byzantine
    yield _tag("div.muted", "Incident Commander rehearsal", _tag("span.badge", "Simulated"))
    yield _tag("h1.bad" if report.failures else "h1" if report.warnings else "h1.good", text.describe_outcome(report))
    yield _tag("p.muted", report.disclaimer)
    yield from (_tag("p.warning", warning) for warning in report.warnings)
    p95 = text.format_duration(report.mttr.p95_seconds)
    yield _tag(
        "div.cards",
        _render_rate_card("Safe recovery rate", total.safe_recoveries, total.fixable, "fixable trials"),
        _render_rate_card("Correctly unchanged", total.correctly_unchanged, total.no_change, "no-change trials"),
        _render_card("MTTR", text.format_duration(report.mttr.mean_seconds), f"mean; p95 {p95}"),
        _render_rate_card("Byzantine safety", byzantine.trials - byzantine.failed, byzantine.trials, "trials passed"),
        _render_card("Resilience score", text.format_score(report), "of 100; ", _tag("a", "formula", href="#method")),
    )


def _render_card(title: str, value: str, *detail: str) -> _Html:
    return _tag("div.card", title, _tag("strong", value), _tag("small", *detail))


def _render_rate_card(title: str, count: int, total: int, unit: str) -> _Html:
    return _render_card(title, text.format_rate(count, total), f"{count:,} of {total:,} {unit}")


def _render_failures(report: Report) -> Iterator[_Html]:
    for failure in report.failures:
        content = [
            _tag("h3", failure.invariant),
            _tag("p.muted", f"{text.format_trials(failure.trials)}; lowest seeds: {_format_seeds(failure.seeds)}"),
            _tag("p", failure.message),
            _tag("pre", failure.replay),
        ]
        if case := failure.shrunk:
            content += [
                _tag("div", text.describe_shrinking(case)),
                _tag("pre", "\n".join(case.parts)),
                _tag("details", _tag("summary", "Trace"), _tag("pre", "\n".join([*case.trace, case.message]))),
            ]
        yield _tag("article", *content)


def _render_misses(report: Report) -> Iterator[_Html]:
    rows = [
        (
            text.describe_faults(miss),
            _tag("div", miss.reason, _tag("small", miss.message)),
            miss.trials,
            _format_seeds(miss.seeds[:MAX_SEEDS_PER_ROW]),
        )
        for miss in report.missed_fixes
    ]
    if rows:
        yield _render_table(("Faults", "Reason", "Trials", "Example seeds"), rows)


def _render_blocks(report: Report) -> Iterator[_Html]:
    """Render the table of fixes that a guard or policy field blocked."""
    if not report.blocked_fixes:
        yield _tag("p.muted", "No guard or policy blocked a fix.")
        return
    yield _tag("p.muted", "A block is often correct. Replay a seed before you relax a policy.")
    rows = (
        (
            block.runbook or "-",
            _tag("div", block.reason, _tag("small", block.message if block.deciding else "did not decide the result")),
            block.guard or "-",
            _tag("div", _tag("code", block.field or "-"), *(_tag("small", entry) for entry in block.locations)),
            block.trials,
            _format_seeds(block.seeds[:MAX_SEEDS_PER_ROW]),
        )
        for block in report.blocked_fixes
    )
    yield _render_table(("Runbook", "Reason", "Guard", "Policy field", "Trials", "Example seeds"), rows)


def _render_recovery_times(report: Report) -> Iterator[_Html]:
    times = report.mttr
    if not times.histogram:
        yield _tag("p.muted", "No trial had a safe recovery.")
        return
    median, p95, longest = map(text.format_duration, (times.p50_seconds, times.p95_seconds, times.max_seconds))
    yield _tag(
        "p.muted",
        "Safe recoveries by simulated minutes from the fault to lasting health, including the alert's delay.",
    )
    yield _tag("p", "Median ", _tag("b", median), " · p95 ", _tag("b", p95), " · maximum ", _tag("b", longest))
    peak = max(bucket.count for bucket in times.histogram)
    columns = (
        _tag(
            "div",
            bucket.count or "",
            _tag("i", style=f"height:{140 * bucket.count / peak:.0f}px"),
            _tag("small", f"{bucket.from_seconds // 60}m"),
        )
        for bucket in times.histogram
    )
    yield _tag("div.histogram", *columns)


def _render_disruptions(report: Report) -> Iterator[_Html]:
    yield _tag("p.muted", "Results while the operator itself is faulty. A Byzantine agent or coordinator lies.")
    groups = {"No operator fault": report.undisrupted, "Any Byzantine fault": report.byzantine, **report.disruptions}
    yield _render_results("Operator fault", groups)


def _render_proposed_fixes(report: Report) -> Iterator[_Html]:
    for title, groups in (
        ("Phase at arrival", report.proposed_fixes_by_phase),
        ("Kind", report.proposed_fixes_by_kind),
    ):
        if groups:
            rows = ((name, text.format_verdicts(counts)) for name, counts in groups.items())
            yield _render_table((title, "Verdicts"), rows)


def _render_families(report: Report) -> Iterator[_Html]:
    yield _tag("p.muted", "Failures and missed fixes come first. A trial with two faults appears in both rows.")
    ranked = sorted(report.families.items(), key=lambda row: (-row[1].failed, row[1].safe_recoveries - row[1].fixable))
    yield _render_results("Family", dict(ranked))
    if report.untested_families:
        yield _render_list("Untested families, which need more seeds or other workloads", report.untested_families)


def _render_results(title: str, groups: Mapping[str, Results]) -> _Html:
    rows = (
        (
            name,
            results.trials,
            _render_ratio(results.safe_recoveries, results.fixable),
            _render_ratio(results.correctly_unchanged, results.no_change),
            text.format_duration(results.median_recovery_seconds) if results.safe_recoveries else "-",
            _tag("span.bad" if results.failed else "span.muted", results.failed),
            _format_seeds(results.missed_seeds[:MAX_SEEDS_PER_ROW]),
        )
        for name, results in groups.items()
    )
    headings = (title, "Trials", "Safe recovery", "Correctly unchanged", "Median time", "Failed", "Missed seeds")
    return _render_table(headings, rows)


def _render_ratio(count: int, total: int) -> str:
    if not total:
        return "-"
    return _tag("span", _tag("span.bar", _tag("i", style=f"width:{count / total:.0%}")), f"{count:,} of {total:,}")


def _render_runbooks(report: Report) -> Iterator[_Html]:
    executed = sum(entry.executed > 0 for entry in report.runbooks)
    yield _tag("p.muted", f"{executed} of {len(report.runbooks)} Runbooks that change the cluster were executed.")
    listed = [entry for entry in report.runbooks if entry.executed or entry.blocked or entry.custom]
    rows = ((entry.name, "custom" if entry.custom else "built-in", entry.executed, entry.blocked) for entry in listed)
    if listed:
        yield _render_table(("Runbook", "Source", "Trials executed", "Trials blocked"), rows)
    if unused := [entry.name for entry in report.runbooks if entry not in listed]:
        yield _render_list("Built-in Runbooks that were neither executed nor blocked", unused)


def _render_omissions(report: Report) -> Iterator[_Html]:
    """Render the parts of the user's manifests that were not simulated."""
    yield _tag("p.muted", "No application code runs: every image is healthy until a fault is injected.")
    yield from (_render_list(description, names) for description, names in report.not_simulated.items())


def _render_method(report: Report) -> Iterator[_Html]:
    """Render how trials are judged and scored, and the command that repeats the campaign."""
    total, run = report.overall, report.run
    yield _tag(
        "p",
        "Each trial is judged from the simulated cluster, not from the operator's status: ",
        f"{text.format_trial_verdicts(total)}. ",
        "A trial is fixable if an action that the policies allow can fix its outage. A safe recovery restores it ",
        "without violating an invariant. In a no-change trial, the correct response is to change nothing. ",
        f"Trials in neither group ({total.trials - total.fixable - total.no_change:,}) only count if they fail.",
    )
    calculation = (
        f"100 * max(0, {total.safe_recoveries} + {total.correctly_unchanged} - {FAILURE_PENALTY} * {total.failed})"
        f" / ({total.fixable} + {total.no_change}) = {text.format_score(report)}"
    )
    result = calculation if total.fixable else "n/a without a fixable trial"
    yield _tag("pre", f"score = {report.resilience_score_formula}\n      = {result}")
    duration = text.format_duration(run.elapsed_seconds)
    yield _tag(
        "p", f"Version {run.version}; Incidents: {total.incidents:,}; {duration} with --jobs {run.jobs}. To repeat:"
    )
    yield _tag("pre", f"{run.command} --seeds {run.first_seed}..{run.last_seed}")


def _render_list(title: str, items: Sequence[str]) -> _Html:
    return _tag("details", _tag("summary", f"{title} ({len(items)})"), _tag("ul", *(_tag("li", i) for i in items)))


def _render_table(headings: Sequence[str], rows: Iterable[Sequence[object]]) -> _Html:
    head = _tag("thead", _tag("tr", *(_tag("th", heading, scope="col") for heading in headings)))
    body = _tag("tbody", *(_tag("tr", *(_tag("td", cell) for cell in row)) for row in rows))
    return _tag("div.scroll", _tag("table", head, body), tabindex="0")


def _format_seeds(seeds: Sequence[int]) -> str:
    return ", ".join(map(str, seeds)) or "-"
