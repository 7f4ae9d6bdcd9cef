"""What other places remember, as people save it."""

import codecs
import json
from datetime import UTC, datetime
from typing import Any

import pytest

from incident_commander._adapters.memory.imports import Read, read
from incident_commander.api.pattern import Pattern

POST_MORTEM = """---
date: 2024-05-03
service: Deployment/web
alerts: [KubePodCrashLooping]
---
# Checkout is down

## Summary
The newest release of **web** exits at once.

## Root cause
The migration [was not run](https://wiki.example/x).

## What did not help
- Restarting the pods.

## Resolution
We rolled back to 1.4. The password=hunter2hunter2 was changed.
"""
PAGED: dict[str, Any] = {
    "id": "PT4KHLK",
    "incident_number": 1234,
    "title": "[FIRING:1] KubePodCrashLooping (shop web)",
    "created_at": "2024-05-03T21:30:42Z",
    "status": "resolved",
    "html_url": "https://acme.pagerduty.com/incidents/PT4KHLK",
    "service": {"id": "PIJ90N7", "summary": "Shop"},
    "notes": [{"content": "Looking."}, {"content": "Rolled back web."}],
}
DECLARED: dict[str, Any] = {
    "id": "01FDAG4SAP5TYPT98WGR2N7W91",
    "name": "Our database is sad",
    "reference": "INC-123",
    "permalink": "https://app.incident.io/incidents/123",
    "postmortem_document_url": "https://docs.example/doc",
    "summary": "Too many connections.",
    "created_at": "2024-05-04T10:00:00Z",
    "mode": "standard",
    "incident_status": {"category": "closed", "name": "Closed"},
    "incident_timestamp_values": [
        {"incident_timestamp": {"name": "Impact started at"}, "value": {"value": "2024-05-04T09:10:00Z"}}
    ],
}


def of(entry: object, name: str = "all.json") -> Read:
    return read(name, json.dumps(entry).encode())


def test_a_post_mortem_says_what_helped_what_did_not_and_where_more_is() -> None:
    [found] = read("post-mortems/checkout.md", POST_MORTEM.encode()).patterns
    assert found.began == datetime(2024, 5, 3, tzinfo=UTC)
    assert (found.says, found.target, found.alerts) == ("Checkout is down", "Deployment/web", ["KubePodCrashLooping"])
    assert found.story == "The newest release of web exits at once. The migration was not run."
    assert [(trial.change[:21], trial.helped) for trial in found.tried] == [
        ("Restarting the pods.", False),
        ("We rolled back to 1.4", True),
    ]
    assert found.links == ["https://wiki.example/x"]
    assert "hunter2" not in found.model_dump_json()


@pytest.mark.parametrize(
    ("written", "said"),
    [
        ("max_connections and DB_POOL_SIZE were too low", "max_connections and DB_POOL_SIZE were too low"),
        ("`PG_MAX_CONN` of __init__ in `__init__.py`", "PG_MAX_CONN of init in __init__.py"),
        ("_really_ **too** low", "really too low"),
    ],
)
def test_names_keep_their_underscores(written: str, said: str) -> None:
    text = f"# Full\n\nDate: 2024-05-03\n\n## Root cause\n{written}\n"
    [found] = read("full.md", text.encode()).patterns
    assert found.story == said


def test_a_post_mortem_may_have_bold_labels_in_the_place_of_headings() -> None:
    text = """# Postmortem
**Date**: 2024-05-03

**Root Causes**: The migration
was not run.

**Trigger**: A release.

**Resolution**: We rolled back.

**Action Items**: None.
"""
    [found] = read("a.md", text.encode()).patterns
    assert found.story == "The migration was not run. A release."
    assert [(trial.change, trial.helped) for trial in found.tried] == [("We rolled back.", True)]


@pytest.mark.parametrize("heading", ["# Postmortem", "Incident report\n======", "# Post-Mortem:"])
def test_one_that_is_called_what_it_is_has_the_first_sentence_as_its_title(heading: str) -> None:
    text = f"{heading}\n\n**Date**: 2024-05-03\n\n**Summary**: Search was down. It took an hour.\n"
    [found] = read("a.md", text.encode()).patterns
    assert (found.says, found.story) == ("Search was down", "Search was down. It took an hour.")


def test_pages_that_were_saved_one_behind_the_other_are_all_read() -> None:
    pages = [json.dumps({"incidents": [PAGED | {"id": name, "incident_number": 1}]}) for name in ("A", "B", "C")]
    found = read("all.json", "".join([pages[0], pages[1], "\n", pages[2], pages[0][:40]]).encode())
    assert [one.uid for one in found.patterns] == ["pagerduty-A", "pagerduty-B", "pagerduty-C"]
    assert len(found.refused) == 1


@pytest.mark.parametrize(
    ("name", "text"),
    [
        ("2024-05-03-checkout.md", "# Checkout is down\n"),
        ("a.md", "Checkout is down\n================\n\n**Date:** 3 May 2024\n"),
        ("a.md", "# Checkout is down\n\n| Date | 2024/05/03 |\n"),
        ("a.md", "# Checkout is down\n\nDate: 03.05.2024\n"),
        ("a.md", "# Checkout is down\n\nIt began on May 3rd, 2024 and was over on May 4, 2024.\n"),
        ("a.md", "---\ntitle: Checkout is down\ndate: 2024-05-03 00:00:00 +0000\n---\nWe were away.\n"),
    ],
)
def test_a_post_mortem_is_dated_wherever_people_write_it(name: str, text: str) -> None:
    [found] = read(name, text.encode()).patterns
    assert (found.says, found.began) == ("Checkout is down", datetime(2024, 5, 3, tzinfo=UTC))


def test_one_is_known_by_its_file_or_address_and_else_by_title_and_day() -> None:
    def uid(text: str, place: str = "") -> str:
        return read("a.md", text.encode(), place).patterns[0].uid

    old, new = "# Checkout is down\n2024-05-03\n", "# Checkout was down\n2024-05-04\n"
    assert uid(old, "wiki/a.md") == uid(new, "wiki/a.md") != uid(new, "wiki/b.md")
    link = "---\nlink: https://wiki.example/a\n---\n"
    assert uid(link + old) == uid(link + new) != uid(new)
    assert uid(old) == uid(f"{old}More.") != uid(new)


def test_one_without_a_date_says_what_to_write() -> None:
    found = read("a.md", b"# Checkout is down\n")
    assert not found.patterns
    assert found.refused == ["a.md: no date in it; begin it with a line such as `Date: 2026-11-30`"]


@pytest.mark.parametrize("encoding", ["utf-8-sig", "utf-16", "utf-16-le"])
@pytest.mark.parametrize("newline", ["\n", "\r\n"])
def test_files_are_read_as_editors_and_shells_save_them(encoding: str, newline: str) -> None:
    content = POST_MORTEM.replace("\n", newline).encode(encoding)
    plain = read("a.md", POST_MORTEM.encode())
    assert read("a.md", content) == plain
    assert read("all.json", json.dumps([PAGED], indent=1).replace("\n", newline).encode(encoding)) == of([PAGED])
    assert not content.startswith(codecs.BOM_UTF8) or encoding == "utf-8-sig"


@pytest.mark.parametrize("title", ["# Café: „Bestellung“ kostet 5 €".encode("cp1252"), "# Café".encode()[:-1]])
def test_a_file_that_is_not_utf_8_is_refused_with_the_step_to_take(title: bytes) -> None:
    result = read("a.md", b"2024-05-03\n\n" + title)
    assert (result.patterns, result.refused) == ([], ["a.md: line 3 is not UTF-8 text; save the file as UTF-8"])


def test_pagerduty_and_incident_io_are_read_as_their_apis_answer() -> None:
    [paged] = of({"incidents": [PAGED], "limit": 25, "more": False}).patterns
    assert (paged.name, paged.target, paged.alerts) == ("#1234", "Shop", ["KubePodCrashLooping"])
    assert [trial.change for trial in paged.tried] == ["Rolled back web."]
    [declared] = of({"incidents": [DECLARED], "pagination_meta": {}}).patterns
    assert declared.began == datetime(2024, 5, 4, 9, 10, tzinfo=UTC)
    assert declared.links == ["https://app.incident.io/incidents/123", "https://docs.example/doc"]


def test_what_is_not_over_or_was_practice_is_left_out() -> None:
    open_ = {"incident_status": {"category": "live"}}
    found = of([PAGED | {"status": "acknowledged"}, DECLARED | open_, DECLARED | {"mode": "test"}])
    assert not found.patterns
    assert ["import it after" in line or "was skipped" in line for line in found.refused] == [True] * 3


@pytest.mark.parametrize(
    "bad",
    [
        7,
        {},
        {"uid": "x"},
        {"uid": "a/b", "began": "2024-05-03T00:00:00Z", "namespace": "", "name": "x"},
        {"uid": "a", "began": "yesterday", "namespace": "", "name": "x"},
        PAGED | {"created_at": None},
        PAGED | {"created_at": "2024-13-45"},
        DECLARED | {"created_at": 3, "incident_timestamp_values": [None, 5, {"value": {}}]},
    ],
)
def test_a_bad_entry_is_named_and_costs_no_other(bad: object) -> None:
    found = of([PAGED, bad, DECLARED])
    assert len(found.patterns) == 2
    [refused] = found.refused
    assert refused.startswith("all.json: entry 2: ")


def test_pages_that_were_saved_one_after_the_other_are_all_read_whatever_is_cut_off() -> None:
    pages = [json.dumps({"incidents": [one]}, indent=2) for one in (PAGED, DECLARED)]
    cut = pages[0][: len(pages[0]) // 2]
    found = read("all.json", "\n".join([cut, *pages]).encode())
    assert len(found.patterns) == 2
    assert len(found.refused) == 1
    assert "line 1: invalid JSON" in found.refused[0]


def test_a_file_that_is_broken_all_over_is_given_up() -> None:
    found = read("all.json", b"{\n" * 100_000)
    assert len(found.refused) == 201
    assert "the rest of the file was skipped" in found.refused[-1]


def test_an_export_of_another_cluster_says_that_it_is_from_there() -> None:
    own = Pattern(uid="a", namespace="shop", name="web", began=datetime(2024, 5, 3, tzinfo=UTC), cause="MemoryLeak")
    lines = "\n".join(one.model_dump_json(by_alias=True) for one in (own, own.model_copy(update={"uid": "b"})))
    found = read("memory.jsonl", lines.encode()).patterns
    assert [(one.uid, one.cause, one.source) for one in found] == [
        ("a", "MemoryLeak", "other clusters"),
        ("b", "MemoryLeak", "other clusters"),
    ]
