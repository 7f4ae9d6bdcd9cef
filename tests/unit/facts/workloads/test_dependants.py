"""Every kind of workload is found as a dependant, and relies on an edit only if it can have read it."""

from dataclasses import replace
from datetime import UTC, datetime

import pytest

from incident_commander._facts.workloads.config_state import edited_at, relies_on_edit
from incident_commander._facts.workloads.dependants import WORKLOAD_KINDS, find_dependants
from incident_commander.api import kinds

EDITED = datetime(2026, 3, 1, 12, tzinfo=UTC)
CONFIG = kinds.CONFIG_MAP.body(metadata={"namespace": "shop", "name": "settings"})
BY_ENV = {"containers": [{"name": "c", "envFrom": [{"configMapRef": {"name": "settings"}}]}]}
READY = {"phase": "Running", "conditions": [{"type": "Ready", "status": "True"}]}


def mounted(items=(), **mount):
    volume = {"name": "v", "configMap": {"name": "settings", "items": [{"key": key} for key in items]}}
    return {"volumes": [volume], "containers": [{"name": "c", "volumeMounts": [{"name": "v", **mount}]}]}


def listed(kind, spec, status=None):
    spec = spec if kind is kinds.POD else {"template": {"spec": spec}}
    spec = {"jobTemplate": {"spec": spec}} if kind is kinds.CRON_JOB else spec
    return {kind.resource: [kind.body(metadata={"namespace": "shop", "name": "x"}, spec=spec, status=status or {})]}


@pytest.mark.parametrize("kind", WORKLOAD_KINDS, ids=lambda kind: kind.kind)
@pytest.mark.parametrize("spec", [BY_ENV, mounted()], ids=["env", "volume"])
def test_readers_of_every_kind(kind, spec):
    assert [entry.workload["kind"] for entry in find_dependants(CONFIG, listed(kind, spec))] == [kind.kind]


def test_a_finished_job_is_no_reader():
    complete = {"conditions": [{"type": "Complete", "status": "True"}]}
    assert find_dependants(CONFIG, listed(kinds.JOB, BY_ENV, complete)) == []


def test_users_of_a_claim_and_clients_of_a_service():
    metadata = {"namespace": "shop", "name": "orders"}
    spec = {
        "volumes": [{"name": "v", "persistentVolumeClaim": {"claimName": "orders"}}],
        "containers": [{"name": "c", "env": [{"name": "URL", "value": "http://orders:80"}]}],
    }
    for kind, dependency in ((kinds.PERSISTENT_VOLUME_CLAIM, "VolumeUser"), (kinds.SERVICE, "Client")):
        (dependant,) = find_dependants(kind.body(metadata=metadata), listed(kinds.POD, spec))
        assert dependant.dependency == dependency


@pytest.mark.parametrize(
    ("objects", "relies"),
    [
        (listed(kinds.POD, mounted(), READY), True),
        (listed(kinds.POD, mounted(["url"]), READY), True),
        (listed(kinds.POD, mounted(["other"]), READY), False),
        (listed(kinds.POD, mounted(subPath="url"), READY), False),
        (listed(kinds.POD, BY_ENV, READY), False),
        (listed(kinds.CRON_JOB, BY_ENV, {"lastSuccessfulTime": "2026-03-01T12:05:00Z"}), True),
        (listed(kinds.CRON_JOB, BY_ENV, {"lastSuccessfulTime": "2026-03-01T11:55:00Z"}), False),
    ],
)
def test_reliance_on_an_edit(objects, relies):
    (reader,) = find_dependants(CONFIG, objects)
    assert relies_on_edit(reader, CONFIG, ["url"], EDITED) is relies


@pytest.mark.parametrize(
    ("owned", "expected"),
    [({"f:data": {"f:url": {}}}, EDITED), ({"f:data": {"f:other": {}}}, None), ({"f:metadata": {}}, None)],
)
def test_only_a_write_to_a_key_in_use_is_an_edit(owned, expected):
    entry = {"manager": "kubectl-edit", "time": EDITED.isoformat(), "fieldsV1": owned}
    config = {"metadata": {"name": "settings", "managedFields": [entry]}}
    assert edited_at(config, {"spec": mounted(["url"])}) == expected


@pytest.mark.parametrize(("second", "crashes", "relies"), [(0, 1, False), (0, 0, True), (1, 1, True)])
def test_a_start_in_the_second_of_an_edit_that_crashes_newer_pods_came_before_it(second, crashes, relies):
    running = {"name": "c", "ready": True, "state": {"running": {"startedAt": f"2026-03-01T12:00:0{second}Z"}}}
    state = {"running": {"startedAt": "2026-03-01T12:00:09Z"}}
    unready = {"name": "c", "ready": False, "restartCount": crashes, "state": state}
    (reader,) = find_dependants(CONFIG, listed(kinds.POD, BY_ENV, READY | {"containerStatuses": [running]}))
    newer = listed(kinds.POD, BY_ENV, {"phase": "Running", "containerStatuses": [unready]})["pods"]
    assert relies_on_edit(replace(reader, pods=[*reader.pods, *newer]), CONFIG, ["url"], EDITED) is relies
