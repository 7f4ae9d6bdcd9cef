"""The docs command, and the pages that messages refer to."""

import re
from pathlib import Path

import pytest

from incident_commander import _cli as cli
from incident_commander._cli.commands.docs import find_pages
from tests.unit.cli.stage import Stage


@pytest.mark.parametrize("page", ["install", "docs/install.md", "install.md#prerequisites"])
def test_a_page_is_found_by_name_path_or_link(page: str) -> None:
    assert Stage().run("docs", page).out.startswith("# Installation")


@pytest.mark.parametrize(
    ("old", "new"),
    [
        ("operations", "deciding"),
        ("docs/api.md", "reference/api"),
        ("api#no-such-heading", "reference/api"),
        ("operations.md#retention", "reference/retention"),
        ("troubleshooting#guards", "reference/reasons"),
    ],
)
def test_an_old_address_prints_the_new_page(old: str, new: str) -> None:
    ran = Stage().run("docs", old)
    assert (ran.code, ran.out) == (0, find_pages()[new].read_text())


def test_only_a_removed_page_names_its_successors() -> None:
    assert "upgrade" in Stage().run("docs", "operations").err
    assert not Stage().run("docs", "troubleshooting").err


def test_an_unknown_page_is_an_error_with_a_suggestion() -> None:
    assert "did you mean install?" in Stage().run("docs", "instal").err
    assert Stage().run("docs", "../README").code == 3


def test_every_page_that_the_cli_names_exists() -> None:
    source = "".join(path.read_text() for path in Path(cli.__file__).parent.rglob("*.py"))
    named = set(re.findall(r"`incident-commander docs ([a-z/-]+)`", source))
    assert named
    assert named <= find_pages().keys()
