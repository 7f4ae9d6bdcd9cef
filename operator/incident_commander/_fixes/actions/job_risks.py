"""The risks of interrupting a Job. Pure."""

import re
from collections.abc import Iterator

from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields, pods
from incident_commander._facts.kube.migrators import is_migration_job
from incident_commander._facts.kube.owners import list_owner_chain
from incident_commander._facts.kube.ownership import Objects, find_controller
from incident_commander._facts.kube.storage import has_claims
from incident_commander._facts.redaction.trim import iter_annotations
from incident_commander._facts.snapshot.evidence import reference
from incident_commander._fixes.actions.run_job import is_rerunnable
from incident_commander.api import kinds

_WARNING_PATTERN = re.compile(
    r"\b(?:do not|don't|never|must not|cannot) (?:be )?(?:interrupt|stop|suspend|kill|delete|cancel|re-?run|restart)"
    r"|\bnot (?:idempotent|safe|resumable)|\bmust (?:finish|complete)",
    re.IGNORECASE,
)
_MANAGED = "has a controller or is a Helm hook"
_HOOK_EFFECTS = {
    "helm.sh/hook": "it is a Helm hook, so Helm waits until its timeout and then fails the release",
    "argocd.argoproj.io/hook": "it is an Argo CD hook, so the sync waits until it is terminated",
}
_SCHEDULE_EFFECTS = {
    "Allow": "{} still starts new runs, which may do the same harm",
    "Forbid": "{} starts no run until this one is finished or deleted",
    "Replace": "{} deletes it at the next scheduled time and starts a new run, which may do the same harm",
}


def list_obstacles(job: Object) -> list[str]:
    """Return each reason why the Job is not known to be safe to restart, as a predicate of the Job."""
    annotations = fields.strings(job, "metadata", "annotations")
    may_not_retry = fields.integer(job, "spec", "backoffLimit") == 0 or fields.mapping(job, "spec", "podFailurePolicy")
    reasons = {
        "migrates data": is_migration_job(job),
        "has claims": has_claims(job),
        _MANAGED: find_controller(job) is not None or "helm.sh/hook" in annotations,
        "is marked do-not-disrupt": pods.is_marked_do_not_disrupt(fields.mapping(job, "spec", "template"))
        or any(_WARNING_PATTERN.search(note) for _, _, note in iter_annotations(job)),
        "is not retried after every failure": may_not_retry and not is_rerunnable(job),
    }
    return [reason for reason, applies in reasons.items() if applies]


def explain_interruption(job: Object, related: Objects) -> str:
    """State for an approver what suspending the Job risks, and what it does to the Job's controller or release."""
    obstacles = " and ".join(obstacle for obstacle in list_obstacles(job) if obstacle != _MANAGED)
    warning = f"the work of {reference(job)} is interrupted and may not be safe to repeat"
    return "; ".join((f"{warning} (it {obstacles})" if obstacles else warning, *_iter_side_effects(job, related)))


def _iter_side_effects(job: Object, related: Objects) -> Iterator[str]:
    if fields.integer(job, "spec", "backoffLimit") == 0:
        yield "its backoffLimit is 0, which suggests that it must not run twice"
    annotations = fields.strings(job, "metadata", "annotations")
    yield from (effect for name, effect in _HOOK_EFFECTS.items() if name in annotations)
    if (controller := find_controller(job)) is None:
        return
    name, owner = f"{controller.kind}/{controller.name}", list_owner_chain(job, related)[-1]
    if fields.text(owner, "kind") == kinds.CRON_JOB.kind:
        policy = fields.text(owner, "spec", "concurrencyPolicy")
        yield _SCHEDULE_EFFECTS.get(policy, _SCHEDULE_EFFECTS["Allow"]).format(name)
    else:
        yield f"its controller {name} may resume or replace it"
