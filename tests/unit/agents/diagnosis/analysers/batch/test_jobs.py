"""Jobs and CronJobs that fail."""

from incident_agents._diagnosis.engine import diagnose, run_diagnosis
from incident_agents._diagnosis.ranking import CONFIDENCE_THRESHOLD
from incident_agents._diagnosis.verdict import Verdict
from incident_commander._core.ports import Object
from incident_commander._fixes.planning.runbooks import builtin_runbooks
from incident_commander.api.causes import Cause
from tests.unit.agents.diagnosis.builders import (
    NOW,
    ago,
    container,
    deployment,
    ended,
    event,
    evidence,
    incident,
    log,
    meta,
    pending,
    pod,
    replica_set,
    running,
    template,
    told,
)
from tests.unit.agents.diagnosis.custom_resources.builders import resource
from tests.unit.agents.diagnosis.shop import shop


def cron_job(**spec: object) -> Object:
    return {
        "apiVersion": "batch/v1",
        "kind": "CronJob",
        "metadata": meta("report", age=86400),
        "spec": {
            "schedule": "*/5 * * * *",
            "suspend": False,
            "jobTemplate": {"spec": {"template": template("report")}},
            **spec,
        },
        "status": {"lastScheduleTime": ago(minutes=4)},
    }


def job(name: str, owner: Object | None, *, failed: bool, minutes: float) -> Object:
    kind = "Failed" if failed else "Complete"
    condition = {"type": kind, "status": "True", "lastTransitionTime": ago(minutes=minutes)}
    if failed:
        condition |= {"reason": "BackoffLimitExceeded", "message": "Job has reached the specified backoff limit"}
    status = {"conditions": [condition], "failed": 4} if failed else {"conditions": [condition], "succeeded": 1}
    return {
        "apiVersion": "batch/v1",
        "kind": "Job",
        "metadata": meta(name, owner=owner, age=minutes * 60 + 60),
        "spec": {"backoffLimit": 3, "template": template("report")},
        "status": status,
    }


def failed_pod(of: Object, code: int) -> Object:
    return pod(of, "abcde", running("report", ready=False, state=ended(code, "Error")), phase="Failed", age=200)


def evicted(of: Object, suffix: str) -> Object:
    made = failed_pod(of, 143)
    made["metadata"]["name"] += suffix
    condition = {
        "type": "DisruptionTarget",
        "status": "True",
        "reason": "PreemptionByScheduler",
        "message": "preempted",
    }
    made["status"]["conditions"].append(condition)
    return made


def test_a_job_whose_pods_were_ended_from_outside_is_not_blamed_on_its_program() -> None:
    failing = job("report", None, failed=True, minutes=4)
    taken = [evicted(failing, "1"), evicted(failing, "2")]
    top = diagnose(evidence(failing, *taken), incident("KubeJobFailed"), NOW).hypotheses[0]
    assert top.cause is Cause.JOB_FAILED
    assert "terminated externally (PreemptionByScheduler)" in top.summary
    assert "PreemptionByScheduler" in [cited.value for cited in top.evidence]

    by_itself = failed_pod(failing, 1)
    mixed = diagnose(evidence(failing, taken[0], by_itself), incident("KubeJobFailed"), NOW).hypotheses[0]
    assert "externally" not in mixed.summary


def test_a_cron_job_whose_last_jobs_failed_is_to_be_acted_on() -> None:
    cron = cron_job()
    jobs = [job("report-3", cron, failed=True, minutes=4), job("report-2", cron, failed=True, minutes=9)]
    jobs.append(job("report-1", cron, failed=False, minutes=14))
    sick = failed_pod(jobs[0], 1)
    words = log(sick, "Error: cannot open report", container="report")
    found = diagnose(evidence(cron, *jobs, sick, logs=[words]), incident("KubeJobFailed"), NOW)
    top = found.hypotheses[0]
    assert (top.cause, top.confidence >= 75) == (Cause.CRON_JOB_FAILING, True), told(found)
    assert top.object is not None
    assert (top.object.kind, top.facts["failures"], top.facts["job"]) == ("CronJob", "2", "report-3")
    assert "Error: cannot open report" in [c.value for c in top.evidence]


def test_a_failure_before_the_last_success_is_history_though_no_time_of_its_end_is_known() -> None:
    cron = cron_job()
    cron.setdefault("status", {})["lastSuccessfulTime"] = ago(seconds=60)
    kept = job("report-3", cron, failed=True, minutes=4)
    kept["status"] = {"failed": 4, "conditions": [{"type": "Failed", "status": "True"}]}
    found = diagnose(evidence(None, cron, kept), None, NOW)
    assert all(h.confidence < CONFIDENCE_THRESHOLD for h in found.hypotheses), told(found)


def test_a_failed_job_that_was_followed_by_a_good_one_is_history() -> None:
    cron = cron_job()
    jobs = [job("report-3", cron, failed=False, minutes=4), job("report-2", cron, failed=True, minutes=9)]
    found = diagnose(evidence(cron, *jobs), incident(), NOW)
    assert all(h.confidence < 50 for h in found.hypotheses), told(found)


def test_a_job_on_its_own_fails_with_its_exit_code() -> None:
    alone = job("import", None, failed=True, minutes=3)
    found = diagnose(evidence(alone, failed_pod(alone, 3)), incident("KubeJobFailed"), NOW)
    top = found.hypotheses[0]
    assert (top.cause, top.facts["exitCode"], top.facts["failure"]) == (Cause.JOB_FAILED, "3", "BackoffLimitExceeded")
    assert top.confidence >= 70


def test_what_a_failed_program_said_last_stands_in_the_summary_with_what_helps() -> None:
    migrate, nightly = job("migrate", None, failed=True, minutes=2), cron_job()
    last = job("report-1", nightly, failed=True, minutes=2)
    for top, of in ((migrate, migrate), (nightly, last)):
        failed = failed_pod(of, 1)
        words = log(failed, "error: Dirty database version 14. Fix and force version.", container="report")
        found = diagnose(evidence(top, of, failed, logs=[words]), incident("KubeJobFailed"), NOW).hypotheses[0]
        assert "Dirty database version 14" in found.summary
        assert found.facts["remedy"].startswith("A migration was only partly applied")


def test_a_job_that_failed_for_good_is_sure_enough_to_be_cleared() -> None:
    alone = job("import", None, failed=True, minutes=3)
    top = diagnose(evidence(alone, failed_pod(alone, 3)), incident("KubeJobFailed"), NOW).hypotheses[0]
    clearing = next(book for book in builtin_runbooks() if book.metadata.name == "clear-failed-job")
    assert top.confidence >= clearing.spec.match.min_confidence


def test_a_command_that_cannot_run_stands_above_the_failing_of_its_cron_job() -> None:
    cron = cron_job()
    last = job("report-3", cron, failed=True, minutes=4)
    found = diagnose(evidence(cron, last, failed_pod(last, 127)), incident("KubeJobFailed"), NOW)
    assert [h.cause for h in found.hypotheses[:2]] == [Cause.BAD_COMMAND, Cause.CRON_JOB_FAILING], told(found)
    assert found.hypotheses[0].object is not None
    assert found.hypotheses[0].object.kind == "CronJob"


def test_a_job_that_failed_days_ago_and_that_nobody_is_called_for_is_history() -> None:
    old = job("migrate-7", None, failed=True, minutes=3 * 24 * 60)
    found = diagnose(evidence(None, old), None, NOW)
    assert all(h.confidence < CONFIDENCE_THRESHOLD for h in found.hypotheses), told(found)


def test_but_not_for_who_asks_about_it() -> None:
    old = job("migrate-7", None, failed=True, minutes=3 * 24 * 60)
    top = diagnose(evidence(old), incident(), NOW).hypotheses[0]
    assert (top.cause, top.confidence >= CONFIDENCE_THRESHOLD) == (Cause.JOB_FAILED, True)


def test_a_failed_job_that_was_followed_by_a_good_one_is_history_though_its_cron_job_was_not_read() -> None:
    cron = cron_job()
    jobs = [job("report-3", cron, failed=False, minutes=4), job("report-2", cron, failed=True, minutes=9)]
    found = diagnose(evidence(None, *jobs), None, NOW)
    assert all(h.confidence < CONFIDENCE_THRESHOLD for h in found.hypotheses), told(found)


def test_also_when_nobody_wrote_down_when_it_failed() -> None:
    cron = cron_job()
    old = job("report-2", cron, failed=True, minutes=9)
    del old["status"]["conditions"][0]["lastTransitionTime"]
    good = job("report-3", cron, failed=False, minutes=4)
    good["status"]["completionTime"] = good["status"]["conditions"][0].pop("lastTransitionTime")
    found = diagnose(evidence(None, good, old), None, NOW)
    assert all(h.confidence < CONFIDENCE_THRESHOLD for h in found.hypotheses), told(found)


def test_a_job_that_is_history_makes_nobody_ill() -> None:
    web = deployment()
    rs = replica_set(web, "6d4b75cb6d")
    well = [web, rs, pod(rs, "abcde", running()), pod(rs, "fghij", running())]
    cron = cron_job()
    of_cron = [job("report-3", cron, failed=False, minutes=4), job("report-2", cron, failed=True, minutes=9)]
    for old in (of_cron, [job("migrate-7", None, failed=True, minutes=3 * 24 * 60)]):
        assert run_diagnosis(evidence(None, *well, *old), None, NOW).verdict is Verdict.HEALTHY
    recent = job("migrate-8", None, failed=True, minutes=9)
    assert run_diagnosis(evidence(None, *well, recent), None, NOW).verdict is not Verdict.HEALTHY


def hanging(cron: Object, *, hours: float) -> Object:
    made = job("report-9", cron, failed=False, minutes=hours * 60)
    made["status"] = {"active": 1, "ready": 1, "startTime": ago(hours=hours)}
    return made


REFUSED = "Not starting job because prior execution is running and concurrency policy is Forbid"


def test_a_job_that_hangs_is_why_its_cron_job_starts_no_more() -> None:
    cron = cron_job(concurrencyPolicy="Forbid")
    last = hanging(cron, hours=47)
    one = pod(last, "abcde", running("report"))
    refused = event(cron, "JobAlreadyActive", REFUSED, kind="Normal", count=47)
    words = log(one, "connecting to sftp://files.example.org:22", container="report")
    found = diagnose(evidence(None, cron, last, one, refused, logs=[words]), None, NOW)
    top = found.hypotheses[0]
    assert (top.cause, top.confidence >= CONFIDENCE_THRESHOLD) == (Cause.CRON_JOB_FAILING, True), told(found)
    assert (top.facts["job"], "47.0 hours" in top.summary) == ("report-9", True)
    assert {REFUSED, words.lines[0], ago(hours=47)} <= {cited.value for cited in top.evidence}


def test_a_job_that_always_takes_that_long_does_not_hang() -> None:
    cron = cron_job(concurrencyPolicy="Forbid")
    before = job("report-8", cron, failed=False, minutes=200)
    before["status"] |= {"startTime": ago(minutes=350)}
    refused = event(cron, "JobAlreadyActive", REFUSED, kind="Normal", count=30)
    found = diagnose(evidence(None, cron, before, hanging(cron, hours=2.5), refused), None, NOW)
    assert all(h.confidence < CONFIDENCE_THRESHOLD for h in found.hypotheses), told(found)


def test_a_job_whose_sidecar_goes_on_running_is_told_what_keeps_it() -> None:
    job: Object = {
        "apiVersion": "batch/v1",
        "kind": "Job",
        "metadata": meta("export"),
        "spec": {"template": template("export", container("export"), container("proxy"))},
        "status": {"active": 1, "startTime": ago(hours=2)},
    }
    done = running("export", ready=False, state=ended(0, "Completed", since=6000))
    top = diagnose(evidence(job, pod(job, "a", done, running("proxy"))), incident(), NOW).hypotheses[0]
    assert top.cause is Cause.JOB_FAILED
    assert "its work is done, but the sidecar proxy is still running" in top.summary
    assert "native sidecar" in top.facts["remedy"]


def test_a_job_that_ran_out_of_time_is_told_how_much_it_had() -> None:
    late = job("export", None, failed=True, minutes=5)
    late["spec"]["activeDeadlineSeconds"] = 600
    late["status"]["conditions"][0]["reason"] = "DeadlineExceeded"
    top = diagnose(evidence(late), incident(), NOW).hypotheses[0]
    assert "raise activeDeadlineSeconds (now 600)" in top.facts["remedy"]


def test_runs_that_pile_up_take_the_room_of_others() -> None:
    made = shop()
    runs = [{"kind": "Job", "name": f"clean-{n}"} for n in range(30)]
    spec = {"schedule": "* * * * *", "concurrencyPolicy": "Allow"}
    made.more.append(resource("batch/v1", "CronJob", "clean", spec=spec, status={"active": runs}))
    made.pods["web"] = pending(made.more[2], "abcde", "0/2 nodes are available: 2 Insufficient cpu.")
    top = made.diagnose().hypotheses[0]
    assert (top.cause, str(top.object)) == (Cause.CRON_JOB_FAILING, "CronJob/shop/clean")
    assert "concurrencyPolicy: Forbid" in top.facts["remedy"]
    made.more[-1]["spec"]["concurrencyPolicy"] = "Forbid"
    assert made.diagnose().hypotheses[0].cause is Cause.UNSCHEDULABLE_RESOURCES
