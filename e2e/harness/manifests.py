"""Loads YAML manifests and substitutes scenario variables."""

import string
from collections.abc import Mapping
from pathlib import Path

import yaml

from e2e.harness.api import Json
from e2e.harness.waiting import Failure

ROOT = Path(__file__).resolve().parents[2]
OUT = ROOT / "out" / "e2e"
"""The directory for reports, logs and scenario diagnostics."""
_ORDER = ("Namespace", "CustomResourceDefinition", "ServiceAccount", "ClusterRole", "Role")


def read(path: Path, variables: Mapping[str, str] | None = None) -> list[Json]:
    """Load a file's documents. Raises ``Failure`` for an undefined variable."""
    text = path.read_text()
    if variables is not None:
        try:
            text = string.Template(text).substitute(variables)
        except (KeyError, ValueError) as error:
            raise Failure(f"{path.relative_to(ROOT)}: {error}") from error
    return [document for document in yaml.safe_load_all(text) if document]


def read_folder(path: Path) -> list[Json]:
    """Load all manifests under a directory, dependencies first."""
    documents = [document for file in sorted(path.rglob("*.yaml")) for document in read(file)]
    if not documents:
        raise Failure(f"{path.relative_to(ROOT)} holds no manifest")
    return in_order(documents)


def in_order(documents: list[Json]) -> list[Json]:
    """Sort manifests so that dependencies come first."""
    return sorted(documents, key=lambda d: _ORDER.index(d["kind"]) if d["kind"] in _ORDER else len(_ORDER))
