"""Formats the recovery benchmark's results."""

import math
from collections.abc import Mapping, Sequence
from statistics import median

from e2e.recovery.measurement import STAGES, Arm, Measurement
from e2e.reference.report import format_table


def format_report(measurements: Sequence[Measurement], faults_by_group: Mapping[str, set[str]] | None = None) -> str:
    """Return each trial's stages in seconds, the medians of each group of faults, and the problems."""
    trials = [["FAULT", "ARM", "RECOVERY", "FAILED REQUESTS", *map(str.upper, STAGES), "LOAD", "INCIDENTS"]]
    for trial in sorted(measurements, key=lambda trial: (trial.fault, trial.arm)):
        stages = [f"{trial.stages[stage]:.1f}" if stage in trial.stages else "-" for stage in STAGES]
        outcomes = ", ".join(trial.outcomes) or "-"
        trials.append(
            [
                trial.fault,
                trial.arm,
                _format_median([trial]),
                _format_failures([trial]),
                *stages,
                f"{trial.load:.1f}",
                outcomes,
            ]
        )
    groups = (
        {name: [trial for trial in measurements if trial.fault in faults] for name, faults in faults_by_group.items()}
        if faults_by_group
        else _group_by_impact(measurements)
    )
    medians = [["FAULTS", "ARM", "MEDIAN", "RECOVERED", "FAILED REQUESTS"]]
    for name, group in groups.items():
        for arm in Arm:
            if members := [trial for trial in group if trial.arm is arm]:
                recovered = sum(trial.recovered_at is not None for trial in members)
                medians.append(
                    [name, arm, _format_median(members), f"{recovered} of {len(members)}", _format_failures(members)]
                )
    problems = [f"{trial.fault} ({trial.arm}): {trial.problem}" for trial in measurements if trial.problem]
    parts = (format_table(trials), format_table(medians), problems)
    return "\n\n".join("\n".join(part) for part in parts if part) + "\n"


def _group_by_impact(measurements: Sequence[Measurement]) -> dict[str, list[Measurement]]:
    # A failed request in any arm classifies the fault, so that all arms are compared on the same faults.
    visible = {trial.fault for trial in measurements if trial.count_requests()[0]}
    releases = {trial.fault for trial in measurements if trial.arm is Arm.HELM}
    paired = [trial for trial in measurements if trial.arm is not Arm.HELM]
    return {
        "all": paired,
        "requests failed": [trial for trial in paired if trial.fault in visible],
        "no request failed": [trial for trial in paired if trial.fault not in visible],
        "containers fail": [trial for trial in paired if trial.is_detectable],
        "  releases": [trial for trial in measurements if trial.fault in releases],
        "need an alert": [trial for trial in paired if not trial.is_detectable],
    }


def _format_failures(trials: Sequence[Measurement]) -> str:
    failed, total = zip(*(trial.count_requests() for trial in trials), strict=True)
    return f"{sum(failed)} of {sum(total)}"


def _format_median(trials: Sequence[Measurement]) -> str:
    seconds = median(math.inf if trial.recovered_at is None else trial.recovered_at for trial in trials)
    return f"{seconds:.0f} s" if math.isfinite(seconds) else "unrecovered"
