"""Containers that cannot be set up."""

import pytest

from incident_agents._diagnosis.engine import diagnose
from incident_commander.api.causes import Cause
from tests.unit.agents.diagnosis.builders import (
    NOW,
    container,
    crash_looping,
    deployment,
    ended,
    evidence,
    incident,
    pod,
    replica_set,
    running,
    template,
    told,
    waiting,
)
from tests.unit.agents.diagnosis.shop import shop

ONTO_A_FILE = (
    "failed to create task for container: failed to create shim task: OCI runtime create failed: runc create failed: "
    'unable to start container process: error during container init: error mounting "/var/lib/kubelet/pods/x/'
    'volume-subpaths/settings/web/0" to rootfs at "/etc/web.yaml": not a directory: unknown: Are you trying to mount a '
    "directory onto a file (or vice-versa)?"
)


@pytest.mark.parametrize(
    ("status", "cause"),
    [
        (
            waiting(
                "CreateContainerConfigError", 'failed to prepare subPath for volumeMount "data" of container "web"'
            ),
            Cause.VOLUME_MOUNT_FAILED,
        ),
        (
            waiting("CreateContainerConfigError", "container has runAsNonRoot and image will run as root (pod: ...)"),
            Cause.POD_SECURITY_REFUSED,
        ),
        (
            waiting("CreateContainerConfigError", "container's runAsUser breaks non-root policy"),
            Cause.POD_SECURITY_REFUSED,
        ),
        (crash_looping(code=128, last=ended(128, "StartError", message=ONTO_A_FILE)), Cause.VOLUME_MOUNT_FAILED),
    ],
    ids=["sub path", "root", "user 0", "a directory onto a file"],
)
def test_the_kubelets_words_tell_why(status: dict[str, object], cause: Cause) -> None:
    web = deployment(replicas=1, ready=0)
    owner = replica_set(web, "6d4b75cb6d", ready=0)
    found = diagnose(evidence(web, owner, pod(owner, "abcde", status, phase="Pending")), incident(), NOW)
    assert found.hypotheses[0].cause is cause, told(found)
    assert found.hypotheses[0].evidence[0].value


def test_a_subpath_that_cannot_be_mounted_again_wants_a_new_pod() -> None:
    made = shop()
    status = waiting("RunContainerError", ONTO_A_FILE, "web")
    made.pods["web"]["status"]["containerStatuses"] = [status | {"restartCount": 2}]
    assert "Delete the pod" in made.diagnose().hypotheses[0].facts["remedy"]


def test_a_release_whose_containers_cannot_be_made_has_a_way_back_whatever_the_words():
    web = deployment(replicas=1, revision=2, template=template("web", container(image="web:2")))
    old = replica_set(web, "5b5c9d7f6c", replicas=1, ready=1, template=template("web"))
    new = replica_set(web, "6d4b75cb6d", revision=2, ready=0, age=200)
    stuck = pod(new, "abcde", waiting("CreateContainerConfigError", "the kubelet is not in the mood"), phase="Pending")
    top = diagnose(evidence(web, old, new, pod(old, "fghij", running()), stuck), incident(), NOW).hypotheses[0]
    assert (top.cause, top.facts["servedRevision"]) == (Cause.CRASH_AFTER_ROLLOUT, "1")
    assert "not in the mood" in top.summary
