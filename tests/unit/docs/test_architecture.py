"""The phases on the page are those of the code, and so is what follows each."""

import ast
import inspect
import re
import textwrap
from collections.abc import Iterator
from functools import cache
from types import FunctionType, ModuleType

from generators.reference import ROOT
from incident_commander._core.tables.hold.facts import Stage
from incident_commander._core.tables.hold.table import HOLD_TABLE, Decision
from incident_commander._processes.coordinator import decide
from incident_commander.api.incident import Outcome, Phase

PAGE = (ROOT / "docs" / "reference" / "lifecycle.md").read_text()
_ROW = re.compile(r"^\| (?!Phase )(?P<phase>[A-Z]\w+) \|(?:[^|]*\|){2} (?P<then>[\w, ]*?) ?\|$", re.M)
_ARROW = re.compile(r"^ +(?P<one>\w+) --> (?P<other>\w+)", re.M)


def reached(function: object, seen: set[object]) -> Iterator[str]:
    """The phases that a decision sets, and what it calls."""
    if not isinstance(function, FunctionType) or function in seen or "coordinator" not in function.__module__:
        return
    seen.add(function)
    for call in ast.walk(ast.parse(textwrap.dedent(inspect.getsource(function)))):
        if not isinstance(call, ast.Call):
            continue
        told = [keyword.value for keyword in call.keywords if keyword.arg == "phase"] + call.args[:1]
        yield from (Phase[v.attr] for v in told if isinstance(v, ast.Attribute) and ast.unparse(v.value) == "Phase")
        called = call.func.id if isinstance(call.func, ast.Name) else ""
        if isinstance(call.func, ast.Attribute) and isinstance(call.func.value, ast.Name):
            module = inspect.unwrap(function).__globals__.get(call.func.value.id)
            yield from reached(getattr(module, call.func.attr, None) if isinstance(module, ModuleType) else None, seen)
        yield from reached(inspect.unwrap(function).__globals__.get(called), seen)


@cache
def following() -> dict[str, set[str]]:
    """What the code lets follow each phase by itself."""
    overtaken = set(reached(decide._finish_if_obsolete, {decide.follow_healthy_target}))
    found = {phase: set(reached(handler, set())) for phase, handler in decide._PHASE_HANDLERS.items()}
    found[Phase.DIAGNOSING] |= set(reached(decide.follow_healthy_target, set()))  # It runs in no other phase.
    # The code can reach every hold from any phase, but the table lets an Incident wait only before its first write.
    waits = [row for row in HOLD_TABLE if row.decision is Decision.WAIT]
    assert all({Stage.NEW, ~Stage.HANDLED} & {*row.conditions} for row in waits)
    for phase in found.keys() - {Phase.DIAGNOSING, Phase.PLANNING, Phase.VOTING, Phase.AWAITING_APPROVAL}:
        found[phase].discard(Phase.PENDING)
    return {phase: (then if phase is Phase.PENDING else then | overtaken) - {phase} for phase, then in found.items()}


def test_the_table_says_what_follows_each_phase() -> None:
    rows = {row["phase"]: set(filter(None, row["then"].split(", "))) for row in _ROW.finditer(PAGE)}
    assert rows.keys() == set(Phase)
    assert {phase: then for phase, then in rows.items() if then} == following()


def test_the_diagram_shows_every_phase_and_only_ways_that_there_are() -> None:
    diagram = PAGE[PAGE.index("stateDiagram") :].partition("```")[0]
    arrows = [(found["one"], found["other"]) for found in _ARROW.finditer(diagram)]
    assert {phase for arrow in arrows for phase in arrow} == set(Phase)
    assert not [arrow for arrow in arrows if arrow[1] not in following()[arrow[0]]]


def test_every_outcome_is_explained() -> None:
    table = PAGE[PAGE.index("## Outcomes") :].partition("\n## ")[0]
    assert set(re.findall(r"^\| (\w+) \| [RCE]", table, re.M)) == set(Outcome)
