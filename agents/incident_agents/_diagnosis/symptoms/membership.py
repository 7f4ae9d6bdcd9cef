"""Detect replicas that should form a cluster, but each run alone."""

from incident_agents._diagnosis.case import Case, cached_per_case
from incident_agents._diagnosis.workload import Workload
from incident_commander._facts.logs.lexicon import get_phrases
from incident_commander._facts.snapshot.evidence import Log

_ALONE, _TOGETHER = get_phrases("StartedAlone"), get_phrases("MembersTogether")


@cached_per_case
def list_standalone_messages(case: Case, workload: Workload) -> list[tuple[Log, str]]:
    """Return each ready pod's "no peers" line, if there are several pods and all of them have one."""
    messages = [_find_standalone_message(case, log) for pod in workload.ready for log in list(case.logs(pod))[-1:]]
    return list(filter(None, messages)) if len(messages) > 1 and all(messages) else []


def _find_standalone_message(case: Case, log: Log) -> tuple[Log, str] | None:
    """Return the last "no peers" line unless a peer joined later. The first pod always starts alone."""
    parsed_log = case.listen(log)
    last = max(parsed_log.find_matching_groups(_ALONE), key=lambda remark: remark.last, default=None)
    joined = last is not None and any(remark.last > last.last for remark in parsed_log.find_matching_groups(_TOGETHER))
    return (log, last.line) if last is not None and not joined else None
