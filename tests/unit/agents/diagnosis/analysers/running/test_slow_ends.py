"""A pod that is told to go, and of which one container stays."""

from incident_commander.api.causes import Cause
from tests.unit.agents.diagnosis.builders import ago, ended, merged, running
from tests.unit.agents.diagnosis.shop import Shop, shop


def going(*, since: float) -> Shop:
    """``since``: seconds since the first container has ended."""
    made = shop()
    old = merged(made.pods["web"], {"metadata": {"name": "web-6d4b75cb6d-old01", "uid": "u-old"}})
    old["metadata"] |= {"deletionTimestamp": ago(seconds=since - 300), "deletionGracePeriodSeconds": 300}
    old["spec"]["containers"].append({"name": "updater", "image": "geoip:1"})
    first = {**running("web", ready=False), "state": ended(0, "Completed", since=since)}
    old["status"]["containerStatuses"] = [first, running("updater")]
    made.pods["old"] = old
    return made


def test_the_one_that_does_not_listen_is_named() -> None:
    found = going(since=120).diagnose().hypotheses
    one = next(one for one in found if one.cause is Cause.ROLLOUT_STUCK)
    assert "container updater does not exit on SIGTERM" in one.summary
    assert "trap TERM" in one.facts["remedy"]


def test_a_moment_to_say_good_bye_is_everybodys_right() -> None:
    assert not any(one.cause is Cause.ROLLOUT_STUCK for one in going(since=10).diagnose().hypotheses)
