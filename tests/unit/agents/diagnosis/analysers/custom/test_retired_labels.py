"""Custom resources that choose nodes by a label which an upgrade took away."""

from incident_agents._diagnosis.analysers.custom.retired_labels import find_retired_label_selectors
from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.finding import Finding
from tests.unit.agents.diagnosis.builders import NOW, merged, node
from tests.unit.agents.diagnosis.custom_resources.builders import resource
from tests.unit.agents.diagnosis.shop import shop

OLD, NEW = "node-role.kubernetes.io/master", "node-role.kubernetes.io/control-plane"


def found(*labels: str) -> list[Finding]:
    made = shop()
    peer = resource("crd.projectcalico.org/v1", "BGPPeer", "reflectors", spec={"peerSelector": f"has({OLD})"})
    made.more += [peer, merged(node("cp-1"), {"metadata": {"labels": dict.fromkeys(labels, "")}})]
    return list(find_retired_label_selectors(Case(made.evidence(), None, NOW)))


def test_the_resource_is_named_with_the_label_that_nodes_have_now() -> None:
    (told,) = found(NEW)
    assert str(told.object) == "BGPPeer/shop/reflectors"
    assert f"selector to {NEW}" in told.facts["remedy"]


def test_nothing_is_said_while_nodes_have_it_or_none_has_what_came_after() -> None:
    assert found(OLD, NEW) == []
    assert found() == []
