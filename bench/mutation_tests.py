"""Disable each safety mechanism in turn, and name the fastest test of the given suites that fails.

A first pass records which mechanisms intervene in each test. Each mutant then runs on those tests, fastest first.
Mutants exist only in pytest's process, so the functional, chart and rule tests are left out. This module is also
the pytest plugin of both passes.
"""

import argparse
import json
import os
import subprocess
import sys
import tempfile
from collections.abc import Generator, Iterable, Sequence
from concurrent.futures import ThreadPoolExecutor
from dataclasses import asdict, dataclass
from fnmatch import fnmatchcase
from pathlib import Path

import pytest

from bench.mutants import MUTANTS, disable_mechanism, observe_mechanisms
from tests.programs import DIRECTORIES, ROOT

_INTERVENED = pytest.StashKey[Sequence[str]]()
_MODULE = "bench.mutation_tests"


@dataclass(frozen=True, slots=True)
class Observation:
    """One run of a test. ``intervened`` names the mutants that would have behaved differently in it."""

    test: str
    seconds: float
    has_passed: bool
    intervened: Sequence[str] = ()


def pytest_addoption(parser: pytest.Parser) -> None:
    parser.addoption("--mutant", help="disable this mechanism during each test")
    parser.addoption("--observations", type=Path, help="append an observation of each test to this file")


@pytest.hookimpl(wrapper=True)
def pytest_runtest_call(item: pytest.Item) -> Generator[None]:
    if mutant := item.config.getoption("mutant"):
        with disable_mechanism(mutant):
            return (yield)
    with observe_mechanisms() as item.stash[_INTERVENED]:
        return (yield)


@pytest.hookimpl(wrapper=True)
def pytest_runtest_makereport(item: pytest.Item) -> Generator[None, pytest.TestReport, pytest.TestReport]:
    report = yield
    if report.when == "call":
        observation = Observation(item.nodeid, report.duration, not report.failed, item.stash.get(_INTERVENED, []))
        with item.config.getoption("observations").open("a", encoding="utf-8") as file:
            file.write(json.dumps(asdict(observation)) + "\n")
    return report


def run_tests(*arguments: str) -> list[Observation]:
    """Run pytest with this plugin. Raises RuntimeError unless it passed, or failed in a test."""
    with tempfile.NamedTemporaryFile("r", encoding="utf-8") as file:
        command = [sys.executable, "-m", "pytest", "-q", "-p", _MODULE, f"--observations={file.name}", *arguments]
        result = subprocess.run(command, cwd=ROOT, capture_output=True, text=True, check=False)
        if result.returncode not in (pytest.ExitCode.OK, pytest.ExitCode.TESTS_FAILED):
            raise RuntimeError(f"pytest exited with {result.returncode}:\n{result.stdout[-2000:]}{result.stderr}")
        return [Observation(**json.loads(line)) for line in file]


def select_tests(mutant: str, baseline: Iterable[Observation]) -> list[str]:
    """Return the passing tests in which a mechanism intervened, fastest first."""
    relevant = (run for run in baseline if run.has_passed and mutant in run.intervened)
    return [run.test for run in sorted(relevant, key=lambda run: run.seconds)]


def find_failing_test(mutant: str, tests: Sequence[str]) -> Observation | None:
    """Return the first of the tests that fails with a mechanism disabled."""
    runs = run_tests(f"--mutant={mutant}", "--exitfirst", *tests) if tests else []
    return next((run for run in runs if not run.has_passed), None)


def main() -> int:
    parser = argparse.ArgumentParser(prog=f"python -m {_MODULE}", description=__doc__)
    parser.add_argument("--suite", nargs="+", default=["quick", "smoke"], help="default: those of .ci/run")
    parser.add_argument("--only", default="*", metavar="GLOB", help="mutants to check, such as 'guard/*'")
    parser.add_argument("--max-tests", type=int, default=40, help="per mutant; default: %(default)s")
    parser.add_argument("--jobs", type=int, default=os.cpu_count() or 1)
    options = parser.parse_args()
    names = [name for name in MUTANTS if fnmatchcase(name, options.only)]
    if not names:
        parser.error(f"--only matches none of {', '.join(MUTANTS)}")
    if min(options.jobs, options.max_tests) < 1:
        parser.error("--jobs and --max-tests must be at least 1")

    common = [f"--numprocesses={options.jobs}", *(f"--ignore={directory}" for directory in DIRECTORIES)]
    baseline = [run for suite in options.suite for run in run_tests(f"--suite={suite}", *common)]
    failing = [run.test for run in baseline if not run.has_passed]
    print(f"baseline: {len(baseline)} tests, {len(failing)} failing and excluded", *failing, sep="\n  ", flush=True)
    tests = {name: select_tests(name, baseline) for name in names}
    missed = []
    with ThreadPoolExecutor(options.jobs) as pool:
        failures = pool.map(lambda name: find_failing_test(name, tests[name][: options.max_tests]), names)
        for name, failure in zip(names, failures, strict=True):
            outcome = f"{failure.seconds:6.2f} s  {failure.test}" if failure else "not noticed"
            print(f"{name:32} {len(tests[name]):4} tests  {outcome}", flush=True)
            missed += [] if failure else [name]
    print(f"{len(names) - len(missed)} of {len(names)} noticed; not noticed: {', '.join(missed) or 'none'}")
    return int(bool(missed))


if __name__ == "__main__":
    sys.exit(main())
