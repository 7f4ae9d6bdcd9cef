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


def test_the_changelog_is_found_by_the_name_that_messages_give() -> None:
    assert Stage().run("docs", "CHANGELOG.md").out.startswith("# Changelog")


def test_an_unknown_page_is_an_error_with_a_suggestion() -> None:
    assert "did you mean install?" in Stage().run("docs", "instal").err
    assert Stage().run("docs", "../README").code == 3


def test_every_page_that_the_cli_names_exists() -> None:
    source = "".join(path.read_text() for path in Path(cli.__file__).parent.rglob("*.py"))
    named = set(re.findall(r"`incident-commander docs ([a-z/-]+)`", source))
    assert named
    assert named <= find_pages().keys()
