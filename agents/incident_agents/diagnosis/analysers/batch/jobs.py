"""A Job has failed, a CronJob keeps failing, or its Job hangs and keeps the next ones from starting."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from datetime import timedelta
from itertools import takewhile
from typing import Any

from incident_agents.diagnosis.analysers.batch.aftermath import aftermath
from incident_agents.diagnosis.analysers.batch.interruptions import interruption
from incident_agents.diagnosis.analysers.batch.time_zones import by_another_clock
from incident_agents.diagnosis.analysers.custom.ties import made_with
from incident_agents.diagnosis.case import Case
from incident_agents.diagnosis.finding import Finding, Needs, Question, of_object
from incident_agents.diagnosis.remedy import Remedy
from incident_agents.diagnosis.symptoms.alerts import alerted
from incident_agents.diagnosis.symptoms.exit_reason import exit_reason
from incident_agents.diagnosis.symptoms.log_highlights import last_words, quote
from incident_agents.diagnosis.symptoms.old_jobs import failed, followed, is_over
from incident_commander.api import kinds
from incident_commander.api.causes import Cause
from incident_commander.api.statement import Citation
from incident_commander.evidence import citing, fields, pods
from incident_commander.evidence.evidence import reference
from incident_commander.evidence.health import finished_at
from incident_commander.evidence.lines import clean_line
from incident_commander.ports import Object

QUESTION = Question(
    topic="Jobs and CronJobs",
    causes={Cause.CRON_JOB_FAILING, Cause.JOB_FAILED},
    needs=Needs(kinds=(kinds.JOB,), events=True),
)
_LONG, _TIMES, _MISSED = timedelta(hours=1), 3, 3
"""What hangs: a Job that takes three times as long as any before it, or an hour, and that several runs waited for."""
_NEARLY = 0.7
"""Of its deadline: what took so long before had little time left."""
_SETTLES = timedelta(minutes=5)
"""A sidecar that is told to end has ended by then."""
_LONG_AGO = 40
"""Failed Jobs stay until somebody deletes them: one that nobody was called for since yesterday is history."""
_HEADLINE = 200
"""Characters of what it said last that a summary has room for."""


def analyse(case: Case) -> Iterator[Finding]:
    """Failing CronJobs, and failed Jobs that no CronJob owns (or that are the target themselves)."""
    for cron_job in case.evidence.of(kinds.CRON_JOB):
        found = (
            _unstarted(case, cron_job)
            or _piled_up(case, cron_job)
            or _cron_job(case, cron_job)
            or _held_up(case, cron_job)
            or (by_another_clock(cron_job) if case.evidence.pasted and not case.sick else None)
        )
        if found is not None:
            yield found
    for job in case.evidence.of(kinds.JOB):
        alone = case.topology.owner(job) is None and not followed(case, job)
        if (alone or case.is_target(job)) and (found := _job(case, job) or _unended(case, job)) is not None:
            yield found


_MISSED_STARTS = Remedy(
    "Set startingDeadlineSeconds of CronJob {name} (as 200): with more than 100 missed starts none is made without it.",
    target="CronJob/{name}",
)
_NOT_STARTED = {
    "TooManyMissedTimes": _MISSED_STARTS,
    "FailedNeedsStart": _MISSED_STARTS,  # until Kubernetes 1.21
    "InvalidSchedule": Remedy(
        'Correct spec.schedule of CronJob {name}: five fields, as "0 3 * * *".', target="CronJob/{name}"
    ),
    "UnparseableSchedule": Remedy(
        'Correct spec.schedule of CronJob {name}: five fields, as "0 3 * * *".', target="CronJob/{name}"
    ),
    "UnknownTimeZone": Remedy(
        "Correct spec.timeZone of CronJob {name}: a name of the time zone database, as Europe/Berlin.",
        target="CronJob/{name}",
    ),
}
"""By reasons of the controller:
https://github.com/kubernetes/kubernetes/blob/master/pkg/controller/cronjob/cronjob_controllerv2.go"""
_LEAST_DEADLINE = 10
"""Seconds; the controller looks every ten:
https://kubernetes.io/docs/concepts/workloads/controllers/cron-jobs/#starting-deadline"""


def _unstarted(case: Case, cron_job: Object) -> Finding | None:
    """Its controller does not start any Job, and says why or cannot be in time."""
    name = fields.name(cron_job)
    told = next(iter(case.events(cron_job, *_NOT_STARTED)), None)
    deadline = fields.integer(cron_job, "spec", "startingDeadlineSeconds")
    late = (
        deadline is not None and deadline < _LEAST_DEADLINE and not fields.text(cron_job, "status", "lastScheduleTime")
    )
    if told is None and not late:
        return None
    words = f"its startingDeadlineSeconds is {deadline}, and the controller looks every ten"
    remedy = Remedy(
        f"Raise startingDeadlineSeconds of CronJob {name} to 60 or more, or leave it out.", target=f"CronJob/{name}"
    )
    evidence = [citing.of_object(cron_job, "spec.startingDeadlineSeconds")]
    if told is not None:
        words = clean_line(fields.text(told, "message"))[:300]
        remedy = _NOT_STARTED[fields.text(told, "reason")].format(name=name)
        evidence = [citing.of_event(told)]
    return of_object(
        Cause.CRON_JOB_FAILING,
        cron_job,
        confidence=84 if told is not None else 66,
        summary=f"CronJob {name} starts no Jobs: {words}",
        evidence=evidence,
        facts={"cronJob": name, "failures": "0", "failure": words, "remedy": remedy},
    )


_MANY = 4
"""Runs at once: with fewer one of them may only be late."""


def _piled_up(case: Case, cron_job: Object) -> Finding | None:
    """Runs that take longer than the time between them, and take the room of others."""
    active = fields.items(cron_job, "status", "active")
    if len(active) < _MANY or fields.text(cron_job, "spec", "concurrencyPolicy") in ("Forbid", "Replace"):
        return None
    waiting = [w for w, pod in case.sick if fields.condition(pod, "PodScheduled").get("status") == "False"]
    name = fields.name(cron_job)
    return of_object(
        Cause.CRON_JOB_FAILING,
        cron_job,
        confidence=92 if waiting else 58,
        summary=f"{len(active)} runs of CronJob {name} go on at once: it starts one by "
        f"{fields.text(cron_job, 'spec', 'schedule')}, and each takes longer than that",
        evidence=[citing.of_object(cron_job, "status.active"), citing.of_object(cron_job, "spec.schedule")],
        facts={
            "cronJob": name,
            "remedy": Remedy(
                f"Set concurrencyPolicy: Forbid in CronJob {name}, or have it start less "
                "often; then delete the runs that nobody needs.",
                target=f"CronJob/{name}",
            ),
        },
        about=waiting,
    )


def _unended(case: Case, job: Object) -> Finding | None:
    """Its work is done, and a sidecar keeps it from completing."""
    kept = _kept_by(case, job) if finished_at(job) is None else ""
    since = fields.moment(job, "status", "startTime")
    if not kept or (since is not None and case.now - since < _SETTLES):
        return None
    words = f"its work is done, but the sidecar {kept} goes on running"
    return of_object(
        Cause.JOB_FAILED,
        job,
        confidence=72,
        summary=f"Job {fields.name(job)} does not complete: {words}",
        evidence=[citing.of_object(pod, "status.containerStatuses") for pod in case.topology.pods_of(job)[:1]],
        facts={"job": fields.name(job), "failure": words, "remedy": _SIDECAR.format(sidecar=kept)},
        about=case.topology.pods_of(job),
    )


def _failures(job: Object) -> int:
    """Pods that failed."""
    return fields.integer(job, "status", "failed") or 0


def _cron_job(case: Case, cron_job: Object) -> Finding | None:
    # What was started before the last success is history, though its Job is kept.
    well = fields.moment(cron_job, "status", "lastSuccessfulTime")
    owned = [
        job
        for job in case.topology.under(cron_job, kinds.JOB)
        if well is None or (made := fields.created(job)) is None or made >= well or not (failed(job) or _failures(job))
    ]
    ended = [(at, job) for job in owned if (at := finished_at(job)) is not None]
    ended.sort(key=lambda pair: pair[0], reverse=True)
    failures = len(list(takewhile(failed, (job for _, job in ended))))
    retrying = [j for j in owned if finished_at(j) is None and _failures(j)]
    if not retrying and (failures == 0 or fields.flag(cron_job, "spec", "suspend")):
        return None
    last = ended[0][1] if failures else retrying[0]
    failure, evidence = _failure(case, last)
    said, advice = _last_words(case, last)
    if (interrupted := interruption(case, last)) is not None:
        advice = {"remedy": interrupted.remedy}
    name = fields.name(cron_job)
    which = f"{failures} Jobs failed, the latest is" if failures > 1 else "Job failed,"
    return of_object(
        Cause.CRON_JOB_FAILING,
        cron_job,
        confidence=80 if failures >= 2 else 70 if failures == 1 else 58,
        summary=f"CronJob {name}: its last {which} {fields.name(last)} ({failure}){said}",
        evidence=(*evidence, *_last_success(cron_job)),
        facts={"cronJob": name, "job": fields.name(last), "failures": str(max(failures, 1)), "failure": failure}
        | advice
        | _too_late(last, failure, owned),
        about=owned,
    )


def _held_up(case: Case, cron_job: Object) -> Finding | None:
    """Under concurrencyPolicy Forbid a Job that never ends is the last one, and nothing ever fails."""
    owned = case.topology.under(cron_job, kinds.JOB)
    begun = {fields.name(j): at for j in owned if (at := fields.moment(j, "status", "startTime")) is not None}
    running = [j for j in owned if fields.name(j) in begun and finished_at(j) is None]
    if fields.text(cron_job, "spec", "concurrencyPolicy") != "Forbid" or not running:
        return None
    job = min(running, key=lambda j: begun[fields.name(j)])
    lasts = case.now - begun[fields.name(job)]
    usual = [at - begun[fields.name(j)] for j in owned if fields.name(j) in begun and (at := finished_at(j))]
    if lasts < (_TIMES * max(usual) if usual else _LONG):
        return None
    refused = case.events(cron_job, "JobAlreadyActive")[:1]
    missed = sum(fields.integer(e, "count") or 1 for e in refused)
    called = any(workload.ref == reference(cron_job) for _, workload in alerted(case))
    if missed < _MISSED and not called:
        return None
    name, hours = fields.name(cron_job), lasts.total_seconds() / 3600
    without = f", and {missed} more were not started because of it" if missed else ""
    words = f"Job {fields.name(job)} is still running after {hours:.1f} hours"
    kept = _kept_by(case, job)
    facts = {"cronJob": name, "job": fields.name(job), "failures": str(missed)}
    if kept:
        words += f": its work is done, but the sidecar {kept} goes on running"
        facts["remedy"] = _SIDECAR.format(sidecar=kept)
    else:
        ends = f"kubectl delete job {fields.name(job)} -n {fields.namespace(job)}"
        facts["remedy"] = f"See what it waits for, then end it: {ends}; give its Jobs activeDeadlineSeconds."
    said = [cited for pod in case.topology.pods_of(job) for cited in last_words(case, pod)]
    return of_object(
        Cause.CRON_JOB_FAILING,
        cron_job,
        confidence=76 if called and missed else 68,
        summary=f"CronJob {name} starts no Jobs: {words}{without}",
        evidence=(
            *(citing.of_event(e) for e in refused),
            citing.of_object(job, "status.startTime"),
            citing.of_object(cron_job, "spec.concurrencyPolicy"),
            *_last_success(cron_job),
            *said[:2],
        ),
        facts=facts | {"failure": words},
        about=owned,
    )


_SIDECAR = (
    "Make {sidecar} a native sidecar (an init container with restartPolicy Always), or keep it out of this Job: for "
    "Istio by the label sidecar.istio.io/inject=false. Delete the Job that hangs."
)
"""https://kubernetes.io/docs/concepts/workloads/pods/sidecar-containers/#jobs-with-sidecar-containers"""


def _kept_by(case: Case, job: Object) -> str:
    """A container that runs on after another one of its pod has ended well: a Job waits for all of them."""
    for pod in case.topology.pods_of(job):
        own = [container for container in pods.containers(pod) if not container.init]
        done = [c for c in own if fields.integer(c.status, "state", "terminated", "exitCode") == 0]
        left = [c.name for c in own if c.running]
        if done and left:
            return ", ".join(left[:3])
    return ""


def _last_success(cron_job: Object) -> list[Citation]:
    known = fields.text(cron_job, "status", "lastSuccessfulTime")
    return [citing.of_object(cron_job, "status.lastSuccessfulTime")] if known else []


def _job(case: Case, job: Object) -> Finding | None:
    if fields.condition(job, "Complete").get("status") == "True" or not (failed(job) or _failures(job)):
        return None
    failure, evidence = _failure(case, job)
    facts = {"job": fields.name(job), "failure": failure}
    ended = interruption(case, job)
    if ended is not None:
        facts["remedy"] = ended.remedy
        facts["avoid"] = "a rollback, or a search in the program: it did not fail"
    else:
        facts |= _too_late(job, failure, ())
    codes = (ended["exitCode"] for pod in case.topology.pods_of(job) for _, _, ended in _failed_ends(pod))
    if (code := next(codes, None)) is not None:
        facts["exitCode"] = str(code)
    said, advice = _last_words(case, job)
    if ended is None and (after := aftermath(case, job)) is not None:
        said, evidence, advice = said + after.words, [*evidence, after.cited], after.advice | advice
    return of_object(
        Cause.JOB_FAILED,
        job,
        confidence=_LONG_AGO if is_over(case, job) else 78 if failed(job) or ended is not None else 58,
        summary=f"Job {fields.name(job)} {'failed' if failed(job) else 'is failing'}: {failure}{said}",
        evidence=evidence,
        facts=advice | facts,
        about=[*case.topology.pods_of(job), *made_with(case, job)],
    )


def _too_late(job: Object, failure: str, before: Sequence[Object]) -> dict[str, str]:
    """What helps a Job that is ended at its deadline. ``before``: others of its CronJob."""
    if not failure.startswith("DeadlineExceeded"):
        return {}
    most = fields.integer(job, "spec", "activeDeadlineSeconds")
    if most is None:
        return {}
    took = [
        (end - start).total_seconds()
        for one in before
        if not failed(one)
        and (start := fields.moment(one, "status", "startTime")) is not None
        and (end := finished_at(one)) is not None
    ]
    longest = max(took, default=0.0)
    if longest >= _NEARLY * most:
        words = (
            f"Raise activeDeadlineSeconds (now {most}): it has needed up to {longest:.0f} s before, and needs more now."
        )
    else:
        words = f"See in its log how far it came; if it needs longer, raise activeDeadlineSeconds (now {most})."
    return {"remedy": words}


def _last_words(case: Case, job: Object) -> tuple[str, dict[str, str]]:
    """Why its program ended, as the end of a sentence, and the facts that say what helps; empty where nobody knows."""
    ends = ((pod, name) for pod in case.topology.pods_of(job) for name, _, _ in _failed_ends(pod))
    why = next(filter(None, (exit_reason(case, pod, name, _HEADLINE) for pod, name in ends)), None)
    if why is None:
        return "", {}
    return f": {why.said}", why.advice


def _failed_ends(pod: Object) -> Iterator[tuple[str, str, dict[str, Any]]]:
    """Of its containers that failed: name, and path and content of their termination."""
    for container in pods.containers(pod):
        path, ended = container.termination() or ("", {})
        if fields.integer(ended, "exitCode"):
            yield container.name, path, ended


def _failure(case: Case, job: Object) -> tuple[str, list[Citation]]:
    evidence: list[Citation] = []
    told = case.events(job, "BackoffLimitExceeded", "DeadlineExceeded")[:1]
    uncounted = fields.text(told[0], "reason") if told else ""
    words = f"{_failures(job)} pods failed" if _failures(job) else uncounted
    for n, condition in enumerate(fields.items(job, "status", "conditions")):
        if condition.get("type") == "Failed" and condition.get("status") == "True":
            reason = clean_line(fields.text(condition, "reason"))[:100]
            words = reason or words
            evidence.append(citing.of_object(job, f"status.conditions[{n}].reason"))
            evidence.append(citing.of_object(job, f"status.conditions[{n}].message"))
    if fields.integer(job, "status", "failed") is not None:
        evidence.append(citing.of_object(job, "status.failed"))
    if (ended := interruption(case, job)) is not None:
        words = f"{words}; {ended.words}" if words else ended.words
        evidence += ended.cited
    for pod in case.topology.pods_of(job)[:3]:
        evidence += [citing.of_object(pod, f"{path}.exitCode") for _, path, _ in _failed_ends(pod)]
        evidence += quote(case, pod)
    evidence += [citing.of_event(e) for e in told]
    return words or "no reason given", evidence[:9]
