"""The text of the files in crds/."""

from pathlib import Path
from typing import Any

import yaml

from generators.crds.resources import RESOURCES, Resource

FOLDER = Path(__file__).resolve().parents[2] / "crds"
_WIDTH = 120


class _Dumper(yaml.SafeDumper):
    """A readable YAML style: indented lists, short collections inline and long strings folded."""

    def increase_indent(self, flow: bool = False, indentless: bool = False) -> None:
        super().increase_indent(flow, False)

    def ignore_aliases(self, data: Any) -> bool:
        return True

    def represent_mapping(self, tag: str, mapping: Any, flow_style: bool | None = None) -> yaml.MappingNode:
        short = not any(isinstance(value, dict | list) for value in mapping.values()) and len(str(mapping)) < 45
        return super().represent_mapping(tag, mapping, flow_style=short)

    def represent_sequence(self, tag: str, sequence: Any, flow_style: bool | None = None) -> yaml.SequenceNode:
        return super().represent_sequence(tag, sequence, flow_style=not isinstance(sequence[0], dict))

    def choose_scalar_style(self) -> str:
        style: str = super().choose_scalar_style()
        event: Any = self.event
        long = self.column + len(event.value) > _WIDTH and " " in event.value
        return ">" if long and not self.flow_level else style


def text(resource: Resource) -> str:
    """Render a resource's CRD file."""
    module = resource.model.__module__
    body = yaml.dump(resource.definition(), Dumper=_Dumper, sort_keys=False, width=_WIDTH, allow_unicode=True)
    return f"# Made by `make generate` from {module} and generators/crds; change those.\n{body}"


def files() -> dict[Path, str]:
    """Return the expected content of each CRD file, by path."""
    return {FOLDER / f"{resource.kind.plural}.yaml": text(resource) for resource in RESOURCES}
