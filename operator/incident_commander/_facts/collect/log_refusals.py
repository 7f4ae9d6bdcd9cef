"""Normalise log request errors so that logs missing for the same reason share one message. Pure.

The errors come from the kubelet (``validateContainerLogStatus`` in pkg/kubelet/kubelet_pods.go) and from the API
server's HTTP client.
"""

import re

_NOT_STARTED = re.compile(r"is waiting to start|previous terminated container .* not found")
_REQUEST_PREFIX = re.compile(r"^(?:no (?:previous )?log of \S+: )?(?:GET /\S*: )?(?:\d{3} \w+: )?")
_NODE = re.compile(r'Get "?https?://(?P<node>[^/"\s]+?)(?::\d+)?/containerLogs/[^"\s]*"?: (?P<why>.*)', re.DOTALL)
_DIAL_PREFIX = re.compile(r"dial tcp \S+: (?:connect: )?")


def never_started(refusal: str) -> bool:
    """Return True if the error means that the container never started, so no log is missing."""
    return _NOT_STARTED.search(refusal) is not None


def normalise_log_error(refusal: str) -> str:
    """Return the error message without the request URL and the log's name."""
    if (match := _NODE.search(refusal)) is not None:
        return f"cannot fetch logs from node {match['node']}: {_DIAL_PREFIX.sub('', match['why'])}"
    return _REQUEST_PREFIX.sub("", refusal)
