"""Somebody scaled a workload or started a Job, and another is not ready since: also who reads no log sees it."""

import copy
from dataclasses import replace
from datetime import timedelta

import pytest

from incident_agents._diagnosis.engine import diagnose
from incident_agents._diagnosis.ranking import TIE_MARGIN
from incident_commander._core.ports import Version
from incident_commander._facts.kube.content import get_content
from incident_commander._facts.snapshot.evidence import build_target_ref
from incident_commander._facts.workloads.relevance import assess_relevance
from incident_commander.api import kinds
from incident_commander.api.causes import Cause
from tests.unit.agents.diagnosis.analysers.routing.test_ready_callees import not_ready
from tests.unit.agents.diagnosis.builders import NOW, NS, ago, incident, log, meta, pod, running, template
from tests.unit.agents.diagnosis.shop import shop, tier

FULL = "ERROR db: FATAL: sorry, too many clients already"


def scaled(made, name, before, after, minutes=7, **noted):
    """web is not ready for six minutes."""
    not_ready(made)
    old = copy.deepcopy(made.deployments[name])
    old["spec"]["replicas"], made.deployments[name]["spec"]["replicas"] = before, after
    made.deployments[name]["metadata"] |= noted
    versions = tuple(
        Version(
            kinds.DEPLOYMENT, NS, name, "u", NOW - timedelta(minutes=age), "", get_content(kinds.DEPLOYMENT, obj), "d"
        )
        for age, obj in ((minutes, made.deployments[name]), (900, old))
    )
    return replace(made.evidence(), versions=versions, target=build_target_ref(made.deployments["web"]))


def blamed(held):
    found = diagnose(held, incident(), NOW).hypotheses
    return [(one.object.name, one.facts["replicasBefore"]) for one in found if one.cause is Cause.REPLICAS_CHANGED]


def with_rival(*said):
    made = shop("postgres:17", 5432)
    made.add("mailer", tier("mailer", "mailer:1", 8080, DB_HOST="db", DB_PORT="5432"), 8080)
    made.pods["web"]["spec"]["containers"][0]["env"].append({"name": "DB_URL", "value": "postgres://db:5432/shop"})
    made.logs = [log(made.pods["web"], *said * 5)] if said else []
    return made


@pytest.mark.parametrize("said", [(), ("ERROR GET http://orders:8080/ answered 503",)], ids=["no logs", "named"])
def test_a_callee_that_has_fewer_pods_comes_first(said):
    made = shop()
    made.logs = [log(made.pods["web"], *said * 5)] if said else []
    top = diagnose(scaled(made, "orders", 4, 1), incident(), NOW).hypotheses[0]
    assert (top.cause, top.object.name, top.facts["replicasBefore"]) == (Cause.REPLICAS_CHANGED, "orders", "4")
    assert ("answered 503" in top.summary) is bool(said)


@pytest.mark.parametrize(
    "how",
    [{"minutes": 3}, {"minutes": 25}, {"annotations": {"note": "to save money"}}],
    ids=["because of the trouble", "long before it", "with a note"],
)
def test_it_is_not_blamed_where_it_was_scaled(how):
    assert blamed(scaled(shop(), "orders", 4, 1, **how)) == []


@pytest.mark.parametrize(("said", "found"), [("no free encoder", [("encoder", "4")]), ("no such template", [])])
def test_one_whose_address_stands_nowhere_is_blamed_where_a_complaint_names_it(said, found):
    made = shop()
    made.add("encoder", tier("encoder", "encoder:1", 8080), 8080)
    made.logs = [log(made.pods["web"], *[f"ERROR {said}"] * 5)]
    assert blamed(scaled(made, "encoder", 4, 1)) == found


def test_nor_where_an_autoscaler_did_it():
    made = shop()
    spec = {"scaleTargetRef": {"apiVersion": "apps/v1", "kind": "Deployment", "name": "orders"}, "maxReplicas": 9}
    made.more.append(kinds.HORIZONTAL_POD_AUTOSCALER.body(metadata=meta("orders"), spec=spec))
    assert blamed(scaled(made, "orders", 4, 1)) == []


def test_nor_while_what_it_needs_is_down():
    made = shop()
    made.restarts("db")
    assert blamed(scaled(made, "orders", 4, 1)) == []


@pytest.mark.parametrize(
    ("said", "found"), [((), [("mailer", "1")]), ((FULL,), [("mailer", "1")]), (("ERROR no such template",), [])]
)
def test_more_pods_are_blamed_where_another_caller_of_their_store_may_get_no_connection(said, found):
    assert blamed(scaled(with_rival(*said), "mailer", 1, 6)) == found


def test_more_pods_of_a_callee_are_not():
    assert blamed(scaled(shop(), "orders", 1, 6)) == []


def test_a_rival_is_no_bystander_only_while_it_was_scaled_lately():
    made = with_rival()
    held = scaled(made, "mailer", 1, 1)
    assert assess_relevance(held, build_target_ref(made.deployments["mailer"])).relevant is False
    held = scaled(made, "mailer", 3, 1)
    assert assess_relevance(held, build_target_ref(made.deployments["mailer"])).relevant is True


@pytest.mark.parametrize(("minutes", "suspected"), [(7, True), (3, False), (120, False)])
def test_without_logs_a_job_that_began_right_before_is_nearly_as_likely_as_a_fault_of_its_own(minutes, suspected):
    made = with_rival()
    not_ready(made)
    spec = {"template": template("export", tier("export", "export:1", 8080, PGHOST="db"))}
    job = kinds.JOB.body(
        metadata=meta("export", age=60 * minutes), spec=spec, status={"startTime": ago(minutes=minutes)}
    )
    made.more += [job, pod(job, "abcde", running("export"))]
    held = replace(made.evidence(), target=build_target_ref(made.deployments["web"]))
    top, *others = diagnose(held, incident(), NOW).hypotheses
    close = [one.object.name for one in others if one.confidence >= top.confidence - TIE_MARGIN]
    assert (top.object.name, "export" in close) == ("web", suspected)
    assert assess_relevance(held, build_target_ref(job)).relevant is (minutes < 60)
