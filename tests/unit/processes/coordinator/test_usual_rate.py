"""Which peers are put down to chance, or to a cause of their own."""

from dataclasses import replace
from datetime import timedelta

import pytest

from incident_commander._core.tables.hold.table import Decision
from incident_commander._processes.coordinator.relations.failure import is_confirmed_local
from incident_commander._processes.coordinator.relations.usual_rate import PastFailure, is_usual_count
from incident_commander.api.statement import Explanation, Hypothesis
from tests.unit.processes.coordinator.board import TARGET
from tests.unit.processes.coordinator.test_shared_cause import ONSET, OWN, build_peers, derive


def build_history(count=19, gap=180, age=120, namespace="", mode=OWN.mode):
    return [PastFailure(ONSET - timedelta(seconds=age + n * gap), namespace or f"n{n}", mode) for n in range(count)]


@pytest.mark.parametrize(
    ("history", "tolerated"),
    [
        pytest.param({}, 2, id="busy"),
        pytest.param({"count": 5}, 1, id="less busy"),
        pytest.param({"count": 4}, 0, id="quiet"),
        pytest.param({"gap": 5}, 0, id="one wide outage"),
        pytest.param({"namespace": "sandbox"}, 0, id="one noisy namespace"),
        pytest.param({"age": 7200}, 0, id="busy hours ago"),
        pytest.param({"mode": "Unready"}, 0, id="other failures"),
    ],
)
def test_only_separate_recent_outages_make_peers_usual(history, tolerated):
    usual = [n for n in range(1, 5) if is_usual_count(OWN, build_peers(*[{}] * n), build_history(**history))]
    assert usual == list(range(1, tolerated + 1))


@pytest.mark.parametrize(
    ("cause", "certainty", "errors", "decision"),
    [
        ("HarmfulChange", "Confirmed", set(), Decision.PROCEED),
        ("HarmfulChange", "Confirmed", {"no flags"}, Decision.REPORT),
        ("HarmfulChange", "Suspected", set(), Decision.OFFER),
        ("HarmfulChange", None, set(), Decision.OFFER),
        ("DatabaseCredentialsInvalid", "Confirmed", set(), Decision.PROCEED),
        ("DependencyDown", "Confirmed", set(), Decision.OFFER),
        ("NetworkLatency", "Confirmed", set(), Decision.OFFER),
    ],
)
def test_a_peer_is_dismissed_only_for_a_confirmed_cause_of_its_own(cause, certainty, errors, decision):
    explanation = certainty and Explanation(certainty=certainty)
    top = Hypothesis(cause=cause, object=TARGET, confidence=88, summary="", explanation=explanation)
    peers = build_peers({"has_own_cause": is_confirmed_local(top), "follows_change": True, "errors": errors})
    assert derive(replace(OWN, errors=errors), peers).decision is decision
