"""Which missing series count as a lost input of an alert."""

from datetime import timedelta
from types import SimpleNamespace
from urllib.parse import quote

import pytest

from incident_commander.api.incident import Alert
from incident_commander.coordinator._served import _is_lost_with_write
from incident_commander.verification._service.harm import Change
from tests.unit.verification.test_service import WRITE


class Scrapes:
    """The alert's series ends after ``seconds``. The scrape jobs in ``up`` remain."""

    def __init__(self, seconds, up, has_siblings):
        self.end, self.up, self.has_siblings = WRITE + timedelta(seconds=seconds), up, has_siblings

    async def query(self, query, at):
        if query.name == "scraped_for":
            jobs = ["api"] if at < self.end or (self.has_siblings and "500" not in query.promql) else []
        else:
            jobs = [] if query.name == "targets_down" else self.up
        return [SimpleNamespace(labels={"job": job}, points=[(0, 1)]) for job in jobs]


CASES = {
    "the fix stops the scrape": (True, "calls_total", 30, ["kubelet"], False),
    "the fix disables a gauge": (True, "queue_length", 30, ["api"], False),
    "new pods have returned no 500": (False, "calls_total", 30, ["api"], True),
    "a counter awaits its first event": (False, "errors_total", 30, ["api"], False),
    "Prometheus scrapes nothing": (False, "queue_length", 30, [], False),
    "the exporter fails later": (False, "queue_length", 250, ["kubelet"], False),
    "a state ends": (False, "kube_pod_container_status_waiting_reason", 30, ["api"], False),
}


@pytest.mark.parametrize("name", CASES)
async def test_only_a_loss_that_the_write_explains_is_held_against_it(name):
    expected, metric, *scrapes = CASES[name]
    url = "/graph?g0.expr=" + quote(metric + '{code="500"} > 0')
    alert = Alert.model_construct(fingerprint="a", labels={"alertname": "Bad"}, starts_at=WRITE, generator_url=url)
    incident, now = SimpleNamespace(spec=SimpleNamespace(target_ref=None)), WRITE + timedelta(minutes=5)
    assert await _is_lost_with_write(Scrapes(*scrapes), incident, alert, Change(WRITE, WRITE), now) is expected
