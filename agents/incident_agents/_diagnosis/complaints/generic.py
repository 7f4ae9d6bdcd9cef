"""Add the most relevant error message and its remedy to findings that only state that something fails."""

from dataclasses import replace

from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.complaints.lead import Lead, find_lead_for
from incident_agents._diagnosis.finding import Finding
from incident_agents._diagnosis.ranking import CONFIDENCE_THRESHOLD
from incident_agents._diagnosis.reasons.meanings import add_meaning
from incident_agents._diagnosis.remedy import Remedy
from incident_agents._diagnosis.symptoms.known_errors import KnownErrorMatch, match_known_error, prefilter_known_errors
from incident_commander._facts.kube import fields
from incident_commander._facts.logs.gist import extract_message
from incident_commander.api.causes import Cause

_GENERIC_CAUSES = frozenset(
    {
        Cause.CRASH_LOOP,
        Cause.APP_NOT_ANSWERING,
        Cause.PROBE_MISCONFIGURED,
        Cause.CRON_JOB_FAILING,
        Cause.CUSTOM_RESOURCE_FAILED,
        Cause.DEPENDENCY_SLOW,
    }
)
_EXTERNAL_HOST_REMEDIES = {
    "TimedOut": (
        "Check whether {} is healthy. If no connection is established, check the network path: firewalls, security "
        "groups, routes and NetworkPolicies."
    ),
    "RateLimited": (
        "Send fewer requests to {} (add caching or a longer retry backoff), or ask its owner to raise the quota."
    ),
}
"""Remedies for a slow external host, by the ``reason`` fact."""
_MIN_SCORE = 0.5
"""A message with a lower score adds little to the finding."""
_QUOTE_PREFIX_LENGTH, _MAX_QUOTE_LENGTH = 40, 200
"""The prefix is used to detect that a summary already quotes a message."""


def add_error_detail(case: Case, finding: Finding) -> Finding:
    """Add an error message and a remedy to a generic finding that has no remedy yet."""
    if finding.cause not in _GENERIC_CAUSES or finding.confidence < CONFIDENCE_THRESHOLD or finding.facts.get("remedy"):
        return finding
    if (
        finding.cause is Cause.PROBE_MISCONFIGURED
        and finding.facts.get("lasting")
        and finding.facts["problem"] != "Timing"
    ):
        return finding  # server errors about a misconfigured probe are only an effect
    if (known_error := _find_known_error(finding)) is not None:
        excerpt = extract_message(known_error.match.string, _MAX_QUOTE_LENGTH, preferred=known_error.match.re)
        quoted = (
            known_error.match[0][:_QUOTE_PREFIX_LENGTH] in finding.summary
            or excerpt[:_QUOTE_PREFIX_LENGTH] in finding.summary
        )
        # the summary already quotes the log
        has_exit_message = finding.cause in (Cause.CRASH_LOOP, Cause.CRON_JOB_FAILING)
        finding = finding.add_note("" if quoted or has_exit_message else f"it reports: {excerpt}{known_error.meaning}")
        finding = add_meaning(finding, Remedy.of(known_error.advice["remedy"]))
        return replace(finding, facts={**finding.facts, **known_error.advice})
    if finding.cause is Cause.DEPENDENCY_SLOW and finding.facts.get("reason"):
        remedy = _EXTERNAL_HOST_REMEDIES.get(finding.facts["reason"], "").format(
            finding.facts.get("dependency", "it")[:80]
        )
        return replace(finding, facts={**finding.facts, "remedy": remedy}) if remedy and not finding.object else finding
    best = find_lead_for(case, finding.affected | _get_node_refs(case, finding), _MIN_SCORE)
    if best is None:
        return finding
    return replace(
        finding.add_note(_format_quote(finding, best)),
        evidence=tuple(dict.fromkeys((*finding.evidence[:6], best.error.citation, *finding.evidence[6:]))),
        facts={**finding.facts, "remedy": best.remedy},
    )


def _find_known_error(finding: Finding) -> KnownErrorMatch | None:
    """Return the first known error among the finding's citations."""
    for citation in finding.evidence:
        if (match := match_known_error(prefilter_known_errors(citation.value.lower()), citation.value)) is not None:
            return match
    return None


def _format_quote(finding: Finding, best: Lead) -> str:
    """Return a note that quotes the error and its source, or nothing if the summary already quotes it."""
    excerpt = extract_message(best.error.message, _MAX_QUOTE_LENGTH)
    about = best.error.subject
    source = "it" if about is None or about == finding.object else str(about)
    return "" if excerpt[:_QUOTE_PREFIX_LENGTH] in finding.summary else f"{source} reports: {excerpt}"


def _get_node_refs(case: Case, finding: Finding) -> frozenset[str]:
    """Return the nodes that run the finding's pods, since a node error may be the cause."""
    pods = (pod for workload in case.workloads if workload.ref in finding.affected for pod in workload.active_pods)
    return frozenset(f"Node/{fields.text(pod, 'spec', 'nodeName')}" for pod in pods)
