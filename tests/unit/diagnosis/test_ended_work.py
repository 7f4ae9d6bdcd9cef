"""A consumer of a program ends, and everything else in its process goes on."""

from datetime import timedelta

from incident_agents.diagnosis.ranking import CONFIDENCE_THRESHOLD
from incident_commander.api.causes import Cause
from incident_commander.api.statement import Hypothesis
from tests.unit.diagnosis.builders import NOW, log
from tests.unit.diagnosis.shop import shop

ENDED = "WARN consumer of queue export was closed: delivery acknowledgement on channel 4 timed out"


def heard(said: str = ENDED, *, later: str = "sent reminder") -> list[Hypothesis]:
    """Exports every five minutes until two hours ago; then a line, and reminders alone."""
    made = shop()
    lines = [(300 - 5 * n, f"INFO exported invoice {n}") for n in range(36)]
    lines += [(119, said), *((110 - 10 * n, f"INFO {later} {n}") for n in range(11))]
    dated = (f"{NOW - timedelta(minutes=ago):%Y-%m-%dT%H:%M:%SZ} {text}" for ago, text in lines)
    made.logs = [log(made.pods["orders"], *dated, container="orders")]
    return [h for h in made.diagnose().hypotheses if h.confidence >= CONFIDENCE_THRESHOLD]


def test_what_a_program_has_not_done_since_is_told_with_the_line_that_ended_it() -> None:
    (top,) = heard()
    assert (top.cause, str(top.object)) == (Cause.APPLICATION_ERROR, "Deployment/shop/orders")
    assert "exported invoice" in top.summary
    assert "delivery acknowledgement" in top.summary
    assert "kubectl rollout restart Deployment/orders" in top.facts["remedy"]


def test_a_part_that_ended_and_works_again_is_no_fault() -> None:
    assert not heard(later="exported invoice")


def test_an_end_that_is_mere_information_is_no_fault() -> None:
    assert not heard("INFO consumer of queue reports closed")
