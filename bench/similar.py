"""Measures the accuracy and speed of similar-Incident search when the cause is not yet known.

Queries and history are simulated with different seeds. The threshold was tuned on seeds below 100.
"""

import asyncio
import json
import sys
import time
from collections.abc import Callable, Iterable, Sequence
from dataclasses import dataclass
from datetime import timedelta
from itertools import cycle, islice
from typing import Any

from incident_commander._facts.logs.gist import extract_message
from incident_commander._reporting.history.memory import build_pattern, rank_similar
from incident_commander.api.incident import Incident
from incident_commander.api.pattern import Pattern
from incident_commander.api.policy import Mode
from incident_commander.api.statement import CitationKind
from incident_rehearsal._simulator.scenarios.catalogue import SCENARIOS
from incident_rehearsal._simulator.system import RehearsedSystem, build_policy
from incident_rehearsal._simulator.world import World

REMEMBERED, ASKED = (101, 102), (103,)
RECORDS = 12 * 1500
"""The capacity of one year of records."""
_LATER = timedelta(days=30)


@dataclass(frozen=True, slots=True)
class Labelled:
    """An Incident and the cause that its scenario injected (``truth``)."""

    truth: str
    incident: Incident
    pattern: Pattern


async def rehearsed(names: Iterable[str], seeds: Iterable[int]) -> list[Labelled]:
    """Simulate the scenarios and return the finished Incidents. UIDs are replaced because they repeat for a seed."""
    found = []
    for name in names:
        for seed in seeds:
            world = World(seed)
            system = RehearsedSystem(world, policies=[build_policy(Mode.AUTO)])
            SCENARIOS[name].prepare(world)
            await system.engine.run(seconds=3 * 3600, until=system.settled)
            for number, incident in enumerate(system.incidents()):
                pattern = build_pattern(incident)
                if pattern is not None:
                    own = pattern.model_copy(update={"uid": f"{name}/{seed}/{number}"})
                    found.append(Labelled(str(SCENARIOS[name].truth.cause), incident, own))
    return found


def asked_by_log(one: Labelled) -> Pattern | None:
    """Build a query with a log line but no diagnosed cause."""
    cited = [c for hypothesis in one.incident.status.hypotheses[:1] for c in hypothesis.evidence]
    said = next((extract_message(c.value) for c in cited if c.kind is CitationKind.LOG), "")
    return _undiagnosed(one, said) if said else None


def asked_by_alert(one: Labelled) -> Pattern | None:
    """Build a query from the alert alone."""
    return _undiagnosed(one, one.incident.spec.description)


def _undiagnosed(one: Labelled, says: str) -> Pattern:
    return one.pattern.model_copy(update={"cause": "", "confidence": 0, "around": [], "says": says[:120]})


def recall(
    asked: Sequence[Labelled], past: Sequence[Labelled], ask: Callable[[Labelled], Pattern | None]
) -> dict[str, int]:
    """Count correct top-1 results, and incorrect results at any rank."""
    truth = {one.pattern.uid: one.truth for one in past}
    if len(truth) < len(past):
        raise ValueError("two of the remembered Incidents have one UID, so one has the label of the other")
    result = {"asked": 0, "first_right": 0, "found": 0, "wrong": 0}
    for one in asked:
        pattern = ask(one)
        if pattern is None or one.truth not in truth.values():
            continue
        later = pattern.model_copy(update={"began": pattern.began + _LATER})
        right = [truth[it.pattern.uid] == one.truth for it in rank_similar(later, [it.pattern for it in past])]
        result["asked"] += 1
        result["first_right"] += right[:1] == [True]
        result["found"] += len(right)
        result["wrong"] += right.count(False)
    return result


def run(*, say: Callable[[str], None], names: Sequence[str] = ()) -> dict[str, Any]:
    """Run the similarity benchmark."""
    known = names or [name for name, scenario in SCENARIOS.items() if scenario.truth.cause is not None]
    say("similar: simulating the history and the queries")
    past, asked = [asyncio.run(rehearsed(known, seeds)) for seeds in (REMEMBERED, ASKED)]
    many = [one.pattern.model_copy(update={"uid": str(n)}) for n, one in enumerate(islice(cycle(past), RECORDS))]
    question = asked[0].pattern.model_copy(update={"began": asked[0].pattern.began + _LATER})
    say("similar: searching a year")
    began = time.process_time()
    rank_similar(question, many)
    spent = time.process_time() - began
    return {
        "by_log": recall(asked, past, asked_by_log),
        "by_alert": recall(asked, past, asked_by_alert),
        "records": RECORDS,
        "search_cpu_seconds": round(spent, 2),
    }


if __name__ == "__main__":
    print(json.dumps(run(say=lambda line: print(line, file=sys.stderr)), indent=2))
