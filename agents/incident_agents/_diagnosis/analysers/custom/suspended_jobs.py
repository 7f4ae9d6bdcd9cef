"""Suspended CronJobs whose output another workload in the namespace reports as stale."""

import re
from collections.abc import Iterator

from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.confidence import Basis, estimate
from incident_agents._diagnosis.finding import Finding, build_object_finding
from incident_agents._diagnosis.symptoms.log_matches import find_recent_matches
from incident_commander._facts.kube import fields
from incident_commander._facts.logs.gist import extract_message
from incident_commander._facts.logs.heads import get_level
from incident_commander._facts.logs.levels import Level
from incident_commander._facts.logs.matcher import Phrases
from incident_commander._facts.snapshot import citing
from incident_commander.api import kinds
from incident_commander.api.causes import Cause

_STALE_DATA = Phrases([r"\btoo old\b", r"\bstale\b", r"\boutdated\b", r"\bout of date\b", r"\bexpired\b"])
_GENERIC_TOKENS = frozenset({"cron", "cronjob", "sync", "refresh", "update", "import", "daily", "nightly", "hourly"})
"""Parts of CronJob names that do not identify the data being processed."""


def find_suspended_cron_jobs(case: Case) -> Iterator[Finding]:
    """Yield a finding for each suspended CronJob whose name matches a stale-data warning in a workload's log."""
    for cron_job in (obj for obj in case.evidence.list_objects(kinds.CRON_JOB) if fields.flag(obj, "spec", "suspend")):
        name, namespace = fields.name(cron_job), fields.namespace(cron_job)
        warnings = [
            (workload, log, line)
            for workload in case.workloads
            if workload.namespace == namespace and workload.name != name
            for log, line in find_recent_matches(case, workload, _STALE_DATA)
            if get_level(line) >= Level.WARN
            and (
                name in line
                or (_tokenise(name) - _GENERIC_TOKENS - _tokenise(f"{namespace} {workload.name}")) & _tokenise(line)
            )
        ]
        if warnings:
            workload, log, line = warnings[-1]
            patch = """-p '{"spec":{"suspend":false}}'"""
            yield build_object_finding(
                Cause.RECONCILIATION_PAUSED,
                cron_job,
                confidence=estimate(Basis.OBSERVED, gaps=1),
                summary=(
                    f"CronJob {name} is suspended, which is probably why {workload.ref} logs: "
                    f"{extract_message(line, 160)}"
                ),
                evidence=(citing.cite_object(cron_job, "spec.suspend"), citing.cite_log(log, line)),
                facts={
                    "reason": "spec.suspend: true",
                    "remedy": (
                        f"If the pause is no longer needed, run: `kubectl patch cronjob {name} -n {namespace} {patch}`"
                    ),
                },
                affected=[consumer for consumer, _, _ in warnings],
            )


def _tokenise(text: str) -> set[str]:
    return {word.removesuffix("s") for word in re.findall(r"[a-z]{4,}", text.lower())}
