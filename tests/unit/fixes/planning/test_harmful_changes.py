"""When measured harm is enough to take a change back, and when the plan waits for approval."""

import json
from dataclasses import replace
from datetime import timedelta
from pathlib import Path

import pytest
import yaml

from incident_agents._voters.log_evidence import add_reported_facts, find_logged_hypothesis
from incident_commander._core.ports.job_runs import JobHistory
from incident_commander._facts.snapshot.evidence import build_target_ref
from incident_commander._facts.workloads.situation import Situation
from incident_commander._fixes.guards.approval import check_approval
from incident_commander._fixes.planning.approval.sensitive_edits import iter_sensitive_edits, switches_data
from incident_commander._fixes.planning.change_steps import Reversal, encode_reversals
from incident_commander._fixes.planning.planner import derive
from incident_commander._fixes.planning.provenance import require_provenance
from incident_commander.api.causes import Cause
from incident_commander.api.incident import Incident
from incident_commander.api.plan import ActionName
from incident_commander.api.policy import Mode
from incident_commander.api.runbook import Runbook
from incident_commander.api.statement import Citation, CitationKind, Diagnosis, Hypothesis
from incident_commander.errors import Refusal
from incident_rehearsal._simulator.system import build_policy
from tests.unit.core.consensus.answers import build_answer
from tests.unit.fixes.actions.test_revert_spec import edited, pods, service
from tests.unit.fixes.actions.workloads import NOW
from tests.unit.fixes.guards.scene import incident, scene
from tests.unit.fixes.planning.test_intent import SAFE, roll_out

RUNBOOK = Runbook.model_validate(
    yaml.safe_load((Path(__file__).parents[4] / "runbooks" / "revert-harmful-change.yaml").read_text())
)
SERVICES = [
    {"metadata": {"namespace": "shop", "name": name}, "spec": {"selector": selector, "ports": [{"port": port}]}}
    for name, port, selector in (
        ("api", 80, {"a": "1"}),
        ("next", 80, {"a": "2"}),
        ("main", 5432, {"a": "3"}),
        ("other", 5432, {"a": "4"}),
        ("redis", 6379, {"a": "5"}),
        ("partner", 80, {}),
    )
]
AUTO = build_policy(Mode.AUTO)
WATCHED_JOBS = JobHistory(complete_since=NOW - timedelta(days=365))


def env(**values):
    return {"env": [{"name": name, "value": value} for name, value in values.items()]}


def derive_revert(target, related, policy, *, confidence=90, measured=True, **known):
    ref = build_target_ref(target)
    write = (
        Reversal(ActionName.ROLLBACK_ROLLOUT, ref, "1")
        if ref.kind == "Deployment"
        else Reversal(ActionName.REVERT_CHANGE, ref)
    )
    facts = encode_reversals([write]) | {"previousHealthy": "true"} | ({"measuredHarm": "true"} if measured else {})
    hypothesis = Hypothesis(cause=Cause.HARMFUL_CHANGE, object=ref, confidence=confidence, summary="", facts=facts)
    situation = Situation(target, related, job_history=WATCHED_JOBS, **known)
    plan = derive(incident(), hypothesis, RUNBOOK, {str(ref): situation}, policy, NOW)
    require_provenance(Incident(), plan, RUNBOOK)
    return plan


IMAGE = {"image": "web:1.4.0"}, {"image": "web:1.5.0"}
LIMIT = tuple({"resources": {"limits": {"cpu": cpu}}} for cpu in ("1", "50m"))


@pytest.mark.parametrize(
    ("versions", "is_harmless"),
    [
        (IMAGE, True),
        ((env(STORE="db:5432"), env(STORE="bd:5432")), True),
        (LIMIT, True),
        ((env(WORKERS="8"), env(WORKERS="1")), True),
        ((IMAGE[0] | env(DB_HOST="a"), IMAGE[1] | env(DB_HOST="b")), False),
        (({}, {"securityContext": {"runAsNonRoot": True}}), True),
        ((env(API_TOKEN="old"), env(API_TOKEN="new")), False),
    ],
)
@pytest.mark.parametrize("is_declared", [True, False])
def test_planner_and_executor_grant_the_same_autonomy(versions, is_harmless, is_declared):
    target, related = roll_out(*versions)
    related["pods"][0]["status"]["containerStatuses"] = [{"name": "web", "state": {"running": {}}}]
    target["metadata"]["annotations"] = SAFE if is_declared else {}
    is_automatic = is_declared and is_harmless
    plan = derive_revert(target, related, AUTO)
    assert plan.needs_approval is not is_automatic, plan.approval_reason
    assert plan.lacks_only_declaration is (is_harmless and not is_declared)
    forged = plan.model_copy(update=build_answer())
    inputs = replace(scene(), plan=forged, step=plan.steps[0], target=target, related=related, policy=AUTO)
    situation = Situation(target, related, job_history=WATCHED_JOBS)
    assert check_approval(replace(inputs, situation=situation)).allowed is is_automatic


@pytest.mark.parametrize(("confidence", "measured"), [(50, False), (65, False), (95, False), (55, True)])
def test_doubtful_suspect_gets_the_same_steps_but_always_needs_approval(confidence, measured):
    plan = derive_revert(*roll_out(*IMAGE), AUTO, confidence=confidence, measured=measured)
    assert plan.needs_approval
    assert plan.steps == derive_revert(*roll_out(*IMAGE), AUTO).steps


def test_voter_never_adopts_a_reported_measurement():
    plan = derive_revert(*roll_out(*IMAGE), AUTO)
    own = Hypothesis(cause=plan.cause, object=plan.object, confidence=60, summary="")
    logged = Citation(kind=CitationKind.LOG, ref="Pod/shop/web-1", path="web", value="ERROR")
    reported = Diagnosis(hypotheses=[own.model_copy(update={"facts": {"measuredHarm": "true"}, "evidence": [logged]})])
    assert find_logged_hypothesis(plan, reported) is None
    assert not add_reported_facts(own, reported).facts


def test_step_outside_the_namespace_does_not_match_the_runbook():
    plan = derive_revert(*roll_out(*IMAGE), AUTO)
    foreign = {"name": "roll-back 2", "target": plan.object.model_copy(update={"namespace": "bank"})}
    forged = plan.model_copy(update={"steps": [*plan.steps, plan.steps[0].model_copy(update=foreign)]})
    with pytest.raises(Refusal, match="outside the namespace"):
        require_provenance(Incident(), forged, RUNBOOK)


def test_only_the_edit_of_a_service_without_backends_is_invalid_and_no_selector_has_a_proof():
    plans = (derive_revert(service(), pods(app="stock", **labels), AUTO) for labels in ({}, {"tier": "backend"}))
    assert [(plan.reverts_invalid_edit, plan.needs_approval) for plan in plans] == [(True, True), (None, True)]


def reroute(kind, old, new):
    def build_spec(name):
        ingress = {"host": "shop.example.com", "http": {"paths": [{"backend": {"service": {"name": name}}}]}}
        return {"rules": [ingress if kind == "Ingress" else {"backendRefs": [{"name": name}]}]}

    api_version = "networking.k8s.io/v1" if kind == "Ingress" else "gateway.networking.k8s.io/v1"
    route = edited("Service", build_spec(old), build_spec(new), {"f:rules": {}})
    return route | {"kind": kind, "apiVersion": api_version}, {"services": SERVICES}


@pytest.mark.parametrize("kind", ["Ingress", "HTTPRoute"])
def test_route_returns_to_a_backend_that_still_exists(kind):
    plan = derive_revert(*reroute(kind, "api", "next"), AUTO)
    (operation,) = plan.steps[0].operations
    assert json.loads(operation.value) == reroute(kind, "", "api")[0]["spec"]["rules"]
    assert plan.lacks_only_declaration
    with pytest.raises(Refusal, match="does not exist"):
        derive_revert(*reroute(kind, "retired", "next"), AUTO)


FORMS = {
    "variable": lambda key, value: {"containers": [{"name": "auth-db", **env(**{key: value})}]},
    "argument": lambda key, value: {"containers": [{"name": "app", "args": ["--auth", f"--{key}", value]}]},
    "key": lambda key, value: {key: value},
    "yaml": lambda key, value: {"app.yaml": f"auth:\n  mode: basic\napp:\n  {key}: {value}\n"},
    "ini": lambda key, value: {"app.ini": f"[auth]\nmode = basic\n[app]\n{key} = {value}\n"},
}


def find_category(before, after, services):
    return next((category for category, _ in iter_sensitive_edits(before, after, services)), None)


@pytest.mark.parametrize("form", FORMS)
@pytest.mark.parametrize(
    ("key", "old", "new", "category"),
    [
        ("WORKERS", "8", "1", None),
        ("DB_POOL_SIZE", "20", "1", None),
        ("AUTH_TIMEOUT", "5s", "1ms", None),
        ("maintenance_work_mem", "64MB", "1MB", None),
        ("CACHE_ENABLED", "true", "false", None),
        ("proxy_pass", "http://api", "http://next.shop.svc:80", None),
        ("DB_PASSWORD", "1234", "5678", "a credential"),
        ("apiKey", "old", "new", "a credential"),
        ("PGHOST", "blue", "green", "a database address"),
        ("REDIS_DB", "0", "1", "a database address"),
        ("STORE", "main:5432", "other:5432", "a database address"),
        ("STORE", "main:5432", "absent:5432", None),
        ("STORE", "pg://a:1@main:5432", "pg://a:2@absent:5432", "a credential"),
        ("STORE", "main", "other", "a database address"),
        ("RATES", "http://api", "https://rates.example", "an external address"),
        ("RATES", "https://rates.example", "http://api", "an external address"),
        ("RATES", "http://api", "http://partner", "an external address"),
        ("AWS_REGION", "eu-west-1", "eu-north-1", "an external address"),
        ("RATES", "fx.io", "rates.com", "an external address"),
        ("CACHE_PASSWORD", "1234", "5678", "a credential"),
        ("REDIS_CACHE_DB", "0", "1", "a database address"),
    ],
)
def test_category_does_not_depend_on_where_a_setting_is_stored(form, key, old, new, category):
    assert find_category(FORMS[form](key, old), FORMS[form](key, new), SERVICES) == category


@pytest.mark.parametrize("namespace", ["shop", "team-dbc0", "shop-ca"])
@pytest.mark.parametrize(("host", "category"), [("next", None), ("redis", "a database address")])
def test_category_does_not_depend_on_the_name_of_the_workloads_namespace(namespace, host, category):
    services = [service | {"metadata": service["metadata"] | {"namespace": namespace}} for service in SERVICES]
    for address in (host, f"{host}.{namespace}.svc", f"{host}.{namespace}.svc.cluster.local."):
        assert find_category({"API_HOST": "api"}, {"API_HOST": address}, services) == category


@pytest.mark.parametrize("text", ["database:\n  host: {}\n", "[database]\nname = {}\n", "tokens:\n- {}\n"])
def test_enclosing_section_makes_a_line_sensitive(text):
    assert find_category({"app.conf": text.format("blue")}, {"app.conf": text.format("green")}, SERVICES)


@pytest.mark.parametrize(("previous", "is_switch"), [("web", False), ("store", True), ("old-store", True)])
def test_a_selector_that_only_grew_around_stateless_pods_is_no_database_switch(previous, is_switch):
    volumes = {"web": [], "store": [{"name": "data", "persistentVolumeClaim": {"claimName": "data"}}]}
    pods = [{"kind": "Pod", "metadata": {"labels": {"app": app}}, "spec": {"volumes": v}} for app, v in volumes.items()]
    assert switches_data({"app": previous}, pods) is is_switch


@pytest.mark.parametrize(
    ("renamed", "is_sensitive"), [({"DB_HOST": "main"}, False), (None, False), ({"DB_HOST": "next"}, True)]
)
def test_a_renamed_config_map_involves_a_database_only_if_its_address_differs(renamed, is_sensitive):
    target, related = roll_out(*({"envFrom": [{"configMapRef": {"name": name}}]} for name in ("db-1", "db-2")))
    switched = {"db-1": {"DB_HOST": "main"}} | ({"db-2": renamed} if renamed else {})
    missing = [] if renamed else ["ConfigMap/db-2"]
    plan = derive_revert(target, related, AUTO, switched_config=switched, missing_objects=missing)
    assert ("a database address" in (plan.approval_reason or "")) is is_sensitive


def test_a_rollback_to_pods_that_cannot_start_is_refused():
    target, related = roll_out(*({"envFrom": [{"configMapRef": {"name": name}}]} for name in ("old", "new")))
    with pytest.raises(Refusal, match="could not start without ConfigMap/old"):
        derive_revert(target, related, AUTO, missing_objects=["ConfigMap/old"])
