"""Identification of the failing check behind an aggregate health endpoint, and the dependency involved."""

import re
from collections.abc import Sequence
from dataclasses import dataclass

from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.symptoms.probe_details import FailingProbe
from incident_agents._diagnosis.topology.external_hosts import FAILED, classify_call_failure, extract_called_hosts
from incident_commander._facts.logs.addresses import CONNECTION_FAILURES, Address, is_ip, parse_hosts
from incident_commander._facts.logs.lexicon import get_phrases
from incident_commander._facts.logs.transcript import RECENCY_RECENT
from incident_commander._facts.snapshot import citing
from incident_commander.api.statement import Citation

_FAILED = get_phrases("CheckFailed")
_MAIL_ADDRESS = re.compile(r"host, port: ([\w.-]{1,253}), (\d{1,5})")
"""Jakarta Mail's MailConnectException."""
_MAX_RECORD_LINES = 4
"""Lines searched for the reason: the failure line and the start of the exception."""


@dataclass(frozen=True, slots=True)
class FailedCheck:
    """A failing health check.

    ``dependency_failed`` is True if a dependency is unreachable, which a restart cannot fix. ``missed`` is its address,
    if logged.
    """

    name: str
    citation: Citation
    dependency_failed: bool
    missed: Address | None = None


def find_failed_check(case: Case, failing: FailingProbe) -> FailedCheck | None:
    """Return the most recent failed check in the container's current or previous log."""
    for log in case.logs(failing.pod, failing.container.name):
        parsed_log = case.listen(log)
        failures = (remark for remark in parsed_log.iter_containing(_FAILED.texts) if _FAILED.search(remark.line))
        last = max(failures, key=lambda remark: remark.last, default=None)
        match = _FAILED.search(last.line) if last is not None else None
        if last is not None and match is not None and parsed_log.recency(last.last) >= RECENCY_RECENT:
            record = log.lines[last.last : last.last + _MAX_RECORD_LINES]
            is_dependency = any(map(CONNECTION_FAILURES.search, record))
            return FailedCheck(
                match["name"],
                citing.cite_log(log, last.line),
                is_dependency,
                _find_unreachable_address(record) if is_dependency else None,
            )
    return None


def find_unreachable_host(case: Case, failing: FailingProbe) -> str:
    """Return a host other than a Service that the container recently failed to call, or an empty string."""
    candidates = (
        address.host
        for log in map(case.listen, case.logs(failing.pod, failing.container.name))
        for group in log.iter_containing(FAILED.texts)
        if log.recency(group.last) >= RECENCY_RECENT and classify_call_failure(group.line)
        for address in parse_hosts(group.line)
        if address.host in extract_called_hosts(group.line) and not case.service_at(address, failing.workload.namespace)
    )
    return min(candidates, default="")


def _find_unreachable_address(record: Sequence[str]) -> Address | None:
    """Return the first address in the record's connection errors, preferring host names to IPs."""
    lines = [
        _MAIL_ADDRESS.sub(r"\1:\2", line)
        for line in record
        if CONNECTION_FAILURES.search(line) or _MAIL_ADDRESS.search(line)
    ]
    return min(
        (address for line in lines for address in parse_hosts(line)),
        key=lambda candidate: is_ip(candidate.host),
        default=None,
    )
