"""Lines that continue a fatal message."""

from datetime import UTC, datetime, timedelta

import pytest

from incident_agents._investigation.log_records import mark_fatal_details

FATAL, DETAIL = "FATAL: invalid configuration", "at line 7"


@pytest.mark.parametrize("end", ["", "INFO starting", "2026-01-01T10:00:00Z listening", '"GET / HTTP/1.1" 200 5'])
def test_a_blank_line_or_another_record_ends_the_message(end):
    lines = [(None, text) for text in (DETAIL, FATAL, DETAIL, end, DETAIL)]
    assert list(mark_fatal_details(lines)) == [False, False, True, False, False]


def test_later_output_is_not_part_of_the_message():
    at = datetime(2026, 1, 1, tzinfo=UTC)
    assert sum(mark_fatal_details([(at, FATAL), (at, DETAIL), (at + timedelta(seconds=5), DETAIL)])) == 1
    assert sum(mark_fatal_details([(None, FATAL), *[(None, DETAIL)] * 50])) == 10
    assert not any(mark_fatal_details([(None, "ERROR retrying"), (None, "Ready to accept connections")]))
