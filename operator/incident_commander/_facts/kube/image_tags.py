"""Decide whether an image reference can resolve to another build when a pod is recreated."""

import re

from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields

_FLOATING_TAGS = frozenset({"", "latest", "main", "master", "develop", "stable", "edge", "nightly"})
_VERSION = re.compile(r"v?(\d{1,9})\.(\d{1,9})(?:$|[.+_-])")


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


def is_version_jump(old_tag: str, new_tag: str) -> bool:
    """Return True for a new major version, a new minor one before 1.0, or one that skips a minor version."""
    old, new = _VERSION.match(old_tag), _VERSION.match(new_tag)
    if old is None or new is None:
        return False
    (old_major, old_minor), (new_major, new_minor) = (map(int, match.groups()) for match in (old, new))
    return new_major > old_major or (new_major == old_major and new_minor - old_minor > (1 if new_major else 0))
