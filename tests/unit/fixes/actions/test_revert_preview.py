"""A listed change has a command only if the command's own preview accepts it."""

from dataclasses import replace
from datetime import timedelta

import pytest

from incident_commander._cli.render.changes import summarize_edit
from incident_commander._cli.revert.plan import list_warnings
from incident_commander._facts.changes.edited import list_edits
from incident_commander._fixes.actions.restore.combine import combine_changes
from incident_commander._fixes.actions.restore.compute import RestoreRefused
from incident_commander._fixes.actions.restore.preview import check_commands
from incident_commander.api import kinds
from incident_commander.api.names import FIELD_MANAGER_EXECUTOR
from tests.unit.fixes.actions.recorded import History, config, workload
from tests.unit.fixes.actions.test_restore import build
from tests.unit.fixes.actions.workloads import NOW


def restarted(state):
    state["spec"]["template"]["metadata"]["annotations"] = {"kubectl.kubernetes.io/restartedAt": "2026-03-01T12:00:00Z"}
    return state


def list_changes(*states, history=None):
    """Record the Deployment's states, and return its checked changes, oldest first."""
    history = history or History()
    for minute, state in enumerate(states):
        history.record(kinds.DEPLOYMENT, build(kinds.DEPLOYMENT, state), NOW + timedelta(minutes=minute))
    checked = check_commands(list_edits(history.recorded, NOW))
    return [change for change in reversed(checked) if change.version.kind == kinds.DEPLOYMENT]


@pytest.mark.parametrize(
    ("states", "named"),
    [
        ([workload("web:2")], [0]),
        ([workload("web:2"), workload("web:2", A="1")], [0]),
        ([workload("web:2"), restarted(workload("web:2")), restarted(workload("web:3"))], [2, 0]),
        ([restarted(workload())], []),
        ([workload("web:2"), workload()], []),
        ([workload("web:2"), restarted(workload())], []),
    ],
    ids=["edit", "other field", "same field", "restart", "rolled back", "rolled back and restarted"],
)
def test_command_names_the_entries_that_its_preview_needs(states, named):
    changes = list_changes(workload(), *states)
    entries = [changes[index] for index in named]
    command = f"kubectl incident revert {' '.join(entry.id for entry in entries)} -n shop" if named else ""
    assert (changes[0].revert_command, bool(changes[0].obstacle)) == (command, not named)
    assert ("To revert it: kubectl" in summarize_edit(changes[0])) is bool(named)
    if named:
        restored = combine_changes(build(kinds.DEPLOYMENT, states[-1]), entries, is_autoscaled=False).result
        assert restored["spec"]["template"]["spec"]["containers"][0]["image"] == "web:1"


@pytest.mark.parametrize(("author", "is_fix"), [(FIELD_MANAGER_EXECUTOR, True), ("kubectl-set", False)])
def test_the_revert_of_a_fix_is_never_suggested_and_gets_a_warning(author, is_fix):
    (change,) = list_changes(workload("web:bad"), workload("web:1"))
    change = replace(change, version=replace(change.version, by=author))
    restore = combine_changes(build(kinds.DEPLOYMENT, workload("web:1")), [change], is_autoscaled=False)
    assert ("To revert it" in summarize_edit(change)) is not is_fix
    assert any("bring the failure back" in warning for warning in list_warnings(restore, [change])) is is_fix


def test_changes_that_cancel_each_other_out_write_nothing():
    changes = list_changes(workload(), workload("web:2"), workload())
    with pytest.raises(RestoreRefused, match="cancel each other out"):
        combine_changes(build(kinds.DEPLOYMENT, workload()), changes[::-1], is_autoscaled=False)


@pytest.mark.parametrize(("value", "ids"), [("8", 2), ("postgres://app:hunter2hunter2@db/orders", 0)])
def test_command_includes_a_pruned_config_map_or_is_withheld(value, ids):
    history, old, pruned = History(), workload(), build(kinds.CONFIG_MAP, config(SETTING=value))
    source = {"configMapRef": {"name": pruned["metadata"]["name"]}}
    old["spec"]["template"]["spec"]["containers"][0]["envFrom"] = [source]
    history.record(kinds.CONFIG_MAP, pruned, NOW)
    history.record(kinds.CONFIG_MAP, pruned, NOW + timedelta(seconds=30), deleted=True)
    (release,) = list_changes(old, workload("web:2"), history=history)
    assert (len(release.revert_ids), "key SETTING of ConfigMap" in release.obstacle) == (ids, not ids)
