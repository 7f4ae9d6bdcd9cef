"""Pauses that somebody forgot: who waits, who paused it and when, and how it is resumed."""

from dataclasses import replace

import pytest

from incident_commander.api.causes import Cause
from tests.unit.agents.diagnosis.builders import is_healthy, log, meta, told
from tests.unit.agents.diagnosis.custom_resources.builders import PAUSES, Situation
from tests.unit.agents.diagnosis.shop import shop


@pytest.mark.parametrize("one", PAUSES, ids=lambda one: one.title)
def test_what_is_paused_is_the_cause_where_somebody_waits_for_it(one: Situation) -> None:
    found = one.diagnosed()
    top = found.hypotheses[0]
    assert (top.cause, str(top.object)) == (Cause.RECONCILIATION_PAUSED, one.finds), told(found)
    assert one.says in top.summary
    assert one.does in top.facts["remedy"]


@pytest.mark.parametrize("one", PAUSES, ids=lambda one: one.title)
def test_a_pause_that_nobody_minds_is_not_told(one: Situation) -> None:
    assert is_healthy(replace(one, alert={}).diagnosed())


@pytest.mark.parametrize(
    ("suspended", "line", "blamed"),
    [
        (True, "ERROR exchange rates are stale, refusing to quote", True),
        (False, "ERROR exchange rates are stale, refusing to quote", False),
        (True, "ERROR session token is too old", False),
        (True, "ERROR exchange rates cannot be parsed", False),
    ],
)
def test_a_suspended_cron_job_is_the_cause_where_what_it_is_named_for_has_grown_old(
    *, suspended: bool, line: str, blamed: bool
) -> None:
    made = shop()
    spec = {"schedule": "0 * * * *", "suspend": suspended}
    made.more.append({"apiVersion": "batch/v1", "kind": "CronJob", "metadata": meta("rate-import"), "spec": spec})
    made.logs = [log(made.pods["web"], line, line, line)]
    assert (str(made.diagnose().hypotheses[0].object) == "CronJob/shop/rate-import") is blamed


def test_or_where_its_whole_name_is_said() -> None:
    made, line = shop(), "ERROR the table has expired; waiting for web-sync"
    spec = {"schedule": "0 * * * *", "suspend": True}
    made.more.append({"apiVersion": "batch/v1", "kind": "CronJob", "metadata": meta("web-sync"), "spec": spec})
    made.logs = [log(made.pods["web"], line, line, line)]
    assert str(made.diagnose().hypotheses[0].object) == "CronJob/shop/web-sync"
