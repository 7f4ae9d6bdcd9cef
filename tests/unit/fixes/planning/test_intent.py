"""The evidence that makes an edit invalid."""

from dataclasses import replace
from datetime import timedelta

import pytest

from incident_agents._diagnosis.reasons.config_errors import find_config_error
from incident_commander._core.ports import Object
from incident_commander._facts.workloads.situation import Situation
from incident_commander._fixes.guards.approval import check_approval
from incident_commander._fixes.planning.approval.invalid_edits import is_rejected
from incident_commander._fixes.planning.config_values import ValueChange
from incident_commander.api.causes import Cause
from incident_commander.api.meta import format_time
from incident_commander.api.names import ANNOTATION_ROLLBACK
from incident_commander.api.plan import ActionName
from incident_commander.api.statement import Hypothesis
from tests.unit.fixes.actions import test_revert_change as config
from tests.unit.fixes.actions import test_revert_spec as spec
from tests.unit.fixes.actions.workloads import NOW, container, node, plan, pod, replica_set, template, workload
from tests.unit.fixes.guards.scene import scene

Related = dict[str, list[Object]]
REVERT = ActionName.REVERT_CHANGE
RELEASED_AT = NOW - timedelta(minutes=5)
SAFE = {ANNOTATION_ROLLBACK: "safe"}
SERVICES = [{"metadata": {"namespace": "shop", "name": "db"}, "spec": {"ports": [{"port": 5432}]}}]


def is_automatic(action: ActionName, target: Object, related: Related, /, **parameters: str) -> bool:
    """Evaluate the executor's guard on a plan that claims to need no approval."""
    step = plan(action, target, related, bounds=None, resize=False, **parameters)
    given = scene()
    issued = given.plan.model_copy(update={"issued_at": NOW})
    return check_approval(replace(given, plan=issued, step=step, target=target, related=related)).allowed


def roll_out(old: Object, new: Object) -> tuple[Object, Related]:
    """Return a Deployment with a recent release, which its owner has declared safe to roll back."""
    before, after = template(container() | old), template(container() | new)
    target = workload(spec={"template": after}, annotations=dict(SAFE))
    history = [replica_set(target, 1, before), replica_set(target, 2, after, created=format_time(RELEASED_AT))]
    return target, {"replicasets.apps": history, "services": list(SERVICES), "pods": [pod(owner=history[1])]}


def test_uncordoning_after_a_user_needs_approval() -> None:
    assert not is_automatic(ActionName.UNCORDON_NODE, node(cordoned=True), {}, cordonedBy="anyone")


@pytest.mark.parametrize(
    ("edit", "automatic"),
    [
        ({"resources": {"limits": {"memory": "64Mi"}}}, True),
        ({"securityContext": {"runAsUser": 1000}}, True),
        ({"command": ["serve"], "env": [{"name": "DB", "value": "db.example:5432"}]}, False),
    ],
)
def test_an_edit_that_was_never_ready_is_rolled_back_unless_it_has_an_endpoint(edit: Object, automatic: bool) -> None:
    target, related = roll_out({}, edit)
    related["pods"] = [pod(owner=related["replicasets.apps"][1], ready=False, phase="Pending")]
    assert is_automatic(ActionName.ROLLBACK_ROLLOUT, target, related) is automatic


@pytest.mark.parametrize(
    ("address", "automatic"),
    [("db:5433", True), ("bd:5432", True), ("db.example:5432", False), ("bd.shop.svc.cluster.local.:5432", True)],
)
def test_new_endpoint_needs_approval_unless_it_does_not_exist(address: str, automatic: bool) -> None:
    old, new = ({"env": [{"name": "DB", "value": value}]} for value in ("db:5432", address))
    assert is_automatic(ActionName.ROLLBACK_ROLLOUT, *roll_out(old, new)) is automatic


def diagnose(log: str) -> Hypothesis:
    facts = {"configError": find_config_error(log.splitlines()) or ""}
    return Hypothesis(cause=Cause.CONFIGURATION_CHANGED, confidence=80, summary="", facts=facts)


@pytest.mark.parametrize(
    ("key", "old", "new", "log", "rejected"),
    [
        ("DB", "pgx", "pgz", 'failed to connect to database: sql: unknown driver "pgz"', True),
        ("DB", "sqlite3", "sqlite", "failed to connect to database: unknown database type: sqlite", True),
        ("DB", "orders", "type", "failed to connect to database: Unknown database 'type'", False),
        ("DB", "pgx", "pgz", 'unknown driver "pgz", using the default: connection refused', False),
        ("WORKERS", "4", "many", "sh: many: bad number", True),
        ("WORKERS", "4", "0", "WORKERS must be positive", True),
        ("POOL", "10", "1O", "ValueError: invalid literal for int() with base 10: '1O'", True),
        ("LEVEL", "info", "inof", "fatal: unknown log level 'inof'", True),
        ("app.json", "{}", "{", "", True),
        ("app.yaml", "a: [1]", "a: [1", "", True),
        ("site.conf", "listen 80;\n", "lisen 80;\n", 'nginx: [emerg] unknown directive "lisen"', True),
        ("site.conf", "", "prox_pass http://a;\n", '[emerg] unknown directive "prox_pass" in site.conf:1', True),
        ("SIZE", "10", "900", "invalid SIZE: not enough memory", False),
        ("MODE", "fast", "safe", "MODE=safe\nValueError: corrupt row", False),
        ("MODE", "fast", "safe", "WARN unknown MODE, ignored", False),
        ("MODE", "fast", "safe", "unknown MODE\ndial tcp: connection refused", False),
        ("API", "https://a/v1", "https://a/v2", "unsupported API version", False),
        ("app.yaml", "host: one\n", "host: two\n", "app.yaml: bad host two", False),
    ],
)
def test_config_map_value_is_invalid_only_with_evidence(key: str, old: str, new: str, log: str, rejected: bool) -> None:
    target = config.config_map(before={key: old}, **{key: new})
    assert is_rejected(config.reverted(target), Situation(target, config.around()), diagnose(log), ()) is rejected


def test_without_a_journal_every_reverted_key_must_be_invalid() -> None:
    target = config.config_map(CURRENCY="EURO", REGION="east")
    assert not is_rejected(config.reverted(target), Situation(target, config.around()), diagnose("bad CURRENCY"), ())


def test_without_a_journal_keys_of_an_older_field_manager_are_kept() -> None:
    older = config.entry("kubectl-patch", "2026-02-20T00:00:00Z", "REGION")
    newer = config.entry("kubectl-edit", config.EDITED, "CURRENCY")
    step = config.reverted(config.config_map(older, newer, CURRENCY="EURO", REGION="east"))
    assert [operation.path for operation in step.operations] == ["/data/CURRENCY"]


@pytest.mark.parametrize(("new", "rejected"), [("cvs", True), ("https://archive.example", False)])
def test_cron_job_variable_follows_the_same_rule(new: str, rejected: bool) -> None:
    target = spec.cron_job("OUTPUT", "csv", new)
    assert is_rejected(plan(REVERT, target), Situation(target), diagnose("invalid OUTPUT"), ()) is rejected


def test_amounts_are_recognised_inside_files() -> None:
    assert ValueChange("app.yaml", "cache: 512Mi\n", "cache: 2Gi\n").is_amount
    assert not ValueChange("app.yaml", "cache: 512Mi\n", "cache: lots\n").is_amount
