"""``incident-commander rehearse``."""

import os
import re
import secrets
import shlex
from dataclasses import replace
from pathlib import Path
from typing import Annotated

import typer

from incident_commander._cli.options import Output, OutputOption, command, group
from incident_commander.api.presets import Preset
lazy from incident_commander._cli.forecast.arguments import parse_seconds
lazy from incident_commander._cli.rehearse.work import CampaignOptions, run_campaign
lazy from incident_commander._cli.work.failure import CommandError, ExitCode
lazy from incident_commander._cli.work.session import fail
lazy from incident_commander.errors import IncidentCommanderError
lazy from incident_rehearsal._campaign.inputs.baseline import exclude_unhealthy
lazy from incident_rehearsal._campaign.inputs.loading import load_inputs
lazy from incident_rehearsal._campaign.inputs.manifests import InputError

DEFAULT_SEEDS = "0..99"
DEFAULT_TIMEOUT_SECONDS = 300
_DAY_TIMEOUT_SECONDS = 1800
MAX_DEFAULT_JOBS = 8
"""A container sees all of the host's CPUs, whatever its limits are."""
MAX_SEED = 10**15 - 1
"""Below 2^53, so that every JSON parser reads seeds exactly."""

app = group()


@command(
    app,
    "incident-commander rehearse --seeds 0..19",
    "incident-commander rehearse --policies policies/ --workloads shop.yaml --report out/",
    "incident-commander rehearse --preset auto --seeds 0..19",
    "incident-commander rehearse --minutes 10 --jobs 4",
    "incident-commander rehearse --seed 17 --trace",
)
def rehearse(
    policies: Annotated[
        list[Path] | None,
        typer.Option(metavar="<path>", help="File or directory with RemediationPolicies; default: generated."),
    ] = None,
    runbooks: Annotated[
        list[Path] | None,
        typer.Option(
            metavar="<path>", help="File or directory with Runbooks that add to or replace the built-in ones."
        ),
    ] = None,
    workloads: Annotated[
        list[Path] | None,
        typer.Option(metavar="<path>", help="File, directory or bundle with rendered manifests; default: generated."),
    ] = None,
    namespace: Annotated[
        str | None, typer.Option("--namespace", "-n", help="Namespace of manifests that have none; default: default.")
    ] = None,
    opt_in: Annotated[
        bool, typer.Option("--opt-in", help="Simulate the opt-in label on the namespaces of --workloads.")
    ] = False,
    seeds: Annotated[
        str | None, typer.Option(metavar="FIRST..LAST", help=f"Run one trial per seed; default: {DEFAULT_SEEDS}.")
    ] = None,
    minutes: Annotated[
        float | None, typer.Option(metavar="N", help="Start trials for this long, from a random seed.")
    ] = None,
    seed: Annotated[int | None, typer.Option(metavar="N", help="Run only this seed.")] = None,
    trace: Annotated[bool, typer.Option("--trace", help="With --seed: print every event of the trial.")] = False,
    shrink: Annotated[
        bool | None,
        typer.Option("--shrink/--no-shrink", help="Reduce failures to minimal cases; default: yes, unless --trace."),
    ] = None,
    jobs: Annotated[
        int | None,
        typer.Option(metavar="N", min=1, max=256, help=f"Processes; default: one per CPU, up to {MAX_DEFAULT_JOBS}."),
    ] = None,
    timeout: Annotated[
        str | None,
        typer.Option(
            help=f"Real time after which a trial fails; default: {DEFAULT_TIMEOUT_SECONDS}s, "
            f"or {_DAY_TIMEOUT_SECONDS}s with --day-long."
        ),
    ] = None,
    report: Annotated[
        Path | None, typer.Option(metavar="DIR", file_okay=False, help="Write report.html and report.json here.")
    ] = None,
    output: OutputOption = Output.TABLE,
    operator_faults: Annotated[
        bool, typer.Option(help="Also inject crashes, network faults and lying components into the operator.")
    ] = True,
    proposers: Annotated[
        bool, typer.Option("--proposers", help="Add a careless or a hostile author of FixProposals to each trial.")
    ] = False,
    noise: Annotated[
        bool, typer.Option(help="Give applications chronic errors, a usual error ratio, old warnings and busy logs.")
    ] = True,
    day_long: Annotated[
        bool, typer.Option("--day-long", help="Simulate a whole day per seed, with many releases and faults.")
    ] = False,
    preset: Annotated[
        Preset | None,
        typer.Option(help="Use this preset's policy and chart values, and add migrations, failovers and late answers."),
    ] = None,
) -> None:
    """Test policies and Runbooks on simulated outages.

    Each seed injects faults into a simulated cluster and into the operator, then checks the safety invariants.

    Exits with 1 on any violation, 2 on invalid input, and 130 if interrupted before a violation was found.
    """
    selected = _select_seeds(seeds, minutes, seed)
    policy_path = _get_single_path(policies, "--policies")
    runbook_path = _get_single_path(runbooks, "--runbooks")
    workload_path = _get_single_path(workloads, "--workloads")
    if trace and (seed is None or output is not Output.TABLE):
        raise typer.BadParameter("needs --seed N and cannot be combined with -o", param_hint="--trace")
    if proposers and (policies or workloads):
        raise typer.BadParameter("cannot be combined with --policies or --workloads", param_hint="--proposers")
    if day_long and (policies or runbooks or workloads or proposers):
        message = "cannot be combined with --policies, --runbooks, --workloads or --proposers"
        raise typer.BadParameter(message, param_hint="--day-long")
    if preset and (policies or proposers or day_long):
        raise typer.BadParameter("cannot be combined with --policies, --proposers or --day-long", param_hint="--preset")
    if (namespace or opt_in) and not workloads:
        raise typer.BadParameter("needs --workloads", param_hint="--opt-in" if opt_in else "--namespace")

    values = {"--policies": policy_path, "--runbooks": runbook_path, "--workloads": workload_path, "-n": namespace}
    arguments = [
        str(part) for pair in (values | {"--preset": preset, "--timeout": timeout}).items() if pair[1] for part in pair
    ]
    flags = {
        "--opt-in": opt_in,
        "--no-operator-faults": not operator_faults,
        "--proposers": proposers,
        "--no-noise": not noise,
        "--day-long": day_long,
    }
    arguments += [flag for flag, is_set in flags.items() if is_set]
    default_timeout = _DAY_TIMEOUT_SECONDS if day_long else DEFAULT_TIMEOUT_SECONDS
    try:
        options = CampaignOptions(
            command=shlex.join(["incident-commander", "rehearse", *arguments]),
            seeds=selected,
            minutes=minutes,
            jobs=min(jobs or min(os.cpu_count() or 1, MAX_DEFAULT_JOBS), len(selected)),
            timeout_seconds=parse_seconds(timeout, "--timeout") if timeout else default_timeout,
            trace=trace,
            shrink=not trace if shrink is None else shrink,
            report_directory=report,
            output=output,
        )
        try:
            loaded = load_inputs(
                policies=policy_path,
                runbooks=runbook_path,
                workloads=workload_path,
                namespace=namespace or "default",
                opt_in=opt_in,
            )
        except InputError as error:
            raise CommandError("load the manifests", str(error), error.advice, ExitCode.USAGE) from None
        inputs = replace(
            loaded.inputs, operator_faults=operator_faults, proposers=proposers, noise=noise, day_long=day_long
        )
        loaded = replace(loaded, inputs=replace(inputs, preset=preset))
        code = run_campaign(exclude_unhealthy(loaded), options)
    except IncidentCommanderError as error:
        code = fail(error, "rehearse", "incident-commander")
    raise typer.Exit(code)


def _get_single_path(paths: list[Path] | None, option: str) -> Path | None:
    """Reject a repeated option. For a scalar option, the parser would silently keep only the last value."""
    if paths and len(paths) > 1:
        raise typer.BadParameter("can be given only once; put the files in one directory", param_hint=option)
    return paths[0] if paths else None


def _select_seeds(seeds: str | None, minutes: float | None, seed: int | None) -> range:
    if sum(value is not None for value in (seeds, minutes, seed)) > 1:
        raise typer.BadParameter("use only one of --seeds, --minutes and --seed")
    if minutes is not None:
        if not 0 < minutes <= 7 * 24 * 60:
            raise typer.BadParameter("must be above 0 and at most 10080 (one week)", param_hint="--minutes")
        return range(secrets.randbelow(10**9), MAX_SEED)
    if seed is not None:
        if not 0 <= seed <= MAX_SEED:
            raise typer.BadParameter(f"must be between 0 and {MAX_SEED}", param_hint="--seed")
        return range(seed, seed + 1)
    match = re.fullmatch(r"(\d{1,15})\.\.(\d{1,15})", DEFAULT_SEEDS if seeds is None else seeds)
    if match is None or int(match[1]) > int(match[2]):
        raise typer.BadParameter("must be an ascending range such as 0..999; for one, use --seed", param_hint="--seeds")
    return range(int(match[1]), int(match[2]) + 1)
