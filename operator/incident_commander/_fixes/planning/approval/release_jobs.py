"""Find the Jobs, hooks and init containers that may have changed data under an image that a step takes back. Pure."""

from datetime import datetime, timedelta

from incident_commander._core.ports import Object
from incident_commander._core.ports.job_runs import JobRun
from incident_commander._facts.kube import fields
from incident_commander._facts.kube.authors import SAME_APPLY
from incident_commander._facts.kube.image_tags import split_image
from incident_commander._facts.kube.migrators import list_migrators, runs_migration_tool
from incident_commander._facts.kube.mounts import pod_spec
from incident_commander._facts.workloads.job_runs import list_images, may_concern
from incident_commander._facts.workloads.situation import Situation
from incident_commander._fixes.actions.edits import MAX_EDIT_AGE
from incident_commander._fixes.actions.job_risks import explain_interruption
from incident_commander._fixes.actions.patch.effects import only_resizes
from incident_commander._fixes.planning.approval.revisions import list_replaced_images, restores_older_image
from incident_commander._fixes.planning.approval.writes import Write, find_source, read_template
from incident_commander._fixes.planning.autonomy.pod_states import list_new_pods
from incident_commander.api import kinds

_MAX_LEAD_TIME = timedelta(minutes=30)
"""How long before a release a Job may have prepared it."""
_HOOK_LEAD_TIME = timedelta(minutes=5)
"""Helm's default timeout. A deleted hook existed at most this long before its release."""


def explain_deployment_job(write: Write) -> str | None:
    """Name a Job, hook or init container that may have changed data for the deployment that the step takes back."""
    return explain_release_job(write) or _explain_settings_job(write) or _explain_rerun_init(write)


def explain_affected_job(write: Write) -> str | None:
    """Name a Job that the step interrupts, or whose data it starts a workload on."""
    if write.step.interrupts_job:
        return explain_interruption(write.situation.target, write.situation.related)
    return _explain_early_start(write)


def explain_release_job(write: Write) -> str | None:
    """Name the latest Job, hook or init container that could change data, and ran with the replaced image or since."""
    if not restores_older_image(write):
        return None
    situation = write.situation
    runs = sorted((*situation.job_history.runs, *situation.job_runs), key=lambda run: run.started_at, reverse=True)
    if run := next((r for r in runs if _ran_with_release(r, write) and may_concern(r, situation.target)), None):
        subject = f"the {run.hook} hook {run.name}" if run.hook else f"Job {run.name}"
        when = "after" if run.started_at > _date_release(write) and not run.hook else "with"
        return f"{subject} ran {when} the release, and may have changed data that the previous version cannot read"
    if name := _find_init_container(write):
        return f"init container {name} ran with the release, and may have changed data that the previous version needs"
    return None


def _explain_rerun_init(write: Write) -> str | None:
    """Name a migration container that completed with changed settings, which may hold its statements or its target."""
    if write.source is None or list_replaced_images(write) or only_resizes(write.step):
        return None
    is_config = write.step.target.kind == kinds.CONFIG_MAP.kind
    restored, current = (fields.items(pod_spec(read_template(obj)), "initContainers") for obj in write.edit)
    changed = {fields.text(spec, "name") for spec in current if spec not in restored}
    for container in (c for pod in list_new_pods(write) for c in list_migrators(pod)):
        if container.name in changed or (is_config and container.spec.keys() & {"volumeMounts", "envFrom"}):
            return f"init container {container.name} ran with the change, and may have changed data"
    return None


def _explain_settings_job(write: Write) -> str | None:
    """Name a Job that may have prepared the settings that the plan reverts.

    A hook does not count, because it runs with every upgrade, and the same image has nothing new to migrate.
    """
    situation, plan = write.situation, write.plan
    if not write.step.changes_pod_template or list_replaced_images(write) or not any(map(find_source, plan.steps)):
        return None
    history = situation.revision_history
    released_at = max(history.released_at or write.now, write.now - MAX_EDIT_AGE)
    previous_at = history.releases[1].since if len(history.releases) > 1 else None
    for run in _list_plain_jobs(situation):
        is_migration = any(runs_migration_tool({"name": name}) for name in (run.name, *run.images))
        is_nearer = previous_at is not None and released_at - run.started_at <= run.started_at - previous_at
        is_recent = (run.ended_at or write.now) >= released_at - _MAX_LEAD_TIME
        if is_recent and (is_migration or (is_nearer and run.ended_at)):
            return f"Job {run.name} may have changed data that the earlier settings do not fit"
    return None


def explain_one_off_job(write: Write) -> str | None:
    """Name a Job that may cause the failure, unless the workload's new pods have never started."""
    situation = write.situation
    if not write.step.changes_pod_template or situation.revision_history.has_started() is False:
        return None
    if name := _find_running_job(situation, write.now - _MAX_LEAD_TIME):
        return f"Job {name} is running, and may be loading or locking what {write.step.target} uses"
    changed_at = write.changed_at if write.source else None
    if run := next(
        (r for r in _list_plain_jobs(situation) if changed_at and r.started_at > changed_at + SAME_APPLY), None
    ):
        return f"Job {run.name} ran after the change, and may have changed data that the previous version cannot read"
    return _explain_settings_job(write)


def _explain_early_start(write: Write) -> str | None:
    """Name a running Job for which the workload that the step starts may have been stopped."""
    before, after = (fields.mapping(obj, "spec").get("replicas") for obj in (write.before, write.after))
    if before != 0 or not after or not (name := _find_running_job(write.situation, write.now - MAX_EDIT_AGE)):
        return None
    return f"Job {name} is still running, and {write.step.target} may have been stopped to keep it off that Job's data"


def _find_running_job(situation: Situation, since: datetime) -> str:
    running = {run.name for run in situation.job_runs if run.ended_at is None and run.started_at >= since}
    return next((run.name for run in _list_plain_jobs(situation) if run.name in running), "")


def _list_plain_jobs(situation: Situation) -> list[JobRun]:
    """Return the Jobs that may concern the workload, except hooks."""
    runs = (*situation.job_history.runs, *situation.job_runs)
    hooks = {run.name for run in runs if run.hook}  # Their pods lack the annotation.
    return [run for run in runs if run.name not in hooks and may_concern(run, situation.target)]


def explain_unwatched_jobs(write: Write) -> str | None:
    """Return why a deleted hook or Job of the replaced image may have gone unrecorded."""
    if not restores_older_image(write):
        return None
    since, earliest = write.situation.job_history.complete_since, _date_release(write) - _HOOK_LEAD_TIME
    if since is not None and since <= max(earliest, write.states[0].since or earliest):
        return None
    gap = f"have watched Jobs only since {since:%H:%M} UTC" if since else "are not watching Jobs"
    return f"a deleted hook of the release may have changed data: the change journals {gap}"


def _date_release(write: Write) -> datetime:
    """Return when the first image that the step takes back was rolled out."""
    restored = list_images(write.after or {})
    upgraded = [state.since for state in write.states[1:] if list_images(state.content) - restored]
    times = upgraded or [write.situation.revision_history.released_at]
    return min(at or write.now - MAX_EDIT_AGE for at in times)


def _ran_with_release(run: JobRun, write: Write) -> bool:
    """Return False for a Job that ended long before the release, or that belongs to the restored one."""
    released_at, restored_at = _date_release(write), write.states[0].since
    if run.started_at >= released_at:
        return True
    # A release waits for its hooks. For a Job that it overtook, only the start can tie the two together.
    until = run.ended_at if run.ended_at and run.ended_at <= released_at else run.started_at
    new_tags = {split_image(image)[1] for image in list_images(write.before or {}) - list_images(write.after or {})}
    if any(split_image(image)[1] in new_tags - {"", "latest"} for image in run.images):
        return restored_at is None or until >= restored_at
    is_nearer = restored_at is None or released_at - until <= run.started_at - restored_at
    return is_nearer and released_at - until <= _MAX_LEAD_TIME


def _find_init_container(write: Write) -> str:
    """Return an init container that has run with new code or as a migration tool, and that can reach data."""
    spec, history = fields.mapping(read_template(write.before), "spec"), write.situation.revision_history
    replaced = list_replaced_images(write)
    for container in fields.items(spec, "initContainers"):
        name, is_sidecar = fields.text(container, "name"), container.get("restartPolicy") == "Always"
        is_suspect = runs_migration_tool(container) or (name in replaced and _can_reach_data(container, spec))
        if is_suspect and not is_sidecar and history.may_have_run(name):
            return name
    return ""


def _can_reach_data(container: Object, spec: Object) -> bool:
    """Return True if the container has settings or a lasting volume, or is the application itself."""
    scratch = {volume.get("name") for volume in fields.items(spec, "volumes") if "emptyDir" in volume}
    applications = {split_image(fields.text(other, "image"))[0] for other in fields.items(spec, "containers")}
    return (
        bool(container.get("env") or container.get("envFrom"))
        or any(mount.get("name") not in scratch for mount in fields.items(container, "volumeMounts"))
        or split_image(fields.text(container, "image"))[0] in applications
    )
