"""Container lookup by name in a pod template or Pod."""

from collections.abc import Mapping
from dataclasses import dataclass

from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander._facts.snapshot.evidence import reference
from incident_commander._fixes.actions.fields import pointer
from incident_commander.errors import Refusal


@dataclass(frozen=True, slots=True)
class ContainerLocation:
    """A container's path within its object, with its name and current spec."""

    path: tuple[str | int, ...]
    name: str
    body: Mapping[str, object]

    def pointer(self, *more: str | int) -> str:
        """Return the JSON Pointer of a field of the container."""
        return pointer(*self.path, *more)


def find_container(target: Object, name: str) -> ContainerLocation:
    """Return the named container, or the only regular container if ``name`` is empty.

    Raises ``Refusal`` (``MissingParameter`` or ``NoSuchContainer``).
    """
    is_pod = fields.text(target, "kind") == "Pod"
    base: tuple[str | int, ...] = ("spec",) if is_pod else ("spec", "template", "spec")
    # A running pod's init containers cannot be changed.
    lists = ("containers",) if is_pod else ("containers", "initContainers")
    containers = [
        ContainerLocation((*base, key, index), fields.text(container, "name"), container)
        for key in lists
        for index, container in enumerate(fields.items(target, *base, key))
    ]
    names = ", ".join(p.name for p in containers) or "none"
    if not name:
        regular = [p for p in containers if "containers" in p.path]
        if len(regular) == 1:
            return regular[0]
        raise Refusal(
            "MissingParameter", f"{reference(target)} has the containers {names}: set the container parameter"
        )
    match = next((p for p in containers if p.name == name), None)
    if match is None:
        raise Refusal("NoSuchContainer", f"{reference(target)} has no container {name!r}; it has: {names}")
    return match
