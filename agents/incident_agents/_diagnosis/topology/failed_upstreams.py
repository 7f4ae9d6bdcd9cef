"""Find requests that a gateway failed to deliver, by upstream pod address."""

import re
from collections.abc import Iterator, Sequence

from incident_agents._diagnosis.case import Case, cached_per_case
from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander._facts.logs.addresses import is_ip
from incident_commander._facts.snapshot import citing
from incident_commander._facts.snapshot.evidence import Log, Note
from incident_commander.api.statement import Citation

_STATUSES = ("502", "503", "504")
"""Statuses that a gateway returns when the upstream does not respond."""
_FAILED = re.compile(r"(?<![\w.:/-])50[234](?![\w.:/-])")
_PEER = re.compile(r"(?<![\d.])(\d{1,3}(?:\.\d{1,3}){3}:\d{1,5})(?!\d)")
_STATUS = re.compile(r'(?:HTTP/[\d.]+"|[sS]tatus"?[:=]) ?"?(?P<code>[1-5]\d\d)\b')
_RECENT_REQUESTS = 10
"""Number of latest requests that represent the current state."""
_MAX_LINES = 200
"""Lines retained per upstream address."""


def cite_failed_requests(case: Case, pod: Object, port: int) -> list[Citation]:
    """Cite failed requests to a pod's port from container logs and saved load balancer logs."""
    address = fields.text(pod, "status", "podIP")
    if not address or fields.flag(pod, "spec", "hostNetwork"):
        return []  # a hostNetwork address does not identify one pod
    failures = _index_by_peer(case).get(f"{address}:{port}", ())
    return [
        citing.cite_log(source, line) if isinstance(source, Log) else citing.cite_note(source, line)
        for source, line in failures
    ]


def list_request_results(case: Case, pod: Object, port: int) -> list[tuple[bool, Citation]]:
    """Return (succeeded, citation) for the latest logged requests to a pod's port."""
    address = fields.text(pod, "status", "podIP")
    if not address or fields.flag(pod, "spec", "hostNetwork"):
        return []
    peer = f"{address}:{port}"
    lines = ((log, line) for log in case.evidence.logs for line in log.lines if peer in line)
    matches = ((log, line, _STATUS.search(line)) for log, line in lines if peer in _PEER.findall(line))
    responses = [
        (status["code"] < "4", citing.cite_log(log, line)) for log, line, status in matches if status is not None
    ]
    return responses[-_RECENT_REQUESTS:] or [(False, cited) for cited in cite_failed_requests(case, pod, port)]


@cached_per_case
def _index_by_peer(case: Case) -> dict[str, Sequence[tuple[Log | Note, str]]]:
    """Index failed request lines by upstream ``address:port``."""
    index: dict[str, dict[tuple[int, str], tuple[Log | Note, str]]] = {}
    for source, line, peer in _scan_failures(case):
        lines = index.setdefault(peer, {})
        if len(lines) < _MAX_LINES:
            lines[id(source), line] = source, line
    return {peer: [*lines.values()] for peer, lines in index.items()}


def _scan_failures(case: Case) -> Iterator[tuple[Log | Note, str, str]]:
    """Yield the source, line and ``IP:port`` of each logged 502, 503, 504 or connection error."""
    sources: Sequence[Log | Note] = (*case.evidence.logs, *case.evidence.notes)
    for source in sources:
        for line in source.lines:
            if any(status in line for status in _STATUSES) and _FAILED.search(line):
                yield from ((source, line, peer) for peer in _PEER.findall(line))
    for errors in case.connection_errors.values():
        for error in errors:
            if error.address.port and is_ip(error.address.host):
                yield error.log, error.line, f"{error.address.host}:{error.address.port}"
