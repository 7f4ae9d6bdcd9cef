"""The pieces of a repository that together define one object."""

import enum
import re
from collections.abc import Sequence
from dataclasses import dataclass

from incident_commander._fixes.gitops.documents import Keys, Node


class Role(enum.Enum):
    """How a layer contributes to the object."""

    FIELDS = enum.auto()
    """A manifest or patch, in the object's own shape."""
    IMAGE = enum.auto()
    """A Kustomize image override."""
    VALUES = enum.auto()
    """Helm values."""
    OPAQUE = enum.auto()
    """An input whose effect is unknown without rendering, such as a template or a chart version."""


@dataclass(frozen=True, slots=True)
class Layer:
    """One piece of a definition. In a list of layers, later ones override earlier ones."""

    role: Role
    node: Node
    at: Keys = ()
    """The field of the object, or of the values, that the node sets. Empty for the whole."""
    via: tuple[str, ...] = ()
    """The directories whose build includes the node."""
    is_default: bool = False
    """True for a Helm input that per-environment values files build on."""
    is_generated: bool = False
    """True for an input of a generated ConfigMap that the object reads."""
    is_template: bool = False
    """True for a template of the chart or subchart that renders the object. Its value is the file's blob ID."""
    subchart: tuple[str, str] | None = None
    """The values section of the subchart that renders the object, and why its defaults were not read, if so."""


def is_same_definition(first: Sequence[Layer], second: Sequence[Layer]) -> bool:
    """Compare two definitions, ignoring formatting, comments and file names."""
    return [(layer.at, layer.node.value) for layer in first] == [(layer.at, layer.node.value) for layer in second]


def split_image(image: str) -> tuple[str, str, str]:
    """Return the name, tag and digest of an image reference."""
    tagged, _, digest = image.partition("@")
    match = re.fullmatch(r"(.*):([^:/]*)", tagged)
    return (match[1], match[2], digest) if match else (tagged, "", digest)


def read_image_names(override: Node) -> tuple[str, str]:
    """Return the image name that an override matches and the one it yields. Argo CD writes ``[old=]new:tag``."""
    old, _, new = override.text().rpartition("=")
    name = split_image(override.text("name") or old or new)[0]
    return name, override.text("newName") or split_image(new)[0] or name


def list_chart_keys(name: str) -> set[str]:
    """Return the normalised keys under which a chart may configure a workload: each suffix of its name."""
    words = name.split("-")
    return {"".join(words[index:]) for index in range(len(words))}


def normalise_key(key: str | int) -> str:
    """Return one spelling for ``repoServer``, ``repo-server`` and ``repo_server``."""
    return re.sub(r"[-_]", "", str(key).lower())
