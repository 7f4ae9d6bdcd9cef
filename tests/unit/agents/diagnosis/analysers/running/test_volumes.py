"""Full volumes and claims without a volume."""

from dataclasses import replace

import pytest

from incident_agents._diagnosis.engine import diagnose
from incident_agents._diagnosis.symptoms.known_errors import ALL
from incident_commander._core.ports import Object
from incident_commander._facts.snapshot.evidence import Note, QueryResult
from incident_commander.api.causes import Cause
from incident_commander.api.statement import Hypothesis
from tests.unit.agents.diagnosis.builders import (
    NOW,
    crash_looping,
    deployment,
    event,
    evidence,
    incident,
    log,
    meta,
    pod,
    replica_set,
    series,
    told,
)

GIB = 1024**3


def claim(phase: str = "Bound", storage_class: str = "standard") -> Object:
    return {
        "apiVersion": "v1",
        "kind": "PersistentVolumeClaim",
        "metadata": meta("data"),
        "spec": {"storageClassName": storage_class, "accessModes": ["ReadWriteOnce"]},
        "status": {"phase": phase} | ({"capacity": {"storage": "10Gi"}} if phase == "Bound" else {}),
    }


def storage_class(name: str = "standard", *, expandable: bool = True) -> Object:
    return {
        "apiVersion": "storage.k8s.io/v1",
        "kind": "StorageClass",
        "metadata": {"name": name, "uid": f"uid-{name}", "resourceVersion": "5"},
        "provisioner": "example.com/disk",
        "allowVolumeExpansion": expandable,
    }


def usage(used: float) -> dict[str, QueryResult]:
    return {
        "volume_used": series("volume_used", [used * GIB] * 4, persistentvolumeclaim="data"),
        "volume_capacity": series("volume_capacity", [10.0 * GIB] * 4, persistentvolumeclaim="data"),
    }


def store(status: Object | None = None) -> tuple[Object, list[Object], Object]:
    db = deployment("db", replicas=1, ready=0 if status else 1)
    rs = replica_set(db, "6d4b75cb6d", replicas=1, ready=0 if status else 1)
    volumes = [{"name": "data", "persistentVolumeClaim": {"claimName": "data"}}]
    member = pod(rs, "abcde", *([status] if status else []), volumes=volumes)
    return db, [rs, member, claim(), storage_class()], member


def test_a_full_volume_explains_the_crashes_of_who_writes_to_it() -> None:
    db, objects, member = store(crash_looping("db", code=1))
    words = log(member, "FATAL: could not write: No space left on device", container="db")
    found = diagnose(evidence(db, *objects, logs=[words], metrics=usage(9.9)), incident(), NOW)
    top = found.hypotheses[0]
    assert (top.cause, top.confidence >= 85) == (Cause.VOLUME_FULL, True), told(found)
    assert (top.facts["usedPercent"], top.facts["capacity"], top.facts["expandable"]) == ("99", "10Gi", "true")
    assert found.hypotheses[1].cause is Cause.CRASH_LOOP


@pytest.mark.parametrize(
    ("line", "blamed"),
    [
        ("could not write to file: No space left on device", True),
        ('could not resize shared memory segment "/x": No space left on device', False),
        ("open /tmp/upload/7: no space left on device", False),
    ],
)
def test_without_figures_a_claim_is_blamed_only_for_what_can_be_on_it(line: str, blamed: bool) -> None:
    db, objects, member = store()
    member["spec"]["containers"][0]["volumeMounts"] = [{"name": "data", "mountPath": "/var/lib/data"}]
    found = diagnose(evidence(db, *objects, logs=[log(member, *[f"ERROR {line}"] * 4)]), incident(), NOW)
    assert any(h.cause is Cause.VOLUME_FULL for h in found.hypotheses) is blamed, told(found)


def test_the_claim_can_be_the_target_itself() -> None:
    db, objects, _ = store()
    found = diagnose(
        evidence(objects[2], db, *objects, metrics=usage(9.7)), incident("KubePersistentVolumeFillingUp"), NOW
    )
    assert (found.hypotheses[0].cause, found.hypotheses[0].confidence >= 80) == (Cause.VOLUME_FULL, True), told(found)


def test_a_volume_with_room_is_no_cause() -> None:
    db, objects, _ = store()
    found = diagnose(evidence(db, *objects, metrics=usage(5.0)), incident(), NOW)
    assert all(h.confidence < 50 for h in found.hypotheses), told(found)


def test_a_claim_that_waits_for_its_first_consumer_is_well() -> None:
    waiting = claim("Pending")
    waits = event(
        waiting, "WaitForFirstConsumer", "waiting for first consumer to be created before binding", kind="Normal"
    )
    found = diagnose(evidence(waiting, waits, storage_class()), incident(), NOW)
    assert Cause.VOLUME_CLAIM_PENDING not in {h.cause for h in found.hypotheses}, told(found)


def test_a_claim_whose_provisioner_fails_is_pending_for_that_reason() -> None:
    waiting = claim("Pending", "gone")
    said = 'storageclass.storage.k8s.io "gone" not found'
    found = diagnose(evidence(waiting, event(waiting, "ProvisioningFailed", said), storage_class()), incident(), NOW)
    top = found.hypotheses[0]
    assert (top.cause, top.facts["reason"], top.confidence >= 85) == (
        Cause.VOLUME_CLAIM_PENDING,
        "StorageClassMissing",
        True,
    )


def test_the_file_that_a_store_cannot_write_tells_what_fills_its_volume() -> None:
    db, objects, member = store(crash_looping())
    said = 'FATAL:  could not write to file "pg_wal/xlogtemp.28": No space left on device'
    found = diagnose(evidence(None, db, *objects, logs=[log(member, said)]), incident(), NOW).hypotheses[0]
    assert found.cause is Cause.VOLUME_FULL
    assert "write-ahead log" in found.summary
    assert "pg_replication_slots" in found.facts["remedy"]


def test_who_uses_a_full_volume_and_for_what_is_told() -> None:
    db, objects, member = store()
    member["spec"]["containers"][0] |= {
        "image": "registry.example/postgres:15",
        "volumeMounts": [{"name": "data", "mountPath": "/var/lib/postgresql/data"}],
    }
    full = diagnose(evidence(db, *objects, metrics=usage(9.8)), incident(), NOW).hypotheses[0]
    assert full.facts["usedBy"] == f"Pod {member['metadata']['name']}, postgres:15 at /var/lib/postgresql/data"


@pytest.mark.parametrize(
    ("said", "words"),
    [
        ("The PersistentVolume claimed by data in Namespace shop is only 1.2% free.", "full: 99% of its bytes"),
        ("The PersistentVolume claimed by data in Namespace shop only has 2% free inodes.", "full: 98% of its inodes"),
        ("Based on recent sampling, it is expected to fill up. Currently 10.1% is available.", "nearly full: 90%"),
    ],
)
def test_without_figures_the_alert_about_a_claim_says_how_full_it_is(said: str, words: str) -> None:
    db, objects, _ = store()
    asked = incident("KubePersistentVolumeFillingUp")
    alert = asked.spec.alerts[0]
    alert.labels["persistentvolumeclaim"] = "data"
    alert.annotations["description"] = said
    top = diagnose(evidence(db, *objects), asked, NOW).hypotheses[0]
    assert top.cause is Cause.VOLUME_FULL
    assert words in top.summary


def test_an_alert_without_a_figure_says_no_more_than_that_the_volume_fills() -> None:
    db, objects, _ = store()
    asked = incident("KubePersistentVolumeFillingUp")
    asked.spec.alerts[0].labels["persistentvolumeclaim"] = "data"
    top = diagnose(evidence(db, *objects), asked, NOW).hypotheses[0]
    assert "is nearly full, according to alert KubePersistentVolumeFillingUp" in top.summary
    assert "usedPercent" not in top.facts


def without_space(*, recorded: dict[str, float] | None = None, shown: str = "") -> Hypothesis:
    """A store cannot write to its volume; ``recorded``: figures of the kubelet, ``shown``: what somebody saved."""
    db, objects, member = store(crash_looping("db", code=1))
    member["spec"]["containers"][0]["volumeMounts"] = [{"name": "data", "mountPath": "/srv/db"}]
    words = log(member, "FATAL: could not create /srv/db/17.tmp: No space left on device", container="db")
    saved = {
        f"saved-{n}": series(
            "", [value] * 4, persistentvolumeclaim="data", __name__=f"kubelet_volume_stats_{name}"
        ).series
        for n, (name, value) in enumerate((recorded or {}).items())
    }
    seen = replace(evidence(db, *objects, logs=[words]), series=saved, notes=(Note("df", (*shown.splitlines(),)),))
    return diagnose(seen, incident(), NOW).hypotheses[0]


BYTES = "Filesystem Size Used Avail Use% Mounted on\n/dev/sdb 10G 2G 8G {}% /srv/db\noverlay 9G 4G 5G 44% /"
INODES = "Filesystem Inodes IUsed IFree IUse% Mounted on\n/dev/sdb 640 640 0 100% /srv/db"


@pytest.mark.parametrize(
    ("recorded", "shown", "words"),
    [
        ({"inodes_used": 640.0, "inodes": 640.0, "used_bytes": 2.0, "capacity_bytes": 10.0}, "", "100% of its inodes"),
        ({"inodes_used": 640.0, "inodes_free": 0.0}, "", "100% of its inodes"),
        ({"available_bytes": 0.0, "capacity_bytes": 10.0}, "", "100% of its bytes"),
        ({}, f"{BYTES.format(20)}\n{INODES}", "100% of its inodes"),
        ({}, BYTES.format(99), "99% of its bytes"),
        ({}, BYTES.format(20), "probably out of inodes"),
    ],
)
def test_what_a_volume_is_out_of_is_read_from_whatever_was_saved(
    recorded: dict[str, float], shown: str, words: str
) -> None:
    top = without_space(recorded=recorded, shown=shown)
    assert top.cause is Cause.VOLUME_FULL
    assert words in top.summary
    assert ("small files" in top.facts.get("remedy", "")) is ("inodes" in words)


def test_a_volume_with_room_for_bytes_and_for_files_is_not_full() -> None:
    roomy = {"inodes_used": 6.0, "inodes": 640.0, "used_bytes": 2.0, "capacity_bytes": 10.0}
    assert without_space(recorded=roomy).cause is not Cause.VOLUME_FULL


def test_what_one_member_says_of_the_disk_of_another_is_about_that_ones_claim() -> None:
    db, objects, member = store()
    other = pod(objects[0], "fghij", volumes=[{"name": "data", "persistentVolumeClaim": {"claimName": "other"}}])
    others = claim() | {"metadata": meta("other")}
    line = f"WARN member [{other['metadata']['name']}] reports: No space left on device"
    seen = evidence(db, *objects, other, others, logs=[log(member, line, line, container="db")])
    found = diagnose(seen, incident(), NOW).hypotheses
    assert [one.facts["claim"] for one in found if one.cause is Cause.VOLUME_FULL] == ["other"]


def test_the_advice_for_a_full_volume_is_that_of_the_program_which_says_what_it_does_about_it() -> None:
    db, objects, member = store()
    known = next(one for one in ALL if "Expand the compactor's volume" in one.remedy)
    words = log(member, *[known.example] * 3, container="db")
    top = diagnose(evidence(db, *objects, logs=[words], metrics=usage(10)), incident(), NOW).hypotheses[0]
    assert (top.cause, top.facts["remedy"]) == (Cause.VOLUME_FULL, known.remedy)


def test_a_volume_is_as_large_as_its_last_sample_says():
    db, objects, _ = store()
    grown = series("volume_capacity", [10.0 * GIB] * 3 + [20.0 * GIB], persistentvolumeclaim="data")
    found = diagnose(evidence(db, *objects, metrics=usage(9.9) | {"volume_capacity": grown}), incident(), NOW)
    assert all(one.cause is not Cause.VOLUME_FULL for one in found.hypotheses), told(found)
