"""A caller is not ready, and whom it calls is: he was changed, or says himself what is wrong."""

from dataclasses import replace

import pytest

from incident_agents._diagnosis.engine import diagnose, run_diagnosis
from incident_agents._diagnosis.ranking import CONFIDENCE_THRESHOLD, TIE_MARGIN
from incident_commander._facts.collect.query_selection import find_other_recent_rollouts, select_queries
from incident_commander._facts.snapshot.evidence import build_target_ref
from incident_commander.api.causes import Cause
from tests.unit.agents.diagnosis.builders import (
    NOW,
    ago,
    event,
    incident,
    log,
    meta,
    pod,
    replica_set,
    running,
    series,
    template,
    told,
)
from tests.unit.agents.diagnosis.shop import shop, tier


def not_ready(made):
    """web says for six minutes that it is not well."""
    web = made.pods["web"]
    web["spec"]["containers"][0]["readinessProbe"] = {"httpGet": {"path": "/ready", "port": 8000}}
    web["status"]["containerStatuses"] = [running("web", ready=False)]
    web["status"]["conditions"][1] |= {"status": "False", "lastTransitionTime": ago(minutes=6)}
    made.more.append(event(web, "Unhealthy", "Readiness probe failed: HTTP probe failed with statuscode: 503"))
    made.without_endpoints("web")


def released(*said, seconds=420):
    """orders got another image so long ago, and web is not ready for six minutes."""
    made = with_release(seconds)
    web = made.pods["web"]
    not_ready(made)
    made.logs = [log(web, *said * 5)] if said else []
    ready = {"pods_ready:orders": series("pods_ready", [1.0], pod="orders-5c9d8f7b66-abcde")}
    asked = replace(made.evidence(), target=build_target_ref(made.deployments["web"]), metrics=ready)
    return diagnose(asked, incident(), NOW)


def of_release(found):
    return next((one for one in found.hypotheses if one.cause is Cause.CRASH_AFTER_ROLLOUT), None)


def test_the_release_is_the_cause_where_the_caller_names_who_got_it():
    found = released("ERROR cannot read the answer of orders: KeyError: 'total'")
    top = found.hypotheses[0]
    assert (top.cause, top.object.name, top.facts["servedRevision"]) == (Cause.CRASH_AFTER_ROLLOUT, "orders", "1")
    assert found.hypotheses[1].confidence < CONFIDENCE_THRESHOLD, told(found)


def test_words_of_the_callee_are_not_put_into_the_mouth_of_its_caller():
    made = with_release(420)
    not_ready(made)
    made.logs = [log(made.pods["orders"], *["ERROR price list is empty"] * 5, container="orders")]
    assert "UTC, and Deployment/orders reports: " in of_release(made.diagnose()).summary
    assert "UTC: " in of_release(released("ERROR cannot read the answer of orders")).summary


def test_an_edit_is_suspected_also_where_no_revision_of_the_callee_is_known():
    made = shop()
    not_ready(made)
    made.more = [one for one in made.more if not one["metadata"]["name"].startswith("orders-")]
    del made.deployments["orders"], made.pods["orders"]["metadata"]["ownerReferences"]
    made.pods["orders"]["spec"]["volumes"] = [{"name": "c", "configMap": {"name": "limits"}}]
    edit = {"manager": "kubectl-edit", "operation": "Update", "time": ago(minutes=7)}
    made.more.append({"apiVersion": "v1", "kind": "ConfigMap", "metadata": meta("limits", managedFields=[edit])})
    assert "ready_callees" in {one.analyser for one in made.diagnose().hypotheses}


def test_who_reads_no_logs_holds_both_possible():
    found = released()
    assert {one.object.name for one in found.hypotheses[:2]} == {"web", "orders"}
    assert found.hypotheses[0].confidence - found.hypotheses[1].confidence <= TIE_MARGIN


def test_it_is_a_mere_suspicion_where_the_caller_tells_of_something_else():
    assert (
        of_release(released("ERROR all 8 workers wait for the lock of the session table")).confidence
        < CONFIDENCE_THRESHOLD
    )


@pytest.mark.parametrize("seconds", [60, 3000], ids=["after it", "long before"])
def test_a_release_at_another_time_is_not_suspected(seconds):
    assert of_release(released("ERROR cannot read the answer of orders", seconds=seconds)) is None


def test_how_earlier_revisions_did_is_asked_of_neighbours_that_were_released_lately():
    made = shop()
    made.more.append(replica_set(made.deployments["orders"], "7f9c8d5b44", revision=2, age=400))
    web = build_target_ref(made.deployments["web"])
    _, instants = select_queries(
        web, "shop", "shop", False, [], find_other_recent_rollouts(web, made.evidence().objects, NOW)
    )
    assert [key for key in instants if key.startswith("pods_ready")] == ["pods_ready", "pods_ready:orders"]


REFUSED = "ERROR GET http://orders:8080/cart: HTTP Error 503: Service Unavailable"
EMPTY = "ERROR QueuePool limit of size 5 overflow 0 reached, connection timed out, timeout 30"


def unchanged(*said, made=None):
    """web is not ready; orders says that."""
    made = made or shop()
    not_ready(made)
    orders = log(made.pods["orders"], *said * 12, container="orders")
    made.logs = [log(made.pods["web"], *[REFUSED] * 12), orders] if said else []
    return diagnose(replace(made.evidence(), target=build_target_ref(made.deployments["web"])), incident(), NOW)


def restarted(diagnosis):
    return [
        h.object.name
        for h in diagnosis.hypotheses
        if h.cause is Cause.APP_NOT_ANSWERING and h.confidence >= CONFIDENCE_THRESHOLD
    ]


def test_who_has_used_up_his_pool_is_the_one_to_restart():
    top = unchanged(EMPTY).hypotheses[0]
    assert (top.object.name, top.facts["ownPool"], top.confidence >= CONFIDENCE_THRESHOLD) == ("orders", "true", True)


def test_he_is_not_suspected_while_his_database_is_down():
    made = shop()
    made.restarts("db")
    assert "orders" not in restarted(unchanged(made=made))


def test_who_reads_no_logs_holds_both_possible_and_the_caller_first():
    diagnosis = unchanged()
    assert restarted(diagnosis) == ["web", "orders"]
    assert diagnosis.hypotheses[0].confidence - diagnosis.hypotheses[1].confidence <= TIE_MARGIN


def test_other_errors_of_his_are_quoted_and_nobody_is_restarted():
    diagnosis = unchanged("ERROR the ledger of today is closed")
    assert restarted(diagnosis) == []
    assert "orders reports: the ledger of today is closed" in diagnosis.hypotheses[0].summary


@pytest.mark.parametrize("name", ["day-export-x7k2p", "day-export"])
def test_a_job_that_he_names_is_blamed(name):
    made = shop()
    job = {
        "apiVersion": "batch/v1",
        "kind": "Job",
        "metadata": meta("day-export"),
        "spec": {"template": template("export")},
    }
    made.more += [job, pod(job, "x7k2p")]
    top = unchanged(f"ERROR the ledger is held by {name}", made=made).hypotheses[0]
    assert top.facts["remedy"].startswith("Let Job/day-export finish, or stop it")


def requests(failing_for):
    """A banner, one failure at the start, and a request each second, which fails for so many seconds now."""
    status = (500 if n == 900 or n <= failing_for else 200 for n in range(900, 0, -1))
    return ["web 7", *(f"{ago(seconds=900 - n)} POST /cart -> {code}" for n, code in enumerate(status))]


def serving(made, failing_for=410):
    """All pods are ready."""
    made.logs = [log(made.pods["web"], *requests(failing_for))]
    ready = {"pods_ready:orders": series("pods_ready", [1.0], pod="orders-5c9d8f7b66-abcde")}
    found = diagnose(replace(made.evidence(), metrics=ready), incident(), NOW)
    return [one for one in found.hypotheses if one.analyser == "ready_callees"]


def with_release(seconds=420):
    made = shop()
    before = template("orders", tier("orders", "registry.example.com/orders:1", 8080, DB_HOST="db", DB_PORT="3306"))
    made.release("orders", seconds, template=before)
    return made


def with_edit(made, kind, *readers):
    """Edited seven minutes ago; the first of the readers has started since."""
    edit = {"manager": "kubectl-edit", "operation": "Update", "time": ago(minutes=7)}
    made.more.append({"apiVersion": "v1", "kind": kind, "metadata": meta("keys", managedFields=[edit])})
    source = {"secret": {"secretName": "keys"}} if kind == "Secret" else {"configMap": {"name": "keys"}}
    for name in readers:
        for spec in (made.pods[name]["spec"], made.deployments[name]["spec"]["template"]["spec"]):
            spec["volumes"] = [{"name": "keys", **source}]
    made.pods[readers[0]]["status"]["containerStatuses"] = [running(readers[0], age=415)]
    made.pods[readers[0]]["status"]["startTime"] = ago(seconds=416)
    return made


def test_a_release_after_which_a_ready_caller_fails_is_named_and_left_to_people():
    (found,) = serving(with_release())
    assert (found.object.name, found.confidence, "servedRevision" in found.facts) == (
        "orders",
        CONFIDENCE_THRESHOLD,
        False,
    )
    assert "kubectl rollout undo Deployment/orders" in found.facts["remedy"]


@pytest.mark.parametrize("failing_for", [0, 600, 900], ids=["never", "before it", "always"])
def test_it_is_not_named_for_failures_that_did_not_begin_with_it(failing_for):
    assert serving(with_release(), failing_for) == []


def test_a_secret_that_only_the_callee_got_anew_is_named():
    (found,) = serving(with_edit(shop(), "Secret", "orders"))
    assert "kubectl edit changed its Secret keys" in found.summary
    assert serving(with_edit(shop(), "Secret", "orders", "web")) == []


def test_the_only_change_among_those_who_fill_its_store_is_named():
    made = shop()
    made.pods["web"]["spec"]["containers"][0]["env"].append({"name": "DB_URL", "value": "mysql://db:3306/shop"})
    made.add("feed", tier("feed", "registry.example.com/feed:1", 9000, DB_HOST="db", DB_PORT="3306"), 9000)
    (found,) = serving(with_edit(made, "ConfigMap", "feed"))
    assert found.object.name == "feed"


def test_it_steps_back_for_any_cause_that_has_more_for_it_than_the_time():
    made = with_release()
    made.services["db"]["spec"]["selector"] = {"app": "nobody"}
    made.without_endpoints("db")
    (found,) = serving(made)
    assert found.confidence < CONFIDENCE_THRESHOLD


def test_who_fails_since_a_restart_with_an_edited_config_map_is_not_said_to_be_released():
    made = with_edit(shop(), "ConfigMap", "orders")
    made.release("orders", 416)
    made.logs = [log(made.pods["orders"], *requests(410)[-410:], container="orders")]
    top = made.diagnose().hypotheses[0]
    assert (top.cause, top.facts["changedConfigMap"]) == (Cause.CONFIGURATION_CHANGED, "keys")
    assert "was restarted after kubectl edit changed ConfigMap keys" in top.summary


@pytest.mark.parametrize("why", ["a claim", "a migration"])
def test_no_rollback_is_advised_of_a_callee_with_data(why):
    made = with_release()
    orders = made.deployments["orders"]
    if why == "a claim":
        orders["spec"]["template"]["spec"]["volumes"] = [{"name": "d", "persistentVolumeClaim": {"claimName": "d"}}]
    else:
        orders["metadata"]["annotations"]["kubernetes.io/change-cause"] = "2, with the migration of prices"
    (found,) = serving(made)
    assert "undo" not in found.facts["remedy"]


@pytest.mark.parametrize(("place", "served"), [("shop", "1"), ("staging", None)])
def test_a_recording_of_the_namespace_tells_which_revision_has_served(place, served):
    made = with_release()
    not_ready(made)
    ready = series("pods_ready", [1.0], pod="orders-5c9d8f7b66-abcde", namespace=place).series
    assert "pods_ready" in select_queries(None, "shop", "shop", False, [])[1]
    assert of_release(made.diagnose(series={"pods_ready": ready})).facts.get("servedRevision") == served


@pytest.mark.parametrize(
    ("words", "outside"),
    [('403 {"code":"account_suspended","message":"invoice overdue"}', True), ("403 Forbidden", False)],
)
def test_an_unpaid_account_is_marked_as_nothing_that_the_cluster_mends(words, outside):
    made = shop()
    not_ready(made)
    made.logs = [log(made.pods["web"], *[f"ERROR the mailer answered {words}"] * 12)]
    assert ("outside" in made.diagnose().hypotheses[0].facts) is outside


@pytest.mark.parametrize(("edited", "blamed"), [(True, "web"), (False, "orders")])
def test_who_waits_in_vain_since_an_edit_of_his_own_settings_does_not_blame_whom_he_calls(edited, blamed):
    made = with_edit(shop(), "ConfigMap", "web") if edited else shop()
    late = "ERROR GET http://orders:8080/orders: context deadline exceeded"
    made.logs = [log(made.pods["web"], *(f"{ago(seconds=n)} {late}" for n in range(400, 0, -5)))]
    assert made.diagnose().hypotheses[0].object.name == blamed


def test_of_a_changed_callee_its_own_error_is_quoted_and_not_that_its_caller_fails():
    made = with_edit(shop(), "ConfigMap", "orders")
    served = '{"level":30,"req":{"method":"POST","url":"/o"},"res":{"statusCode":500},"msg":"request completed"}'
    own = [*['{"level":50,"msg":"no rate for zone 7"}'] * 9, *[served] * 10]
    made.logs = [log(made.pods["web"], *requests(410)), log(made.pods["orders"], *own, container="orders")]
    (found,) = run_diagnosis(made.evidence(), incident(), NOW).by_analyser["ready_callees"]
    assert found.summary.endswith("no rate for zone 7")
