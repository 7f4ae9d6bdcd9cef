"""Which missing series count as a lost input of an alert."""

from datetime import timedelta
from types import SimpleNamespace
from urllib.parse import quote

import pytest

from incident_commander._facts.promql.scraping import find_vanished_input
from incident_commander.api.incident import Alert
from tests.unit.fixes.verification.test_service import WRITE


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
    "the series continues": (False, "queue_length", 900, ["api"], False),
    "a state ends": (False, "kube_pod_container_status_waiting_reason", 30, ["api"], False),
}


@pytest.mark.parametrize("name", CASES)
async def test_only_an_input_that_should_still_exist_is_lost(name):
    is_lost, metric, *scrapes = CASES[name]
    url = "/graph?g0.expr=" + quote(metric + '{code="500"} > 0')
    alert = Alert.model_construct(fingerprint="a", labels={"alertname": "Bad"}, starts_at=WRITE, generator_url=url)
    lost = await find_vanished_input(Scrapes(*scrapes), alert, None, WRITE, WRITE + timedelta(minutes=5))
    assert lost == (metric if is_lost else "")
