"""Classification of image pull errors from the kubelet, the runtime and the registry.

The kubelet relays the registry's response. containerd, CRI-O and dockershim format it differently, but all include the
HTTP status or dial error. The kubelet's own reasons are listed in
https://github.com/kubernetes/kubernetes/blob/master/pkg/kubelet/images/types.go
"""

import re
from collections.abc import Mapping
from dataclasses import dataclass

from incident_agents._diagnosis.confidence import Basis, estimate
from incident_agents._diagnosis.symptoms.platform_failures import Failure, load_failures, match_failure_mode
from incident_commander.api.causes import Cause

_REPORTED = estimate(Basis.REPORTED)


@dataclass(frozen=True, slots=True, kw_only=True)
class PullFailure(Failure):
    """A kind of pull failure. ``problem`` is the fact for an unreachable registry; ``confidence`` is the confidence."""

    cause: Cause
    problem: str = ""
    confidence: int = _REPORTED


def _build_failure(cause: str, inferred: bool = False, **texts: str) -> PullFailure:
    """Build a table entry. ``inferred`` marks a message that does not state the cause."""
    confidence = estimate(Basis.OBSERVED, gaps=1) if inferred else _REPORTED
    return PullFailure(cause=Cause(cause), confidence=confidence, **texts)


OF_KUBELET: Mapping[str, PullFailure] = {
    "InvalidImageName": PullFailure(
        "InvalidImageName",
        "is not a valid image reference",
        "Correct the image name: {corrected}.",
        cause=Cause.IMAGE_NOT_FOUND,
    ),
    "ErrImageNeverPull": PullFailure(
        "ErrImageNeverPull",
        "is not on the node, and its imagePullPolicy Never prevents a pull",
        "Load the image onto {node}, or set imagePullPolicy to IfNotPresent.",
        cause=Cause.IMAGE_NOT_FOUND,
    ),
}
"""Waiting reasons that identify the failure without a message."""

FAILURES = load_failures("pull", _build_failure)
"""In order of precedence, for messages that match several failures."""

NETWORK = load_failures("pull-network", _build_failure)
"""Generic network failures that are not specific to registries."""

AMBIGUOUS = PullFailure(
    "ImageMissingOrPrivate",
    "does not exist in its registry, or requires credentials",
    cause=Cause.IMAGE_NOT_FOUND,
    confidence=estimate(Basis.OBSERVED, gaps=1),
)
REFUSED = PullFailure(
    "PullRefused", "cannot be pulled: the registry denied access", "{login}", cause=Cause.IMAGE_PULL_UNAUTHORIZED
)
MISSING = load_failures("pull-missing", _build_failure)


def match_pull_failure(message: str) -> PullFailure | None:
    """Return the failure that a pull error message matches, or None."""
    match = match_failure_mode(message, (*FAILURES, AMBIGUOUS, *NETWORK, REFUSED, *MISSING))
    return match[0] if match is not None else None


_MIRROR = re.compile(r"https?://(?P<mirror>[^/\s\"]{1,253})/v2/[^\s\"]{0,500}\?ns=")
"""containerd adds the upstream registry to mirror URLs as the ``ns`` parameter."""


def find_mirror(message: str) -> str:
    """Return the registry mirror in a pull error message, or an empty string."""
    match = _MIRROR.search(message)
    return match["mirror"] if match is not None else ""
