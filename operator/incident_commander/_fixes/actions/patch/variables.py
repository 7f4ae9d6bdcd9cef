"""Refuse a change to an environment variable that a later entry with the same name hides."""

from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander._facts.kube.mounts import pod_spec
from incident_commander._fixes.actions.patch.merge import refuse_hidden_variable


def require_effective_variables(before: Object, after: Object) -> None:
    """Raise ``Refusal`` if a variable's new entry is followed by an unchanged one. Both have the same containers."""
    for key in ("containers", "initContainers"):
        for old, new in zip(*(fields.items(pod_spec(obj), key) for obj in (before, after)), strict=True):
            old_env, new_env = fields.items(old, "env"), fields.items(new, "env")
            old_last, new_last = ({fields.text(entry, "name"): entry for entry in env} for env in (old_env, new_env))
            for entry in new_env:
                name = fields.text(entry, "name")
                if entry not in old_env and new_last[name] == old_last.get(name):
                    raise refuse_hidden_variable(name)
