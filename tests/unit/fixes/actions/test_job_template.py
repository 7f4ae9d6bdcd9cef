"""A Job template runs only within its owner's offer, and its parameters stay data."""

import json
import random
import re
from datetime import UTC, datetime
from typing import Any

import pytest

from incident_commander._core.ports import Object
from incident_commander._facts.snapshot.evidence import build_target_ref
from incident_commander._facts.workloads.situation import Situation
from incident_commander._fixes.actions.job_offer import parse_offer
from incident_commander._fixes.actions.job_template import build_stage_job
from incident_commander._fixes.planning.custom_fixes import pin_runbook
from incident_commander._fixes.planning.planner import derive
from incident_commander._reporting.formatting.plans import plan_rows
from incident_commander.api import kinds
from incident_commander.api.causes import Cause
from incident_commander.api.incident import Incident
from incident_commander.api.jobs import JobStage
from incident_commander.api.names import ANNOTATION_OFFER
from incident_commander.api.plan import Plan
from incident_commander.api.policy import RemediationPolicy
from incident_commander.api.runbook import Runbook
from incident_commander.api.statement import Hypothesis
from incident_commander.errors import Refusal

PASSWORD = "horse-battery"
PARAMETERS = {"template": "flag", "FLAG": "search", "PERCENT": "0"}
BOUNDS = {"FLAG": {"pattern": "[a-z]+"}, "PERCENT": {"minimum": 0, "maximum": 50}}
OFFER = {"runbook": "r", "alerts": ["Errors"], "target": "Deployment/web", "parameters": BOUNDS}
TRACKING = {"app.kubernetes.io/instance": "shop", "kustomize.toolkit.fluxcd.io/name": "shop"}


def build_template(offer: Object | None = None, **overrides: Any) -> Object:
    container = {"name": "fix", "image": "flags:1", "command": ["fix", f"--password={PASSWORD}"], **overrides}
    container.setdefault("env", [{"name": "PGPASSWORD", "value": PASSWORD}, {"name": "FLAG", "value": "default"}])
    spec = {
        "activeDeadlineSeconds": 30,
        "template": {"spec": {"restartPolicy": "OnFailure", "containers": [container]}},
    }
    text = json.dumps({**OFFER, "check": ["check"], "undo": ["undo"], **(offer or {})})
    job = {"metadata": {"labels": {"team": "shop", **TRACKING}}, "spec": spec}
    return kinds.CRON_JOB.body(
        metadata={"name": "flag", "namespace": "shop", "uid": "c", "annotations": {ANNOTATION_OFFER: text}},
        spec={"schedule": "0 0 1 1 *", "suspend": True, "jobTemplate": job},
    )


def build_runbook(**parameters: str) -> Runbook:
    step = {"name": "fix", "action": "RunJob", "parameters": {**PARAMETERS, "FLAG": "${facts.flag}", **parameters}}
    spec = {"match": {"causes": [Cause.APP_NOT_ANSWERING], "alerts": ["Errors"]}, "steps": [step]}
    return Runbook.model_validate({"metadata": {"name": "r"}, "spec": spec})


def plan_fix(template: Object, flag: str = "search", *, home: str = "shop", auto: str = "", **parameters: str) -> Plan:
    """Plan the fix for a workload that Flux manages."""
    web = kinds.DEPLOYMENT.body(metadata={"name": "web", "namespace": "shop", "uid": "w", "labels": TRACKING}, spec={})
    ref = build_target_ref(web)
    policy = {"mode": "Auto", "actions": ["RunJob"], "autoRunbooks": [auto] if auto else None}
    return derive(
        Incident.model_validate({"metadata": {"namespace": home}, "spec": {"targetRef": ref}}),
        Hypothesis(cause=Cause.APP_NOT_ANSWERING, confidence=90, summary="down", facts={"flag": flag}),
        build_runbook(**parameters),
        {str(ref): Situation(web, {kinds.CRON_JOB.resource: [template]})},
        RemediationPolicy.model_validate({"spec": policy}),
        datetime(2026, 3, 1, tzinfo=UTC),
    )


def build_job(template: Object, flag: str = "search") -> Object:
    job = plan_fix(template, flag).job
    assert job is not None
    return build_stage_job(template, job, JobStage.FIX, "flag-1")


def test_auto_needs_the_exact_runbook() -> None:
    entry = pin_runbook(build_runbook())
    assert entry in str(plan_fix(build_template()).approval_reason)
    assert plan_fix(build_template(), auto=entry).approval_reason is None
    assert plan_fix(build_template(), auto=entry, PERCENT="5").approval_reason


def test_the_digest_binds_template_offer_and_parameters_without_secrets() -> None:
    templates = [build_template(), build_template(env=[]), build_template({"target": "Deployment/w*"})]
    plans = [*map(plan_fix, templates), plan_fix(templates[0], "cart")]
    assert len({plan.digest for plan in plans}) == 4
    assert PASSWORD not in plans[0].model_dump_json()


def test_gitops_tools_do_not_track_the_job() -> None:
    assert not plan_fix(build_template()).proposal_only
    assert set(build_job(build_template())["metadata"]["labels"]) == {"team", "app.kubernetes.io/managed-by"}


@pytest.mark.parametrize(
    ("offer", "arguments", "reason"),
    [
        ({"runbook": "other"}, {}, "NotOffered"),
        ({"alerts": ["Other"]}, {}, "NotOffered"),
        ({"target": "Deployment/we"}, {}, "NotOffered"),
        ({}, {"home": "incident-commander"}, "NotOffered"),
        ({}, {"LD_PRELOAD": "/x"}, "UnknownParameter"),
        ({}, {"PERCENT": ""}, "MissingParameter"),
        ({}, {"flag": f"postgres://app:{PASSWORD}@db"}, "LooksLikeSecret"),
        ({"parameters": BOUNDS | {"FLAG": {"enum": ["cart"]}}}, {}, "BadParameter"),
        *(({}, {"PERCENT": value}, "BadParameter") for value in ("51", "-1", "010", "1_0", " 1", "1e1", "\u0663")),
        *(({}, {"flag": value}, "BadParameter") for value in ("a; id", "a\n", "$(LOGIN)", "`id`", "-a", "a\0", "a'--")),
    ],
)
def test_use_outside_the_offer_is_refused(offer: Object, arguments: dict[str, str], reason: str) -> None:
    with pytest.raises(Refusal) as refusal:
        plan_fix(build_template(offer), **arguments)
    assert refusal.value.reason == reason


def test_any_accepted_value_survives_the_kubelets_expansion() -> None:
    template, rng = build_template({"parameters": BOUNDS | {"FLAG": {"pattern": ".+"}}}), random.Random(1)
    for _ in range(100):
        value = "".join(rng.choices(["$", "$(LOGIN)", "(LOGIN)", "${target.name}", "'", "; id", "\\"], k=4))
        (container,) = build_job(template, value)["spec"]["template"]["spec"]["containers"]
        (stored,) = (entry["value"] for entry in container["env"] if entry["name"] == "FLAG")
        assert re.sub(r"\$(\$)|\$\(LOGIN\)", lambda match: match[1] or PASSWORD, stored) == value


@pytest.mark.parametrize(
    ("template", "field"),
    [
        (build_template(args=["echo $(FLAG)"]), "containers[0].args"),
        (build_template(env=[{"name": "SCRIPT", "value": "$(FLAG)"}]), "containers[0].env"),
        (build_template({"undo": ["sh", "-c", "on $(FLAG)"]}), "offer].undo"),
        (build_template({"parameters": {"FLAG": {}}}), "parameters.FLAG"),
        (build_template({"parameters": {"FLAG": {"pattern": "("}}}), "parameters.FLAG"),
        (build_template({"chek": ["true"]}), "offer].chek"),
        (build_template() | {"spec": {}}, "spec.suspend"),
    ],
)
def test_an_invalid_template_names_its_field(template: Object, field: str) -> None:
    with pytest.raises(Refusal, match=re.escape(f"{field}: ")):
        parse_offer(template)


def test_approvers_see_referenced_variables_once_and_redacted() -> None:
    values = {"SCRIPT": f"login --password={PASSWORD}\nflush $(MODE)", "MODE": "all", "P": "x9!Tr0ub4dor&3", "X": "1"}
    env = [{"name": name, "value": value} for name, value in values.items()]
    command = ["sh", "-ec", "$(SCRIPT)", "$(P)"]
    plan = plan_fix(build_template({"undo": command}, command=command, env=env))
    lines = [line for _, line in plan_rows(plan)]
    assert [lines.count(line) for line in ("flush $(MODE)", "MODE=all", "X=1")] == [1, 1, 0]
    assert not any(secret in plan.model_dump_json() for secret in (PASSWORD, values["P"]))


@pytest.mark.parametrize("arguments", [["--password", "$(P)"], ["--password=$(P)"], ["postgres://app:$(P)@db"]])
def test_a_variable_that_is_used_as_a_password_is_hidden(arguments: list[str]) -> None:
    template = build_template(command=["fix", *arguments], env=[{"name": "P", "value": "sunshine"}])
    assert "sunshine" not in plan_fix(template).model_dump_json()
