"""A workload that came lately lists the whole cluster from each node, and the API servers are overloaded."""

import pytest

from incident_agents._diagnosis.analysers.infrastructure.heavy_readers import detect_heavy_readers
from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.finding import Finding
from tests.unit.agents.diagnosis.builders import NOW, deployment, evidence, log, pod, replica_set

LISTS = 'level=info msg="full list done" resource=pods scope=all-namespaces objects=9147 took=38.1s'
REFUSED = "failed to list *v1.Pod: the server has received too many requests and has asked us to try again later"


def found(*lines: str, age: float = 1800) -> list[Finding]:
    agent = deployment("agent", replicas=4)
    agent["metadata"]["creationTimestamp"] = replica_set(agent, "6d4b", age=age)["metadata"]["creationTimestamp"]
    owner = replica_set(agent, "6d4b", replicas=4, ready=4, age=age)
    own = [pod(owner, f"aaaa{n}") for n in "bcdf"]
    logs = [log(own[0], *lines, container="agent")]
    return list(detect_heavy_readers(Case(evidence(None, agent, owner, *own, logs=logs), None, NOW)))


def test_what_came_right_before_is_to_be_stopped_first() -> None:
    (told,) = found(LISTS, REFUSED)
    assert "from each of its 4 pods" in told.summary
    assert told.facts["remedy"].startswith("Stop the load first: kubectl delete deployment agent")


@pytest.mark.parametrize(
    ("lines", "age"),
    [((LISTS,), 1800), ((REFUSED.partition(": ")[2],), 1800), ((LISTS, REFUSED), 864000)],
    ids=["the API servers answer", "it lists nothing", "it has been there for long"],
)
def test_else_nobody_is_accused(lines: tuple[str, ...], age: float) -> None:
    assert found(*lines, age=age) == []
