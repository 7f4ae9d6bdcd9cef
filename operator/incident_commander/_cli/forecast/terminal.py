"""Render forecasts and backtests as tables."""

from collections import Counter
from collections.abc import Sequence

import numpy as np
from rich.console import Console
from rich.table import Table
from rich.text import Text

from incident_commander._cli.forecast.sources import Dataset
from incident_commander._cli.render.text import styled
from incident_commander._facts.forecasting.backtest import Backtest, summarise_backtests
from incident_commander._facts.forecasting.result import Prediction, Reason, Status
from incident_commander._facts.forecasting.usage import Usage
from incident_commander._facts.text.sparklines import BLOCKS
from incident_commander.api.quantity import humanize_bytes

_SPARKLINE_WIDTH = 16
_MAX_ROWS = 15
_DAY_SECONDS = 86400
_FALLING_PATTERNS = {
    Reason.AT_LIMIT: "at zero",
    Reason.GROWTH: "steady decline",
    Reason.CYCLE: "daily or weekly low",
    Reason.SAWTOOTH: "recovers before zero",
    Reason.NO_GROWTH: "no steady decline",
    Reason.ERRATIC: "erratic near zero",
}
_STYLES = {Status.EXHAUSTED: "bold red", Status.WARNING: "red", Status.WATCH: "yellow", Status.STABLE: "green"}


def show_forecasts(
    out: Console, dataset: Dataset, rows: Sequence[tuple[Usage, Prediction]], horizon_seconds: int, *, wide: bool
) -> None:
    """Print the most urgent rows. Warnings are never cut off, and series without a forecast are always counted."""
    counts = Counter(prediction.status for _, prediction in rows)
    totals = ", ".join(f"{counts[status]} {status}" for status in Status if counts[status])
    out.print(styled(f"Forecast for {dataset.scope}, horizon {_format_duration(horizon_seconds)}", "bold"))
    out.print(totals)
    measured = [row for row in rows if row[1].reason not in (Reason.STALE, Reason.NO_LIMIT)]
    shown = rows if wide else measured[: max(_MAX_ROWS, counts[Status.EXHAUSTED] + counts[Status.WARNING])]
    table = _create_table("STATUS", "SERIES", "USAGE", "RUNS OUT (80 %)")
    with_namespace = _spans_namespaces(dataset)
    for usage, prediction in shown:
        table.add_row(
            styled(prediction.status, _STYLES.get(prediction.status, "")),
            _stack(_format_name(usage, with_namespace), *_describe_pattern(usage, prediction).split("; ")),
            "" if usage.resource.deadline else _stack(_draw_history(usage, prediction, dataset), _format_usage(usage)),
            _format_time_left(prediction, dataset.now),
        )
    _print_table(out, table, len(rows))
    reasons = Counter(prediction.reason for _, prediction in rows if prediction.status is Status.NO_FORECAST)
    if reasons:
        out.print(f"No forecast: {', '.join(f'{reason.description} ({count})' for reason, count in reasons.items())}.")
    _print_absent(out, dataset)


def show_backtests(
    out: Console, dataset: Dataset, rows: Sequence[tuple[Usage, Backtest]], horizon_seconds: int, *, wide: bool
) -> None:
    """Print the overall track record, then the series with the most exhaustions and false warnings."""
    total = summarise_backtests([result for _, result in rows])
    period = _format_duration(dataset.now - min(usage.points[0, 0] for usage, _ in rows))
    out.print(styled(f"Backtest for {dataset.scope}, horizon {_format_duration(horizon_seconds)}", "bold"))
    out.print(f"{total.series} series over {period}")
    out.print(f"\nExhaustions predicted  {_format_ratio(total.hits, total.exhaustions)}")
    out.print(f"False warnings         {_format_ratio(total.false_warnings, total.hits + total.false_warnings)}")
    if total.median_lead_seconds is not None:
        out.print(f"Median lead time       {_format_duration(total.median_lead_seconds)}")
        out.print(f"Within 80 % interval   {_format_ratio(total.within_interval, total.hits)}")
    if total.late or total.pending:
        out.print(f"Other warnings         {total.late} too late, {total.pending} still pending")
    records = [(usage, summarise_backtests([result])) for usage, result in rows]
    records.sort(key=lambda row: -row[1].exhaustions - row[1].false_warnings)
    eventful = [row for row in records[:_MAX_ROWS] if row[1].exhaustions or row[1].false_warnings]
    table = _create_table("SERIES", "USAGE", "HITS", "MISSED", "FALSE", "LEAD")
    with_namespace = _spans_namespaces(dataset)
    for usage, record in records if wide else eventful:
        table.add_row(
            styled(
                _format_name(usage, with_namespace) + (f" ({usage.resource.name})" if usage.resource.labels else "")
            ),
            _draw_sparkline(usage, usage.points[0, 0]),
            *map(str, (record.hits, record.exhaustions - record.hits, record.false_warnings)),
            "-" if record.median_lead_seconds is None else _format_duration(record.median_lead_seconds),
        )
    _print_table(out, table, len(rows))
    if skipped := len(dataset.series) - len(rows):
        out.print(f"Skipped {skipped} series with no limit or too few samples.")
    _print_absent(out, dataset)


def _create_table(*headers: str) -> Table:
    table = Table(box=None, pad_edge=False)
    for header in headers:
        table.add_column(header, no_wrap=header != "SERIES", overflow="fold")
    return table


def _print_table(out: Console, table: Table, total: int) -> None:
    out.print()
    if table.row_count:
        out.print(table)
        out.print()
    if table.row_count < total:
        out.print(f"{total - table.row_count} series not shown; -o wide lists all.")


def _print_absent(out: Console, dataset: Dataset) -> None:
    """Print the resources that were not forecast because they have no metrics."""
    if dataset.absent:
        out.print(f"Not checked (no metrics): {', '.join(dataset.absent)}.")


def _stack(headline: str, *details: str) -> Text:
    """Render a table cell with a headline above dimmed detail lines."""
    return Text("\n").join([styled(headline), *(styled(detail, "dim") for detail in details)])


def _spans_namespaces(dataset: Dataset) -> bool:
    return len({usage.labels.get("namespace") for usage in dataset.series}) > 1


def _format_name(usage: Usage, with_namespace: bool) -> str:
    namespace = usage.labels.get("namespace")
    return f"{namespace}/{usage.name}" if namespace and with_namespace and usage.resource.labels else usage.name


def _describe_pattern(usage: Usage, prediction: Prediction) -> str:
    if usage.resource.runs_out_at_zero:
        return _FALLING_PATTERNS.get(prediction.reason, prediction.reason.description)
    pattern = prediction.describe(humanize_bytes if usage.resource.unit == "bytes" else "{:,.6g}".format)
    if not usage.resource.labels:
        return pattern
    return usage.resource.name if prediction.reason is Reason.NO_GROWTH else f"{usage.resource.name}: {pattern}"


def _draw_history(usage: Usage, prediction: Prediction, dataset: Dataset) -> str:
    """Draw the last day, or for growth a period in proportion to the time left."""
    seconds: float = _DAY_SECONDS
    if prediction.reason is Reason.GROWTH and prediction.exhaustion:
        seconds = max(7200, 4 * (prediction.exhaustion.expected - dataset.now))
    return _draw_sparkline(usage, usage.points[-1, 0] - seconds)


def _draw_sparkline(usage: Usage, since: float) -> str:
    """Draw mean usage on a scale from zero to the limit, so that rows are comparable and noise looks flat."""
    times, values = usage.points[usage.points[:, 0] >= since].T
    width, top = min(_SPARKLINE_WIDTH, len(times)), usage.limit or max(values.max(), 1)
    columns = np.rint(np.interp(times, (times[0], times[-1]), (0, width - 1))).astype(int)
    heights = np.clip(values, 0, top) / top * (len(BLOCKS) - 1)
    buckets = (heights[columns == column] for column in range(width))
    return "".join(BLOCKS[round(bucket.mean())] if len(bucket) else " " for bucket in buckets)


def _format_usage(usage: Usage) -> str:
    amount = usage.limit or usage.current
    is_bytes = usage.resource.unit == "bytes" or (amount > 0 and amount % 2**20 == 0)
    text = humanize_bytes(amount) if is_bytes else f"{amount:,.10g}"
    if usage.limit is None:
        return text
    percent = f"{100 * usage.current / usage.limit:.0f} %"
    return percent if usage.limit == 1 else f"{percent} of {text}"


def _format_time_left(prediction: Prediction, now: float) -> Text:
    exhaustion = prediction.exhaustion
    if exhaustion is None:
        return Text("unknown" if prediction.status is Status.NO_FORECAST else "-")
    if exhaustion.expected <= now:
        return Text("now")
    expected, earliest, latest = (
        _format_duration(at - now) for at in (exhaustion.expected, exhaustion.earliest, exhaustion.latest)
    )
    return _stack(f"in {expected}", "" if earliest == latest else f"{earliest} to {latest}")


def _format_duration(seconds: float) -> str:
    """Format a duration in one unit, with no more precision than a forecast has."""
    if seconds > 365 * _DAY_SECONDS:
        return "over 1y"
    for unit, size in (("d", _DAY_SECONDS), ("h", 3600), ("m", 60)):
        if (count := seconds / size) >= 1:
            return f"{round(count, 1 if count < 10 else 0):g}{unit}"
    return f"{seconds:.0f}s"


def _format_ratio(part: int, total: int) -> str:
    return f"{part} of {total} ({100 * part / total:.0f} %)" if total else "0 of 0"
