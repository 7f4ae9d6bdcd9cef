"""Parse the API server's errors for failed admission webhook calls."""

import re
from collections.abc import Iterable

from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander._facts.redaction.lines import clean_line

_CALL = re.compile(
    r'failed calling webhook "(?P<name>[^"]{1,253})".{0,400}?https?://(?P<service>[a-z0-9-]{1,63})\.'
    r'(?P<place>[a-z0-9-]{1,63})\.svc\b[^" ]{0,300}"?:? ?(?P<why>.*)'
)
"""https://github.com/kubernetes/apiserver/blob/master/pkg/util/webhook/error.go, with the error of the call."""
_MAX_NAMESPACES = 2


def failed_call(message: str) -> re.Match[str] | None:
    """Match a failed webhook call, capturing the webhook, its Service and namespace, and the error."""
    return _CALL.search(clean_line(message))


def find_webhook_namespaces(events: Iterable[Object], namespace: str) -> list[str]:
    """Return up to two other namespaces that host the webhooks failing in these Events."""
    calls = (failed_call(fields.text(event, "message")) for event in events if fields.text(event, "type") == "Warning")
    return [backend for backend in dict.fromkeys(call["place"] for call in calls if call) if backend != namespace][
        :_MAX_NAMESPACES
    ]
