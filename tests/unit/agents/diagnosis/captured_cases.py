"""All captured fixtures: the cause that each has, its evidence, and which analysers find it.

``python -m tests.unit.agents.diagnosis.captured_cases`` (``make generate``) writes the last into captured/README.md,
and all that is found into findings.json: what a change of the code alters there shows in its diff.
"""

import functools
import json
import tempfile
from dataclasses import replace
from pathlib import Path

from e2e.captures.bundles import CAUSES as SCENARIOS
from e2e.captures.bundles import FIXTURES, unpack
from e2e.captures.controls import CONTROLS
from e2e.captures.custom import CUSTOM
from e2e.captures.disks import DISKS
from e2e.captures.edits import EDITS
from e2e.captures.outages import OUTAGES
from e2e.captures.placement import PLACEMENT
from e2e.captures.programs import PROGRAMS
from e2e.captures.refusals import REFUSALS
from e2e.captures.rollouts import ROLLOUTS
from e2e.captures.series import SERIES
from e2e.captures.stores import STORES
from e2e.captures.targets import TARGETS
from e2e.captures.two_nodes import TWO_NODES
from e2e.captures.vertical import VERTICAL
from incident_agents._diagnosis.analysers import ALL
from incident_agents._diagnosis.engine import Workup, run_diagnosis
from incident_agents._diagnosis.finding import Finding
from incident_commander._facts.bundles.replay import read_evidence
from incident_commander._facts.snapshot.evidence import Evidence
from incident_commander.api.meta import TargetRef
from tests.unit.agents.diagnosis.recorded_once import RECORDED

_MADE = (
    *(REFUSALS, PLACEMENT, PROGRAMS, ROLLOUTS, STORES, TARGETS, OUTAGES, VERTICAL, SERIES, DISKS, TWO_NODES, CUSTOM),
    EDITS,
)
CAUSES = SCENARIOS | RECORDED | {name: cause for table in _MADE for name, (_, cause) in table.items()}
"""By name of the fixture."""
README = FIXTURES / "README.md"
FINDINGS = Path(__file__).with_name("findings.json")
_HEAD = """\
# Captured fixtures

Made by `make generate`; do not edit. Which analyser finds the first hypothesis of which fixture.

| analyser | fixtures |
|---|---|
"""


ASKED_ABOUT = {
    "daemon-kept-away": "DaemonSet/log-agent",
    "gateway-crossed": "Deployment/edge",
    "vertical-needs-more": "Deployment/web",
    "wrong-address": "Deployment/web",
}
"""Nothing fails in these recordings, so the user's question is the only symptom."""


@functools.cache
def recorded(name: str) -> Evidence:
    """What a fixture holds: around its target where it was captured for one, else all of its namespace."""
    with tempfile.TemporaryDirectory() as folder:
        unpack(name, Path(folder))
        about = json.loads((Path(folder) / "bundle.json").read_text(encoding="utf-8"))
        evidence = read_evidence(Path(folder), namespace=about["namespaces"][0])
    if name in ASKED_ABOUT:
        kind, target = ASKED_ABOUT[name].split("/")
        return replace(evidence, target=TargetRef(api_version="apps/v1", kind=kind, namespace=name, name=target))
    return evidence


@functools.cache
def worked_up(name: str) -> Workup:
    """Its diagnosis."""
    evidence = recorded(name)
    return run_diagnosis(evidence, None, evidence.captured_at)


def shown() -> dict[str, list[str]]:
    """By name of the analyser, the fixtures whose first hypothesis it finds."""
    found: dict[str, list[str]] = {analyser: [] for analyser in ALL}
    for name in sorted(CAUSES):
        first = worked_up(name).diagnosis.hypotheses[0]
        for analyser, findings in worked_up(name).by_analyser.items():
            if any((f.cause, f.object) == (first.cause, first.object) for f in findings):
                found[analyser].append(name)
    return found


def contents() -> str:
    """The text of the README."""
    rows = [f"| {analyser} | {', '.join(names)} |\n" for analyser, names in sorted(shown().items())]
    return _HEAD + "".join(rows)


def findings() -> str:
    """All that is found in each fixture, before and after ranking, as the text of ``FINDINGS``."""
    found = {
        name: {
            "verdict": worked_up(name).verdict,
            "hypotheses": [
                h.model_dump(mode="json", exclude_defaults=True, exclude={"analyser"})
                for h in worked_up(name).diagnosis.hypotheses
            ],
            "found": {
                analyser: [_plain(f) for f in of_one]
                for analyser, of_one in worked_up(name).by_analyser.items()
                if of_one
            },
        }
        for name in sorted([*CAUSES, *CONTROLS])
    }
    return json.dumps(found, indent=1, sort_keys=True, ensure_ascii=False) + "\n"


def _plain(finding: Finding) -> dict[str, object]:
    return {
        "cause": finding.cause,
        "object": str(finding.object),
        "confidence": finding.confidence,
        "summary": finding.summary,
        "facts": dict(finding.facts),
        "evidence": [f"{c.kind} {c.ref} {c.path} = {c.value}" for c in finding.evidence],
        "about": sorted(finding.affected),
        "depends_on": sorted(finding.depends_on),
    }


if __name__ == "__main__":
    FINDINGS.write_text(findings(), encoding="utf-8")
    README.write_text(contents(), encoding="utf-8")
