"""The phrases that programs log: each can be found, has a reader, and takes one line to add."""

import re
import shutil
from collections import Counter
from collections.abc import Iterator
from pathlib import Path

import pytest

import incident_agents
import incident_commander
from incident_agents._diagnosis.symptoms import known_errors, platform_failures
from incident_commander._facts.logs import lexicon
from incident_commander._facts.logs.matcher import extract_required_literals
from incident_commander._facts.logs.transcript import IndexedLog
from incident_commander._facts.snapshot.evidence import Log

DEVELOPING = Path(__file__).parents[4] / "docs/developing.md"
PHRASES = [
    (system, phrase)
    for by_system in lexicon.get_entries().values()
    for system, told in by_system.items()
    for entry in told
    for phrase in entry
    if phrase
]


def forget() -> None:
    lexicon.load_files.cache_clear()
    lexicon.get_entries.cache_clear()


@pytest.fixture
def copied(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[Path]:
    folder = Path(shutil.copytree(lexicon.FOLDER, tmp_path / "lexicon"))
    monkeypatch.setattr(lexicon, "FOLDER", folder)
    forget()
    yield folder
    forget()


@pytest.mark.parametrize(("system", "phrase"), PHRASES)
def test_a_phrase_is_a_pattern_with_plain_text_to_look_for_first(system: str, phrase: str) -> None:
    re.compile(phrase, re.IGNORECASE)
    assert min(map(len, extract_required_literals(phrase)), default=0) > 1, f"{system}.toml: {phrase}"


def test_no_phrase_stands_twice() -> None:
    found = Counter(phrase.lower() for _, phrase in PHRASES)
    assert [phrase for phrase, times in found.items() if times > 1] == []


def test_each_meaning_has_a_reader() -> None:
    folders = (Path(package.__path__[0]) for package in (incident_agents, incident_commander))
    source = "\n".join(path.read_text(encoding="utf-8") for folder in folders for path in folder.rglob("*.py"))
    known = {entry.name for entry in known_errors.ALL}.union(*platform_failures._STEPS.values())
    assert [meaning for meaning in lexicon.get_entries() if f'"{meaning}"' not in source and meaning not in known] == []


def test_a_meaning_that_no_phrase_has_is_refused_by_name() -> None:
    with pytest.raises(KeyError, match="unknown log pattern category ReadOnyl"):
        lexicon.get_phrases("ReadOnyl")


def test_the_line_of_toml_from_the_docs_makes_a_phrase_known(copied: Path) -> None:
    text = DEVELOPING.read_text(encoding="utf-8").split("## A new phrase")[1]
    named = re.search(r"below `(?P<meaning>\w+)` in `(?P<file>[\w.]+)`:\s+```toml\n(?P<line>.+)\n```", text)
    assert named is not None
    log = Log("shop", "orders-1", "orders", False, (f"ERROR {named['line'].strip(' ,')[1:-1]}",))
    assert IndexedLog(log).find_matching_groups(lexicon.get_phrases(named["meaning"])) == []

    file = copied / named["file"]
    head = f"{named['meaning']} = [\n"
    file.write_text(file.read_text(encoding="utf-8").replace(head, f"{head}{named['line']}\n"), encoding="utf-8")
    forget()
    assert len(IndexedLog(log).find_matching_groups(lexicon.get_phrases(named["meaning"]))) == 1
