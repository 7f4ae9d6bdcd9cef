"""The level of a line, in the words of many loggers."""

import pytest

from incident_commander._facts.logs.heads import get_level
from incident_commander._facts.logs.levels import Level
from incident_commander._facts.logs.levels import get_level as level_of
from incident_commander._facts.logs.line_cache import LineCache
from incident_commander._facts.logs.summary import Limits


@pytest.mark.parametrize(
    ("line", "level"),
    [
        ('NOTICE: PHP message: Uncaught PHP Exception RedisException: "OOM command not allowed"', Level.ERROR),
        ("NOTICE: PHP message: cron run completed", Level.INFO),
        ("NOTICE: ready to handle connections", Level.INFO),
    ],
)
def test_what_php_fpm_passes_on_as_a_notice_may_be_an_error(line: str, level: Level) -> None:
    assert level_of(line.encode()) is level


@pytest.mark.parametrize("time", ["", "2026-03-03T11:50:00.123456789Z "])
@pytest.mark.parametrize(
    ("record", "level"),
    [('{"level":50,"msg":"no stock"}', Level.ERROR), ('{"@l":"Warning","@m":"ERROR page shown"}', Level.WARN)],
)
def test_a_line_in_json_has_the_level_of_its_field(time, record, level):
    assert get_level(time + record) is level


@pytest.mark.parametrize(("letter", "level"), [("E", Level.ERROR), ("W", Level.WARN), ("I", Level.INFO)])
def test_bracketed_letter_is_a_level_only_before_the_message(letter, level):
    assert get_level(f"2026/03/03 11:58:01 repo/topic.go:12:Save() [{letter}] table is locked") is level
    assert get_level(f"the user has selected option [{letter}] twice") is Level.UNKNOWN


def test_haproxy_status_sets_the_level_and_template():
    line = b'10.0.0.1:42 [03/Mar/2026:11:58:01.120] web app/a 0/0/1/4/5 %d 217 - - ---- 2/1/0/0/0 0/0 "GET / HTTP/1.1"'
    cache = LineCache(Limits())
    ok, failed, created = (cache.recall(line % status) for status in (200, 503, 201))
    assert (ok.head.level, failed.head.level) == (Level.UNKNOWN, Level.ERROR)
    assert created.counter is ok.counter is not failed.counter
