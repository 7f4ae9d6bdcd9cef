"""A model may pick a workload that exists, and the rules must find it unwell."""

import json

from hypothesis import given
from hypothesis import strategies as st

from incident_commander._facts.workloads.health import WorkloadHealth
from incident_commander._reporting.llm.classification import (
    CLASSIFICATION,
    confirm_choice,
    parse_workload,
    rank_candidates,
)
from incident_commander._reporting.llm.inquiry import InquiryContext
from incident_commander.api.explanation import MAX_CHOICES
from incident_commander.api.incident import Alert, AlertStatus, Incident
from incident_commander.api.meta import TargetRef
from tests.unit.core.consensus.council import NOW
from tests.unit.reporting.llm.ended import ended, taken

CHOICES = [parse_workload(f"Deployment/shop/{name}") for name in ("cart", "checkout")]


def nameless() -> Incident:
    labels = {"alertname": "CheckoutIsSlow", "api_key": "hunter2hunter2"}
    alert = Alert(fingerprint="f", status=AlertStatus.FIRING, labels=labels, starts_at=NOW)
    spec = ended().spec.model_copy(update={"target_ref": None, "alerts": [alert]})
    return ended().model_copy(update={"spec": spec})


def test_only_an_incident_that_nobody_knows_a_target_of_is_asked_about() -> None:
    assert CLASSIFICATION.applies(nameless(), InquiryContext())
    assert not CLASSIFICATION.applies(ended(), InquiryContext())


def test_the_list_is_numbered_and_has_no_secrets() -> None:
    sent = CLASSIFICATION.evidence(nameless(), InquiryContext(workloads=CHOICES))
    assert json.loads(sent)["workloads"][1] == {"number": 2, "workload": "Deployment/shop/checkout"}
    assert "CheckoutIsSlow" in sent
    assert "hunter2" not in sent
    assert CLASSIFICATION.evidence(nameless(), InquiryContext()) == ""


@given(st.integers())
def test_nothing_but_the_list_can_be_picked(number: int) -> None:
    found = taken(CLASSIFICATION, json.dumps({"workload": number}), nameless(), InquiryContext(workloads=CHOICES))
    picked = {1: CHOICES[0], 2: CHOICES[1]}.get(number)
    assert [guess.target for guess in found.fields.values()] == ([picked] if picked else [])
    assert bool(found.dropped) == (number not in (0, 1, 2))


def test_a_pick_counts_only_where_the_rules_find_it_unwell() -> None:
    guess = taken(CLASSIFICATION, '{"workload": 2}', nameless(), InquiryContext(workloads=CHOICES)).fields["guess"]
    for healthy in (True, None, False):
        found = confirm_choice(guess, WorkloadHealth(guess.target, True, healthy, "PodsNotReady", "0 of 2 are ready"))
        kept = found.fields.get("guess")
        assert (kept.finding if kept else "") == ("" if healthy is not False else "PodsNotReady: 0 of 2 are ready")
        assert (found.used, len(found.dropped)) == ((1, 0) if healthy is False else (0, 1))


def test_of_many_those_are_listed_that_the_alert_speaks_of() -> None:
    many = [TargetRef(api_version="apps/v1", kind="Deployment", namespace="shop", name=f"a{n}") for n in range(100)]
    found = rank_candidates(nameless(), [*many, CHOICES[1]])
    assert (found[0], len(found)) == (CHOICES[1], MAX_CHOICES)
