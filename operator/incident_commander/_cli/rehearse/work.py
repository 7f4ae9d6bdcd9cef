"""Run a campaign, shrink its failures and write the reports."""

import signal
import tempfile
import time
from collections.abc import Callable, Iterator
from contextlib import closing, contextmanager
from dataclasses import dataclass
from functools import partial
from importlib.metadata import version
from pathlib import Path

from incident_commander._cli.options import Output
from incident_commander._cli.rehearse import terminal
from incident_commander._cli.work.failure import CommandError, ExitCode
from incident_commander._cli.work.output import print_data
from incident_commander._cli.work.progress import show_progress
from incident_commander._cli.work.session import create_console
from incident_rehearsal._campaign.generate import generate_trial
from incident_rehearsal._campaign.inputs.loading import LoadedInputs
from incident_rehearsal._campaign.model import Inputs, Trial, TrialResult
from incident_rehearsal._campaign.pool import TRIAL_TIMED_OUT, TrialPool
from incident_rehearsal._campaign.report.build import build_report, build_shrunk_case
from incident_rehearsal._campaign.report.page import render_page
from incident_rehearsal._campaign.report.schema import Report, RunInfo, ShrunkCase
from incident_rehearsal._campaign.run import run_trial
from incident_rehearsal._campaign.shrink import shrink_trial
from incident_rehearsal._campaign.summary import Summary

MAX_SHRINK_SECONDS = 120
"""Shared by all violated invariants."""
INTERRUPTED_EXIT_CODE = 130


@dataclass(frozen=True, slots=True)
class CampaignOptions:
    """The validated options of ``rehearse``. ``command`` has those that a replay needs."""

    command: str
    seeds: range
    minutes: float | None
    jobs: int
    timeout_seconds: float
    trace: bool
    shrink: bool
    report_directory: Path | None
    output: Output


def run_campaign(loaded: LoadedInputs, options: CampaignOptions) -> int:
    """Run the trials, report the results and return the exit code."""
    directory = options.report_directory
    if directory:
        with _explain_write_errors(directory):
            directory.mkdir(parents=True, exist_ok=True)
            tempfile.TemporaryFile(dir=directory).close()
    terminal.print_warnings(create_console(stderr=True), loaded.warnings)
    with _catch_interrupts() as is_interrupted:
        summary, run = _run_trials(loaded.inputs, options, is_interrupted)
        cases = dict(_shrink_failures(summary, loaded.inputs, options, is_interrupted)) if options.shrink else {}
        report = build_report(summary, loaded, run, cases)
        try:
            if directory:
                _write_reports(directory, report)
        finally:
            if options.output is not Output.TABLE:
                print_data(create_console(), report.model_dump(mode="json", by_alias=True), options.output)
            elif options.trace:
                terminal.print_outcome(create_console(), report, with_traces=True)
            else:
                terminal.print_summary(create_console(), report)
    if directory:
        terminal.print_line(create_console(stderr=True), f"Reports: {directory / 'report.html'} and report.json")
    if report.failures:
        return ExitCode.NO
    return INTERRUPTED_EXIT_CODE if run.interrupted else ExitCode.DONE


def _run_trials(
    inputs: Inputs, options: CampaignOptions, is_interrupted: Callable[[], bool]
) -> tuple[Summary, RunInfo]:
    started, summary, last_seed = time.monotonic(), Summary(), options.seeds.start

    def measure_progress() -> float:
        if options.minutes:
            return (time.monotonic() - started) / (60 * options.minutes)
        return summary.overall.trials / len(options.seeds)

    def generate_trials() -> Iterator[Trial]:
        for seed in options.seeds:
            yield generate_trial(seed, inputs)
            if measure_progress() >= 1:
                return

    pool = TrialPool(partial(run_trial, inputs=inputs, trace=options.trace), options.jobs, options.timeout_seconds)
    with (
        closing(pool),
        closing(terminal.CampaignProgress(create_console(stderr=True), enabled=not options.trace)) as bar,
        closing(pool.run_trials(generate_trials(), is_interrupted)) as results,
    ):
        for result in results:
            summary.add(result)
            last_seed = max(last_seed, result.seed)
            if options.trace:
                terminal.print_trace(create_console(), generate_trial(result.seed, inputs), result)
            else:
                bar.update(summary, result, measure_progress())
    return summary, RunInfo(
        version=version("incident-commander"),
        command=options.command,
        first_seed=options.seeds.start,
        last_seed=last_seed,
        jobs=options.jobs,
        elapsed_seconds=round(time.monotonic() - started, 1),
        interrupted=is_interrupted(),
    )


def _shrink_failures(
    summary: Summary, inputs: Inputs, options: CampaignOptions, is_interrupted: Callable[[], bool]
) -> Iterator[tuple[str, ShrunkCase]]:
    """Yield the shrunk case of each invariant's lowest seed. Timeouts depend on the machine and are not shrunk."""
    invariants = sorted(summary.failures.keys() - {TRIAL_TIMED_OUT})
    end = time.monotonic() + MAX_SHRINK_SECONDS
    with closing(TrialPool(partial(run_trial, inputs=inputs, trace=True), 1, options.timeout_seconds)) as pool:

        def run_before(deadline: float, candidate: Trial) -> TrialResult | None:
            results = list(pool.run_trials([candidate], lambda: is_interrupted() or time.monotonic() > deadline))
            return results[0] if results else None

        for index, invariant in enumerate(invariants):
            trial, now = generate_trial(min(summary.failures[invariant].messages), inputs), time.monotonic()
            run = partial(run_before, now + (end - now) / (len(invariants) - index))
            with show_progress(
                create_console(stderr=True), f"Shrinking seed {trial.seed} for {invariant} (Ctrl-C skips this)"
            ):
                shrunk = shrink_trial(trial, invariant, run)
            if shrunk is not None:
                yield invariant, build_shrunk_case(trial, shrunk, invariant)


def _write_reports(directory: Path, report: Report) -> None:
    with _explain_write_errors(directory):
        (directory / "report.json").write_text(report.model_dump_json(by_alias=True, indent=2) + "\n", encoding="utf-8")
        (directory / "report.html").write_text(render_page(report), encoding="utf-8")


@contextmanager
def _explain_write_errors(directory: Path) -> Iterator[None]:
    try:
        yield
    except OSError as error:
        advice = "pass a writable directory to --report"
        raise CommandError(f"write to {directory}", str(error.strerror), advice, ExitCode.USAGE) from None


@contextmanager
def _catch_interrupts() -> Iterator[Callable[[], bool]]:
    """Turn Ctrl-C and SIGTERM into a flag, so that the totals stay consistent and the report is still written."""
    received: list[int] = []
    previous = {
        number: signal.signal(number, lambda caught, _: received.append(caught))
        for number in (signal.SIGINT, signal.SIGTERM)
    }
    try:
        yield lambda: bool(received)
    finally:
        for number, handler in previous.items():
            signal.signal(number, handler)
