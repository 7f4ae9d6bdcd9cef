"""A consumer stops while its process keeps running."""

from datetime import timedelta

from incident_agents._diagnosis.finding import Finding
from incident_agents._diagnosis.ranking import CONFIDENCE_THRESHOLD
from incident_commander.api.causes import Cause
from tests.unit.agents.diagnosis.builders import NOW, log
from tests.unit.agents.diagnosis.shop import shop
from tests.unit.released.detectors.calling import detect

ENDED = "WARN consumer of queue export was closed: delivery acknowledgement on channel 4 timed out"


def find(message: str = ENDED, *, later: str = "sent reminder") -> list[Finding]:
    """Exports every five minutes until two hours ago; then a line, and reminders alone."""
    cluster = shop()
    lines = [(300 - 5 * n, f"INFO exported invoice {n}") for n in range(36)]
    lines += [(119, message), *((110 - 10 * n, f"INFO {later} {n}") for n in range(11))]
    dated = (f"{NOW - timedelta(minutes=ago):%Y-%m-%dT%H:%M:%SZ} {text}" for ago, text in lines)
    cluster.logs = [log(cluster.pods["orders"], *dated, container="orders")]
    return [
        h for h in detect("running.ended_work:ended_work", cluster.evidence()) if h.confidence >= CONFIDENCE_THRESHOLD
    ]


def test_stopped_task_is_reported_with_its_error() -> None:
    (finding,) = find()
    assert (finding.cause, str(finding.object)) == (Cause.APPLICATION_ERROR, "Deployment/shop/orders")
    assert "exported invoice" in finding.summary
    assert "delivery acknowledgement" in finding.summary
    assert "kubectl rollout restart Deployment/orders" in finding.facts["remedy"]


def test_resumed_task_is_ignored() -> None:
    assert not find(later="exported invoice")


def test_info_line_is_ignored() -> None:
    assert not find("INFO consumer of queue reports closed")
