"""Run forecasts or backtests over a dataset and print the result."""

from collections.abc import Iterable, Iterator
from dataclasses import asdict, replace

import numpy as np
from pydantic.alias_generators import to_camel

from incident_commander._cli.forecast import terminal
from incident_commander._cli.forecast.sources import Dataset
from incident_commander._cli.options import Output, PageOutput
from incident_commander._cli.work.failure import CommandError, ExitCode
from incident_commander._cli.work.output import print_data
from incident_commander._cli.work.session import create_console
from incident_commander._facts.forecasting.backtest import Backtest, run_backtest, summarise_backtests
from incident_commander._facts.forecasting.comparison import compare_with_workload
from incident_commander._facts.forecasting.history import MIN_SAMPLES
from incident_commander._facts.forecasting.lifetimes import WorkloadHistory
from incident_commander._facts.forecasting.result import Exhaustion, Prediction, Status
from incident_commander._facts.forecasting.usage import Usage, convert_remainder, forecast_resource
from incident_commander._facts.forecasting.workloads import belongs_to_containers

_NO_DATA_ADVICE = (
    "check the namespace, query or file; `incident-commander docs forecasting` lists the required exporters"
)


def print_forecast(dataset: Dataset, horizon_seconds: int, output: PageOutput) -> ExitCode:
    """Print the forecast of each series, most urgent first."""
    if not dataset.series:
        raise CommandError("forecast", f"found no series in {dataset.scope}", _NO_DATA_ADVICE, ExitCode.NOT_FOUND)
    rows = sorted(_iter_forecasts(dataset, horizon_seconds), key=lambda row: _rank_urgency(*row))
    if output in (PageOutput.TABLE, PageOutput.WIDE):
        out = create_console()
        terminal.show_forecasts(out, dataset, rows, horizon_seconds, wide=output is PageOutput.WIDE)
        if count := _count_falling(rows, dataset.now, horizon_seconds):
            out.print(f"{count} series will fall to zero within the horizon. For free space, pass --limit 0.")
    else:
        forecasts = [
            {
                **_serialise_series(usage),
                "status": prediction.status.value,
                "reason": prediction.reason.value,
                "current": usage.current,
                "limit": usage.limit,
                "growthPerSecond": prediction.growth_per_second,
                "precedent": prediction.precedent and prediction.precedent.value,
                "precedentLevel": prediction.level,
                **_serialise_exhaustion(prediction.exhaustion),
            }
            for usage, prediction in rows
        ]
        print_data(
            create_console(), {"at": dataset.now, "forecasts": forecasts, "noMetrics": dataset.absent}, Output(output)
        )
    statuses = {prediction.status for _, prediction in rows}
    if statuses == {Status.NO_FORECAST}:
        return ExitCode.NOT_FOUND
    return ExitCode.NO if statuses & {Status.EXHAUSTED, Status.WARNING} else ExitCode.DONE


def print_backtest(dataset: Dataset, horizon_seconds: int, output: PageOutput) -> ExitCode:
    """Print the warnings that the forecaster would have given, and their outcomes."""
    rows = [(usage, result) for usage in dataset.series if (result := _replay(usage, horizon_seconds))]
    if not rows:
        cause = f"no series in {dataset.scope} has a limit and at least {MIN_SAMPLES} samples"
        raise CommandError("run a backtest", cause, _NO_DATA_ADVICE, ExitCode.NOT_FOUND)
    if output in (PageOutput.TABLE, PageOutput.WIDE):
        terminal.show_backtests(create_console(), dataset, rows, horizon_seconds, wide=output is PageOutput.WIDE)
        return ExitCode.DONE
    summary = asdict(summarise_backtests([result for _, result in rows]))
    warnings = [
        {
            **_serialise_series(usage),
            "at": warning.at,
            **_serialise_exhaustion(warning.exhaustion),
            "outcome": warning.outcome.value,
            "actual": warning.actual,
        }
        for usage, result in rows
        for warning in result.warnings
    ]
    report = {
        "summary": {to_camel(key): value for key, value in summary.items()},
        "warnings": warnings,
        "skippedSeries": len(dataset.series) - len(rows),
        "noMetrics": dataset.absent,
    }
    print_data(create_console(), report, Output(output))
    return ExitCode.DONE


def _iter_forecasts(dataset: Dataset, horizon_seconds: int) -> Iterator[tuple[Usage, Prediction]]:
    """Yield each series with its forecast. That of a container is compared with the rest of its workload."""
    now, recents = dataset.now, {_identify(usage): usage for usage in dataset.recent}
    of_containers = (usage for usage in (*dataset.series, *dataset.recent) if belongs_to_containers(usage.resource))
    workloads = WorkloadHistory(of_containers, ((each.labels, each.points) for each in dataset.restarts), now)
    for usage in dataset.series:
        key = _identify(usage)
        prediction = forecast_resource(usage, now=now, horizon_seconds=horizon_seconds, recent=recents.get(key))
        if belongs_to_containers(usage.resource):
            recent = recents.get(key, usage)
            prediction = compare_with_workload(
                prediction, usage, recent, workloads, now=now, horizon_seconds=horizon_seconds
            )
        yield usage, prediction


def _replay(usage: Usage, horizon_seconds: int) -> Backtest | None:
    if usage.resource.runs_out_at_zero:
        usage = convert_remainder(usage, np.maximum.accumulate(usage.points[:, 1]))
    return run_backtest(usage.points, usage.limits, horizon_seconds)


def _count_falling(rows: Iterable[tuple[Usage, Prediction]], now: float, horizon_seconds: int) -> int:
    """Count the user's own series that are far from their limit, but would get a warning with a limit of zero."""
    own = (usage for usage, prediction in rows if prediction.status is Status.STABLE and not usage.resource.labels)
    falling = (replace(usage, resource=replace(usage.resource, limit=0)) for usage in own)
    return sum(forecast_resource(u, now=now, horizon_seconds=horizon_seconds).status is Status.WARNING for u in falling)


def _identify(usage: Usage) -> tuple[str, frozenset[tuple[str, str]]]:
    """Return a hashable key for a usage series: its resource name and labels."""
    return usage.resource.name, frozenset(usage.labels.items())


def _rank_urgency(usage: Usage, prediction: Prediction) -> tuple[int, float, float]:
    expected = prediction.exhaustion.expected if prediction.exhaustion else 0
    return list(Status).index(prediction.status), expected, -usage.current / usage.limit if usage.limit else 0


def _serialise_series(usage: Usage) -> dict[str, object]:
    return {"series": usage.name, "resource": usage.resource.name, "labels": dict(usage.labels)}


def _serialise_exhaustion(exhaustion: Exhaustion | None) -> dict[str, float | None]:
    if exhaustion is None:
        return dict.fromkeys(("exhaustedAt", "earliest", "latest"))
    return {"exhaustedAt": exhaustion.expected, "earliest": exhaustion.earliest, "latest": exhaustion.latest}
