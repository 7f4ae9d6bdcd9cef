"""What must hold before a runbook is a candidate; what is not known does not hold."""

import copy
from typing import Any

import pytest

from incident_commander._facts.workloads.situation import Situation
from incident_commander._fixes.planning.preconditions import require
from incident_commander._fixes.planning.runbooks import builtin_runbooks
from incident_commander.api.runbook import Precondition
from incident_commander.errors import Refusal
from tests.unit.fixes.actions.jobs import job
from tests.unit.fixes.actions.workloads import pod, replica_set, workload
from tests.unit.fixes.planning.case import BAD, GOOD, deployment, hypothesis, situation

EXISTS, HEALTHY = Precondition.PREVIOUS_REVISION_EXISTS, Precondition.PREVIOUS_REVISION_WAS_HEALTHY


def reason(precondition: Precondition, about: Situation, **facts: str) -> str | None:
    try:
        require(precondition, hypothesis(facts=facts), about)
    except Refusal as refusal:
        return refusal.reason
    return None


def available(status: str, changed: str, *, rolled_out: str = "2026-03-01T11:00:00Z") -> Situation:
    target = deployment()
    target["status"]["conditions"] = [{"type": "Available", "status": status, "lastTransitionTime": changed}]
    history = [
        replica_set(target, 2, BAD, created=rolled_out),
        replica_set(target, 1, GOOD, created="2026-02-01T00:00:00Z"),
    ]
    return Situation(target=target, related={"replicasets.apps": history, "pods": []})


def test_a_previous_revision_must_exist() -> None:
    assert reason(EXISTS, situation()) is None
    target = deployment()
    only = Situation(target=target, related={"replicasets.apps": [replica_set(target, 2, BAD)]})
    assert reason(EXISTS, only) == "NoPreviousRevision"
    assert reason(EXISTS, Situation(target=target)) == "NotObserved"


class TestPreviousRevisionWasHealthy:
    @pytest.mark.parametrize(
        ("said", "expected"),
        [
            ("true", None),
            ("false", "PreviousRevisionUnhealthy"),
            ("unknown", "PreviousRevisionHealthUnknown"),
            ("", "PreviousRevisionHealthUnknown"),
        ],
    )
    def test_the_diagnosis_says_so(self, said: str, expected: str | None) -> None:
        facts = {"previousHealthy": said} if said else {}
        assert reason(HEALTHY, situation(), **facts) == expected

    @pytest.mark.parametrize(
        ("status", "changed", "proven"),
        [
            ("True", "2026-02-01T00:01:00Z", True),  # available ever since the revision before
            ("True", "2026-03-01T11:05:00Z", False),  # became available only with the new one
            ("False", "2026-03-01T11:05:00Z", True),  # was available until the rollout
            ("False", "2026-03-01T10:00:00Z", False),  # was not available before it either
            ("False", "2026-02-01T00:00:00Z", False),  # has never been
            ("Unknown", "2026-03-01T11:05:00Z", False),
        ],
    )
    def test_or_the_deployment_was_available_until_the_rollout(self, status: str, changed: str, proven: bool) -> None:
        assert reason(HEALTHY, available(status, changed)) == (None if proven else "PreviousRevisionHealthUnknown")

    def test_or_a_pod_of_it_is_ready_now(self) -> None:
        target = deployment()
        sets = [replica_set(target, 2, BAD), replica_set(target, 1, GOOD)]
        for ready, expected in ((True, None), (False, "PreviousRevisionHealthUnknown")):
            old = pod("web-h1-x", sets[1], ready=ready)
            new = pod("web-h2-x", sets[0], ready=not ready)
            about = Situation(target=copy.deepcopy(target), related={"replicasets.apps": sets, "pods": [old, new]})
            assert reason(HEALTHY, about) == expected


@pytest.mark.parametrize(
    ("precondition", "fact", "refused"),
    [
        (Precondition.RECENT_ROLLOUT, "recentRollout", "NoRecentRollout"),
        (Precondition.OTHER_REPLICAS_HEALTHY, "otherReplicasHealthy", "OtherReplicasUnhealthy"),
    ],
)
@pytest.mark.parametrize("said", ["true", "false", "unknown", None])
def test_only_true_is_true(precondition: Precondition, fact: str, refused: str, said: str | None) -> None:
    facts: dict[str, Any] = {} if said is None else {fact: said}
    assert reason(precondition, situation(), **facts) == (None if said == "true" else refused)


def test_a_pod_must_have_a_controller() -> None:
    owned = Precondition.OWNED_BY_CONTROLLER
    assert reason(owned, Situation(target=pod())) == "NotOwned"
    assert reason(owned, Situation(target=pod("web-0", workload("StatefulSet")))) is None
    assert reason(owned, situation()) is None


@pytest.mark.parametrize(
    ("precondition", "fact", "wanted"),
    [
        (Precondition.OWN_POOL_EMPTY, "ownPool", "NotOneCaller"),
        (Precondition.OWN_POOL_EMPTY, "leaks", "NotOneCaller"),
        (Precondition.CONFIG_READ_AT_START, "configReadAtStart", "ConfigNoticed"),
        (Precondition.CONFIG_CHANGED_SINCE_START, "changedSinceStart", "ConfigUnchanged"),
    ],
)
def test_what_only_a_diagnosis_knows_is_among_its_facts(precondition: Precondition, fact: str, wanted: str) -> None:
    assert reason(precondition, situation(), **{fact: "true"}) is None
    assert reason(precondition, situation()) == wanted


def test_damaged_files_go_with_the_pod_where_it_has_a_volume_of_its_own_and_no_log_says_otherwise() -> None:
    volumes = [{"name": "cache", "emptyDir": {}}]
    with_cache = workload()
    with_cache["spec"]["template"]["spec"]["volumes"] = volumes
    asked = Precondition.FILES_GO_WITH_POD
    assert reason(asked, Situation(target=with_cache)) is None
    assert reason(asked, Situation(target=with_cache), damagedFiles="/var/cache") is None
    assert reason(asked, Situation(target=with_cache), damagedFiles="none") == "FilesStay"
    assert reason(asked, Situation(target=workload())) == "FilesStay"


def test_a_pod_is_in_the_way_only_where_the_diagnosis_says_so() -> None:
    asked = Precondition.POD_OF_OLD_REVISION
    assert reason(asked, Situation(target=workload()), reason="PodOfOldRevision") is None
    assert reason(asked, Situation(target=workload()), reason="Paused") == "NoPodOfOldRevision"


@pytest.mark.parametrize(
    ("folder", "wanted"),
    [
        *((anew, None) for anew in ("/app/tmp", "/var/cache/agent", "/usr/share/nginx/html", "/etc/app", "/dev/shm")),
        *((kept, "FilesMayBeData") for kept in ("/data", "/srv/runs", "/var/www/uploads", "/config/db", "/etcd")),
    ],
)
def test_only_a_folder_that_by_its_name_is_made_anew_may_go_with_the_last_pod(folder, wanted):
    target = workload()
    spec = target["spec"]["template"]["spec"]
    spec["volumes"] = [{"name": "files", "emptyDir": {}}]
    spec["containers"][0]["volumeMounts"] = [{"name": "files", "mountPath": folder}]
    assert reason(Precondition.ONLY_SCRATCH_FILES, Situation(target=target), damagedFiles=folder) == wanted


@pytest.mark.parametrize(
    ("facts", "expected"),
    [
        ({"missedBy": "Deployment/shop"}, None),
        ({}, "NotMissed"),
        ({"missedBy": "Deployment/shop", "plannedWork": "Job/shop/restore was started lately"}, "PlannedWork"),
    ],
)
def test_replicas_come_back_only_for_a_caller_and_not_amid_planned_work(facts, expected):
    assert reason(Precondition.MISSED_BY_CALLERS, situation(), **facts) == expected


@pytest.mark.parametrize(("resource", "expected"), [("openFiles", None), ("threads", None), ("bodySize", "LimitStays")])
def test_a_restart_gives_back_what_a_process_holds_and_lifts_no_other_limit(resource, expected):
    assert reason(Precondition.LIMIT_OF_PROCESS, situation(), resource=resource) == expected


def test_a_failed_job_is_cleared_only_where_its_owners_say_that_it_may_run_twice() -> None:
    (asked,) = next(one for one in builtin_runbooks() if one.metadata.name == "clear-failed-job").spec.preconditions
    failed = job(condition="Failed")
    assert reason(asked, Situation(target=failed)) == "NotRerunnable"
    failed["metadata"]["annotations"]["incidentcommander.io/rerun"] = "allowed"
    assert reason(asked, Situation(target=failed)) is None
