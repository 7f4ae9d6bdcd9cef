"""Failed Jobs, failing CronJobs, and hung Jobs that block later runs."""

from collections.abc import Iterator, Sequence
from dataclasses import replace
from datetime import timedelta
from itertools import takewhile
from typing import Any

from incident_agents._diagnosis.analysers.batch.aftermath import find_failure_after_job
from incident_agents._diagnosis.analysers.batch.interruptions import find_interruption
from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.confidence import Basis, estimate
from incident_agents._diagnosis.custom_resources.relations import find_managers_and_services
from incident_agents._diagnosis.finding import Finding, Needs, Question, build_object_finding
from incident_agents._diagnosis.remedy import Remedy
from incident_agents._diagnosis.symptoms.alerts import find_workload_alerts
from incident_agents._diagnosis.symptoms.exit_reason import exit_reason
from incident_agents._diagnosis.symptoms.log_highlights import cite_last_lines, quote
from incident_agents._diagnosis.symptoms.old_jobs import has_job_failed, has_successful_successor, is_obsolete_job
from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields, pods
from incident_commander._facts.redaction.lines import clean_line
from incident_commander._facts.redaction.structured import truncate_middle
from incident_commander._facts.snapshot import citing
from incident_commander._facts.snapshot.evidence import reference
from incident_commander._facts.workloads.health import finished_at
from incident_commander.api import kinds
from incident_commander.api.causes import Cause
from incident_commander.api.statement import Citation

QUESTION = Question(
    topic="Jobs and CronJobs",
    causes={Cause.CRON_JOB_FAILING, Cause.JOB_FAILED},
    needs=Needs(kinds=(kinds.JOB,), events=True),
)
_DEFAULT_HUNG_AFTER, _HUNG_FACTOR, _MIN_MISSED_RUNS = timedelta(hours=1), 3, 3
"""A Job is hung after 3 times its longest earlier run (an hour without history), once it has blocked 3 runs."""
_NEAR_DEADLINE_RATIO = 0.7
"""An earlier run that used this fraction of the deadline suggests that the deadline is too short."""
_SIDECAR_GRACE_PERIOD = timedelta(minutes=5)
"""Long enough for a sidecar to exit after being asked to."""
_NO_REASON = "no reason given"
_MAX_QUOTE_LENGTH = 200
"""The maximum length of the exit message quoted in a summary."""


def analyse(case: Case) -> Iterator[Finding]:
    """Yield findings for failing CronJobs, and for failed Jobs that are standalone or the Incident's target."""
    for cron_job in case.evidence.list_objects(kinds.CRON_JOB):
        finding = (
            _check_schedule(case, cron_job)
            or _check_overlapping_runs(case, cron_job)
            or _check_failed_runs(case, cron_job)
            or _check_hung_run(case, cron_job)
        )
        if finding is not None:
            yield finding
    for job in case.evidence.list_objects(kinds.JOB):
        standalone = case.topology.owner(job) is None and not has_successful_successor(case, job)
        if (standalone or case.is_target(job)) and (
            finding := _check_failed_job(case, job) or _check_blocking_sidecar(case, job)
        ) is not None:
            yield finding


_MISSED_STARTS = Remedy(
    "Set startingDeadlineSeconds of CronJob {name} (for example 200). Without it, no Job is created after more than "
    "100 missed starts.",
    target="CronJob/{name}",
)
_SCHEDULE_REMEDIES = {
    "TooManyMissedTimes": _MISSED_STARTS,
    "FailedNeedsStart": _MISSED_STARTS,  # until Kubernetes 1.21
    "InvalidSchedule": Remedy(
        'Correct spec.schedule of CronJob {name}: use five fields, such as "0 3 * * *".', target="CronJob/{name}"
    ),
    "UnparseableSchedule": Remedy(
        'Correct spec.schedule of CronJob {name}: use five fields, such as "0 3 * * *".', target="CronJob/{name}"
    ),
    "UnknownTimeZone": Remedy(
        "Correct spec.timeZone of CronJob {name}: use an IANA time zone name, such as Europe/Berlin.",
        target="CronJob/{name}",
    ),
}
"""Remedies by event reason:
https://github.com/kubernetes/kubernetes/blob/master/pkg/controller/cronjob/cronjob_controllerv2.go
"""
_MIN_DEADLINE_SECONDS = 10
"""The CronJob controller checks schedules every 10 seconds:
https://kubernetes.io/docs/concepts/workloads/controllers/cron-jobs/#starting-deadline
"""


def _check_schedule(case: Case, cron_job: Object) -> Finding | None:
    """Return a finding if the CronJob starts no Jobs because of a schedule error or a too short starting deadline."""
    name = fields.name(cron_job)
    event = next(iter(case.events(cron_job, *_SCHEDULE_REMEDIES)), None)
    deadline = fields.integer(cron_job, "spec", "startingDeadlineSeconds")
    deadline_too_short = (
        deadline is not None
        and deadline < _MIN_DEADLINE_SECONDS
        and not fields.text(cron_job, "status", "lastScheduleTime")
    )
    if event is None and not deadline_too_short:
        return None
    detail = f"its startingDeadlineSeconds is {deadline}, but the controller checks only every 10 seconds"
    remedy = Remedy(
        f"Raise startingDeadlineSeconds of CronJob {name} to 60 or more, or remove it.", target=f"CronJob/{name}"
    )
    evidence = [citing.cite_object(cron_job, "spec.startingDeadlineSeconds")]
    if event is not None:
        detail = truncate_middle(clean_line(fields.text(event, "message")), 300)
        remedy = _SCHEDULE_REMEDIES[fields.text(event, "reason")].format(name=name)
        evidence = [citing.cite_event(event)]
    return build_object_finding(
        Cause.CRON_JOB_FAILING,
        cron_job,
        confidence=estimate(Basis.OBSERVED, event, alternatives=event is None),
        summary=f"CronJob {name} starts no Jobs: {detail}",
        evidence=evidence,
        facts={"cronJob": name, "failures": "0", "failure": detail, "remedy": remedy},
    )


_MIN_CONCURRENT_RUNS = 4
"""Fewer concurrent runs may just mean that one run is slow."""


def _check_overlapping_runs(case: Case, cron_job: Object) -> Finding | None:
    """Return a finding if runs outlast the schedule interval and accumulate, using up cluster capacity."""
    active = fields.items(cron_job, "status", "active")
    if len(active) < _MIN_CONCURRENT_RUNS or fields.text(cron_job, "spec", "concurrencyPolicy") in (
        "Forbid",
        "Replace",
    ):
        return None
    waiting = [w for w, pod in case.unhealthy_pods if fields.condition(pod, "PodScheduled").get("status") == "False"]
    name = fields.name(cron_job)
    return build_object_finding(
        Cause.CRON_JOB_FAILING,
        cron_job,
        confidence=estimate(Basis.REPORTED, waiting) if waiting else estimate(Basis.CIRCUMSTANTIAL),
        summary=(
            f"CronJob {name} has {len(active)} concurrent runs: each takes longer than the interval of its schedule "
            f"({fields.text(cron_job, 'spec', 'schedule')})"
        ),
        evidence=[citing.cite_object(cron_job, "status.active"), citing.cite_object(cron_job, "spec.schedule")],
        facts={
            "cronJob": name,
            "remedy": Remedy(
                f"Set concurrencyPolicy: Forbid in CronJob {name}, or schedule it less often. Then delete the "
                "unneeded Jobs.",
                target=f"CronJob/{name}",
            ),
        },
        affected=waiting,
    )


def _check_blocking_sidecar(case: Case, job: Object) -> Finding | None:
    """Return a finding if the Job's work is done but a running sidecar prevents completion."""
    sidecars = _find_running_sidecars(case, job) if finished_at(job) is None else ""
    started_at = fields.moment(job, "status", "startTime")
    if not sidecars or (started_at is not None and case.now - started_at < _SIDECAR_GRACE_PERIOD):
        return None
    detail = f"its work is done, but the sidecar {sidecars} is still running"
    return build_object_finding(
        Cause.JOB_FAILED,
        job,
        confidence=estimate(Basis.OBSERVED, gaps=1),
        summary=f"Job {fields.name(job)} does not complete: {detail}",
        evidence=[citing.cite_object(pod, "status.containerStatuses") for pod in case.topology.pods_of(job)[:1]],
        facts={"job": fields.name(job), "failure": detail, "remedy": _SIDECAR_REMEDY.format(sidecar=sidecars)},
        affected=case.topology.pods_of(job),
    )


def _count_failed_pods(job: Object) -> int:
    """Return the number of the Job's pods that failed."""
    return fields.integer(job, "status", "failed") or 0


def _check_failed_runs(case: Case, cron_job: Object) -> Finding | None:
    """Return a finding if the CronJob's latest Jobs failed or are retrying failed pods."""
    # Ignore retained Jobs that failed before the last successful run.
    last_success = fields.moment(cron_job, "status", "lastSuccessfulTime")
    owned = [
        job
        for job in case.topology.list_owned(cron_job, kinds.JOB)
        if last_success is None
        or (created_at := fields.created(job)) is None
        or created_at >= last_success
        or not (has_job_failed(job) or _count_failed_pods(job))
    ]
    finished = [(at, job) for job in owned if (at := finished_at(job)) is not None]
    finished.sort(key=lambda pair: pair[0], reverse=True)
    failures = len(list(takewhile(has_job_failed, (job for _, job in finished))))
    retrying = [j for j in owned if finished_at(j) is None and _count_failed_pods(j)]
    if not retrying and (failures == 0 or fields.flag(cron_job, "spec", "suspend")):
        return None
    last = finished[0][1] if failures else retrying[0]
    failure, evidence = _describe_failure(case, last)
    exit_message, advice = _explain_exit(case, last)
    if (interrupted := find_interruption(case, last)) is not None:
        advice = {"remedy": interrupted.remedy}
    name = fields.name(cron_job)
    outcome = f"{failures} Jobs failed, the latest is" if failures > 1 else "Job failed,"
    return build_object_finding(
        Cause.CRON_JOB_FAILING,
        cron_job,
        confidence=estimate(Basis.OBSERVED, failures >= 2, gaps=failures < 2, alternatives=not failures),
        summary=f"CronJob {name}: its last {outcome} {fields.name(last)} ({failure}){exit_message}",
        evidence=(*evidence, *_cite_last_success(cron_job)),
        facts={"cronJob": name, "job": fields.name(last), "failures": str(max(failures, 1)), "failure": failure}
        | advice
        | _advise_on_deadline(last, failure, owned),
        affected=owned,
    )


def _check_hung_run(case: Case, cron_job: Object) -> Finding | None:
    """Return a finding if a hung Job blocks later runs under concurrencyPolicy Forbid, which reports no failure."""
    owned = case.topology.list_owned(cron_job, kinds.JOB)
    start_times = {fields.name(j): at for j in owned if (at := fields.moment(j, "status", "startTime")) is not None}
    running = [j for j in owned if fields.name(j) in start_times and finished_at(j) is None]
    if fields.text(cron_job, "spec", "concurrencyPolicy") != "Forbid" or not running:
        return None
    job = min(running, key=lambda j: start_times[fields.name(j)])
    elapsed = case.now - start_times[fields.name(job)]
    durations = [
        at - start_times[fields.name(j)] for j in owned if fields.name(j) in start_times and (at := finished_at(j))
    ]
    if elapsed < (_HUNG_FACTOR * max(durations) if durations else _DEFAULT_HUNG_AFTER):
        return None
    skip_events = case.events(cron_job, "JobAlreadyActive")[:1]
    missed = sum(fields.integer(e, "count") or 1 for e in skip_events)
    has_alert = any(workload.ref == reference(cron_job) for _, workload in find_workload_alerts(case))
    if missed < _MIN_MISSED_RUNS and not has_alert:
        return None
    name, hours = fields.name(cron_job), elapsed.total_seconds() / 3600
    skipped_note = f", and {missed} more were not started because of it" if missed else ""
    detail = f"Job {fields.name(job)} is still running after {hours:.1f} hours"
    sidecars = _find_running_sidecars(case, job)
    facts = {"cronJob": name, "job": fields.name(job), "failures": str(missed)}
    if sidecars:
        detail += f": its work is done, but the sidecar {sidecars} is still running"
        facts["remedy"] = _SIDECAR_REMEDY.format(sidecar=sidecars)
    else:
        delete_command = f"kubectl delete job {fields.name(job)} -n {fields.namespace(job)}"
        facts["remedy"] = (
            f"Check what the Job is waiting for, then delete it: `{delete_command}`. Set activeDeadlineSeconds in the "
            "Job template."
        )
    log_citations = [cited for pod in case.topology.pods_of(job) for cited in cite_last_lines(case, pod)]
    return build_object_finding(
        Cause.CRON_JOB_FAILING,
        cron_job,
        confidence=estimate(Basis.INTERPRETED, has_alert and missed),
        summary=f"CronJob {name} starts no Jobs: {detail}{skipped_note}",
        evidence=(
            *(citing.cite_event(e) for e in skip_events),
            citing.cite_object(job, "status.startTime"),
            citing.cite_object(cron_job, "spec.concurrencyPolicy"),
            *_cite_last_success(cron_job),
            *log_citations[:2],
        ),
        facts=facts | {"failure": detail},
        affected=owned,
    )


_SIDECAR_REMEDY = (
    "Make {sidecar} a native sidecar (an init container with restartPolicy Always), or exclude it from this Job "
    "(Istio: label sidecar.istio.io/inject=false). Delete the hung Job."
)
"""https://kubernetes.io/docs/concepts/workloads/pods/sidecar-containers/#jobs-with-sidecar-containers"""


def _find_running_sidecars(case: Case, job: Object) -> str:
    """Return the names of containers still running after another in the pod succeeded. A Job waits for all of them."""
    for pod in case.topology.pods_of(job):
        containers = [container for container in pods.containers(pod) if not container.init]
        succeeded = [c for c in containers if fields.integer(c.status, "state", "terminated", "exitCode") == 0]
        running = [c.name for c in containers if c.running]
        if succeeded and running:
            return ", ".join(running[:3])
    return ""


def _cite_last_success(cron_job: Object) -> list[Citation]:
    timestamp = fields.text(cron_job, "status", "lastSuccessfulTime")
    return [citing.cite_object(cron_job, "status.lastSuccessfulTime")] if timestamp else []


def _check_failed_job(case: Case, job: Object) -> Finding | None:
    """Return a finding for an incomplete Job that failed or has failed pods."""
    if fields.condition(job, "Complete").get("status") == "True" or not (
        has_job_failed(job) or _count_failed_pods(job)
    ):
        return None
    failure, evidence = _describe_failure(case, job)
    facts = {"job": fields.name(job), "failure": failure}
    interrupted = find_interruption(case, job)
    if interrupted is not None:
        facts["remedy"] = interrupted.remedy
        facts["avoid"] = "rolling back or debugging the application: it did not fail"
    else:
        facts |= _advise_on_deadline(job, failure, ())
    codes = (
        termination["exitCode"]
        for pod in case.topology.pods_of(job)
        for _, _, termination in _iter_failed_containers(pod)
    )
    if (code := next(codes, None)) is not None:
        facts["exitCode"] = str(code)
    exit_message, advice = _explain_exit(case, job)
    if impact := find_failure_after_job(case, job) if interrupted is None else None:
        evidence, advice = [*evidence, impact.citation], impact.advice | advice
    detail = exit_message if exit_message and failure == _NO_REASON else f": {failure}{exit_message}"
    finding = build_object_finding(
        Cause.JOB_FAILED,
        job,
        confidence=estimate(
            Basis.OBSERVED,
            alternatives=0 if has_job_failed(job) or interrupted is not None else 2,
            impact=not is_obsolete_job(case, job),
        ),
        summary=f"Job {fields.name(job)} {'failed' if has_job_failed(job) else 'is failing'}{detail}",
        evidence=evidence,
        facts=advice | facts,
        affected=[*case.topology.pods_of(job), *find_managers_and_services(case, job)],
    )
    if impact is None:
        return finding
    sentence = f"possibly as a result, {impact.description}"
    return replace(finding.add_note(impact.description, sentence=sentence), damaged=impact.workload)


def _advise_on_deadline(job: Object, failure: str, other_runs: Sequence[Object]) -> dict[str, str]:
    """Return advice for a Job that exceeded activeDeadlineSeconds, based on its CronJob's other runs."""
    if not failure.startswith("DeadlineExceeded"):
        return {}
    deadline = fields.integer(job, "spec", "activeDeadlineSeconds")
    if deadline is None:
        return {}
    durations = [
        (end - start).total_seconds()
        for run in other_runs
        if not has_job_failed(run)
        and (start := fields.moment(run, "status", "startTime")) is not None
        and (end := finished_at(run)) is not None
    ]
    longest = max(durations, default=0.0)
    if longest >= _NEAR_DEADLINE_RATIO * deadline:
        remedy = f"Raise activeDeadlineSeconds (now {deadline}): earlier runs already took up to {longest:.0f} s."
    else:
        remedy = (
            f"Check the Job's progress in its log. If it needs more time, raise activeDeadlineSeconds (now {deadline})."
        )
    return {"remedy": remedy}


def _explain_exit(case: Case, job: Object) -> tuple[str, dict[str, str]]:
    """Return the Job's exit message as a summary suffix, and advice facts. Both are empty if the reason is unknown."""
    members = case.topology.pods_of(job)
    failed_containers = [(pod, name) for pod in members for name, _, _ in _iter_failed_containers(pod)] or [
        (pod, log.container)
        for pod in members
        if case.is_unhealthy(pod)
        for log in case.logs(pod)  # tables lack exit codes
    ]
    reason = next(
        filter(None, (exit_reason(case, pod, name, _MAX_QUOTE_LENGTH) for pod, name in failed_containers)), None
    )
    if reason is None:
        return "", {}
    return f": {reason.excerpt}", reason.advice


def _iter_failed_containers(pod: Object) -> Iterator[tuple[str, str, dict[str, Any]]]:
    """Yield the name, status path and termination state of each container that exited with an error."""
    for container in pods.containers(pod):
        path, termination = container.termination() or ("", {})
        if fields.integer(termination, "exitCode"):
            yield container.name, path, termination


def _describe_failure(case: Case, job: Object) -> tuple[str, list[Citation]]:
    """Return a Job's failure reason and the evidence for it."""
    evidence: list[Citation] = []
    events = case.events(job, "BackoffLimitExceeded", "DeadlineExceeded")[:1]
    event_reason = fields.text(events[0], "reason") if events else ""
    description = f"{_count_failed_pods(job)} pods failed" if _count_failed_pods(job) else event_reason
    for n, condition in enumerate(fields.items(job, "status", "conditions")):
        if condition.get("type") == "Failed" and condition.get("status") == "True":
            reason = clean_line(fields.text(condition, "reason"))[:100]
            description = reason or description
            evidence.append(citing.cite_object(job, f"status.conditions[{n}].reason"))
            evidence.append(citing.cite_object(job, f"status.conditions[{n}].message"))
    if fields.integer(job, "status", "failed") is not None:
        evidence.append(citing.cite_object(job, "status.failed"))
    if (interrupted := find_interruption(case, job)) is not None:
        description = f"{description}; {interrupted.description}" if description else interrupted.description
        evidence += interrupted.citations
    for pod in case.topology.pods_of(job)[:3]:
        evidence += [citing.cite_object(pod, f"{path}.exitCode") for _, path, _ in _iter_failed_containers(pod)]
        evidence += quote(case, pod)
    evidence += [citing.cite_event(e) for e in events]
    return description or _NO_REASON, evidence[:9]
