"""The committed OpenAPI document."""

from generators.openapi import PATH, render_openapi


def test_document_is_up_to_date() -> None:
    is_current = PATH.read_text(encoding="utf-8") == render_openapi()
    assert is_current, "run `python -m generators.openapi`"
