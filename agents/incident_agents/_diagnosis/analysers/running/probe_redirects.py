"""Detection of probes that fail after a redirect. The kubelet follows same-host redirects, including to HTTPS.

https://github.com/kubernetes/kubernetes/issues/136698
"""

import re
from typing import NamedTuple

from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.symptoms.probe_details import FailingProbe, resolve_port
from incident_commander._facts.kube import fields

_REQUEST_URL = re.compile(r'\bGet "?(?P<scheme>https?)://(?:\[[^\]]{1,60}\]|[^/:\s"]{1,253})(?::(?P<port>\d{1,5}))?')
_REDIRECT_LOOP = re.compile(r"(?:stopped|failed) after \d+ redirects")
_CLIENT_ERROR = re.compile(r"statuscode: (?P<code>4\d\d)")


class Redirect(NamedTuple):
    """A redirect that makes a probe fail, with a clause for the summary."""

    description: str
    is_to_https: bool = False


def find_probe_redirect(case: Case, failing: FailingProbe) -> Redirect | None:
    """Return the redirect that makes the probe fail, if any."""
    http_get = fields.mapping(failing.spec, "httpGet")
    if not http_get:
        return None
    if _REDIRECT_LOOP.search(failing.message):
        return Redirect("is redirected in a loop")
    if (url := _REQUEST_URL.search(failing.message)) is not None:
        if url["scheme"] == "https" and fields.text(http_get, "scheme").upper() != "HTTPS":
            return Redirect("uses plain HTTP and is redirected to HTTPS, where the request fails", is_to_https=True)
        # The kubelet's own URL always includes the port, so a URL without one came from a redirect.
        default_port, probed_port = (
            443 if url["scheme"] == "https" else 80,
            resolve_port(failing.container.spec, http_get.get("port")),
        )
        if not url["port"] and probed_port not in (None, default_port):
            return Redirect(
                f"checks port {probed_port} and is redirected to port {default_port}, where the request fails"
            )
    if (status := _CLIENT_ERROR.search(failing.message)) is not None and _has_logged_redirect(
        case, failing, fields.text(http_get, "path")
    ):
        return Redirect(f"is redirected to a page that returns {status['code']}")
    return None


def _has_logged_redirect(case: Case, failing: FailingProbe, path: str) -> bool:
    """Return True if the container's access log shows a redirect response for the probe's path."""
    redirect = re.compile(rf'GET {re.escape(path or "/")} HTTP/[\d.]+"? 30[12378]\b')
    logs = case.logs(failing.pod, failing.container.name)
    return any(redirect.search(line) for log in logs for line in log.lines[-50:])
