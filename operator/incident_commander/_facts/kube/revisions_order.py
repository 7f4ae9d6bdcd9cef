"""Identify pod templates, and distinguish a rollback from a new release by content instead of by tool. Pure."""

from collections.abc import Sequence
from datetime import datetime
from typing import NamedTuple

from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields, pods
from incident_commander._facts.kube.content import compute_digest
from incident_commander._facts.kube.managed_fields import entries_by_author, is_executor
from incident_commander._facts.kube.revisions import normalise_template

_DIGEST_LENGTH = 8


class TemplateId(NamedTuple):
    """Short digests of a pod template, its pod spec and each image. A restart changes none of them."""

    digest: str
    spec: str
    images: tuple[str, ...]


def identify_template(template: Object) -> TemplateId:
    """Return the same identity for a workload's template and its copy in a ReplicaSet or ControllerRevision."""
    spec = fields.mapping(template, "spec")
    images = {_hash({"image": container.get("image")}) for container in pods.all_containers(spec)}
    return TemplateId(_hash(normalise_template(template)), _hash(spec), tuple(sorted(images)))


def identify_content(template: Object) -> str:
    """Return a digest of the template with its checksum annotations. It never equals a ``TemplateId.digest``."""
    return _hash({"content": normalise_template(template, content=True)})


def is_rollback(old: TemplateId, new: TemplateId, introduced: Sequence[TemplateId]) -> bool:
    """Return True if ``new`` returns to an image, pod spec or template that was in use before that of ``old``.

    ``introduced`` lists the workload's templates, including both, in the order of their first use. Retrying a release
    after a rollback is therefore not a rollback itself.
    """
    first_use: dict[str, int] = {}
    for index, template in enumerate(introduced):
        for digest in (template.digest, template.spec, *template.images):
            first_use.setdefault(digest, index)
    for before, after in (({*old.images}, {*new.images}), ({old.spec}, {new.spec}), ({old.digest}, {new.digest})):
        if (removed := before - after) and (added := after - before):
            return min(first_use[digest] for digest in added) < max(first_use[digest] for digest in removed)
    return False


def find_user_template_edit(workload: Object) -> datetime | None:
    """Return when a manager of the pod template last wrote, or None if that was the executor or is unknown."""
    writes = [
        (at, is_executor(entry))
        for entry in entries_by_author(workload)
        if fields.mapping(entry, "fieldsV1", "f:spec", "f:template") and (at := fields.moment(entry, "time"))
    ]
    written_at, by_executor = max(writes, default=(None, True))
    return None if by_executor else written_at


def _hash(content: Object) -> str:
    return compute_digest(content)[-_DIGEST_LENGTH:]
