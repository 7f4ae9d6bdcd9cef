"""Pods that went with their node, while no other serves in their place."""

from incident_agents._diagnosis.engine import diagnose
from incident_commander._core.ports import Object
from incident_commander.api.causes import Cause
from incident_commander.api.statement import Hypothesis
from tests.unit.agents.diagnosis.builders import NOW, ago, crash_looping, deployment, event, evidence, pod, replica_set

WEB = deployment(replicas=1, ready=0)
MADE = replica_set(WEB, "6d4b", replicas=1, ready=0)


def shut_down(minutes: float) -> Object:
    found = pod(MADE, "bbbbb", phase="Failed", age=9 * 86400)
    ended = {"type": "DisruptionTarget", "status": "True", "lastTransitionTime": ago(minutes=minutes)}
    found["status"] = {"phase": "Failed", "reason": "Terminated", "conditions": [ended]}
    return found


def removed(*objects: Object) -> list[Hypothesis]:
    found = diagnose(evidence(None, WEB, MADE, *objects), None, NOW)
    return [one for one in found.hypotheses if one.cause is Cause.REMOVED_BY_CONTROLLER]


def test_a_pod_that_the_kubelet_ended_for_a_shutdown_is_said_to_have_gone_with_its_node() -> None:
    (found,) = removed(shut_down(2))
    assert "node node-a was shut down" in found.summary


def test_a_shutdown_of_days_ago_explains_nothing() -> None:
    assert not removed(shut_down(3000))


def test_nor_does_one_whose_replacement_is_ready_or_has_a_trouble_of_its_own() -> None:
    assert not removed(shut_down(2), pod(MADE, "ccccc"))
    assert not removed(shut_down(2), pod(MADE, "ccccc", crash_looping()))


def test_the_autoscaler_is_named_that_takes_the_only_pod_to_give_its_node_back() -> None:
    going = pod(MADE, "bbbbb")
    going["metadata"]["deletionTimestamp"] = ago(seconds=5)
    (found,) = removed(going, event(going, "ScaleDown", "deleting pod for node scale down"))
    assert "autoscaler" in found.summary
    assert "safe-to-evict" in found.facts["remedy"]
