"""Fit the weights that rank error messages, using labelled cases.

The model is an L2-regularised conditional logit over the features in ``signs.toml``. Each case selects one message, or
none if it is healthy or no message states the cause. Accuracy comes from two-fold cross-validation; ``--write`` stores
weights fitted on all cases.
"""

import argparse
import re
import sys
import tarfile
import tempfile
import zlib
from collections.abc import Sequence
from dataclasses import dataclass
from datetime import UTC, datetime
from pathlib import Path
from typing import Any

import numpy as np

from bench.cases import alerts_beside, cases_in
from bench.expected import Expected, any_of
from incident_agents._diagnosis.complaints.collection import Complaint, collect_error_messages
from incident_agents._diagnosis.complaints.signs import FILE, extract_features
from incident_commander._cli.diagnose.work import diagnose_bundle
from incident_commander._facts.bundles.bundle import Bundle
from incident_commander._facts.bundles.pasted.paste import build_bundle

_ROUNDS, _RATE, _L2_PENALTY = 400, 0.5, 0.02
_HEALTHY_WEIGHT, _UNSTATED_WEIGHT = 3.0, 0.4
"""Sample weights of a healthy case and of a case in which no message states the cause."""


@dataclass(frozen=True, slots=True)
class Choice:
    """A training case. ``told`` has each message's features; ``right`` has its label, plus a last one for "none"."""

    title: str
    told: Sequence[frozenset[str]]
    right: Sequence[bool]
    counts: float


def main(arguments: Sequence[str]) -> int:
    """Fit and print the weights."""
    parser = argparse.ArgumentParser(prog="python -m bench.complaints", description=__doc__)
    parser.add_argument("cases", type=Path, nargs="+", help="folders or archives (tar) of cases")
    parser.add_argument("--write", action="store_true", help=f"store the weights in {FILE.name}")
    options = parser.parse_args(arguments)
    choices = [choice for path in options.cases for choice in _choices(path)]
    halves = [[c for c in choices if zlib.crc32(c.title.encode()) % 2 == half] for half in (0, 1)]
    for training, held_out in (halves, halves[::-1]):
        print(f"held-out:{_format_accuracy(held_out, learned(training))}")
    weights = learned(choices)
    print(f"all:        {_format_accuracy(choices, weights)}")
    lines = [f"{sign} = {weight:.1f}" for sign, weight in sorted(weights.items(), key=lambda pair: -pair[1])]
    print("\n".join(lines))
    if options.write:
        table = "\n".join(["[weights]", *lines, "", ""])
        written = re.sub(r"\[weights\]\n.*?\n\n", lambda _: table, FILE.read_text(encoding="utf-8"), flags=re.DOTALL)
        FILE.write_text(written, encoding="utf-8")
    return 0


def learned(choices: Sequence[Choice]) -> dict[str, float]:
    """Fit a weight for each feature by gradient ascent."""
    names = sorted({sign for choice in choices for told in choice.told for sign in told})
    tables = [(_table(choice, names), np.array(choice.right, dtype=float), choice.counts) for choice in choices]
    weights = np.zeros(len(names))
    for _ in range(_ROUNDS):
        slope = -_L2_PENALTY * weights
        for table, right, counts in tables:
            likely = np.exp(table @ weights - (table @ weights).max())
            likely /= likely.sum()
            wanted = likely * right / (likely * right).sum()
            slope += counts * (wanted - likely) @ table / len(tables)
        weights += _RATE * slope
    return {name: float(weight) for name, weight in zip(names, weights, strict=True)}


def _table(choice: Choice, names: Sequence[str]) -> np.ndarray[Any, Any]:
    rows = [[float(name in told) for name in names] for told in choice.told]
    return np.array([*rows, [0.0] * len(names)])


def _format_accuracy(choices: Sequence[Choice], weights: dict[str, float]) -> str:
    labelled = [c for c in choices if any(c.right[:-1])]
    healthy = [c for c in choices if c.counts == _HEALTHY_WEIGHT]
    hits = sum(c.right[max(range(len(c.told)), key=lambda n, c=c: _sum(c.told[n], weights))] for c in labelled)  # type: ignore[misc]
    false_positives = sum(max(_sum(features, weights) for features in c.told) > 0 for c in healthy)
    return f"top-1: {hits} of {len(labelled)}; false positives: {false_positives} of {len(healthy)} healthy cases"


def _sum(told: frozenset[str], weights: dict[str, float]) -> float:
    return sum(weights.get(sign, 0.0) for sign in told)


def _choices(place: Path) -> list[Choice]:
    with tempfile.TemporaryDirectory() as unpacked:
        if place.is_file():
            with tarfile.open(place) as archive:
                archive.extractall(unpacked, filter="data")
        cases, refused = cases_in(Path(unpacked) if place.is_file() else place)
        print(*refused, sep="\n", file=sys.stderr, end="\n" if refused else "")
        return [choice for given, expected in cases if (choice := _choice(given, expected)) is not None]


def _choice(given: Path, expected: Expected) -> Choice | None:
    bundle = Bundle(given) if given.is_dir() else build_bundle([(given.name, given.read_bytes())], datetime.now(UTC))
    case = diagnose_bundle(bundle, alerts=alerts_beside(given.parent)).case
    complaints = collect_error_messages(case)
    right = [not expected.healthy and _is_right(one, expected) for one in complaints]
    counts = _HEALTHY_WEIGHT if expected.healthy else 1.0 if any(right) else _UNSTATED_WEIGHT
    told = [extract_features(case, one) for one in complaints]
    return Choice(expected.title, told, [*right, not any(right)], counts) if told else None


def _is_right(one: Complaint, expected: Expected) -> bool:
    wanted = {named.lower() for named in expected.objects}
    about = not wanted or any(ref.lower() in wanted for ref in (str(one.subject), *one.refs))
    return about and all(any_of(f"{one.message} {one.subject}", group) for group in expected.says)


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
