"""The Job and CronJob controllers."""

from collections.abc import Iterable
from datetime import datetime, timedelta
from typing import Any

from incident_commander._core.ports import Object, Propagation
from incident_commander.api.kinds import CRON_JOB, JOB, POD
from incident_rehearsal._simulator.apiserver import ApiServer
from incident_rehearsal._simulator.controllers.events import EventRecorder
from incident_rehearsal._simulator.controllers.replicas import PodMaker, list_active_pods, own_and_owner_keys
from incident_rehearsal._simulator.objects import (
    copy_json,
    dig,
    kube_time,
    labels_of,
    name_of,
    owned_by,
    owner_reference,
    parse_kube_time,
)
from incident_rehearsal._simulator.schedules import is_scheduled
from incident_rehearsal._simulator.store import Key, WatchEvent

_FIRST_BACKOFF_SECONDS = 10.0


class JobController:
    """Runs a Job's pods until it completes or exceeds its backoff limit or deadline."""

    def __init__(self, api: ApiServer) -> None:
        self._api = api
        self._pods = PodMaker(api, "job-controller")
        self._events = EventRecorder(api, "job-controller")

    def keys(self, event: WatchEvent) -> Iterable[Key]:
        """Return the key of a changed Job, or of the Job that owns a changed pod."""
        return own_and_owner_keys(event, JOB, POD)

    def reconcile(self, namespace: str, name: str) -> float | None:
        """Create missing pods, or mark the Job as complete or failed."""
        job = self._api.store.get(JOB, namespace, name)
        if job is None or job["metadata"].get("deletionTimestamp") or _get_terminal_condition(job):
            return None
        pods = owned_by(self._api.store.scan(POD, namespace), job)
        failed = [pod for pod in pods if dig(pod, "status", "phase") == "Failed"]
        succeeded = sum(dig(pod, "status", "phase") == "Succeeded" for pod in pods)
        running = list_active_pods(pods)
        failures = len(failed) + sum(
            int(status["restartCount"]) for pod in running for status in dig(pod, "status", "containerStatuses") or []
        )
        if succeeded >= int(job["spec"]["completions"]):
            self._finish_job(job, "Complete", "CompletionsReached", "Reached expected number of succeeded pods")
            return None
        if not job["spec"].get("suspend") and job["spec"]["backoffLimit"] == 0:
            failures += len(running) + succeeded < (dig(job, "status", "active") or 0)  # A deleted pod has failed.
        remaining = self._get_remaining_seconds(job)
        if remaining is not None and remaining <= 0:
            for pod in running:
                self._pods.delete(job, pod)
            self._finish_job(job, "Failed", "DeadlineExceeded", "Job was active longer than specified deadline")
            return None
        if failures > int(job["spec"]["backoffLimit"]):
            for pod in running:
                self._pods.delete(job, pod)
            text = "Job has reached the specified backoff limit"
            self._finish_job(job, "Failed", "BackoffLimitExceeded", text)
            return None
        requeue_seconds = self._sync_pods(job, running, failed)
        self._update_status(job, len(running), succeeded, len(failed), [])
        return min(filter(None, (requeue_seconds, remaining)), default=None)

    def _get_remaining_seconds(self, job: Object) -> float | None:
        limit, started = job["spec"].get("activeDeadlineSeconds"), dig(job, "status", "startTime")
        if not limit or not started:
            return None
        return float(limit) - (self._api.clock.now() - parse_kube_time(started)).total_seconds()

    def _sync_pods(self, job: Object, running: list[Object], failed: list[Object]) -> float | None:
        """Create pods up to the Job's parallelism, or delete them if it is suspended.

        During the backoff after a failed pod, create nothing and return the remaining seconds.
        """
        if job["spec"].get("suspend"):
            for pod in running:
                self._pods.delete(job, pod)
            return None
        finish_times = [
            parse_kube_time(str(dig(status, "state", "terminated", "finishedAt")))
            for pod in failed
            for status in dig(pod, "status", "containerStatuses") or []
        ]
        if finish_times:
            ready_at = max(finish_times) + timedelta(seconds=_FIRST_BACKOFF_SECONDS * 2.0 ** (len(failed) - 1))
            backoff_seconds = (ready_at - self._api.clock.now()).total_seconds()
            if backoff_seconds > 0:
                return backoff_seconds
        template = copy_json(job["spec"]["template"])
        template["metadata"]["labels"] = labels_of(template) | {"batch.kubernetes.io/job-name": name_of(job)}
        for _ in range(int(job["spec"]["parallelism"]) - len(running)):
            self._pods.create(job, template, {"generateName": f"{name_of(job)}-"})
        return None

    def _finish_job(self, job: Object, type_: str, reason: str, message: str) -> None:
        record = self._events.normal if type_ == "Complete" else self._events.warning
        record(job, "Completed" if type_ == "Complete" else reason, message)
        pods = owned_by(self._api.store.scan(POD, job["metadata"]["namespace"]), job)
        phases = [dig(pod, "status", "phase") for pod in pods]
        now = kube_time(self._api.clock.now())
        condition = {
            "type": type_,
            "status": "True",
            "reason": reason,
            "message": message,
            "lastProbeTime": now,
            "lastTransitionTime": now,
        }
        self._update_status(job, 0, phases.count("Succeeded"), phases.count("Failed"), [condition])

    def _update_status(
        self, job: Object, running: int, succeeded: int, failed: int, conditions: list[dict[str, Any]]
    ) -> None:
        now = kube_time(self._api.clock.now())
        counts = {"active": running, "succeeded": succeeded, "failed": failed}
        status: dict[str, Any] = {key: value for key, value in counts.items() if value}
        if not job["spec"].get("suspend"):
            status["startTime"] = dig(job, "status", "startTime") or now
        if conditions:
            status["conditions"] = conditions
            if conditions[0]["type"] == "Complete":
                status["completionTime"] = now
        self._api.change_status(JOB, job, status)


class CronJobController:
    """Creates Jobs on schedule (UTC), honouring ``suspend`` and ``concurrencyPolicy: Forbid``."""

    def __init__(self, api: ApiServer) -> None:
        self._api = api
        self._events = EventRecorder(api, "cronjob-controller")

    def keys(self, event: WatchEvent) -> Iterable[Key]:
        """Return the key of a changed CronJob, or of the CronJob that owns a changed Job."""
        return own_and_owner_keys(event, CRON_JOB, JOB)

    def reconcile(self, namespace: str, name: str) -> float | None:
        """Create a Job if one is due, prune old Jobs and requeue for the next minute."""
        cron_job = self._api.store.get(CRON_JOB, namespace, name)
        if cron_job is None or cron_job["metadata"].get("deletionTimestamp"):
            return None
        now = self._api.clock.now()
        jobs = owned_by(self._api.store.scan(JOB, namespace), cron_job)
        running = [job for job in jobs if not _get_terminal_condition(job)]
        minute = now.replace(second=0, microsecond=0)
        scheduled = is_scheduled(str(cron_job["spec"]["schedule"]), minute)
        blocked = cron_job["spec"]["suspend"] or (cron_job["spec"]["concurrencyPolicy"] == "Forbid" and running)
        if scheduled and not blocked and minute > parse_kube_time(cron_job["metadata"]["creationTimestamp"]):
            self._create_job(cron_job, minute)
        self._prune_history(cron_job, jobs)
        self._update_status(namespace, name)
        return 60.0 - now.second - now.microsecond / 1e6

    def _create_job(self, owner: Object, minute: datetime) -> None:
        """Create the CronJob's Job for a scheduled minute, at most once even if that Job has been deleted."""
        namespace, name = owner["metadata"]["namespace"], f"{name_of(owner)}-{int(minute.timestamp()) // 60}"
        if self._api.store.get(JOB, namespace, name) is not None or dig(
            owner, "status", "lastScheduleTime"
        ) == kube_time(minute):
            return
        template = copy_json(owner["spec"]["jobTemplate"])
        meta = {**(template.get("metadata") or {}), "name": name, "ownerReferences": [owner_reference(owner)]}
        self._api.create(JOB, namespace, {"metadata": meta, "spec": template["spec"]})
        self._events.normal(owner, "SuccessfulCreate", f"Created job {name}")
        status = {**(owner.get("status") or {}), "lastScheduleTime": kube_time(minute)}
        self._api.change_status(CRON_JOB, owner, status)

    def _prune_history(self, owner: Object, jobs: list[Object]) -> None:
        for type_, field in (("Complete", "successfulJobsHistoryLimit"), ("Failed", "failedJobsHistoryLimit")):
            finished = [job for job in jobs if _get_terminal_condition(job) == type_]
            for job in sorted(finished, key=name_of)[: max(0, len(finished) - int(owner["spec"][field]))]:
                self._api.delete(JOB, job["metadata"]["namespace"], name_of(job), propagation=Propagation.BACKGROUND)

    def _update_status(self, namespace: str, name: str) -> None:
        owner = self._api.store.get(CRON_JOB, namespace, name)
        if owner is None:
            return
        jobs = owned_by(self._api.store.scan(JOB, namespace), owner)
        running = [job for job in jobs if not _get_terminal_condition(job)]
        status = {key: value for key, value in (owner.get("status") or {}).items() if key != "active"}
        if completions := [time for job in jobs if (time := dig(job, "status", "completionTime"))]:
            status["lastSuccessfulTime"] = max(completions)
        if running:
            status["active"] = [
                {"kind": "Job", "namespace": namespace, "name": name_of(job), "uid": job["metadata"]["uid"]}
                for job in running
            ]
        self._api.change_status(CRON_JOB, owner, status)


def _get_terminal_condition(job: Object) -> str:
    """Return ``Complete`` or ``Failed`` for a finished Job, otherwise an empty string."""
    conditions = dig(job, "status", "conditions") or []
    return next((str(c["type"]) for c in conditions if c["type"] in ("Complete", "Failed")), "")
