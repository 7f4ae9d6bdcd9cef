"""A paste shows a part of a cluster: what is not in it is not gone, and what is over is no cause."""

import pytest

from incident_commander.api.causes import Cause
from tests.unit.agents.diagnosis.builders import is_healthy
from tests.unit.agents.diagnosis.pasted.test_pasted_pods import diagnosed

HEAD = "NAME                      READY   STATUS             RESTARTS      AGE\n"
CRASHING = "till-7d9f8c6b5d-x2k4q     0/1     CrashLoopBackOff   6 (45s ago)   9m\n"
HOLDER = "till-5c8b7d9f44-m7p2z     0/1     Running            0             30m\n"
LOCKED = "LockException: Could not acquire change log lock.  Currently locked by till-5c8b7d9f44-m7p2z (10.244.1.4)"


def crashed(*said, asked="get pods", more=""):
    logged = "\n".join(said)
    pasted = f"$ kubectl {asked}\n{HEAD}{CRASHING}{more}$ kubectl logs till-7d9f8c6b5d-x2k4q --previous\n{logged}\n"
    return diagnosed(pasted).hypotheses[0]


@pytest.mark.parametrize(
    ("asked", "more", "advice"),
    [
        ("get pods", "", "Pod till-5c8b7d9f44-m7p2z no longer exists"),
        ("get pods | grep -v Running", "", "Pod till-5c8b7d9f44-m7p2z holds the lock but is not in the input"),
        ("get pods -l tier=front", "", "Pod till-5c8b7d9f44-m7p2z holds the lock but is not in the input"),
        ("get pods", HOLDER, "Pod till-5c8b7d9f44-m7p2z holds the lock and is still running"),
    ],
    ids=["all pods", "filtered", "selected", "beside it"],
)
def test_who_holds_a_lock_is_called_gone_only_where_all_pods_are_shown(asked, more, advice):
    assert crashed(LOCKED, asked=asked, more=more).facts["remedy"].startswith(advice)


def test_an_error_after_which_the_program_went_on_is_not_why_it_ended():
    top = crashed(
        "2026-12-22T16:00:01Z ERROR no answer of the price cache (it is optional, continuing without it)",
        "2026-12-22T16:00:02Z till 4 is listed twice in /etc/tills.yaml, refusing to start",
    )
    assert "listed twice" in top.evidence[0].value
    assert "price cache" not in top.summary


@pytest.mark.parametrize(
    "said",
    [
        "redis.exceptions.ConnectionError: Error 111 connecting to localhost:6379. Connection refused.",
        "PSQLException: Connection to localhost:5432 refused. Check that the hostname and port are correct",
    ],
)
def test_who_is_refused_by_localhost_is_told_that_this_is_its_own_pod(said):
    assert "own pod" in crashed(said).facts["remedy"]


RUNS = """\
$ kubectl get pods
NAME                    READY   STATUS      RESTARTS   AGE
till-7d9f8c6b5d-x2k4q   1/1     Running     0          12d
dump-29470020-h5k2x     0/1     {0:<12}0          2d
dump-29471460-p9w4c     0/1     {1:<12}0          23h
"""
JOBS = """\
$ kubectl get jobs
NAME            STATUS     COMPLETIONS   DURATION   AGE
dump-29470020   {0}   40s        2d
dump-29471460   {1}   41s        23h
"""
ROWS = {"Error": "Failed     0/1        ", "Completed": "Complete   1/1        "}


@pytest.mark.parametrize("jobs", ["", JOBS], ids=["pods", "pods and Jobs"])
@pytest.mark.parametrize(("ends", "well"), [(("Error", "Completed"), True), (("Completed", "Error"), False)])
def test_a_failed_run_of_a_cron_job_is_history_once_a_later_one_has_completed(jobs, ends, well):
    found = diagnosed(RUNS.format(*ends) + jobs.format(*(ROWS[end] for end in ends)))
    assert is_healthy(found) is well, found.hypotheses[0].summary


KILLED = """\
$ kubectl describe pod till-7d9f8c6b5d-x2k4q
Name:           till-7d9f8c6b5d-x2k4q
Namespace:      default
Status:         Running
Containers:
  till:
    State:          Running
      Started:      Tue, 01 Dec 2026 10:00:05 +0000
    Last State:     Terminated
      Reason:       OOMKilled
      Exit Code:    137
      Finished:     Tue, 01 Dec 2026 10:00:00 +0000
    Ready:          True
    Restart Count:  1
    Limits:
      memory:  512Mi
$ kubectl get pods
NAME                    READY   STATUS    RESTARTS      AGE
till-7d9f8c6b5d-x2k4q   1/1     Running   {:<14}25d
"""


@pytest.mark.parametrize(("restarts", "blamed"), [("1 (20d ago)", False), ("1 (30s ago)", True)])
def test_a_table_tells_how_long_ago_the_end_was_that_a_description_dates(restarts, blamed):
    assert (diagnosed(KILLED.format(restarts)).hypotheses[0].cause is Cause.MEMORY_LIMIT_TOO_LOW) is blamed


@pytest.mark.parametrize(("age", "said"), [("3s", "is healthy"), ("20m", "2 updated, 1 old")])
def test_pods_of_two_replica_sets_are_a_rollout_which_may_take_a_moment(age, said):
    rows = (
        "till-7d9f8c6b5d-x2k4q     1/1     Running            0             21m\n"
        f"till-7d9f8c6b5d-b8n2m     0/1     ContainerCreating  0             {age}\n"
        "till-5c8b7d9f44-m7p2z     1/1     Terminating        0             4d\n"
        "till-5c8b7d9f44-k2j9w     1/1     Running            0             4d\n"
    )
    assert said in diagnosed(f"$ kubectl get pods\n{HEAD}{rows}").hypotheses[0].summary


EVICTED = """\
$ kubectl get events
LAST SEEN   TYPE      REASON    OBJECT                      MESSAGE
3m          Warning   Evicted   pod/till-7d9f8c6b5d-x2k4q   The node was low on resource: memory. Container till was \
using 6120Mi, request is 128Mi, has larger consumption of memory.
"""
REPLACED = f"$ kubectl get pods\n{HEAD}till-7d9f8c6b5d-x2k4q     0/1     Evicted            0             25m\n"


@pytest.mark.parametrize("pods", ["", REPLACED], ids=["events", "events and pods"])
def test_an_eviction_is_a_cause_though_nothing_names_the_node(pods):
    top = diagnosed(EVICTED + pods).hypotheses[0]
    assert top.cause is Cause.NODE_PRESSURE
    assert top.facts["remedy"].startswith("Raise the memory request of container till")


def test_a_namespace_that_does_not_say_what_it_waits_for_gets_a_way_to_find_out():
    top = diagnosed("$ kubectl get ns\nNAME   STATUS        AGE\npr-4   Terminating   3d\n").hypotheses[0]
    assert "kubectl describe namespace pr-4" in top.facts["remedy"]


ABORTED = """\
apiVersion: argoproj.io/v1alpha1
kind: Rollout
metadata: {name: pay, namespace: shop}
status: {phase: Degraded, message: "RolloutAborted: Rollout aborted update to revision 8"}
"""


def test_a_command_about_the_object_that_failed_has_its_name():
    assert "rollouts retry rollout pay -n shop" in diagnosed(ABORTED).hypotheses[0].facts["remedy"]
