"""What is stored as it was before is not parsed again."""

from collections.abc import Mapping

import pytest

from incident_commander._fixes.planning.parsed_once import parsed_once


def stored(name: str, mode: str) -> dict[str, object]:
    return {"metadata": {"name": name}, "spec": {"mode": mode}}


def test_a_resource_is_parsed_again_only_when_it_has_changed() -> None:
    parsed: list[str] = []

    @parsed_once
    def read(resource: Mapping[str, object]) -> str:
        parsed.append(str(resource["spec"]))
        return parsed[-1]

    first = read(stored("a", "Auto"))
    assert read(stored("a", "Auto")) is first
    assert read(stored("b", "Auto")) is not first
    assert "Observe" in read(stored("a", "Observe"))
    assert len(parsed) == 3


def test_what_cannot_be_parsed_is_told_each_time() -> None:
    @parsed_once
    def read(resource: Mapping[str, object]) -> str:
        raise ValueError(str(resource))

    for _ in range(2):
        with pytest.raises(ValueError, match="Auto"):
            read(stored("a", "Auto"))
