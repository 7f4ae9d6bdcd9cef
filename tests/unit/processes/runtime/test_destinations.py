"""Destinations of messages come from a file, and whatever is wrong in it is said at the start, with its name."""

from pathlib import Path

import pytest

from incident_commander._processes.runtime.destinations import load_destinations, parse_destinations
from incident_commander._processes.runtime.senders import build_senders
from incident_commander.errors import ConfigurationError
from incident_commander.settings import PREFIX, Settings


def settings(path: Path, text: str) -> Settings:
    file = path / "destinations.yaml"
    file.write_text(text)
    return Settings.from_environment({f"{PREFIX}NOTIFY_DESTINATIONS_FILE": str(file)})


def test_each_entry_of_the_file_is_a_destination(tmp_path: Path) -> None:
    text = "chat: {type: slack, url: 'https://chat.example/x'}\naudit: {type: webhook, url: 'https://log.example/x'}"
    found = settings(tmp_path, text)
    assert {name: one.driver.name for name, one in load_destinations(found).items()} == {
        "chat": "slack",
        "audit": "webhook",
    }
    assert build_senders(found)[0].keys() == {"chat", "audit"}
    assert build_senders(Settings()) == ({}, {})


def test_what_is_set_is_text_whatever_it_looks_like() -> None:
    (found,) = parse_destinations("night: {type: webhook, url: 587, tokenFile: no, urlFile: ''}").values()
    assert found.options == {"url": "587", "tokenFile": "no"}


@pytest.mark.parametrize(
    ("text", "said"),
    [
        ("chat: {type: slac}", "chat is of type 'slac'; valid types: slack"),
        ("chat: {url: x}", "chat has no type"),
        ("chat: slack", "chat must be a map"),
        ("- chat", "must be a map of destinations"),
        ("Chat Room: {type: slack}", "called 'Chat Room'"),
        ("chat: {type: slack, adress: x}", "chat: slack has no setting adress; valid settings: url"),
        ("chat: {type: slack, url: [x]}", "url must be a string"),
        ("chat: {type: slack", "invalid YAML"),
        ("chat: {type: slack, url: chat.example}", "destination chat: "),
        ("\n".join(f"c{n}: {{type: slack}}" for n in range(17)), "there are 17 notification destinations"),
    ],
)
def test_a_mistake_is_told_with_the_name_of_the_destination(tmp_path: Path, text: str, said: str) -> None:
    _, problems = build_senders(settings(tmp_path, text))
    assert any(said in problem for problem in problems.values())


def test_a_file_that_is_not_there_is_named() -> None:
    with pytest.raises(ConfigurationError, match=r"NOTIFY_DESTINATIONS_FILE: /nowhere/x.yaml cannot be read"):
        load_destinations(Settings(notify_destinations_file=Path("/nowhere/x.yaml")))
