"""Score the localiser alone, without analysers, on an archive of recorded cases.

A case's ``before/pods.log``, from ``kubectl logs --prefix --timestamps``, supplies the baseline logs.
"""

import argparse
import re
import tarfile
import tempfile
from collections import Counter
from dataclasses import replace
from pathlib import Path

from bench.cases import cases_in
from incident_agents._diagnosis.case import group_by
from incident_agents._diagnosis.engine import build_case
from incident_agents._diagnosis.localise.ranking import Suspect, localise
from incident_agents._diagnosis.ranking import CONFIDENCE_THRESHOLD
from incident_commander._core.ports import LogRef
from incident_commander._facts.bundles.replay import read_evidence
from incident_commander._facts.collect.log_reader import parse_log

_PREFIXED_LINE = re.compile(r"^\[pod/([^/]+)/([^\]]+)\] (.*)", re.MULTILINE)


def _localise_bundle(bundle: Path) -> list[Suspect]:
    evidence, path = read_evidence(bundle), bundle.parent / "before" / "pods.log"
    rows = _PREFIXED_LINE.findall(path.read_text(errors="replace")) if path.exists() else []
    logs = [
        parse_log(LogRef(evidence.namespace or "", *source), "\n".join(row[2] for row in group), len(group))
        for source, group in group_by(rows, lambda row: row[:2]).items()
    ]
    return localise(
        build_case(replace(evidence, baseline_logs=logs or evidence.baseline_logs), None, evidence.captured_at)
    )


def main() -> None:
    """Print each case's outcome and the totals."""
    parser = argparse.ArgumentParser(prog="python -m bench.localisation", description=__doc__)
    parser.add_argument("archive", type=Path)
    totals = Counter[str]()
    with tempfile.TemporaryDirectory() as scratch, tarfile.open(parser.parse_args().archive) as archive:
        archive.extractall(scratch, filter="data")
        for bundle, expected in (case for case in cases_in(Path(scratch))[0] if case[0].is_dir()):
            outcome, detail = "no origin", ""
            for top in (s for s in _localise_bundle(bundle)[:1] if s.confidence >= CONFIDENCE_THRESHOLD):
                is_right = any(ref.endswith(f"/{top.workload.name}") for ref in expected.objects)
                outcome = "right" if is_right else "other workload"
                detail = f"{top.workload.name} ({top.confidence}): {top.changes[0].describe()}"
            totals[f"{'controls' if expected.healthy else 'faults'}, {outcome}"] += 1
            print(bundle.parent.name, *expected.objects, f"[{outcome}]", detail)
    print(*(f"{name}: {count}" for name, count in sorted(totals.items())), sep="\n")


if __name__ == "__main__":
    main()
