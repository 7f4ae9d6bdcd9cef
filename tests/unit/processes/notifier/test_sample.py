"""A message to try a destination with says in its first words that it is a test."""

import pytest

from incident_commander._adapters.destinations.content import build_content
from incident_commander._processes.notifier.sample import build_sample
from incident_commander.api.notification_policy import NotificationEvent
from incident_commander.api.statement import Severity
from tests.unit.processes.notifier.story import NOON


@pytest.mark.parametrize("event", list(NotificationEvent))
def test_nobody_takes_it_for_an_incident(event: NotificationEvent) -> None:
    said = build_content(build_sample(event, Severity.CRITICAL, NOON))
    assert said.verdict.startswith("TEST, ")
    assert said.message.startswith("This is a test, and nothing is wrong.")
    assert len(said.text().splitlines()) <= 12
