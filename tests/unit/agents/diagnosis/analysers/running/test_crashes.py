"""Containers that exit."""

from typing import Any

import pytest

from incident_agents._diagnosis.engine import diagnose
from incident_commander._core.ports import Object
from incident_commander.api.causes import Cause
from incident_commander.api.statement import CitationKind
from tests.unit.agents.diagnosis.builders import (
    IMAGE,
    NOW,
    ago,
    container,
    crash_looping,
    deployment,
    ended,
    event,
    evidence,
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
from tests.unit.agents.diagnosis.shop import shop


def rolled_out(status: Object, *, old_ready: int = 2, age: float = 400, **change: Any) -> tuple[Object, list[Object]]:
    """A rollout that stands still: one pod of the newest revision crashes, the previous ones run."""
    web = deployment(revision=2, template=template("web", container("web", **change)))
    web["status"] |= {"updatedReplicas": 1, "replicas": 3}
    old = replica_set(web, "6d4b75cb6d", revision=1, ready=old_ready, template=template("web", container("web")))
    new = replica_set(web, "7f9c8d5b44", revision=2, replicas=1, ready=0, age=age)
    return web, [old, new, pod(old, "fghij"), pod(new, "abcde", status, age=age)]


def test_a_crash_only_in_the_newest_revision_is_blamed_on_the_rollout_and_says_what_changed() -> None:
    web, objects = rolled_out(crash_looping(code=1), image="registry.example.com/shop/web:1.5.0")
    words = log(objects[3], "starting", "Traceback (most recent call last):", "KeyError: 'rate'", previous=True)
    found = diagnose(evidence(web, *objects, logs=[words]), incident(), NOW)
    top = found.hypotheses[0]
    assert (top.cause, top.confidence >= 85) == (Cause.CRASH_AFTER_ROLLOUT, True), told(found)
    assert top.facts["changed"] == "image"
    assert top.facts["exitCode"] == "1"
    assert top.facts["previousHealthy"] == "true"
    quoted = [c.value for c in top.evidence if c.kind is CitationKind.LOG]
    assert "KeyError: 'rate'" in quoted


@pytest.mark.parametrize("line", ["exec /usr/local/bin/web: exec format error", "Error: missing key RATE"])
def test_what_a_container_said_last_stands_before_how_it_ended(line: str) -> None:
    web, objects = rolled_out(crash_looping(code=1), image="registry.example.com/shop/web:1.5.0")
    found = diagnose(evidence(web, *objects, logs=[log(objects[3], line, previous=True)]), incident(), NOW)
    assert found.hypotheses[0].evidence[0].value == line


@pytest.mark.parametrize(
    "line", ["A server is already running (pid: 1, file: /app/server.pid)", "flag provided but not defined: -fast"]
)
def test_the_summary_quotes_a_complaint_without_a_level(line: str) -> None:
    web, objects = rolled_out(crash_looping(code=1), image="registry.example.com/shop/web:1.5.0")
    words = log(objects[3], "=> Booting", line, "Exiting", previous=True)
    assert line in diagnose(evidence(web, *objects, logs=[words]), incident(), NOW).hypotheses[0].summary


@pytest.mark.parametrize(
    ("line", "said"),
    [
        ("FATAL: already running, see /run/web/web.pid", "starts with an empty /run/web"),
        ("ln: failed to create symbolic link '/run/web/tool': File exists", "starts with an empty /run/web"),
        ("FATAL: already running, see /data/web.pid", "Delete the stale lock file /data/web.pid from PVC d"),
        ("FATAL /data/.lock exists: in use by web-7f9c, refusing to start", "Delete the stale lock file /data/.lock"),
        ("FATAL /data/.lock exists: in use by web-7f9c, refusing to start", "so an earlier run left it"),
        ("FATAL /data/LOCK: already held by process 1: resource temporarily unavailable", "Only one process can"),
        ("ERROR could not get the lock, held by web-7f9c8d5b44-x7k2p", "Pod web-7f9c8d5b44-x7k2p no longer exists"),
        ("ERROR could not get the lock, held by jobs-7f9c8d5b44-x7k2p", ""),
    ],
)
def test_what_a_pod_that_is_gone_left_behind_is_told_from_what_others_hold(line: str, said: str) -> None:
    web, objects = rolled_out(crash_looping(code=1), image="registry.example.com/shop/web:1.5.0")
    spec = objects[3]["spec"]
    spec["volumes"] = [{"name": "run", "emptyDir": {}}, {"name": "data", "persistentVolumeClaim": {"claimName": "d"}}]
    mounts = [{"name": "run", "mountPath": "/run/web"}, {"name": "data", "mountPath": "/data"}]
    spec["containers"][0]["volumeMounts"] = mounts
    top = diagnose(evidence(web, *objects, logs=[log(objects[3], line, previous=True)]), incident(), NOW).hypotheses[0]
    assert said in top.facts.get("remedy", "")
    assert bool(said) is ("remedy" in top.facts)


@pytest.mark.parametrize(
    ("line", "folder"),
    [
        ("FATAL checksum mismatch in segment_3 (index: /var/cache/web, 12 MB)", "/var/cache/web"),
        ("FATAL /var/cache/web/segment_3 is corrupt", "/var/cache/web"),
        ("FATAL a server is already running, see /var/cache/web/server.pid", "/var/cache/web"),
        ("FATAL write /var/cache/web/a.tmp: no space left on device", "/var/cache/web"),
        ("FATAL /data/segment_3 is corrupt", ""),
        ("FATAL /var/cache/web/segment_3 is missing", ""),
    ],
)
def test_damaged_files_that_go_with_the_pod_are_told_from_those_that_stay(line: str, folder: str) -> None:
    web, objects = rolled_out(crash_looping(code=1), image="registry.example.com/shop/web:1.5.0")
    spec = objects[3]["spec"]
    spec["volumes"] = [
        {"name": "c", "emptyDir": {"sizeLimit": "1Gi"}},
        {"name": "data", "persistentVolumeClaim": {"claimName": "d"}},
    ]
    spec["containers"][0]["volumeMounts"] = [
        {"name": "c", "mountPath": "/var/cache/web"},
        {"name": "data", "mountPath": "/data"},
    ]
    top = diagnose(evidence(web, *objects, logs=[log(objects[3], line, previous=True)]), incident(), NOW).hypotheses[0]
    assert top.facts.get("damagedFiles", "none") == (folder or "none")
    assert ("starts with an empty /var/cache/web" in top.facts.get("remedy", "")) is bool(folder)


@pytest.mark.parametrize(("folder", "afresh"), [("/cache", "/cache"), ("/srv", "none")])
def test_where_no_other_pod_is_well_only_a_scratch_folder_is_known_to_be_made_anew(folder, afresh):
    web, (old, new, _, crashing) = rolled_out(crash_looping(code=1), old_ready=0, age=9000)
    crashing["spec"]["volumes"] = [{"name": "c", "emptyDir": {}}]
    crashing["spec"]["containers"][0]["volumeMounts"] = [{"name": "c", "mountPath": folder}]
    said = log(crashing, f"FATAL {folder}/terms.idx is truncated", previous=True)
    top = diagnose(evidence(web, old, new, crashing, logs=[said]), incident(), NOW).hypotheses[0]
    assert top.facts["damagedFiles"] == afresh


def test_a_workload_that_a_custom_resource_manages_is_to_be_mended_there() -> None:
    web, objects = rolled_out(crash_looping(code=1), image="registry.example.com/shop/web:1.5.0")
    above = {"apiVersion": "apps.example.com/v1", "kind": "Website", "name": "front", "uid": "u-7", "controller": True}
    web["metadata"]["ownerReferences"] = [above]
    top = diagnose(evidence(web, *objects), incident(), NOW).hypotheses[0]
    assert str(top.object) == "Website/shop/front"
    assert "Deployment/shop/web is managed by Website/shop/front" in top.summary


def test_the_summary_says_what_the_container_said_last() -> None:
    web, objects = rolled_out(crash_looping(code=1), image="registry.example.com/shop/web:1.5.0")
    lines = [
        '{"level":"info","msg":"starting"}',
        '{"level":"warn","msg":"error while reading the cache, second try succeeded"}',
        '{"level":"fatal","msg":"setting RATE is missing","pid":7}',
    ]
    top = diagnose(evidence(web, *objects, logs=[log(objects[3], *lines, previous=True)]), incident(), NOW).hypotheses[
        0
    ]
    assert "exits (exit code 1): setting RATE is missing;" in top.summary


@pytest.mark.parametrize(
    ("change", "cited"),
    [
        ({"image": "registry.example.com/shop/web:1.5.0"}, ["registry.example.com/shop/web:1.5.0", IMAGE]),
        ({"args": ["--fast"]}, ['["--fast"]', "null"]),
        ({"env": [{"name": "MODE", "value": "fast"}]}, ["fast"]),
    ],
    ids=["image", "args", "env"],
)
def test_what_the_rollout_changed_is_cited_new_and_old(change: dict[str, Any], cited: list[str]) -> None:
    web, objects = rolled_out(crash_looping(code=1), **change)
    top = diagnose(evidence(web, *objects), incident(), NOW).hypotheses[0]
    revisions = [c.value for c in top.evidence if c.ref.startswith("ReplicaSet/") and "containers[0]" in c.path]
    assert revisions == cited


def test_a_variable_whose_name_is_a_secrets_is_cited_without_its_value() -> None:
    web, objects = rolled_out(crash_looping(code=1), env=[{"name": "DB_PASSWORD", "value": "hunter2-hunter2"}])
    top = diagnose(evidence(web, *objects), incident(), NOW).hypotheses[0]
    assert any(c.path.endswith("env[0].value") for c in top.evidence)
    assert "hunter2" not in str(top)


@pytest.mark.parametrize(
    ("status", "turned", "made", "healthy"),
    [
        ("False", 380.0, 86400.0, "true"),
        ("True", 9000.0, 86400.0, "true"),
        ("False", 9000.0, 86400.0, "unknown"),
        ("False", 380.0, 500.0, "unknown"),
    ],
    ids=["not since the rollout", "all the time", "not before either", "perhaps never"],
)
def test_the_deployments_condition_tells_whether_the_revision_before_was_available(
    status: str, turned: float, made: float, healthy: str
) -> None:
    web, objects = rolled_out(crash_looping(code=1), old_ready=0, image="registry.example.com/shop/web:1.5.0")
    objects = [objects[0], objects[1], objects[3]]
    web["metadata"]["creationTimestamp"] = ago(seconds=made)
    web["status"]["conditions"][0] |= {"status": status, "lastTransitionTime": ago(seconds=turned)}
    top = diagnose(evidence(web, *objects), incident(), NOW).hypotheses[0]
    assert top.cause is Cause.CRASH_AFTER_ROLLOUT
    assert top.facts["previousHealthy"] == healthy
    assert (top.confidence >= 80) == (healthy == "true")


def test_the_previous_revision_crashing_as_well_speaks_against_the_rollout() -> None:
    web, objects = rolled_out(crash_looping(code=1), old_ready=0, image="registry.example.com/shop/web:1.5.0")
    objects[2] = pod(objects[0], "fghij", crash_looping(code=1, restarts=30))
    found = diagnose(evidence(web, *objects), incident(), NOW)
    assert found.hypotheses[0].cause is Cause.CRASH_LOOP, told(found)


def test_a_previous_revision_that_restarted_all_the_time_makes_the_rollout_an_unlikely_cause() -> None:
    web, objects = rolled_out(crash_looping(code=1), old_ready=0, image="registry.example.com/shop/web:1.5.0")
    objects = [objects[0], objects[1], objects[3]]  # its pods are gone, their series are not

    def confidence(counter: list[float]) -> tuple[int, str]:
        name = "container_restarts"
        metrics = {name: series(name, counter, pod="web-6d4b75cb6d-fghij", container="web")}
        found = diagnose(evidence(web, *objects, metrics=metrics), incident(), NOW)
        rollout = next(h for h in found.hypotheses if h.cause is Cause.CRASH_AFTER_ROLLOUT)
        return rollout.confidence, rollout.facts["previousHealthy"]

    calm, restless = confidence([3.0] * 40), confidence([n // 10 for n in range(40)])
    assert (calm[1], restless[1]) == ("true", "false")
    assert restless[0] < 60 < calm[0]


def test_without_a_recent_rollout_it_is_a_crash_loop_of_its_own() -> None:
    web = deployment(ready=0)
    rs = replica_set(web, "6d4b75cb6d")
    sick = pod(rs, "abcde", crash_looping(code=137, reason="Error"))
    found = diagnose(evidence(web, rs, sick), incident(), NOW)
    top = found.hypotheses[0]
    assert (top.cause, top.confidence >= 60) == (Cause.CRASH_LOOP, True), told(found)
    assert "changed" not in top.facts


def test_a_command_that_is_not_in_the_image_is_told_from_a_program_that_fails() -> None:
    message = (
        "failed to create containerd task: failed to create shim task: OCI runtime create failed: runc create failed: "
        'unable to start container process: exec: "serv": executable file not found in $PATH: unknown'
    )
    status = crash_looping(last=ended(128, "StartError", lived=0, message=message))
    web, objects = rolled_out(status, command=["serv"])
    top = diagnose(evidence(web, *objects), incident(), NOW).hypotheses[0]
    assert (top.cause, top.facts["changed"]) == (Cause.BAD_COMMAND, "command")
    assert top.confidence >= 85


def test_a_shell_that_does_not_find_its_command_exits_with_127() -> None:
    web, objects = rolled_out(crash_looping(last=ended(127, "Error")), args=["-c", "exec serv"])
    assert diagnose(evidence(web, *objects), incident(), NOW).hypotheses[0].cause is Cause.BAD_COMMAND


def test_an_end_that_the_liveness_probe_brought_is_not_called_a_crash() -> None:
    web = deployment(ready=0)
    rs = replica_set(web, "6d4b75cb6d")
    sick = pod(rs, "abcde", crash_looping(code=137, reason="Error"))
    killed = event(sick, "Killing", "Container web failed liveness probe, will be restarted", kind="Normal")
    causes = {h.cause for h in diagnose(evidence(web, rs, sick, killed), incident(), NOW).hypotheses}
    assert Cause.CRASH_LOOP not in causes


def test_one_restart_during_the_start_that_was_overcome_is_no_incident() -> None:
    web, objects = rolled_out(running(restarts=1, age=1500, lastState=ended(1, "Error", since=1505)), age=1600)
    web["status"] |= {"updatedReplicas": 2, "replicas": 2}
    found = diagnose(evidence(web, *objects), incident(), NOW)
    assert all(h.confidence < 50 for h in found.hypotheses), told(found)


@pytest.mark.parametrize(("others", "alone"), [("node-b", True), ("node-a", False)])
def test_what_a_node_lacks_is_said_of_the_only_node_where_it_is_lacking(others: str, alone: bool) -> None:
    web = deployment(replicas=2, ready=1)
    rs = replica_set(web, "6d4b75cb6d", replicas=2, ready=1)
    sick, well = pod(rs, "abcde", crash_looping(code=1), nodeName="node-a"), pod(rs, "fghij", nodeName=others)
    said = log(sick, "listen tcp [::]:80: socket: address family not supported by protocol", previous=True)
    top = diagnose(evidence(web, rs, sick, well, logs=[said]), incident(), NOW).hypotheses[0]
    assert ("only on node node-a" in top.summary) is alone, top.summary


def test_a_lock_on_a_claim_that_another_pod_uses_may_be_that_pods() -> None:
    web, objects = rolled_out(crash_looping(code=1), image="registry.example.com/shop/web:1.5.0")
    for one in objects[3:]:
        one["spec"]["volumes"] = [{"name": "data", "persistentVolumeClaim": {"claimName": "d"}}]
        one["spec"]["containers"][0]["volumeMounts"] = [{"name": "data", "mountPath": "/data"}]
    other = pod(replica_set(deployment("jobs"), "7c9d8e5f6b"), "abcde")
    other["spec"]["volumes"] = objects[3]["spec"]["volumes"]
    said = log(objects[3], "FATAL /data/.lock exists, refusing to start", previous=True)
    top = diagnose(evidence(web, *objects, other, logs=[said]), incident(), NOW).hypotheses[0]
    assert "Delete the stale lock file" not in top.facts.get("remedy", "")


def test_a_program_that_says_why_it_ends_does_not_end_by_its_new_probes() -> None:
    probe = {"readinessProbe": {"httpGet": {"path": "/up", "port": 80}}}
    web, objects = rolled_out(crash_looping(code=3), **probe)
    said = log(objects[3], "FATAL the ledger of yesterday was not closed", previous=True)
    top = diagnose(evidence(web, *objects, logs=[said]), incident(), NOW).hypotheses[0]
    assert top.cause is Cause.CRASH_LOOP, top.summary


def test_a_hook_that_fails_ends_a_program_that_is_well() -> None:
    hook = {"postStart": {"exec": {"command": ["sh", "-c", "curl -f localhost:8080/warm"]}}}
    web = deployment(ready=0, template=template("web", container(lifecycle=hook)))
    rs = replica_set(web, "6d4b75cb6d", ready=0)
    sick = pod(rs, "abcde", crash_looping(code=137))
    failed = event(sick, "FailedPostStartHook", "PostStartHook failed")
    top = diagnose(evidence(web, rs, sick, failed, logs=[log(sick, "INFO starting")]), incident(), NOW).hypotheses[0]
    assert "its postStart hook fails" in top.summary
    assert "postStart hook" in top.facts["remedy"]


def test_an_argument_may_say_after_how_much_work_a_program_ends() -> None:
    bounded = container(args=["airflow", "scheduler", "-n", "5"])
    web = deployment(ready=0, template=template("web", bounded))
    rs = replica_set(web, "6d4b75cb6d", ready=0)
    sick = pod(rs, "abcde", crash_looping(code=0, reason="Completed"))
    top = diagnose(evidence(web, rs, sick, logs=[log(sick, "INFO done", previous=True)]), incident(), NOW).hypotheses[0]
    assert "Remove -n 5 from its arguments" in top.facts["remedy"]


def test_a_volume_over_the_program_itself_hides_it() -> None:
    made = shop()
    said = 'exec: "/opt/web/serve": stat /opt/web/serve: no such file or directory: unknown'
    last = ended(128, "StartError", message=said)
    made.pods["web"]["status"]["containerStatuses"] = [crash_looping("web", code=128, last=last)]
    made.pods["web"]["spec"]["containers"][0]["volumeMounts"] = [{"name": "settings", "mountPath": "/opt/web"}]
    top = made.diagnose().hypotheses[0]
    assert "volume settings is mounted over /opt/web" in top.summary
    assert "subPath" in top.facts["remedy"]


def test_a_new_volume_that_hides_files_of_the_program_is_told() -> None:
    web, objects = rolled_out(crash_looping(code=1), volumeMounts=[{"name": "uploads", "mountPath": "/opt/app"}])
    said = log(objects[3], "Error: ENOENT: no such file or directory, open '/opt/app/package.json'", previous=True)
    top = diagnose(evidence(web, *objects, logs=[said]), incident(), NOW).hypotheses[0]
    assert "volume uploads is mounted over /opt/app and hides" in top.summary


@pytest.mark.parametrize("age", [600, 86400 * 40])
def test_an_empty_volume_over_the_settings_of_the_image_hides_them(age: float) -> None:
    made = shop()
    claim = {"apiVersion": "v1", "kind": "PersistentVolumeClaim", "metadata": meta("conf", age=age)}
    made.more.append(claim | {"spec": {}, "status": {"phase": "Bound"}})
    spec = made.pods["web"]["spec"]
    spec["volumes"] = [{"name": "conf", "persistentVolumeClaim": {"claimName": "conf"}}]
    spec["containers"][0]["volumeMounts"] = [{"name": "conf", "mountPath": "/opt/web/conf"}]
    made.pods["web"]["status"]["containerStatuses"] = [crash_looping("web", code=2)]
    missed = "sed: can't read /opt/web/conf/web.properties: No such file or directory"
    made.logs.append(log(made.pods["web"], missed, container="web", previous=True))
    top = made.diagnose().hypotheses[0]
    assert ("hides the image's files" in top.summary) == (age == 600)
    assert ("initContainer" in top.facts.get("remedy", "")) == (age == 600)


def test_containers_that_exchanged_their_images_are_told() -> None:
    def both(first: str, second: str) -> Object:
        return template("web", container("web", first, ports=[]), container("exporter", second, ports=[]))

    web = deployment(ready=0, template=both("registry.example/exporter:2", "registry.example/web:7"))
    old = replica_set(
        web, "old", revision=1, replicas=0, template=both("registry.example/web:7", "registry.example/exporter:1")
    )
    new = replica_set(web, "new", revision=2, ready=0, template=web["spec"]["template"], age=300)
    sick = pod(new, "abcde", crash_looping("web", code=2), running("exporter"))
    top = diagnose(evidence(web, old, new, sick), incident(), NOW).hypotheses[0]
    assert "container web" in top.summary
    assert "its image is swapped with that of container exporter" in top.summary


def test_a_setting_that_spring_cannot_bind_is_no_port_that_is_taken():
    web, objects = rolled_out(crash_looping(code=1), image="registry.example.com/shop/web:1.5.0")
    words = log(objects[3], "BindException: Failed to bind properties under 'cache.ttl' to int", previous=True)
    found = diagnose(evidence(web, *objects, logs=[words]), incident(), NOW)
    assert Cause.PORT_CONFLICT not in {one.cause for one in found.hypotheses}


def test_an_unclassified_change_is_described_in_the_summary() -> None:
    web, objects = rolled_out(crash_looping(code=1), workingDir="/srv")
    top = diagnose(evidence(web, *objects), incident(), NOW).hypotheses[0]
    assert "the newest revision changed container settings" in top.summary
    assert top.facts["changed"] == "other"
