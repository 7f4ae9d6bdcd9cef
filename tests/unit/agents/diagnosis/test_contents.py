"""The generated table of contents is the one that is committed, and no analyser is forgotten."""

import importlib
import inspect
import re
from pathlib import Path

from incident_agents._diagnosis import analysers
from incident_agents._diagnosis.contents import README, render_analyser_index
from incident_agents._diagnosis.node_faults import node_signatures
from incident_agents._diagnosis.symptoms import known_errors
from incident_commander.api.causes import Cause


def test_the_table_of_contents_is_up_to_date() -> None:
    assert README.read_text(encoding="utf-8") == render_analyser_index(), "make generate"


def test_every_file_is_found_once_and_no_other_is_in_the_order() -> None:
    files = [path for path in README.parent.rglob("*.py") if "\nQUESTION = " in path.read_text(encoding="utf-8")]
    assert sorted(files) == sorted(Path(inspect.getfile(analyser)) for analyser in analysers.ALL.values())
    assert {path.stem for path in files} >= set(analysers.ORDER.split())


def named_in(source: str) -> set[Cause]:
    """With those of its parts: modules beside analysers that have no question of their own, and yield findings."""
    named = {Cause[name] for name in re.findall(r"\bCause\.([A-Z_]+)\b", source) if name in Cause.__members__}
    for part in re.findall(
        r"^from (incident_agents\._diagnosis\.(?:analysers|node_faults)\.\S+) import", source, re.MULTILINE
    ):
        text = inspect.getsource(importlib.import_module(part))
        if "\nQUESTION = " not in text and "-> Iterator[Finding]:" in text:
            named |= named_in(text)
    return named


def test_every_analyser_may_find_what_its_code_names_and_nothing_else() -> None:
    for name, analyser in analysers.ALL.items():
        _, question, rest = re.split(r"\nQUESTION = ((?s:.*?)\n\))\n", inspect.getsource(analyser))
        named = named_in(f"{inspect.getsource(analyser).partition('QUESTION = ')[0]}{rest}")
        named |= {e.cause for e in node_signatures.load_node_errors()} if "node_signatures" in question else set()
        named |= {e.cause for e in known_errors.ALL if e.cause is not None} if "known_errors" in question else set()
        assert analyser.QUESTION.causes == named, name
