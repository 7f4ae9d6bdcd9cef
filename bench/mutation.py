"""Disable each safety mechanism in turn and report whether the rehearsal campaign notices.

Each mutant runs on its named case. With --seeds, it runs instead on the generated trials in which a baseline pass saw
its mechanism intervene, until the first violation.
"""

import argparse
import json
import os
import sys
from collections import Counter
from collections.abc import Sequence
from contextlib import closing
from dataclasses import asdict, dataclass
from fnmatch import fnmatchcase
from functools import partial
from pathlib import Path

from bench.mutants import MUTANTS, run_baseline, run_mutant
from bench.mutation_cases import CASES
from incident_rehearsal._campaign.generate import generate_trial
from incident_rehearsal._campaign.model import Inputs, Trial, TrialResult
from incident_rehearsal._campaign.pool import TRIAL_CRASHED, TRIAL_TIMED_OUT, TrialPool

_TIMEOUT_SECONDS = 600


@dataclass(frozen=True, slots=True)
class MutantResult:
    """``status`` is killed, survived, unreached (it never intervened) or error (a rerun crashed or timed out)."""

    mutant: str
    status: str
    reruns: int
    detail: str = ""


def check_mutant(name: str, trials: Sequence[Trial], jobs: int) -> MutantResult:
    """Rerun trials until one has a violation. New workers keep other mutants' results out of the caches."""
    if not trials:
        return MutantResult(name, "unreached", 0)
    pool = TrialPool(partial(run_mutant, name), jobs, _TIMEOUT_SECONDS)
    with closing(pool), closing(pool.run_trials(trials)) as results:
        for reruns, result in enumerate(results, 1):
            if result.violations:
                is_error = result.violations[0].invariant in (TRIAL_CRASHED, TRIAL_TIMED_OUT)
                return MutantResult(name, "error" if is_error else "killed", reruns, _describe_failure(result))
    return MutantResult(name, "survived", len(trials), f"first seeds: {[trial.seed for trial in trials[:5]]}")


def select_seeds(name: str, baseline: Sequence[TrialResult]) -> list[int]:
    """Return the passing seeds on which a mechanism intervened, with one of each fault family first."""
    seen: Counter[tuple[str, ...]] = Counter()
    ranked = []
    for result in sorted(baseline, key=lambda result: result.seed):
        if name in result.trace and not result.violations:
            seen[result.families[:1]] += 1
            ranked.append((seen[result.families[:1]], len(result.trace), result.seed))
    return [seed for *_, seed in sorted(ranked)]


def list_unexplained(results: Sequence[MutantResult]) -> list[str]:
    """Return the mutants that were not killed, except guards that were killed together with their second check."""
    killed = [result.mutant for result in results if result.status == "killed"]
    paired = {f"guard/{name.partition('/')[2]}" for name in killed if name.startswith("guard+")}
    return [r.mutant for r in results if r.status == "error" or r.mutant not in {*killed, *paired}]


def _select_named_trials(names: Sequence[str], pool: TrialPool) -> tuple[dict[str, list[Trial]], list[str]]:
    """Return each mutant's case if the unmodified operator passes it, and the failures of the other cases."""
    trials = {CASES[name]: CASES[name].build_trial() for name in names}
    failures = {
        case: f"{case}: {_describe_failure(result)}"
        for case, trial in trials.items()
        for result in pool.run_trials([trial])
        if result.violations
    }
    return {name: [] if CASES[name] in failures else [trials[CASES[name]]] for name in names}, list(failures.values())


def _select_generated_trials(
    names: Sequence[str], pool: TrialPool, seeds: range
) -> tuple[dict[str, list[Trial]], list[str]]:
    """Return the trials in which each mechanism intervened, and the failures of the unmodified operator."""
    trials = {seed: generate_trial(seed, Inputs()) for seed in seeds}
    baseline = list(pool.run_trials(trials.values()))
    failures = [_describe_failure(result) for result in baseline if result.violations]
    return {name: [trials[seed] for seed in select_seeds(name, baseline)] for name in names}, failures


def _describe_failure(result: TrialResult) -> str:
    violation = result.violations[0]
    return f"{'+'.join(result.families)}, seed {result.seed}: {violation.invariant}: {violation.message}"


def _parse_seeds(text: str) -> range:
    first, _, last = text.partition("..")
    if not (first.isdecimal() and last.isdecimal() and int(first) <= int(last)):
        raise argparse.ArgumentTypeError(f"{text!r} is not a range such as 0..999")
    return range(int(first), int(last) + 1)


def main() -> int:
    parser = argparse.ArgumentParser(prog="python -m bench.mutation", description=__doc__)
    parser.add_argument("--seeds", type=_parse_seeds, help="use generated trials, such as 0..999")
    parser.add_argument("--only", default="*", metavar="GLOB", help="mutants to check, such as 'guard/*'")
    parser.add_argument("--max-reruns", type=int, default=60, help="per mutant; default: %(default)s")
    parser.add_argument("--jobs", type=int, default=os.cpu_count() or 1)
    parser.add_argument("--output", type=Path, default=Path("out/mutation.json"), help="default: %(default)s")
    options = parser.parse_args()
    names = [name for name in MUTANTS if fnmatchcase(name, options.only)]
    if not names:
        parser.error(f"--only matches none of {', '.join(MUTANTS)}")
    if min(options.jobs, options.max_reruns) < 1:
        parser.error("--jobs and --max-reruns must be at least 1")
    options.output.parent.mkdir(parents=True, exist_ok=True)

    with closing(TrialPool(run_baseline, options.jobs, _TIMEOUT_SECONDS)) as pool:
        trials, failures = (
            _select_generated_trials(names, pool, options.seeds) if options.seeds else _select_named_trials(names, pool)
        )
    print(f"baseline: {len(failures)} trials failing and excluded", *failures, sep="\n  ", flush=True)
    results = []
    for name in names:
        result = check_mutant(name, trials[name][: options.max_reruns], options.jobs)
        print(f"{name:28} {result.status:9} {result.reruns:3} of {len(trials[name]):<4} {result.detail}", flush=True)
        results.append(result)
    options.output.write_text(json.dumps({"baselineFailures": failures, "mutants": list(map(asdict, results))}) + "\n")
    survivors, unexplained = [r.mutant for r in results if r.status != "killed"], list_unexplained(results)
    print(f"{len(results) - len(survivors)} of {len(results)} killed; not killed: {', '.join(survivors) or 'none'}")
    print(f"not explained by a second check of the same rule: {', '.join(unexplained) or 'none'}")
    return int(bool(unexplained or failures))


if __name__ == "__main__":
    sys.exit(main())
