"""Reconciliation progress, read from the status of Flux and Argo CD."""

import pytest

from incident_commander._fixes.gitops.progress import explain_running_write, has_current_inputs, is_patch_in_sync
from incident_commander._fixes.gitops.source import Source
from incident_commander._processes.executor.gitops.mitigation import list_pruned_references
from incident_commander.api.gitops import PlannedChange
from incident_commander.api.names import FIELD_MANAGER_EXECUTOR

EARLY, NOW, LATE = (f"2026-01-01T00:0{minute}:00Z" for minute in range(3))
UPGRADE = "Running 'upgrade' action with timeout of 5m0s"


def build(kind, spec=None, metadata=None, **status):
    metadata = {"namespace": "shop", "name": "web", **(metadata or {})}
    return {"kind": kind, "metadata": metadata, "spec": spec or {}, "status": status}


def build_condition(message, reason="Progressing"):
    return {"type": "Reconciling", "status": "True", "reason": reason, "message": message, "lastTransitionTime": NOW}


def build_written(manager, time):
    return build("Deployment", metadata={"managedFields": [{"manager": manager, "time": time}]})


def build_source(reconciler, parent=None):
    return Source(reconciler, "", "", "", "b", "b", parent=parent and build_source(parent))


@pytest.mark.parametrize(
    ("condition", "is_applied"),
    [
        (build_condition("Building manifests for revision b"), False),
        (build_condition("Detecting drift for revision b"), False),
        ({"type": "Ready", "status": "False", "reason": "ReconciliationFailed"}, False),
        (build_condition("Running health checks for revision b"), True),
        ({"type": "Ready", "status": "False", "reason": "HealthCheckFailed"}, True),
    ],
)
def test_attempted_revision_is_applied_once_its_health_checks_start(condition, is_applied):
    parent = build("Kustomization", lastAppliedRevision="a", lastAttemptedRevision="b", conditions=[condition])
    excluded = build("HelmRelease", metadata={"annotations": {"kustomize.toolkit.fluxcd.io/ssa": "IfNotPresent"}})
    assert has_current_inputs(build_source(build("HelmRelease"), parent)) is is_applied
    assert not has_current_inputs(build_source(excluded, parent))


@pytest.mark.parametrize("status", ["Synced", "OutOfSync"])
def test_parent_application_must_have_synced_the_values(status):
    values = {"kind": "ConfigMap", "name": "values"}
    parent = build("Application", resources=[values | {"status": status}])
    assert has_current_inputs(build_source(build("HelmRelease", {"valuesFrom": [values]}), parent)) is (
        status == "Synced"
    )


@pytest.mark.parametrize(
    ("condition", "is_awaited"),
    [
        (build_condition(UPGRADE), True),
        (build_condition("Running 'rollback' action"), True),
        (build_condition("Detecting drift for revision b"), True),
        (build_condition("Running health checks for revision b"), False),
        (build_condition(UPGRADE, "ProgressingWithRetry"), False),
    ],
)
def test_only_a_reconciliation_with_a_write_or_a_hook_ahead_delays_the_patch(condition, is_awaited):
    assert bool(explain_running_write(build("HelmRelease", conditions=[condition]))) is is_awaited


@pytest.mark.parametrize(
    ("spec", "patched_at", "is_synced"),
    [({}, EARLY, True), ({}, LATE, False), ({"ignoreDifferences": [{"kind": "Deployment"}]}, EARLY, False)],
)
def test_sync_status_must_cover_the_patch(spec, patched_at, is_synced):
    entry = {"kind": "Deployment", "namespace": "shop", "name": "web", "status": "Synced"}
    application = build("Application", spec, reconciledAt=NOW, resources=[entry])
    assert is_patch_in_sync(application, [build_written(FIELD_MANAGER_EXECUTOR, patched_at)]) is is_synced


@pytest.mark.parametrize(
    ("restored", "is_pruned"), [("db-aaaaaaaaaa", True), ("db-cccccccccc", False), ("vault", False)]
)
def test_generated_secret_is_pruned_unless_the_reconciler_lists_it(restored, is_pruned):
    listed = [{"kind": "Secret", "namespace": "shop", "name": f"db-{letter * 10}"} for letter in "bc"]
    live, patched = (
        build("Deployment", {"template": {"spec": {"containers": [{"envFrom": [{"secretRef": {"name": name}}]}]}}})
        for name in ("db-bbbbbbbbbb", restored)
    )
    assert bool(list_pruned_references(build("Application", resources=listed), live, patched)) is is_pruned


def test_stored_change_serialises_as_it_was_signed():
    stored = {"repository": "r", "branch": "main", "digest": "sha256:0", "diff": "", "warnings": []}
    assert PlannedChange.model_validate(stored).to_json() == stored
