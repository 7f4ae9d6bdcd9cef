"""The level of a line, in the words of many loggers."""

import pytest

from incident_commander.evidence.logs.heads import get_level
from incident_commander.evidence.logs.levels import Level
from incident_commander.evidence.logs.levels import get_level as level_of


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
