"""Loading and validation of Runbooks and the manifests beside them."""

import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field
from fnmatch import fnmatchcase
from pathlib import Path

from incident_commander._cli.work.failure import CommandError
from incident_commander._cli.work.files import read_objects
from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander._fixes.actions.job_offer import parse_offer
from incident_commander._fixes.actions.set_field import get_key
from incident_commander._fixes.planning.custom_resources import explain_unoffered_field
from incident_commander._fixes.planning.fact_names import unknown_facts
from incident_commander._fixes.planning.promql import find_invalid_queries
from incident_commander._fixes.planning.runbooks import parse_runbook
from incident_commander._fixes.planning.step_parameters import wrong_parameters
from incident_commander._fixes.planning.template import list_references
from incident_commander.api.causes.facts import KNOWN
from incident_commander.api.kinds import CRON_JOB
from incident_commander.api.names import DNS_LABEL, DNS_SUBDOMAIN
from incident_commander.api.runbook import Runbook, RunbookStep
from incident_commander.errors import InvalidPayload, Refusal
from incident_rehearsal._campaign.inputs.validation import explain_rejection

SUFFIXES = (".yaml", ".yml", ".json")


@dataclass(slots=True)
class Manifests:
    """The valid Runbooks and all other objects, each with its file."""

    runbooks: list[tuple[Path, Runbook]] = field(default_factory=list)
    objects: list[tuple[Path, Object]] = field(default_factory=list)
    errors: list[str] = field(default_factory=list)

    def find_offered(self, step: RunbookStep) -> list[tuple[Path, Object]]:
        """Return the CronJobs or custom resources that a step names."""
        name = _name_offered_object(step)
        return [(path, obj) for path, obj in self.objects if f"{obj.get('kind')} {fields.name(obj)}" == name]

    def list_unchecked_offers(self, runbook: Runbook) -> list[str]:
        """Return a note for each of the Runbook's templates and resources that is not in the files."""
        return [
            f"{name} was not checked; {'use --incident' if list_references(name) else 'pass its manifest too'}"
            for step in runbook.spec.steps
            if (name := _name_offered_object(step)) and not self.find_offered(step)
        ]


def _name_offered_object(step: RunbookStep) -> str:
    if step.resource is not None and not step.names_built_in_object:
        return f"{step.resource.kind} {step.resource.name}"
    return f"CronJob {step.parameters['template']}" if step.runs_template else ""


def load_manifests(paths: Sequence[Path]) -> Manifests:
    """Read files and folders. Each error names its file and field."""
    manifests, documents = Manifests(), []
    for path in dict.fromkeys(file for root in paths for file in _list_files(root)):
        try:
            for obj in read_objects(path):
                if fields.text(obj, "kind").lower() == "runbook":
                    documents.append((path, obj))
                else:
                    manifests.objects.append((path, obj))
        except CommandError as error:
            manifests.errors.append(f"{path}: {' '.join(error.problem.split())}")
    for path, document in documents:
        try:
            runbook = parse_runbook(document, f"{path}: Runbook {fields.name(document)}".rstrip())
        except InvalidPayload as error:
            manifests.errors.append(str(error))
            continue
        errors = [f"{path}: {error}" for error in _iter_errors(runbook, manifests)]
        errors += _iter_template_errors(path, runbook, manifests)
        if errors := errors or list(_iter_field_errors(path, runbook, manifests)):
            manifests.errors += errors
        else:
            manifests.runbooks.append((path, runbook))
    if not documents and not manifests.errors:
        manifests.errors.append(f"{', '.join(map(str, paths))}: found no object of kind Runbook")
    return manifests


def _list_files(root: Path) -> list[Path]:
    return (
        sorted(p for p in root.rglob("*") if p.suffix.lower() in SUFFIXES and p.is_file()) if root.is_dir() else [root]
    )


def _iter_errors(runbook: Runbook, manifests: Manifests) -> Iterator[str]:
    """Yield the mistakes that parsing accepts, but the planner or the API server does not."""
    yield from (*unknown_facts(runbook, KNOWN), *wrong_parameters(runbook), *find_invalid_queries(runbook))
    name, checks = runbook.metadata.name, runbook.spec.verification
    if not re.fullmatch(DNS_SUBDOMAIN, name):
        yield f"Runbook {name}: metadata.name: use lowercase letters, digits and '-'"
    for path, other in manifests.runbooks:
        if other.metadata.name == name:
            yield f"Runbook {name}: metadata.name: also used in {path}; rename one"
    if checks.settle_seconds >= checks.window_seconds or checks.poll_seconds > checks.window_seconds:
        yield (
            f"Runbook {name}: spec.verification.windowSeconds: raise it above settleSeconds ({checks.settle_seconds}) "
            f"and pollSeconds ({checks.poll_seconds})"
        )


def _iter_field_errors(path: Path, runbook: Runbook, manifests: Manifests) -> Iterator[str]:
    """Yield each SetField step of an otherwise valid Runbook that its resource's offer does not cover."""
    for index, step in enumerate(runbook.spec.steps):
        for resource_path, resource in manifests.find_offered(step) if step.resource else ():
            value = step.parameters.get("value")
            literal = value if value and not list_references(value) else None
            try:
                if problem := explain_unoffered_field(runbook, step, resource, literal, runbook.spec.default_target):
                    where = f"{path}: Runbook {runbook.metadata.name}: spec.steps[{index}]"
                    yield f"{where}: {get_key(step.parameters)} {problem}"
            except Refusal as refusal:
                yield f"{resource_path}: {refusal}"


def _iter_cron_job_errors(cron_job: Object) -> Iterator[str]:
    """Yield the fields for which the API server would reject a Job template."""
    if problem := explain_rejection(CRON_JOB, cron_job):
        yield problem
        return
    schedule = fields.text(cron_job, "spec", "schedule")
    if not schedule.startswith("@") and len(schedule.split()) < 5:
        yield 'spec.schedule: a suspended CronJob still needs a valid one, such as "@yearly"'
    path = "spec.jobTemplate.spec.template.spec"
    pod = fields.mapping(cron_job, *path.split("."))
    if pod.get("restartPolicy") not in ("Never", "OnFailure"):
        yield f"{path}.restartPolicy: set it to Never"
    volumes = {volume["name"] for volume in fields.items(pod, "volumes")}
    for group in ("initContainers", "containers"):
        for index, container in enumerate(fields.items(pod, group)):
            if not re.fullmatch(DNS_LABEL, container["name"]):
                yield f"{path}.{group}[{index}].name: use lowercase letters, digits and '-'"
            if not re.fullmatch(r"\S+", fields.text(container, "image")):
                yield f"{path}.{group}[{index}].image: name an image, without spaces"
            for name in sorted({mount["name"] for mount in fields.items(container, "volumeMounts")} - volumes):
                yield f"{path}.{group}[{index}].volumeMounts: add a volume named {name!r}"


def _iter_template_errors(path: Path, runbook: Runbook, manifests: Manifests) -> Iterator[str]:
    """Yield the errors in the Runbook's Job templates, and each use that their offers do not cover."""
    where, alerts = f"{path}: Runbook {runbook.metadata.name}", set(runbook.spec.match.alerts)
    for index, step in enumerate(runbook.spec.steps):
        for template_path, cron_job in manifests.find_offered(step) if step.runs_template else ():
            try:
                offer, template = parse_offer(cron_job), f"CronJob {fields.name(cron_job)}"
            except Refusal as refusal:
                yield f"{template_path}: {refusal}"
                continue
            yield from (f"{template_path}: {template}: {error}" for error in _iter_cron_job_errors(cron_job))
            if offer.runbook != runbook.metadata.name:
                yield f"{where}: metadata.name: {template} is offered to Runbook {offer.runbook}; use the same name"
            if not alerts or not alerts <= set(offer.alerts):
                yield f"{where}: spec.match.alerts: list only what {template} offers: {', '.join(offer.alerts)}"
            if (target := runbook.spec.default_target) and not fnmatchcase(target, offer.target):
                yield f"{where}: spec.defaultTarget: {template} is offered for {offer.target}, not for {target}"
            for name in sorted({*step.parameters, *offer.parameters} - {"template"}):
                parameter, value = f"{where}: spec.steps[{index}].parameters.{name}", step.parameters.get(name)
                if name not in offer.parameters:
                    yield f"{parameter}: remove it, or add it to the offer of {template}"
                elif not value:
                    yield f"{parameter}: is required by {template}"
                elif not list_references(value) and (requirement := offer.parameters[name].explain_mismatch(value)):
                    yield f"{parameter}: must {requirement}, not {value!r}"
