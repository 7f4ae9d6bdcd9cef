"""Fit the confidence weights on half of the applications in a set of cases, and score them on the other half.

A case's application is its name up to the first dash. Each case with a cause gives one sample: its first hypothesis.
"""

import argparse
import sys
import tarfile
import tempfile
from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import NamedTuple

import numpy as np
import numpy.typing as npt

from bench.cases import alerts_beside, cases_in, summarise_report
from bench.expected import judged
from incident_agents._diagnosis.confidence import MAX_UNCONFIRMED_CONFIDENCE, WEIGHTS, Basis, Support
from incident_agents._diagnosis.ranking import CONFIDENCE_THRESHOLD
from incident_agents._diagnosis.report.report import report_of
from incident_commander._cli.diagnose.work import diagnose_bundle
from incident_commander._facts.bundles.bundle import Bundle

_Array = npt.NDArray[np.float64]
CURRENT_WEIGHTS = np.array([*(basis.value for basis in Basis), *WEIGHTS.values()])
_PRIOR_PRECISION, _STEPS = 4.0, 200


class Sample(NamedTuple):
    """A first hypothesis. ``confidence`` is the reported one, after ranking."""

    application: str
    support: Support
    confidence: int
    is_right: bool


def fit_weights(samples: Sequence[Sample]) -> _Array:
    """Fit a logistic regression with a Gaussian prior at the current weights, since some facts are rare."""
    facts, outcomes = _encode(samples)
    weights = CURRENT_WEIGHTS.copy()
    max_curvature = facts.T @ facts / 4 + _PRIOR_PRECISION * np.eye(len(weights))  # guarantees convergence
    for _ in range(_STEPS):
        gradient = facts.T @ (outcomes - _predict(facts, weights)) - _PRIOR_PRECISION * (weights - CURRENT_WEIGHTS)
        weights += np.linalg.solve(max_curvature, gradient)
    return weights


def _encode(samples: Sequence[Sample]) -> tuple[_Array, _Array]:
    rows = [[*(s.support.basis is b for b in Basis), *(getattr(s.support, fact) for fact in WEIGHTS)] for s in samples]
    return np.array(rows, dtype=float), np.array([s.is_right for s in samples], dtype=float)


def _predict(facts: _Array, weights: _Array) -> _Array:
    return np.asarray(1 / (1 + np.exp(-facts @ weights)))


def _iter_samples(archive: Path) -> Iterator[Sample]:
    with tempfile.TemporaryDirectory() as scratch, tarfile.open(archive) as tar:
        tar.extractall(scratch, filter="data")
        for path, expected in (case for case in cases_in(Path(scratch))[0] if case[0].is_dir()):
            workup = diagnose_bundle(Bundle(path), alerts=alerts_beside(path.parent))
            if (top := workup.findings[0]) and top.support and top.confidence >= CONFIDENCE_THRESHOLD:
                marks = judged(summarise_report(report_of(path.name, workup)), expected)
                yield Sample(path.parent.name.partition("-")[0], top.support, top.confidence, bool(marks.cause))
            workup.case.close()


def _describe_scores(percentages: _Array, outcomes: _Array) -> str:
    high = percentages.round() > MAX_UNCONFIRMED_CONFIDENCE
    above, below = (f"{band.sum():.0f} of {len(band)}" for band in (outcomes[high], outcomes[~high]))
    return f"right at 80 or more {above}, below {below}, Brier score {np.mean((percentages / 100 - outcomes) ** 2):.3f}"


def main(arguments: Sequence[str]) -> int:
    """Print the current and the fitted weights with their scores."""
    parser = argparse.ArgumentParser(prog="python -m bench.calibration", description=__doc__)
    parser.add_argument("archives", type=Path, nargs="+", help="tar archives with one directory per recorded case")
    try:
        samples = [sample for archive in parser.parse_args(arguments).archives for sample in _iter_samples(archive)]
    except (OSError, tarfile.TarError) as error:
        parser.error(f"cannot read an archive: {error}")
    test_applications = sorted({sample.application for sample in samples})[1::2]
    if not test_applications:
        parser.error("the archives must contain diagnosed bundles of at least two applications")
    training = [sample for sample in samples if sample.application not in test_applications]
    test = [sample for sample in samples if sample.application in test_applications]
    facts, outcomes = _encode(test)
    print(f"{len(training)} training and {len(test)} test samples; weights:", *Basis.__members__, *WEIGHTS)
    for name, weights in {"current": CURRENT_WEIGHTS, "fitted": fit_weights(training)}.items():
        percentages = np.minimum(100 * _predict(facts, weights), [sample.support.ceiling for sample in test])
        print(f"{name} {weights.round(2)}: {_describe_scores(percentages, outcomes)}")
    print(f"current, after ranking: {_describe_scores(np.array([s.confidence for s in test], dtype=float), outcomes)}")
    return 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
