"""Whoever reads a diagnosis also reads what not to do, and who can mend it."""

import pytest

from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.report.people import get_avoid_advice, get_responsible_party
from incident_commander._fixes.planning.template import list_references
from incident_commander.api.causes import Cause
from incident_commander.api.causes.facts import KNOWN
from incident_commander.api.meta import TargetRef
from incident_commander.api.statement import Hypothesis
from tests.unit.agents.diagnosis.builders import deployment, evidence

WEB = TargetRef(api_version="apps/v1", kind="Deployment", namespace="shop", name="web")


def found(cause: Cause, about: TargetRef | None = WEB, **facts: str) -> Hypothesis:
    return Hypothesis(cause=cause, object=about, confidence=90, summary="", facts=facts)


def case(*objects: dict) -> Case:
    read = evidence(None, *objects)
    return Case(read, None, read.captured_at)


class TestWhatNotToDo:
    def test_is_what_usually_does_not_help_against_the_cause(self) -> None:
        assert get_avoid_advice(found(Cause.CONFIG_MISSING)) == "a restart: new pods need the same configuration"
        known = {"dependency": "Service/shop/db", "dependent": "Deployment/shop/web"}
        assert "Deployment/shop/web" in get_avoid_advice(found(Cause.DEPENDENCY_DOWN, **known))

    def test_is_what_does_harm_in_this_very_case_where_that_is_known(self) -> None:
        assert get_avoid_advice(found(Cause.CONFIG_MISSING, avoid="deleting it")) == "deleting it"

    def test_is_no_guess_where_a_fact_is_missing_or_a_remedy_is_special(self) -> None:
        assert get_avoid_advice(found(Cause.DEPENDENCY_DOWN)) == ""
        assert get_avoid_advice(found(Cause.CRASH_LOOP, remedy="Take back its last change.")) == ""

    def test_is_a_rollback_when_pods_of_the_same_revision_are_well(self) -> None:
        alone = {"otherReplicasHealthy": "true", "recentRollout": "false", "remedy": "Delete pod web-1."}
        assert "same revision" in get_avoid_advice(found(Cause.CRASH_LOOP, **alone))


class TestWhoMendsIt:
    def test_is_the_team_that_the_object_names(self) -> None:
        web = deployment()
        web["metadata"]["labels"] = {"team": "payments"}
        about = WEB.model_copy(update={"namespace": web["metadata"]["namespace"], "name": web["metadata"]["name"]})
        assert get_responsible_party(found(Cause.CRASH_LOOP, about), case(web)).startswith("payments")

    def test_is_its_owner_or_whoever_runs_the_cluster_or_the_store(self) -> None:
        node = TargetRef(api_version="v1", kind="Node", name="node-a")
        dns = WEB.model_copy(update={"namespace": "kube-system", "name": "coredns"})
        assert get_responsible_party(found(Cause.CRASH_LOOP), case()) == "the owner of Deployment/shop/web"
        assert get_responsible_party(found(Cause.CPU_SATURATED, node), case()) == "the cluster administrators"
        assert get_responsible_party(found(Cause.DNS_RESOLUTION_FAILURE, dns), case()) == "the cluster administrators"
        assert get_responsible_party(found(Cause.DATABASE_READ_ONLY, dependency="db"), case()) == "the owners of db"


@pytest.mark.parametrize("cause", Cause)
def test_it_names_only_facts_that_the_cause_has(cause: Cause) -> None:
    named = list_references(cause.record.avoid + cause.record.advice.owner)
    assert {name.removeprefix("facts.") for name in named if name.startswith("facts.")} <= KNOWN[cause]


def test_a_limit_of_the_node_is_for_whoever_runs_the_cluster():
    limited = found(Cause.RESOURCE_LIMIT_REACHED).model_copy(update={"facts": {"resource": "fileWatches"}})
    assert get_responsible_party(limited, case()) == "the cluster administrators"
