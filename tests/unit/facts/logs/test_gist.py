"""What is left of a log line when its logger's part is taken off."""

import re

import pytest

from incident_commander._facts.logs.gist import extract_message


@pytest.mark.parametrize(
    ("line", "said"),
    [
        ("2026-03-03 11:58:01.120 UTC [1] FATAL:  lock file exists", "lock file exists"),
        ("F0303 11:58:02.130000       1 main.go:63] no lease", "no lease"),
        ("2026/03/03 11:58:01 [emerg] 1#1: unknown directive", "unknown directive"),
        ("2026-03-03T11:58:05.950Z ERROR 1 --- [main] o.s.boot.Main : run failed", "run failed"),
        ("INFO 1 --- [a] [  main] liquibase.lockservice        : Waiting", "Waiting"),
        ("E, [2026-03-03T11:58:05.725288 #1] ERROR -- shop: disk is full", "disk is full"),
        ("ERROR c.x.pool.Pool - no connection", "no connection"),
        ("Caused by: java.lang.IllegalStateException: closed", "IllegalStateException: closed"),
        ('level=fatal msg="agent stopped" err="key retired"', "key retired; agent stopped"),
        ('{"level":"fatal","msg":"stopped","err":{"message":"key retired"}}', "key retired; stopped"),
        ("[Error: EACCES: permission denied, mkdir '/x'] {", "[Error: EACCES: permission denied, mkdir '/x'] {"),
        ("db.example.org: timeout", "db.example.org: timeout"),
        ("[main]", "[main]"),
        ("", ""),
    ],
)
def test_the_message_is_left(line: str, said: str) -> None:
    assert extract_message(line) == said


def test_of_a_long_message_the_part_that_matches_is_kept() -> None:
    line = f"{'before ' * 60}the key is missing {'after ' * 60}"
    shown = extract_message(line, 100, preferred=re.compile("key is missing"))
    assert "the key is missing" in shown
    assert len(shown) <= 100


def test_of_a_record_with_several_lines_the_one_that_matches_is_told() -> None:
    line = '{"level":"error","message":"checks failed\\n[1] of [1]: too few maps"}'
    assert extract_message(line, preferred=re.compile("maps")) == "of [1]: too few maps"


def test_of_a_record_the_field_that_matches_is_told_whatever_its_name() -> None:
    line = '{"level":"error","msg":"500 of 500 failed","first":"index [a] is read-only"}'
    assert extract_message(line, preferred=re.compile("read-only")) == "index [a] is read-only"


@pytest.mark.parametrize(
    "line",
    [
        "2026-03-03T11:58:01.120000000Z 2026-03-03 11:58:01 [ERROR] no lease",
        '2026-03-03T11:58:01.120000000Z time="2026-03-03T11:58:01Z" level=error msg="no lease"',
        "2026-03-03T11:58:01.120000000Z 2026/03/03 11:58:01 [error] 7#7: *9007 no lease",
    ],
)
def test_the_time_that_kubectl_writes_before_a_line_does_not_hide_its_message(line: str) -> None:
    assert extract_message(line) == "no lease"
