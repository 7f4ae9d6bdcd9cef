"""Match the pod templates in a release's history with those that a plan names."""

from collections.abc import Mapping

from incident_commander._core.ports import Object
from incident_commander._facts.kube.revisions import normalise_template
from incident_commander._fixes.actions.fields import same


def is_rendered_as(rendered: Object, template: Object) -> bool:
    """Return True if a stored pod template has every value that the chart rendered."""
    return bool(rendered) and _has_values(rendered, template, "")


def is_same_template(one: Object, other: Object) -> bool:
    """Return True if two stored pod templates differ at most by a restart."""
    return normalise_template(one, content=True) == normalise_template(other, content=True)


def _has_values(declared: object, stored: object, path: str) -> bool:
    """Allow for added defaults, dropped empty values and rewritten quantities."""
    if isinstance(declared, Mapping):
        members = stored if isinstance(stored, Mapping) else {}
        return all(_has_values(value, members.get(key), f"{path}/{key}") for key, value in declared.items())
    if isinstance(declared, list) and isinstance(stored, list) and len(declared) == len(stored):
        return all(_has_values(item, other, path) for item, other in zip(declared, stored, strict=True))
    return declared is None or not (declared or stored) or same(path, str(declared), str(stored))
