"""What programs, people and charts hold on to, as lines of text: commands, fields, values, metrics, settings, Runbooks.

`python -m tests.unit.released.surface` prints it; that of each release is kept beside this file.
"""

from __future__ import annotations

import re
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import typer
import yaml

from incident_commander._cli.apps import full_app, plugin_app

ROOT = Path(__file__).resolve().parents[3]


def surface() -> set[str]:
    """Everything, each with its kind before it."""
    found = {f"command {line}" for app in (full_app(), plugin_app()) for line in _commands(typer.main.get_command(app))}
    for file in (ROOT / "crds").glob("*.yaml"):
        crd = yaml.safe_load(file.read_text(encoding="utf-8"))
        for version in crd["spec"]["versions"]:
            start = f"field {crd['spec']['names']['kind']} {version['name']}"
            found |= {start + line for line in _fields(version["schema"]["openAPIV3Schema"])}
            found |= {f"column {start[6:]} {column['name']}" for column in version["additionalPrinterColumns"]}
    values = yaml.safe_load((ROOT / "charts" / "incident-commander" / "values.yaml").read_text(encoding="utf-8"))
    found |= {f"value {line}" for line in _values(values)}
    found |= {f"runbook {name}" for name in _names(ROOT / "runbooks")}
    docs = "\n".join(page.read_text(encoding="utf-8") for page in (ROOT / "docs").rglob("*.md"))
    found |= {f"metric {name}" for name in re.findall(r"^### `(incident_commander_\w+)", docs, re.MULTILINE)}
    settings = (ROOT / "docs" / "reference" / "settings.md").read_text(encoding="utf-8")
    found |= {f"setting {name}" for name in re.findall(r"^\| `([A-Z_]+)`", settings, re.MULTILINE)}
    return found


def _commands(command: Any, path: str = "") -> Iterator[str]:
    for parameter in command.params:
        names = (*parameter.opts, *parameter.secondary_opts) if parameter.param_type_name == "option" else ()
        yield from (f"{path}{name}" for name in names)
    for name, below in getattr(command, "commands", {}).items():
        yield f"{path}{name}"
        yield from _commands(below, f"{path}{name} ")


def _fields(schema: dict[str, Any], path: str = "") -> Iterator[str]:
    yield from (f"{path}={value}" for value in schema.get("enum", ()))
    for name, below in schema.get("properties", {}).items():
        yield f"{path}.{name}"
        yield from _fields(below, f"{path}.{name}")
    for inside, mark in (("items", "[]"), ("additionalProperties", "{}")):
        if isinstance(schema.get(inside), dict):
            yield from _fields(schema[inside], path + mark)


def _values(values: dict[str, Any], path: str = "") -> Iterator[str]:
    for name, below in values.items():
        yield f"{path}{name}"
        if isinstance(below, dict):
            yield from _values(below, f"{path}{name}.")


def _names(folder: Path) -> Iterator[str]:
    for file in folder.glob("*.yaml"):
        yield from (document["metadata"]["name"] for document in yaml.safe_load_all(file.read_text(encoding="utf-8")))


if __name__ == "__main__":
    print("\n".join(sorted(surface())))
