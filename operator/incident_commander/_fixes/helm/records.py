"""Parse a revision of a release, as ``helm status --output json`` prints it."""

import json
from collections.abc import Sequence
from dataclasses import dataclass, field
from datetime import datetime

from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander._fixes.gitops.documents import Node
from incident_commander.api.meta import TargetRef
from incident_commander.errors import Refusal

_ROLLBACK_EVENTS = ("pre-rollback", "post-rollback")


@dataclass(frozen=True, slots=True)
class Hook:
    """One object of a hook. Helm follows these fields of the record, and not the manifest's annotations."""

    manifest: Object = field(repr=False)
    rollback_events: Sequence[str]
    replaces_earlier: bool
    """Whether Helm deletes an existing object of that name first."""


@dataclass(frozen=True, slots=True)
class Record:
    """One revision. Its objects contain the values of Secrets."""

    revision: int
    status: str
    description: str
    updated: datetime | None
    """By the clock of the client that made the revision."""
    is_server_side: bool
    objects: Sequence[Object] = field(repr=False)
    hooks: Sequence[Hook]

    @property
    def is_rollback(self) -> bool:
        """Whether ``helm rollback`` made the revision."""
        return self.description.startswith("Rollback")

    def find_template(self, workload: TargetRef) -> Object:
        """Return the pod template that the chart rendered for a workload, or an empty one."""
        named = (o for o in self.objects if (fields.text(o, "kind"), fields.name(o)) == (workload.kind, workload.name))
        own = next((obj for obj in named if fields.namespace(obj) in ("", workload.namespace)), None)
        return fields.mapping(own, "spec", "template")


def parse_record(status: Object, namespace: str, name: str) -> Record:
    """Raise ``Refusal`` if the record belongs to another release, or has anything but Kubernetes objects."""
    revision = fields.integer(status, "version") or 0
    source = f"revision {revision} of Helm release {name}"
    if (fields.text(status, "namespace"), fields.text(status, "name")) != (namespace, name):
        raise Refusal("InvalidRelease", f"{source} names another release or namespace")
    hooks = [
        Hook(
            manifest,
            [event for event in _ROLLBACK_EVENTS if event in (hook.get("events") or ())],
            "before-hook-creation" in (hook.get("delete_policies") or ["before-hook-creation"]),
        )
        for hook in fields.items(status, "hooks")
        for manifest in _parse_objects(fields.text(hook, "manifest"), source)
    ]
    return Record(
        revision,
        fields.text(status, "info", "status"),
        fields.text(status, "info", "description"),
        fields.moment(status, "info", "last_deployed"),
        fields.text(status, "apply_method") == "ssa",
        _parse_objects(fields.text(status, "manifest"), source),
        hooks,
    )


def _parse_objects(text: str, source: str) -> list[Object]:
    refusal = Refusal("InvalidRelease", f"{source} has a document that is not a Kubernetes object")
    try:  # Like Helm, convert to JSON, which has only text as keys.
        documents = json.loads(json.dumps([node.value for node in Node(source, (), text).parse()], allow_nan=False))
    except TypeError, ValueError:
        raise refusal from None
    # Helm would write the items of a list.
    if not all(fields.text(d, "kind") and fields.name(d) and "items" not in d for d in documents):
        raise refusal
    return list(documents)
