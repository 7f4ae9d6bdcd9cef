"""Failed calls of webhooks, in the API server's words."""

import pytest

from incident_commander._facts.logs.webhooks import failed_call, find_webhook_namespaces
from tests.unit.agents.diagnosis.builders import NS, deployment, event

CALL = 'failed calling webhook "a.guard": failed to call webhook: Post "https://{}/a?timeout=10s": {}'


@pytest.mark.parametrize("why", ['no endpoints available for service "guard"', "context deadline exceeded", "EOF"])
def test_the_service_and_the_reason_are_told(why: str) -> None:
    found = failed_call(CALL.format("guard.policies.svc:443", why))
    assert found is not None
    assert (found["name"], found["place"], found["service"], found["why"]) == ("a.guard", "policies", "guard", why)


def test_a_webhook_that_answered_or_runs_outside_is_none() -> None:
    assert failed_call('admission webhook "a.guard" denied the request: no label') is None
    assert failed_call(CALL.format("guard.example.com", "EOF")) is None


def test_only_other_namespaces_are_named_and_few() -> None:
    hosts = [f"guard.{place}.svc:443" for place in (NS, "a", "b", "a", "c")]
    heard = [event(deployment(), "FailedCreate", CALL.format(host, "EOF")) for host in hosts]
    assert find_webhook_namespaces(heard, NS) == ["a", "b"]
