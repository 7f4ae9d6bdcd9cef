"""A password was changed, and who uses it was not restarted."""

import pytest

from incident_commander._fixes.planning.runbooks import builtin_runbooks
from incident_commander.api.causes import Cause
from incident_commander.api.statement import Hypothesis
from tests.unit.agents.diagnosis.builders import ago, log, meta, running
from tests.unit.agents.diagnosis.shop import shop
from tests.unit.fixes.planning.case import find, hypothesis

REFUSED = 'pq: password authentication failed for user "orders"'
AT_START = "changed after the client started"


def refused(*, changed: float, by: str = "env") -> Hypothesis:
    """The container of orders started an hour ago; its Secret was changed so many seconds ago."""
    made = shop("postgres:17", 5432)
    container = made.pods["orders"]["spec"]["containers"][0]
    if by == "env":
        ref = {"secretKeyRef": {"name": "db", "key": "password"}}
        container["env"].append({"name": "DB_PASSWORD", "valueFrom": ref})
    else:
        container["envFrom"] = [{"secretRef": {"name": "db"}}]
    edits = [{"manager": "kubectl", "operation": "Update", "time": ago(seconds=changed)}]
    made.more.append({"apiVersion": "v1", "kind": "Secret", "metadata": meta("db", managedFields=edits)})
    made.logs.append(log(made.pods["orders"], *[REFUSED] * 5, container="orders"))
    return made.diagnose().hypotheses[0]


@pytest.mark.parametrize("by", ["env", "envFrom"])
def test_the_change_is_told_and_cited(by: str) -> None:
    top = refused(changed=600, by=by)
    assert top.cause is Cause.DATABASE_CREDENTIALS_INVALID
    assert "Secret db was " + AT_START in top.summary
    assert any(c.ref == "Secret/shop/db" for c in top.evidence)
    assert top.confidence > refused(changed=9000, by=by).confidence
    assert "kubectl rollout restart Deployment/orders -n shop" in top.facts["remedy"]


def test_a_secret_that_was_changed_before_the_start_was_read() -> None:
    assert AT_START not in refused(changed=9000).summary


@pytest.mark.parametrize(("changed", "runbook"), [(600, "restart-with-present-configuration"), (9000, None)])
def test_a_restart_is_planned_where_pods_have_read_the_old_one_only(changed: float, runbook: str | None) -> None:
    """An hour after the start nothing is new to them."""
    top = refused(changed=changed)
    assert top.facts.get("changedSinceStart") == ("Secret/db" if runbook else None)
    book = next(b for b in builtin_runbooks() if b.metadata.name == "restart-with-present-configuration")
    planned = find(book, hypotheses=[hypothesis(top.cause, facts=dict(top.facts))]).plans
    assert [plan.runbook for plan in planned] == ([runbook] if runbook else [])


@pytest.mark.parametrize(
    ("volume", "acted_on", "helps"),
    [
        ({"emptyDir": {}}, "Deployment/shop/db", "kubectl rollout restart Deployment/db -n shop"),
        ({"persistentVolumeClaim": {"claimName": "data"}}, "Deployment/shop/orders", "ALTER USER"),
    ],
    ids=["a pooler reads it again", "a database with data does not"],
)
def test_a_store_that_has_not_read_the_new_password_is_told_it(
    volume: dict[str, object], acted_on: str, helps: str
) -> None:
    made = shop("postgres:17", 5432)
    spec = made.pods["db"]["spec"]
    spec["containers"][0]["envFrom"] = [{"secretRef": {"name": "users"}}]
    spec["volumes"] = [{"name": "data", **volume}]
    edits = [{"manager": "kubectl", "operation": "Update", "time": ago(seconds=600)}]
    made.more.append({"apiVersion": "v1", "kind": "Secret", "metadata": meta("users", managedFields=edits)})
    made.logs.append(log(made.pods["orders"], *[REFUSED] * 5, container="orders"))
    top = made.diagnose().hypotheses[0]
    assert (top.cause, str(top.object)) == (Cause.DATABASE_CREDENTIALS_INVALID, acted_on)
    assert helps in top.facts["remedy"]


@pytest.mark.parametrize(
    ("store_reads", "store_age", "changed"),
    [("login", 100, "Secret/login"), ("root", 100, None), ("login", 9000, None), ("file", 9000, "Secret/login")],
    ids=["it was restarted", "it reads another Secret", "it is the older one", "it has it as a file"],
)
def test_a_secret_that_the_store_has_read_anew_is_taken_as_changed(store_reads, store_age, changed):
    made = shop("postgres:17", 5432)
    for name, secret, status in (
        ("orders", "login", running("orders", ready=False, age=3000)),
        ("db", store_reads, running("db", age=store_age)),
    ):
        made.pods[name]["spec"]["containers"][0]["envFrom"] = [{"secretRef": {"name": secret}}]
        made.pods[name]["status"]["containerStatuses"] = [status]
    if store_reads == "file":
        made.pods["db"]["spec"]["volumes"] = [{"name": "login", "secret": {"secretName": "login"}}]
    made.pods["orders"]["status"]["conditions"][1]["status"] = "False"
    made.logs = [log(made.pods["orders"], *[REFUSED] * 5, container="orders")]
    top = made.diagnose().hypotheses[0]
    assert (top.cause, top.facts.get("changedSinceStart")) == (Cause.DATABASE_CREDENTIALS_INVALID, changed)


def test_so_it_is_where_neither_the_line_nor_the_image_tells_which_store_refuses():
    made = shop("registry.example.com/broker:3", 7000)
    for name, status in (("orders", running("orders", ready=False, age=3000)), ("db", running("db", age=100))):
        made.pods[name]["spec"]["containers"][0]["envFrom"] = [{"secretRef": {"name": "login"}}]
        made.pods[name]["status"]["containerStatuses"] = [status]
    made.pods["orders"]["status"]["conditions"][1]["status"] = "False"
    said = "ERROR (403) ACCESS_REFUSED - Login was refused using authentication mechanism PLAIN"
    made.logs = [log(made.pods["orders"], *[said] * 5, container="orders")]
    assert made.diagnose().hypotheses[0].facts["changedSinceStart"] == "Secret/login"
