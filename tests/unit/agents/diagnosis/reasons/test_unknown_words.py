"""An application answers its probe that it is not well: people read why, though no program understands it."""

import pytest

from incident_commander.api.causes import Cause
from tests.unit.agents.diagnosis.builders import event, log, running, told
from tests.unit.agents.diagnosis.shop import Shop, shop

HELD = "<orders> HELD: the list of payees differs from the one that was approved"
REFUSED = 'level=error msg="provider refuses" status=409 answer="the credit of account 7731 is used up"'


def unwell(code: int, *lines: str) -> Shop:
    made = shop()
    orders = made.pods["orders"]
    orders["spec"]["containers"][0]["readinessProbe"] = {"httpGet": {"path": "/", "port": 8080}}
    orders["status"]["containerStatuses"] = [running("orders", ready=False)]
    orders["status"]["conditions"][1]["status"] = "False"
    made.without_endpoints("orders")
    made.more.append(event(orders, "Unhealthy", f"Readiness probe failed: HTTP probe failed with statuscode: {code}"))
    made.logs.append(log(orders, *lines, container="orders"))
    return made


@pytest.mark.parametrize(
    ("lines", "words"),
    [
        (("<orders> next run pays 2 suppliers", HELD), "HELD: the list of payees"),
        (('level=error msg="provider unreachable"', REFUSED, REFUSED, "served / in 3 ms"), "account 7731 is used up"),
    ],
    ids=["without a complaint", "the latest complaint"],
)
def test_its_last_words_are_told(lines: tuple[str, ...], words: str) -> None:
    found = unwell(503, *lines).diagnose()
    top = found.hypotheses[0]
    assert (top.cause, words in top.summary) == (Cause.APP_NOT_ANSWERING, True), told(found)


@pytest.mark.parametrize(
    ("code", "line"), [(404, HELD), (503, 'INFO 10.99.0.1 "GET / HTTP/1.1" 503')], ids=["no such page", "its answer"]
)
def test_what_says_no_more_than_the_probe_is_left_out(code: int, line: str) -> None:
    found = unwell(code, line).diagnose()
    assert "reports: " not in found.hypotheses[0].summary, told(found)


@pytest.mark.parametrize("complains", [True, False])
def test_a_farewell_is_no_reason(complains: bool) -> None:
    lines = (*[REFUSED] * complains, "INFO pool-1 - Shutdown completed.")
    made = unwell(503, *lines)
    made.logs.append(log(made.pods["orders"], *lines, container="orders", previous=True))
    summary = made.diagnose().hypotheses[0].summary
    assert ("Shutdown" in summary, "is used up" in summary) == (False, complains)


def test_a_key_is_known_as_refused_by_the_code_that_an_api_answers_with():
    top = unwell(503, *["ERROR the provider says no: 401 invalid_api_key"] * 4).diagnose().hypotheses[0]
    assert "Put a valid key" in top.facts["remedy"]


def test_a_missing_column_is_not_called_a_missing_table():
    top = unwell(503, *['ERROR:  column "due" of relation "orders" does not exist'] * 4).diagnose().hypotheses[0]
    assert "no column due" in top.facts["remedy"]


def test_an_account_that_was_closed_for_its_bills_is_no_hang_to_restart():
    said = "ERROR the mail provider says: your account has been suspended for an unpaid bill"
    assert unwell(503, *[said] * 4).diagnose().hypotheses[0].cause is Cause.APPLICATION_ERROR
