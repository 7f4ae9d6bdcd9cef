"""The allow-list for configuration values."""

import pytest

from incident_commander._facts.changes.differences import diff_values
from incident_commander._facts.redaction.settings import HIDDEN_VALUE, is_harmless, mask_config, mask_value


@pytest.mark.parametrize(
    "setting", ["A=512Mi", "A=true", "A=db:5432", "A=http://api/v1", "A=/etc/app", "REGION=eu-west-1", "A=-Xmx1g", "A="]
)
def test_harmless_values_are_shown(setting: str) -> None:
    assert is_harmless(*setting.split("="))


@pytest.mark.parametrize(
    "setting", ["A=swordfish", "PASSWORD=1234", "PIN=1234", "MODE=Zq81hunter2", "A=/x/3f9a1c77e2", "A=4111111111111111"]
)
def test_other_values_are_hidden(setting: str) -> None:
    name, value = setting.split("=")
    assert value not in mask_value(name, value)


def test_a_url_keeps_its_host() -> None:
    assert mask_value("A", "amqp://u:p@mq:5672/a?k=v") == f"amqp://[REDACTED:url-password]@mq:5672/{HIDDEN_VALUE}"


def test_a_file_keeps_its_keys() -> None:
    masked = mask_config("app.yaml", "db:\n  port: 5432\n  magic: swordfish\nswordfish")
    assert masked == f"db:\n  port: 5432\n  magic: {HIDDEN_VALUE}\n{HIDDEN_VALUE}"


@pytest.mark.parametrize("line", ["app:{}", "app {}", "<x>{}</x>", '{{"k": "{}"}}', "- {}", "{}==", "# use {} here"])
def test_a_diff_hides_passwords_in_unknown_formats(line: str) -> None:
    old, new = ({"data": {"conf": f"a\n{line.format(password)}\nb"}} for password in ("swordfish", "catfish"))
    (difference,) = diff_values(old, new)
    assert "fish" not in str(difference)
