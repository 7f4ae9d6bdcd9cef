"""Whole reports, as people read them."""

import pytest

from tests.unit.cli.diagnose.screens import NAMES, SCREENS, screen


@pytest.mark.parametrize("name", NAMES)
def test_it_reads_as_stored(name: str) -> None:
    stored = (SCREENS / f"{name}.txt").read_text(encoding="utf-8")
    assert screen(name) == stored, "python -m tests.unit.cli.diagnose.screens writes it, if this is better"
