"""The redaction step for all output."""

import pytest

from incident_commander._facts.redaction.outbound import redact
from incident_commander.api.statement import Measurement


@pytest.mark.parametrize(
    "text",
    [
        '"app" "swordfish"',
        "db:5432:shop:app:swordfish",
        "user app on >swordfish ~*",
        "stats auth admin:swordfish",
        "define('DB_PASSWORD', 'swordfish');",
        'user_admin="swordfish";',
        "<name>db.ConnectionPassword</name>\n<value>swordfish</value>",
    ],
)
def test_positional_passwords_are_redacted_once(text: str) -> None:
    assert "swordfish" not in redact(text)
    assert redact(redact(text)) == redact(text)


def test_a_marker_does_not_push_a_field_over_its_limit() -> None:
    redacted = redact(Measurement(measurable=True, message="password=abcd ".ljust(1024, ".")))
    assert "abcd" not in Measurement.model_validate(redacted.to_json()).message


def test_signed_structures_and_user_names_are_unchanged() -> None:
    status = {"plan": {"summary": "password=abcd"}, "message": "approved by ann@example.com"}
    assert redact(status) == status
