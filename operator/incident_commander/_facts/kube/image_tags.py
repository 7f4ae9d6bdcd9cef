"""Decide whether an image reference can resolve to another build when a pod is recreated."""

from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields

_FLOATING_TAGS = frozenset({"", "latest", "main", "master", "develop", "stable", "edge", "nightly"})


def split_image(image: str) -> tuple[str, str]:
    """Return the repository and tag of an image reference. The tag may be empty."""
    registry, slash, rest = image.partition("@")[0].rpartition("/")
    name, _, tag = rest.partition(":")
    return registry + slash + name, tag


def has_floating_tag(container: Object) -> bool:
    """Return True if the tag moves by convention, so that a node without the image may pull another build."""
    image = fields.text(container, "image")
    is_pulled = bool(image) and container.get("imagePullPolicy") != "Never"
    return is_pulled and "@" not in image and split_image(image)[1] in _FLOATING_TAGS


def has_mutable_image(container: Object) -> bool:
    """Return True if the image has no digest, and its tag floats or is pulled at every start."""
    is_pinned = "@" in fields.text(container, "image")
    return has_floating_tag(container) or (not is_pinned and container.get("imagePullPolicy") == "Always")
