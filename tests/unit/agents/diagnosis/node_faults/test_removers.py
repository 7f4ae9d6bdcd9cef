"""Who takes pods and workloads away that others need."""

from dataclasses import replace

import pytest

from incident_agents._diagnosis.engine import diagnose
from incident_commander._core.ports import Object, Version
from incident_commander.api import kinds
from incident_commander.api.causes import Cause
from incident_commander.api.statement import Hypothesis
from tests.unit.agents.diagnosis.builders import NOW, NS, event, log, service
from tests.unit.agents.diagnosis.shop import Shop, shop


def by(source: str, told: Object) -> Object:
    return told | {"source": {"component": source}}


def first(made: Shop) -> Hypothesis:
    return diagnose(made.evidence(), None, NOW).hypotheses[0]


def evictions(made: Shop, source: str, reason: str, times: int) -> list[Object]:
    said = f"pod eviction from node-a node by {source}"
    return [by(source, event(made.pods["web"], reason, said, kind="Normal", count=1, age=60 + n)) for n in range(times)]


def test_pods_that_a_descheduler_moves_again_and_again_find_no_rest() -> None:
    made = shop()
    made.more += evictions(made, "sigs.k8s.io/descheduler", "RemoveDuplicates", 5)
    top = first(made)
    assert (top.cause, top.object and top.object.name) == (Cause.REMOVED_BY_CONTROLLER, "web")
    assert "topologySpreadConstraints" in top.facts["remedy"]


@pytest.mark.parametrize(
    ("source", "reason", "times"),
    [("karpenter", "Evicted", 1), ("kubelet", "Evicted", 5), ("replicaset-controller", "SuccessfulDelete", 5)],
    ids=["a node was given back", "the kubelet's own", "a rollout"],
)
def test_pods_that_are_moved_as_usual_are_no_trouble(source: str, reason: str, times: int) -> None:
    made = shop()
    made.more += evictions(made, source, reason, times)
    assert first(made).cause is not Cause.REMOVED_BY_CONTROLLER


def without_printer() -> Shop:
    """Its Service is left over."""
    made = shop()
    made.services["printer"] = service("printer", {"app": "printer"})
    made.endpoints["printer"] = ()
    return made


def deployed(name: str = "printer") -> Object:
    return {"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": name, "namespace": NS, "uid": "u"}}


def test_a_janitor_that_deletes_what_others_need_says_so_in_an_event() -> None:
    made = without_printer()
    said = "Deployment printer with 14d TTL is 14d0h old and will be deleted (rule require-team-label matches)"
    made.more.append(by("kube-janitor", event(deployed(), "TimeToLiveExpired", said, kind="Normal")))
    top = first(made)
    assert (top.cause, top.object and top.object.name) == (Cause.REMOVED_BY_CONTROLLER, "printer")
    assert "the required label" in top.facts["remedy"]


def test_who_prunes_says_so_in_its_log() -> None:
    made = without_printer()
    made.logs = [log(made.pods["db"], "up", f"Deployment/{NS}/printer pruned: not in Git", container="db")]
    top = first(made)
    assert (top.cause, top.facts["remover"]) == (Cause.REMOVED_BY_CONTROLLER, "db")


def test_the_journal_of_changes_tells_of_deletions_too() -> None:
    deleted = Version(kinds.DEPLOYMENT, NS, "printer", "u", NOW, "helm", None, "")
    held = replace(without_printer().evidence(), versions=(deleted,))
    top = diagnose(held, None, NOW).hypotheses[0]
    assert (top.cause, top.facts["remover"]) == (Cause.REMOVED_BY_CONTROLLER, "helm")


def test_its_pods_were_ended_and_nothing_replaces_them() -> None:
    made = without_printer()
    pod: Object = {
        "apiVersion": "v1",
        "kind": "Pod",
        "metadata": {"name": "printer-6d4b75cb6d-abcde", "namespace": NS, "uid": "p"},
    }
    made.more.append(event(pod, "Killing", "Stopping container printer", kind="Normal"))
    assert first(made).cause is Cause.REMOVED_BY_CONTROLLER


def test_a_service_that_was_forgotten_long_ago_is_no_trouble() -> None:
    assert first(without_printer()).cause is not Cause.REMOVED_BY_CONTROLLER
