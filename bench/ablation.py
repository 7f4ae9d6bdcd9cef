"""Disable each analyser, detector, fallback and enrichment in turn, and count the cases that change.

Every case is diagnosed once to record which steps fire. Only those are disabled, and only the analysers that called
them run again. A step that never fires may still cover a failure that the cases lack: read it before deleting it.
"""

import argparse
import inspect
import sys
import tarfile
import tempfile
from annotationlib import Format, get_annotations
from collections import defaultdict
from collections.abc import Callable, Iterable, Iterator, Sequence
from contextlib import ExitStack, contextmanager
from dataclasses import dataclass, field, replace
from datetime import UTC, datetime
from functools import partial
from pathlib import Path
from typing import Any
from unittest.mock import patch

from bench.cases import alerts_beside, cases_in, summarise_report
from bench.expected import Expected, judged
from incident_agents._diagnosis import engine
from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.engine import Workup, run_analysers
from incident_agents._diagnosis.finding import Finding
from incident_agents._diagnosis.report.report import report_of
from incident_commander._cli.diagnose.work import diagnose_bundle
from incident_commander._facts.bundles.bundle import Bundle
from incident_commander._facts.bundles.pasted.paste import build_bundle

_PACKAGE = "incident_agents._diagnosis."
_MAX_LOST_CASES = 5
"""A step that decides this many causes is clearly needed, and is not disabled again."""
_ENGINE = ""
"""The caller of a step that runs outside any analyser."""

Score = tuple[bool, bool, bool]
"""Whether the cause is right, the advice is right, and the advice is harmless."""


@dataclass
class Contribution:
    """How often a step fired, and the cases that get worse without it by each measure of ``Score``."""

    fired: int = 0
    lost: tuple[list[str], ...] = field(default_factory=lambda: ([], [], []))


def _build_bypass(function: Callable[..., Any]) -> Callable[..., Any] | None:
    """Return a stand-in that detects or adds nothing, or None if the function's signature is not that of a step."""
    *parameters, result = get_annotations(function, format=Format.STRING).values() or [""]
    if result == "Iterator[Finding]":
        inputs = [index for index, annotation in enumerate(parameters) if annotation.endswith("[Finding]")]
        return lambda *arguments: list(arguments[inputs[0]]) if inputs else []
    if result == "Finding" and result in parameters:
        return lambda *arguments: arguments[parameters.index(result)]
    if result.endswith("| None") and ("Case" in parameters or "Finding" in (*parameters, result.split()[0])):
        return lambda *_: None
    return None


class Ablation:
    """Accumulates each step's contribution over the measured cases."""

    def __init__(self) -> None:
        self.steps: dict[str, Contribution] = {}
        self._callers: defaultdict[str, set[str]] = defaultdict(set)
        self._caller = _ENGINE
        self._disabled = ""
        self._bypassed = False

    @contextmanager
    def instrument(self) -> Iterator[None]:
        """Intercept every step, including those that modules import or list in tuples."""
        modules = [module for name, module in sys.modules.items() if name.startswith(_PACKAGE)]
        members = [(module, name, value) for module in modules for name, value in vars(module).items()]
        wrappers = {}
        for module, name, value in members:
            if inspect.isfunction(value) and value.__module__ == module.__name__ and (bypass := _build_bypass(value)):
                step = f"{module.__name__.removeprefix(_PACKAGE)}:{name}"
                self.steps[step] = Contribution()
                wrappers[id(value)] = partial(self._call_step, step, value, bypass)
        with ExitStack() as stack:
            stack.enter_context(patch.object(engine, "run_analysers", self._run_analysers))
            for module, name, value in members:
                if id(value) in wrappers:
                    stack.enter_context(patch.object(module, name, wrappers[id(value)]))
                elif isinstance(value, tuple) and any(id(item) in wrappers for item in value):
                    stack.enter_context(patch.object(module, name, tuple(wrappers.get(id(f), f) for f in value)))
            yield

    def measure(self, name: str, diagnose: Callable[[], Workup], score: Callable[[Workup], Score]) -> Score:
        """Diagnose a case, then repeat without each step that fired. Return the score with all steps enabled."""
        self._callers.clear()
        baseline = diagnose()
        fired = {step: set(callers) for step, callers in self._callers.items()}
        case = baseline.case
        baseline = self._rerun(case, baseline, set())  # as the engine returns it, like the runs it is compared with
        before = score(baseline)
        for step, callers in fired.items():
            contribution = self.steps[step]
            contribution.fired += 1
            if len(contribution.lost[0]) >= _MAX_LOST_CASES:
                continue
            self._disabled, self._bypassed = step, False
            workup = self._rerun(case, baseline, callers)
            if not self._bypassed:  # the case has cached the step's result
                callers.update(analyser for analyser, findings in baseline.by_analyser.items() if findings)
                workup = self._rerun(replace(case), baseline, callers)
            self._disabled = ""
            after = before if workup.diagnosis == baseline.diagnosis else score(workup)
            for cases, was_right, is_right in zip(contribution.lost, before, after, strict=True):
                if was_right and not is_right:
                    cases.append(name)
        return before

    def _rerun(self, case: Case, baseline: Workup, callers: set[str]) -> Workup:
        found = {**baseline.by_analyser, **run_analysers(callers - {_ENGINE}, case)}
        if callers and _ENGINE not in callers and found == baseline.by_analyser:
            return baseline
        with patch.multiple(engine, build_case=lambda *_: case, run_analysers=lambda *_: found):
            return engine.run_diagnosis(case.evidence, case.incident, case.now)

    def _run_analysers(self, analysers: Iterable[str], case: Case) -> dict[str, list[Finding]]:
        found: dict[str, list[Finding]] = {}
        for analyser in analysers:
            self._caller = analyser
            found |= run_analysers([analyser], case)
        self._caller = _ENGINE
        return found

    def _call_step(
        self, step: str, function: Callable[..., Any], bypass: Callable[..., Any], /, *arguments: Any, **options: Any
    ) -> Any:
        arguments = tuple(list(value) if isinstance(value, Iterator) else value for value in arguments)
        result = neutral = bypass(*arguments)
        if step == self._disabled:
            self._bypassed = True
        else:
            result = function(*arguments, **options)
            result = list(result) if isinstance(neutral, list) else result
            if result is not neutral and result != neutral:
                self._callers[step].add(self._caller)
        return iter(result) if isinstance(neutral, list) else result


def _diagnose(path: Path) -> Workup:
    bundle = Bundle(path) if path.is_dir() else build_bundle([(path.name, path.read_bytes())], datetime.now(UTC))
    return diagnose_bundle(bundle, alerts=alerts_beside(path.parent))


def _score(expected: Expected, workup: Workup) -> Score:
    marks = judged(summarise_report(report_of("case", workup)), expected)
    return bool(marks.cause or marks.silent), bool(marks.advice), not marks.harmful


def main(arguments: Sequence[str]) -> int:
    """Print the steps, the least useful first."""
    parser = argparse.ArgumentParser(prog="python -m bench.ablation", description=__doc__)
    parser.add_argument("cases", type=Path, nargs="+", help="directories or tar archives with one directory per case")
    ablation, scores = Ablation(), []
    with ablation.instrument():
        for source in parser.parse_args(arguments).cases:
            with tempfile.TemporaryDirectory() as scratch:
                if source.is_file() and tarfile.is_tarfile(source):
                    with tarfile.open(source) as archive:
                        archive.extractall(scratch, filter="data")
                inputs, errors = cases_in(source if source.is_dir() else Path(scratch))
                if not inputs:
                    parser.error(f"{source}: no cases found; expected a directory or tar archive of cases")
                print(f"{source}: {len(inputs)} inputs", *errors, sep="\n", file=sys.stderr)
                for path, expected in inputs:
                    scores.append(
                        ablation.measure(path.parent.name, partial(_diagnose, path), partial(_score, expected))
                    )
    print(f"Cases that get worse without each step; counting stops at {_MAX_LOST_CASES} causes.")
    print(" fired  cause advice   harm  step")
    for step, result in sorted(ablation.steps.items(), key=lambda item: (sum(map(len, item[1].lost)), item[1].fired)):
        print(*(f"{count:6}" for count in (result.fired, *map(len, result.lost))), "", step, *result.lost[0][:1])
    causes, advice, harmless = map(sum, zip(*scores, strict=True))
    print(f"{len(scores)} inputs: cause right {causes}, advice right {advice}, harmful {len(scores) - harmless}")
    return 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
