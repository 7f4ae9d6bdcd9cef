"""The compatibility shim for rare log templates works on today's summaries."""

from incident_commander._compat.logs import rare_of
from incident_commander._facts.logs.levels import Level
from incident_commander._facts.logs.summary import LogSummary, Occurrence, Template


def test_a_single_error_is_rare_only_in_a_long_log():
    line = Occurrence(1, "", 1)
    error, chatter = Template("failed", Level.ERROR, 1, line, line), Template("ok", Level.INFO, 10_000, line, line)
    assert rare_of(LogSummary((error, chatter), (), error)) == (error,)
    assert rare_of(LogSummary((error,), (), error)) == ()
