"""The values in effect in a definition, whichever of its layers sets them. Pure."""

from collections.abc import Iterator, Sequence

from incident_commander._core.ports import Object
from incident_commander._fixes.gitops.documents import Keys, Node
from incident_commander._fixes.gitops.layers import Layer, Role, read_image_names, split_image
from incident_commander._fixes.gitops.scalars import name_items

Field = tuple[str, Keys]
"""The kind of input, and the keys of one value in it."""
MANIFEST, VALUES, GENERATED, OPAQUE = "manifest", "values", "generated", "opaque"


def is_chart_version(field: Field) -> bool:
    """Return True for the version of a chart in the repository, which only labels its content."""
    return field[1][1:] == ("version",) and str(field[1][0]).endswith("Chart.yaml")


def list_changes(obj: Object, first: Sequence[Layer], second: Sequence[Layer]) -> list[Field]:
    """Return the fields whose value differs between two definitions."""
    old, new = flatten(obj, first), flatten(obj, second)
    return [field for field in old | new if old.get(field) != new.get(field)]


def flatten(obj: Object, layers: Sequence[Layer]) -> dict[Field, object]:
    """Return the value in effect for each field, so that moving a value or editing an overridden one is no change."""
    values: dict[Field, object] = {}
    for layer in layers:
        node = layer.node
        if layer.role is Role.IMAGE:
            values |= {f: _override(str(image), node) for f, image in values.items() if f[1][-1:] == ("image",)}
        elif layer.role is Role.OPAQUE:
            names = tuple(key for key in node.keys if isinstance(key, str)) or (node.file,)
            for keys, leaf in node.iter_leaves(names):
                field = (GENERATED if layer.is_generated and "options" not in keys else OPAQUE, keys)
                values[field] = (values.get(field), leaf.value)  # It is unknown which of several inputs wins.
        else:
            kind = MANIFEST if layer.role is Role.FIELDS else VALUES
            if kind == VALUES:  # Helm merges only maps. Any other value replaces everything below its key.
                replaced = set(_iter_non_maps(node.value, layer.at))
                values = {f: value for f, value in values.items() if f[0] != VALUES or not _is_below(f[1], replaced)}
            values |= {(kind, keys): leaf.value for keys, leaf in node.iter_leaves(name_items(obj, layer.at))}
    return values


def _iter_non_maps(value: object, keys: Keys) -> Iterator[Keys]:
    if isinstance(value, dict):
        for key, child in value.items():
            yield from _iter_non_maps(child, (*keys, key))
    elif value is not None or len(keys) > 1:  # An empty section does not remove a subchart's defaults.
        yield keys


def _is_below(keys: Keys, parents: set[Keys]) -> bool:
    return any(keys[:length] in parents for length in range(1, len(keys)))


def _override(image: str, override: Node) -> str:
    """Apply a Kustomize image override."""
    (matched, new_name), (name, tag, digest) = read_image_names(override), split_image(image)
    if name != matched:
        return image
    _, new_tag, new_digest = split_image(override.text().rpartition("=")[2])
    new_tag, new_digest = str(override.get("newTag").value or new_tag), override.text("digest") or new_digest
    if new_tag or new_digest:
        tag, digest = new_tag, new_digest
    return new_name + (tag and f":{tag}") + (digest and f"@{digest}")
