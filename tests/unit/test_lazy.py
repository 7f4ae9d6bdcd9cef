"""Deferred and cached start-up work gives the same results."""

import copy
import importlib
import re
import sys
import tomllib
from pathlib import Path

import pytest

from incident_commander._facts.redaction.patterns import PATTERNS
from incident_commander._facts.rules.toml_cache import load_packaged_toml
from incident_commander._lazy_regex import _LazyPattern, compile_lazily

ROOT = Path(__file__).parents[2]


def test_a_pattern_is_compiled_on_first_use_with_its_flags() -> None:
    assert copy.deepcopy(compile_lazily("a+", re.IGNORECASE)).sub("-", "bAa") == "b-"
    invalid = compile_lazily("(")
    with pytest.raises(re.error):
        invalid.search("")


def test_every_lazy_pattern_is_valid() -> None:
    values: list[object] = [regex for pattern in PATTERNS for regex in (pattern.regex, pattern.outline)]
    for source in (ROOT / "operator", ROOT / "agents"):
        for file in source.rglob("*.py"):
            if b"compile_lazily(" in file.read_bytes():
                module = importlib.import_module(".".join(file.relative_to(source).with_suffix("").parts))
                values += vars(module).values()
    assert len([value.search for value in values if isinstance(value, _LazyPattern)]) > 2 * len(PATTERNS)


def test_toml_is_parsed_again_only_if_the_cache_is_unusable(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(sys, "dont_write_bytecode", False)
    file = tmp_path / "errors.toml"
    for value in (1, 2):
        file.write_text(f"a = {value}")
        assert load_packaged_toml(file) == {"a": value}
    (cache,) = (tmp_path / "__pycache__").iterdir()
    for damaged in (cache.read_text()[:-1], "[]"):
        cache.write_text(damaged)
        assert load_packaged_toml(file) == {"a": 2}
    monkeypatch.delattr(tomllib, "loads")
    assert load_packaged_toml(file) == {"a": 2}


def test_an_unwritable_toml_cache_is_skipped(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(sys, "dont_write_bytecode", False)
    (tmp_path / "__pycache__").touch()
    (tmp_path / "errors.toml").write_text("a = 1")
    assert load_packaged_toml(tmp_path / "errors.toml") == {"a": 1}
