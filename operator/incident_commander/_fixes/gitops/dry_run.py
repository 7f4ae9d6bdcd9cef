"""Checks before an outage whether a workload's image and memory limit can be changed in git. Writes nothing."""

from dataclasses import dataclass

from incident_commander._core.ports import Object
from incident_commander._core.ports.forge import Forge
from incident_commander._facts.kube import fields
from incident_commander._fixes.gitops.change import translate_intents
from incident_commander._fixes.gitops.layers import split_image
from incident_commander._fixes.gitops.manifests import Tools
from incident_commander._fixes.gitops.rendered_change import Intent
from incident_commander._fixes.gitops.scalars import FieldChange, flatten_object
from incident_commander._fixes.gitops.source import Source
from incident_commander.api.quantity import format_memory, parse_quantity
from incident_commander.errors import ForgeRefused, Refusal


@dataclass(frozen=True, slots=True)
class Editability:
    """The files that a change to a setting would edit, or why it would be refused."""

    subject: str
    files: tuple[str, ...] = ()
    problem: str = ""
    is_rendered: bool = False


async def check_editable(forge: Forge, source: Source, workload: Object, tools: Tools) -> list[Editability]:
    """Try another image and a higher memory limit for the first container. Raises the forge's errors."""
    flat = flatten_object({"spec": fields.mapping(workload, "spec")})
    image = next((keys for keys in flat if keys[-3:-2] == ("containers",) and keys[-1] == "image"), None)
    if image is None:
        return []
    name, tag, digest = split_image(flat[image])
    other = flat[image].replace(digest, f"sha256:{'a' * 64}") if digest else f"{name}:{tag}1" if tag else f"{name}1"
    intents = {"image": Intent(workload, [FieldChange(image, flat[image], other)], is_revert=True, has_history=False)}
    if (limit := (*image[:-1], "resources", "limits", "memory")) in flat:
        doubled = format_memory(int(2 * parse_quantity(str(flat[limit]))))
        intents["memory limit"] = Intent(workload, [FieldChange(limit, flat[limit], doubled)], is_revert=False)
    results = []
    for subject, intent in intents.items():
        try:
            change = await translate_intents(forge, source, [intent], "", tools)
            results.append(Editability(subject, tuple(edit.path for edit in change.edits), "", change.is_rendered))
        except Refusal as refusal:
            if isinstance(refusal, ForgeRefused) and refusal.reason != "SourceUnreadable":
                raise
            results.append(Editability(subject, problem=f"{refusal} ({refusal.reason})"))
    return results
