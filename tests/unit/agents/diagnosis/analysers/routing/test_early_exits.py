"""A burst of errors while pods are replaced, and none before and after."""

import pytest

from incident_commander._facts.snapshot.evidence import Note
from incident_commander.api.causes import Cause
from tests.unit.agents.diagnosis.builders import ago, event, merged
from tests.unit.agents.diagnosis.shop import Shop, shop


def released(*, since: float = 0, **container: object) -> tuple[Shop, Note]:
    """The pod before was told to end ten minutes ago; ``since``: seconds until its first lost request."""
    made = shop()
    old = merged(made.pods["web"], {"metadata": {"name": "web-5c7b9d6f4d-old01", "uid": "u-old"}})
    made.more.append(event(old, "Killing", "Stopping container web", kind="Normal", age=600))
    made.deployments["web"]["spec"]["template"]["spec"]["containers"][0].update(container)
    lost = [f"{ago(seconds=598 - since - n)} 502 failed_to_connect_to_backend web-5c7b9d6f4d-old01" for n in range(6)]
    return made, Note("balancer.txt", tuple(lost))


def test_pods_have_to_serve_on_until_everybody_knows_that_they_go() -> None:
    made, note = released()
    top = made.diagnose(notes=[note]).hypotheses[0]
    assert (top.cause, str(top.object)) == (Cause.GATEWAY_MISROUTED, "Deployment/shop/web")
    assert "6 requests failed" in top.summary
    assert "preStop hook" in top.facts["remedy"]


@pytest.mark.parametrize(
    ("since", "container"),
    [(120, {}), (0, {"lifecycle": {"preStop": {"sleep": {"seconds": 15}}}})],
    ids=["long after", "somebody has thought of it"],
)
def test_else_they_are_no_reason(since: float, container: dict[str, object]) -> None:
    made, note = released(since=since, **container)
    assert not any("SIGTERM" in one.summary for one in made.diagnose(notes=[note]).hypotheses)
