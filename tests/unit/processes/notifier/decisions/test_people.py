"""The table of people says for each of them one name, or is not used at all."""

import pytest

from incident_commander._processes.notifier.decisions.people import parse_user_mapping
from incident_commander._processes.runtime.drivers import read_yaml
from incident_commander.errors import ConfigurationError


def test_a_person_has_a_name_for_each_chat() -> None:
    text = "- {user: ann@example.com, slack: T1/U1, teams: a1}\n- {user: bob, slack: T1/U2}\n"
    assert parse_user_mapping(read_yaml(text)) == {
        ("slack", "T1/U1"): "ann@example.com",
        ("teams", "a1"): "ann@example.com",
        ("slack", "T1/U2"): "bob",
    }
    assert parse_user_mapping(read_yaml("")) == {}


@pytest.mark.parametrize(
    ("text", "said"),
    [
        ("- {user: ann, slack: T1/U1}\n- {user: bob, slack: T1/U1}", "T1/U1 is already mapped to ann"),
        ("- {user: 'system:serviceaccount:incident-commander:executor', slack: T1/U1}", "the name of a person"),
        ("- {slack: T1/U1}", "the name of a person"),
        ("- {user: ann, slack: }", "a map of strings"),
        ("- ann", "a map of strings"),
        ("ann: T1/U1", "must be a list"),
        ("- {", "invalid YAML"),
    ],
)
def test_what_could_mean_two_things_or_too_much_is_refused(text: str, said: str) -> None:
    with pytest.raises(ConfigurationError, match=said):
        parse_user_mapping(read_yaml(text))
