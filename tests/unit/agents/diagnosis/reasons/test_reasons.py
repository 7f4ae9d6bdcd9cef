"""The blame is followed from what does not work to what is behind it."""

from typing import Any

import pytest

from incident_agents._diagnosis.engine import diagnose
from incident_commander._core.ports import Object
from incident_commander._facts.redaction.trim import trim
from incident_commander.api import kinds
from incident_commander.api.causes import Cause
from incident_commander.api.statement import Diagnosis, Hypothesis
from tests.unit.agents.diagnosis.builders import (
    NOW,
    ago,
    container,
    crash_looping,
    deployment,
    evidence,
    incident,
    log,
    meta,
    node,
    pod,
    replica_set,
    template,
    told,
)
from tests.unit.agents.diagnosis.shop import shop, tier

TWICE = "plugin/forward: this plugin can only be used once per Server Block"


def config_map(name: str, *edits: tuple[str, float], **data: str) -> Object:
    """``edits``: who changed it, and minutes since then."""
    managed = [{"manager": who, "operation": "Update", "time": ago(minutes=when)} for who, when in edits]
    return trim(kinds.CONFIG_MAP, {"metadata": meta(name, age=9e6, managedFields=managed), "data": data}, ())


def reading(name: str) -> dict[str, Any]:
    return {"name": name, "configMap": {"name": name}}


def crashing(*lines: str, settings: tuple[Object, ...], **more: Any) -> Hypothesis:
    """Of a program that ends with these lines."""
    volumes = [reading(one["metadata"]["name"]) for one in settings]
    mounts = [{"name": volume["name"], "mountPath": f"/etc/{volume['name']}"} for volume in volumes]
    program = container(**more, volumeMounts=mounts)
    web = deployment(ready=0, template=template("web", program, volumes=volumes))
    owner = replica_set(web, "6d4b75cb6d", ready=0)
    sick = pod(owner, "abcde", crash_looping())
    found = diagnose(evidence(web, owner, sick, *settings, logs=[log(sick, *lines, previous=True)]), incident(), NOW)
    return found.hypotheses[0]


class TestSettings:
    def test_the_file_is_named_that_a_program_does_not_accept_and_who_changed_it_last(self) -> None:
        settings = (config_map("main", Corefile=".:53 {}"), config_map("more", ("terraform", 6000), extra="forward ."))
        top = crashing("[WARNING] No files matching import glob pattern", TWICE, settings=settings)
        assert top.cause is Cause.CRASH_LOOP
        assert top.summary.startswith("ConfigMap more (extra), last changed by terraform 4 days ago")
        assert "probably as a result, container web keeps exiting" in top.summary
        assert TWICE in top.summary
        assert "In ConfigMap more (extra)" in top.facts["remedy"]

    def test_a_file_that_the_program_names_goes_before_the_one_that_was_changed_last(self) -> None:
        settings = (config_map("main", **{"app.yaml": "a: b"}), config_map("more", ("terraform", 6000), extra="x"))
        top = crashing("app.yaml: yaml: line 3: mapping values are not allowed here", settings=settings)
        assert top.summary.startswith("ConfigMap main (app.yaml) is rejected by the application; as a result"), (
            top.summary
        )

    def test_a_file_is_known_by_the_folder_that_it_is_mounted_in(self) -> None:
        settings = (config_map("main", a="b", c="d"), config_map("more", ("terraform", 6000), extra="x"))
        top = crashing("/etc/main/sub/x.conf: syntax error near line 3", settings=settings)
        assert top.summary.startswith("ConfigMap main is rejected by the application; as a result"), top.summary

    def test_a_file_that_nobody_changed_is_not_suspected_of_what_a_release_brought(self) -> None:
        def reading_it(*args: str) -> Object:
            mounts = [{"name": "main", "mountPath": "/etc/main"}]
            return template("web", container(args=list(args), volumeMounts=mounts), volumes=[reading("main")])

        web = deployment(ready=2, revision=2, template=reading_it("--colour"))
        old = replica_set(web, "5c7f8d9b4c", template=reading_it())
        new = replica_set(web, "6d4b75cb6d", revision=2, replicas=1, ready=0, age=200)
        sick = pod(new, "abcde", crash_looping(), age=200)
        logs = [log(sick, 'fatal: unrecognized parameter "colour"', previous=True)]
        read = evidence(web, old, new, pod(old, "fghjk"), sick, config_map("main", a="b"), logs=logs)
        top = diagnose(read, incident(), NOW).hypotheses[0]
        assert top.cause is Cause.CRASH_AFTER_ROLLOUT
        assert "ConfigMap" not in top.summary

    def test_who_complains_of_something_else_is_not_sent_to_his_settings(self) -> None:
        top = crashing("the moon is in the wrong phase", settings=(config_map("main", ("terraform", 6000), a="b"),))
        assert "ConfigMap" not in top.summary


def test_what_an_edit_broke_is_told_by_the_program() -> None:
    edited = config_map("scripts", ("kubectl-edit", 5), **{"start.sh": "#!/bin/sh\r\n"})
    missing = "2026-03-03T11:58:01.000000001Z exec /scripts/start.sh: no such file or directory"
    top = crashing(missing, settings=(edited,), command=["/scripts/start.sh"])
    assert top.cause is Cause.CONFIGURATION_CHANGED
    assert "Windows line endings" in top.summary
    assert top.facts["remedy"].startswith("Fix ConfigMap scripts, or revert the change. Check the interpreter")


class TestDisks:
    def full(self, *, released: float = 3600, **volume: Any) -> Diagnosis:
        made = shop()
        made.add("cache", tier("cache", "registry.example.com/cache:3", 5000), 5000, volumes=[volume])
        made.pods["cache"]["spec"]["volumes"] = [volume]
        for one in made.more:
            mine = one["metadata"]["name"].startswith("cache")
            one["metadata"]["creationTimestamp"] = ago(seconds=released if mine else 9e6)
        made.nodes[0] = node("node-a", DiskPressure="True")
        return made.diagnose()

    def test_the_newest_that_writes_to_the_disk_of_a_node_is_named(self) -> None:
        found = self.full(name="blobs", hostPath={"path": "/srv/blobs"})
        top = found.hypotheses[0]
        assert top.cause is Cause.NODE_PRESSURE, told(found)
        assert "Deployment/shop/cache writes to the disk of node-a (/srv/blobs); probably" in top.summary
        assert "Reduce what Deployment/cache writes" in top.facts["remedy"]

    @pytest.mark.parametrize(
        ("volume", "released"),
        [
            ({"name": "host", "hostPath": {"path": "/proc"}}, 3600),
            ({"name": "blobs", "hostPath": {"path": "/srv/blobs"}}, 8e5),
        ],
        ids=["a folder of the system", "long there"],
    )
    def test_otherwise_nobody_is_blamed(self, volume: dict[str, Any], released: float) -> None:
        top = self.full(released=released, **volume).hypotheses[0]
        assert top.cause is Cause.NODE_PRESSURE
        assert "cache" not in top.summary


def test_a_dns_that_crashes_is_asked_why_before_anybody_is_told_that_it_does_not_answer() -> None:
    made = shop()
    made.add("dns", tier("coredns", "registry.k8s.io/coredns:v1", 53), 53)
    made.deployments["dns"]["spec"]["template"]["metadata"]["labels"]["k8s-app"] = "kube-dns"
    made.deployments["dns"]["status"] |= {"readyReplicas": 0, "availableReplicas": 0}
    made.restarts("dns", state={"waiting": {"reason": "CrashLoopBackOff"}}, lastState=crash_looping()["lastState"])
    made.logs.append(log(made.pods["dns"], TWICE, container="coredns", previous=True))
    lost = "Error: getaddrinfo ENOTFOUND db"
    made.logs += [log(made.pods[name], *[lost] * 6, container=name) for name in ("orders", "web")]
    found = made.diagnose()
    top = found.hypotheses[0]
    assert (top.cause, top.object and top.object.name) == (Cause.CRASH_LOOP, "dns"), told(found)
    assert TWICE in top.summary
    assert "impact: 2 workloads cannot resolve db" in top.summary
