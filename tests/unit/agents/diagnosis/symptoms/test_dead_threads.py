"""Consumers whose thread an exception ended, while their process lives on and answers its probe."""

from datetime import timedelta

import pytest

from incident_agents._diagnosis.engine import diagnose
from incident_agents._diagnosis.ranking import CONFIDENCE_THRESHOLD
from incident_commander.api.causes import Cause
from incident_commander.api.statement import Hypothesis
from tests.unit.agents.diagnosis.builders import NOW, incident, log
from tests.unit.agents.diagnosis.shop import shop

PYTHON = (
    "Exception in thread Thread-2 (work):",
    "Traceback (most recent call last):",
    '  File "/app/orders.py", line 31, in work',
    "    total += order['sum']",
    "KeyError: 'sum'",
)
JAVA = (
    'Exception in thread "worker-1" java.lang.IllegalStateException: no sum',
    "\tat shop.Orders.work(Orders.java:31)",
)


def stopped(
    *trace: str, minutes: float = 12, then: str = "", broker: tuple[str, int] = ("rabbitmq:4", 5672)
) -> list[Hypothesis]:
    made = shop(*broker)
    at = f"{NOW - timedelta(minutes=minutes):%Y-%m-%dT%H:%M:%SZ}"
    lines = [f"{at} INFO took order 7", *trace, *([f"{NOW:%Y-%m-%dT%H:%M:%SZ} {then}"] if then else [])]
    made.logs = [log(made.pods["orders"], *lines, container="orders")]
    found = made.diagnose().hypotheses
    return [h for h in found if h.cause is Cause.MESSAGE_QUEUE_BACKLOG and h.confidence >= CONFIDENCE_THRESHOLD]


@pytest.mark.parametrize(("trace", "said"), [(PYTHON, "Thread-2 (work)"), (JAVA, "worker-1")])
def test_a_consumer_that_lost_its_thread_is_named_with_what_ended_it(trace: tuple[str, ...], said: str) -> None:
    (top,) = stopped(*trace)
    assert str(top.object) == "Deployment/shop/orders"
    assert f"killed its thread {said}, and it has logged nothing for 12 min" in top.summary
    assert "Restart orders" in top.facts["remedy"]


def test_one_that_goes_on_or_has_just_fallen_silent_or_has_no_queue_is_not() -> None:
    assert stopped(*PYTHON, then="INFO took order 8") == []
    assert stopped(*PYTHON, minutes=2) == []
    assert stopped(*PYTHON, broker=("postgres:17", 5432)) == []
    assert stopped() == []


def silent(last: str, *, minutes: float, alert: str = "QueueTooLong") -> list[Hypothesis]:
    """Who worked once a minute until then."""
    made = shop("redis:7", 6379)
    times = [f"{NOW - timedelta(minutes=minutes + 20 - n):%Y-%m-%dT%H:%M:%SZ}" for n in range(21)]
    made.logs = [log(made.pods["orders"], *[f"{at} INFO took order" for at in times[:-1]], f"{times[-1]} {last}")]
    found = diagnose(made.evidence(), incident(alert), NOW).hypotheses
    return [h for h in found if h.cause is Cause.MESSAGE_QUEUE_BACKLOG and h.confidence >= CONFIDENCE_THRESHOLD]


def test_who_lost_its_broker_and_is_silent_since_is_named_while_work_piles_up() -> None:
    (top,) = silent("WARN connection to broker lost, trying again", minutes=90)
    assert str(top.object) == "Deployment/shop/orders"
    assert "kubectl rollout restart Deployment/orders" in top.facts["remedy"]


def test_who_is_idle_without_a_lost_connection_or_without_work_that_waits_is_not() -> None:
    assert silent("INFO took order", minutes=90) == []
    assert silent("WARN connection to broker lost, trying again", minutes=2) == []
    assert silent("WARN connection to broker lost, trying again", minutes=90, alert="KubePodNotReady") == []
