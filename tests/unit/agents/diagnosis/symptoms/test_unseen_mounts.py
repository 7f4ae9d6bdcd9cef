"""Where a paste shows no mounts, the path and the kind of pod tell what most likely helps."""

import pytest

from tests.unit.agents.diagnosis.pasted.test_pasted_pods import diagnosed


def remedy(pod: str, line: str) -> str:
    table = f"{'NAME':<24}READY   STATUS             RESTARTS   AGE\n{pod:<24}0/1     CrashLoopBackOff   7          1h"
    return diagnosed(f"$ kubectl get pods\n{table}\n$ kubectl logs {pod}\nFATAL {line}\n").hypotheses[0].facts["remedy"]


REPLICA = "till-5f6b8d7c9d-q7wzn"


@pytest.mark.parametrize(("pod", "path"), [("books-1", "/books/7.seg"), (REPLICA, "/srv/data/7.seg")])
def test_who_keeps_data_is_first_told_to_expand_his_claim(pod: str, path: str) -> None:
    assert remedy(pod, f"write {path}: no space left on device").startswith("The volume is probably full")


@pytest.mark.parametrize(("pod", "path"), [("books-1", "/tmp/7.seg"), (REPLICA, "/srv/7.seg")])
def test_others_hear_of_the_node_first_and_of_a_claim_as_well(pod: str, path: str) -> None:
    said = remedy(pod, f"write {path}: no space left on device")
    assert said.startswith("Free space on the node")
    assert "expand the PVC" in said


@pytest.mark.parametrize(("path", "first"), [("/var/run/till", True), ("/srv/data/till", False)])
def test_an_empty_dir_comes_first_for_a_read_only_scratch_folder_alone(path: str, first: bool) -> None:
    assert remedy(REPLICA, f"mkdir {path}: read-only file system").startswith("Mount an emptyDir") is first
