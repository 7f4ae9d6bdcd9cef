"""An import reads a document correctly or reports why it cannot."""

import json
from typing import Any

import pytest

from incident_commander._adapters.memory.imports import read
from incident_commander.api.pattern import Pattern

FOLLOW_UP = "\n\n## Action items\n### Fix the alert\nDate: 2026-09-01\n"
TABLE = 'id,title,created\n1,"Queue full, again",2026-03-14\n2,Disk full,2026-03-15\n'
PAGERDUTY = {"id": "P1", "incident_number": 1, "title": "Queue full", "created_at": "2026-03-14T10:00:00Z"}
INCIDENT_IO = {"id": "1", "name": "Payroll leak", "reference": "INC-1", "created_at": "2026-03-14T10:00:00Z"}


def imported(text: str, name: str = "queue.md") -> Pattern:
    result = read(name, text.encode())
    assert not result.refused
    (pattern,) = result.patterns
    return pattern


def rejection(text: str, name: str = "queue.md") -> str:
    result = read(name, text.encode())
    assert not result.patterns
    (reason,) = result.refused
    return reason


@pytest.mark.parametrize(
    "text",
    [
        "Date: 03/14/2026",
        "Date: 14/3/2026",
        "Date: 14-03-2026",
        "Date: 14 March 2026 (revised 2026-05-01)",
        "Date: 2026-05-01\nIncident date: 2026-03-14",
        "## Date\n2026-03-14\n## Summary\nAs on 2025-01-01.",
        "Last updated 2026-05-01\n\nIt filled up on 2026-03-14 and drained on 2026-03-15.",
        "Like https://wiki.example/2025-01-01, it failed due to load on 2026-03-14.",
    ],
)
def test_the_incident_date_wins_over_other_dates(text: str) -> None:
    assert imported(f"# Queue full\n{text}{FOLLOW_UP}").began.date().isoformat() == "2026-03-14"


@pytest.mark.parametrize(
    ("text", "reason"),
    [
        ("Date: 03/04/2026\n\nSee 2026-01-01.", "03/04/2026 is ambiguous"),
        ("It began on 03/04/2026. See 2026-01-01.", "03/04/2026 is ambiguous"),
        ("Date: last Friday\n\nSee 2026-01-01.", "'last Friday'"),
        ("Added on 2025-01-01, it broke on 2026-03-14.", "from 2025-01-01 to 2026-03-14"),
        ("Add an alert, due 2026-06-01.", "no date"),
    ],
)
def test_an_uncertain_date_is_rejected(text: str, reason: str) -> None:
    assert reason in rejection(f"# Queue full\n{text}{FOLLOW_UP}")


def test_sections_include_subsections_but_not_the_title_or_follow_ups() -> None:
    pattern = imported(
        "# Recovery job hung\nDate: 2026-03-14\n## Root cause\n### Name resolution\nA stale record.\n"
        "## Mitigation\n### First\nFlushed the cache.\n### What did not help\nA restart.\n"
        f"### Long-term fix\nReplace it.\n## Timeline\nNoon.{FOLLOW_UP}"
    )
    assert (pattern.says, pattern.story) == ("Recovery job hung", "A stale record.")
    assert {trial.change: trial.helped for trial in pattern.tried} == {"A restart.": False, "Flushed the cache.": True}


@pytest.mark.parametrize("name", ["queue.MD", "standard input"])
@pytest.mark.parametrize("start", ["[[_TOC_]]", "[Home](../index.md)", "{{toc}}"])
def test_markdown_may_begin_with_a_bracket(name: str, start: str) -> None:
    assert imported(f"{start}\n\n# Queue full\nDate: 2026-03-14\n", name).says == "Queue full"


@pytest.mark.parametrize("name", ["export.csv", "export.txt", "standard input"])
@pytest.mark.parametrize(
    "text", [TABLE, TABLE.replace(",", ";"), TABLE.replace(",", "\t"), TABLE.replace(",", ", "), f"# Export\n\n{TABLE}"]
)
def test_tables_are_rejected(name: str, text: str) -> None:
    assert "CSV is not supported" in rejection(text, name)


def test_prose_with_commas_is_not_a_table() -> None:
    assert imported("On 2026-03-14, the queue filled up.\nAfter a restart, it drained.\n", "notes.txt")


def test_a_saved_web_page_is_rejected() -> None:
    assert "HTML is not supported" in rejection("<!DOCTYPE html><p>2026-03-14</p>", "page")


@pytest.mark.parametrize(
    ("fields", "reason"),
    [({"visibility": "private"}, "is private"), ({"incident_status": {"category": "merged"}}, "was merged")],
)
def test_private_and_discarded_incidents_are_skipped(fields: dict[str, Any], reason: str) -> None:
    message = rejection(json.dumps(INCIDENT_IO | fields), "export.json")
    assert reason in message
    assert "Payroll" not in message


@pytest.mark.parametrize(
    "page",
    [
        {"incidents": [PAGERDUTY], "more": True},
        {"incidents": [INCIDENT_IO], "pagination_meta": {"after": "1", "total_record_count": 2}},
    ],
)
def test_missing_pages_are_reported(page: dict[str, Any]) -> None:
    result = read("export.json", json.dumps(page).encode())
    assert len(result.patterns) == 1
    assert "incomplete" in result.refused[0]
    assert not read("export.json", (json.dumps(page) + json.dumps(page | {"more": False})).encode()).refused
