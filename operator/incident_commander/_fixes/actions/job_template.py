"""Plan a custom fix from an offered template, and build its Jobs. A plan holds the template's digest, not its spec."""

import copy
import re
import shlex
from collections.abc import Mapping
from fnmatch import fnmatchcase

from incident_commander._core.consensus.canonical import compute_digest
from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander._facts.redaction.outbound import redact
from incident_commander._facts.redaction.settings import mask_field, mask_free_text, mask_value
from incident_commander._facts.snapshot.evidence import build_target_ref
from incident_commander._fixes.actions.action import StepRequest
from incident_commander._fixes.actions.job_offer import (
    get_offer_text,
    get_template_deadline,
    parse_offer,
    require_valid_parameters,
)
from incident_commander._fixes.actions.objects import (
    MANAGED_BY,
    build_marked_name,
    build_owner_references,
    compute_step_marker,
    make,
)
from incident_commander._fixes.actions.steps import build_step
from incident_commander.api import kinds
from incident_commander.api.jobs import (
    MAX_ENVIRONMENT_LENGTH,
    MAX_JOB_TEXT_LENGTH,
    TEMPLATE_TARGET_KINDS,
    JobStage,
    PlannedJob,
)
from incident_commander.api.names import ANNOTATION_OFFER, ANNOTATION_RERUN
from incident_commander.api.plan import Risk, Step, Undo, Verb
from incident_commander.api.reasons import Reason
from incident_commander.errors import Refusal

TTL_SECONDS = 86_400
"""The minimum retention of the finished Job, for inspection and so that a restarted executor sees that it ran."""
_DROPPED_KEYS = ("app.kubernetes.io/instance", "argocd.argoproj.io/", "fluxcd.io/", "helm.sh/", ANNOTATION_RERUN)
"""Labels and annotations that could get the Job pruned or run again."""
_REFERENCE = re.compile(r"\$[({]?(\w+)")
_SCRIPT_REFERENCE = re.compile(r"""\s(?:-[a-z]*[ce]|(?:--)?eval|--command)[\s=]"?\$[({]?(\w+)""")
"""A variable that is passed to an interpreter as code, as in ``sh -ec $(SCRIPT)``."""


def plan_template_job(request: StepRequest) -> Step:
    """Build the step that runs a template for its target. Raises ``Refusal`` outside the owner's offer."""
    target, variables = build_target_ref(request.situation.target), dict(sorted(request.parameters.items()))
    name = variables.pop("template")
    if fields.text(request.situation.target, "metadata", "deletionTimestamp"):
        raise Refusal("TargetTerminating", f"{target} is being deleted")
    if target.kind not in TEMPLATE_TARGET_KINDS:
        raise Refusal("KindNotSupported", f"a Job template acts on a workload, pod, Service or claim, not on {target}")
    listed = request.situation.related.get(kinds.CRON_JOB.resource, ())
    cron_job = next((kinds.CRON_JOB.body(**obj) for obj in listed if fields.name(obj) == name), None)
    if cron_job is None:
        raise Refusal("NotOffered", f"no CronJob {name!r} with the annotation {ANNOTATION_OFFER} exists for {target}")
    offer = parse_offer(cron_job)
    if not fnmatchcase(target.short_ref, offer.target):
        raise Refusal("NotOffered", f"CronJob {name} is offered for {offer.target}, not for {target.short_ref}")
    require_valid_parameters(cron_job, offer, variables)
    pod = fields.mapping(cron_job, "spec", "jobTemplate", "spec", "template", "spec")
    container = pod["containers"][0]
    fix = [*(container.get("command") or ["ENTRYPOINT"]), *(container.get("args") or [])]
    job = PlannedJob(
        template=name,
        digest=_compute_template_digest(cron_job),
        runbook=offer.runbook,
        alerts=offer.alerts,
        variables=variables,
        deadline_seconds=get_template_deadline(cron_job),
        image=fields.text(container, "image")[:1024],
        service_account=fields.text(pod, "serviceAccountName") or "default",
        check=_format_command(offer.check) if offer.check else None,
        fix=_format_command(fix),
        undo=_format_command(offer.undo) if offer.undo else None,
        environment=_format_environment(container, [*(offer.check or ()), *fix, *(offer.undo or ())], variables),
    )
    mark = compute_step_marker(request)
    header = kinds.JOB.body(metadata={"name": build_marked_name(name[:46], mark), "namespace": target.namespace})
    settings = ", ".join(f"{key}={shlex.quote(value)}" for key, value in variables.items())
    return build_step(
        request,
        Verb.CREATE,
        operations=[make(header)],
        job=redact(job),
        undo=Undo(possible=bool(offer.undo), reason="" if offer.undo else "the template offers no undo"),
        risk=Risk.MEDIUM,
        summary=f"run Job template {name} for {target}{settings and f' with {settings}'}"[:1024],
    )


def build_stage_job(cron_job: Object | None, job: PlannedJob, stage: JobStage, fix_name: str) -> Object:
    """Build a Job whose one pod is never restarted or replaced.

    Raises ``Refusal`` (``PlanStale``) unless ``cron_job`` is the template that was voted on.
    """
    if cron_job is None or _compute_template_digest(cron_job) != job.digest:
        raise Refusal(Reason.PLAN_STALE, f"CronJob {job.template} was changed or deleted after the vote")
    offer = parse_offer(cron_job)
    require_valid_parameters(cron_job, offer, job.variables)
    template = copy.deepcopy(cron_job["spec"]["jobTemplate"])
    pod = template["spec"]["template"]
    pod["spec"]["restartPolicy"] = "Never"
    container = {key: value for key, value in pod["spec"]["containers"][0].items() if "restartPolicy" not in key}
    if stage is not JobStage.FIX:
        if not (command := offer.check if stage is JobStage.CHECK else offer.undo):
            raise Refusal("NotOffered", f"CronJob {job.template} offers no {stage.lower()}")
        container |= {"command": command, "args": []}
    container["env"] = [
        *(entry for entry in fields.items(container, "env") if entry.get("name") not in job.variables),
        # The kubelet expands $(NAME) in values, and reduces $$ to $.
        *({"name": name, "value": value.replace("$", "$$")} for name, value in job.variables.items()),
    ]
    pod["spec"]["containers"] = [container]
    return kinds.JOB.body(
        metadata={
            "name": fix_name if stage is JobStage.FIX else f"{fix_name}-{stage.lower()}",
            "namespace": fields.namespace(cron_job),
            "labels": _drop_tracking_keys(fields.strings(template, "metadata", "labels")) | MANAGED_BY,
            "annotations": _drop_tracking_keys(fields.strings(template, "metadata", "annotations")),
            "ownerReferences": build_owner_references(cron_job),
        },
        spec={
            "template": pod,
            "backoffLimit": 0,
            "activeDeadlineSeconds": job.get_deadline_seconds(stage),
            "ttlSecondsAfterFinished": max(TTL_SECONDS, template["spec"].get("ttlSecondsAfterFinished") or 0),
        },
    )


def _compute_template_digest(cron_job: Object) -> str:
    """Digest everything that decides what runs. The UID, which no plan holds, salts any literal credentials."""
    uid = fields.text(cron_job, "metadata", "uid")
    return compute_digest([uid, get_offer_text(cron_job), fields.mapping(cron_job, "spec", "jobTemplate")])


def _drop_tracking_keys(entries: Mapping[str, str]) -> dict[str, str]:
    return {key: value for key, value in entries.items() if not any(part in key for part in _DROPPED_KEYS)}


def _format_command(command: list[str]) -> str:
    text = " ".join(mask_field(["containers", "0", "command"], list(map(str, command)))).strip()
    return _truncate(text, MAX_JOB_TEXT_LENGTH)


def _format_environment(container: Object, arguments: list[str], parameters: Mapping[str, str]) -> str | None:
    """List the literal variables that the arguments refer to, also through other variables.

    A script is masked like a command. Other values are shown only if they are known to be harmless.
    """
    values = {fields.text(entry, "name"): fields.text(entry, "value") for entry in fields.items(container, "env")}
    text = " ".join(mask_field(["containers", "0", "command"], list(map(str, arguments))))
    pending, scripts, lines = _REFERENCE.findall(text), _SCRIPT_REFERENCE.findall(text), []
    while pending:
        name = pending.pop(0)
        if name not in parameters and (value := values.pop(name, "")):
            masked = f"\n{mask_free_text(name, value).strip()}" if name in scripts else mask_value(name, value)
            lines.append(f"{name}={masked}")
            pending += _REFERENCE.findall(masked)
    return _truncate("\n".join(lines), MAX_ENVIRONMENT_LENGTH) or None


def _truncate(text: str, limit: int) -> str:
    return text if len(text) <= limit else f"{text[: limit - 16]}… (truncated)"
