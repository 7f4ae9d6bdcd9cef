"""The Secrets that a plan's new pods load, and since when they must be unchanged."""

from datetime import timedelta

import pytest

from incident_commander._fixes.planning.approval.secret_edits import SecretLoad, list_secret_loads
from incident_commander.api.meta import format_time
from incident_commander.api.plan import ActionName
from tests.unit.fixes.actions.workloads import NOW, container, pod, replica_set, template, workload
from tests.unit.fixes.planning.test_effect import build_write

CREATED, RESTARTED, RELEASED = (NOW - timedelta(minutes=minutes) for minutes in (600, 60, 5))


def deploy(*, old_pods=0, new_pods=3):
    """The previous revision reads Secret `old`, the current one `new`, and both read `db`."""
    templates = [
        template(container(image=f"web:{name}") | {"envFrom": [{"secretRef": {"name": n}} for n in (name, "db")]})
        for name in ("old", "new")
    ]
    target = workload(spec={"template": templates[1]})
    old = replica_set(target, 1, templates[0], created=format_time(CREATED))
    new = replica_set(target, 2, templates[1], created=format_time(RELEASED))
    members = [start_pod(f"old-{n}", old, RESTARTED - timedelta(minutes=n)) for n in range(old_pods)]
    members += [start_pod(f"new-{n}", new, RELEASED) for n in range(new_pods)]
    return target, {"replicasets.apps": [old, new], "pods": members, "horizontalpodautoscalers.autoscaling": []}


def start_pod(name, owner, at):
    member = pod(name, owner)
    member["status"]["containerStatuses"] = [{"name": "web", "state": {"running": {"startedAt": format_time(at)}}}]
    return member


def list_loads(action, *objects, **options):
    return list_secret_loads([build_write(action, *objects, **options)])


@pytest.mark.parametrize(("old_pods", "since"), [(0, CREATED), (2, RESTARTED)])
def test_a_rollback_loads_the_restored_secrets_as_of_that_revisions_last_start(old_pods, since):
    loads = list_loads(ActionName.ROLLBACK_ROLLOUT, *deploy(old_pods=old_pods))
    assert loads == [SecretLoad("shop", ["db", "old"], since, RELEASED)]


def test_a_rollback_that_starts_no_pod_loads_nothing():
    assert list_loads(ActionName.ROLLBACK_ROLLOUT, *deploy(old_pods=3, new_pods=1)) == []


@pytest.mark.parametrize(
    ("action", "parameters"),
    [
        (ActionName.RESTART_ROLLOUT, {}),
        (ActionName.SCALE_WORKLOAD, {"replicas": "4"}),
        (ActionName.SET_RESOURCES, {"memory": "256Mi"}),
    ],
)
def test_any_other_write_that_starts_pods_loads_the_current_secrets(action, parameters):
    assert list_loads(action, *deploy(), **parameters) == [SecretLoad("shop", ["db", "new"], RELEASED, NOW)]


@pytest.mark.parametrize(("edited_at", "names"), [(RESTARTED, ["new"]), (NOW, ["db", "new"])])
def test_a_secret_that_the_journal_shows_to_be_older_needs_no_metric(edited_at, names):
    (load,) = list_loads(ActionName.RESTART_ROLLOUT, *deploy(), known={"secret_edits": {"db": edited_at}})
    assert load.names == names


def test_a_workload_without_secrets_loads_none():
    assert list_loads(ActionName.RESTART_ROLLOUT, workload()) == []
