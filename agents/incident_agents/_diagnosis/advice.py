"""The advice stage: explain the best findings, then pass all of their advice through one safety filter."""

import re
from dataclasses import replace

from incident_agents._diagnosis.attribution.results import withdraw_failed_revert
from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.complaints.generic import add_error_detail
from incident_agents._diagnosis.complaints.lead import quote_message
from incident_agents._diagnosis.finding import MAX_FACT_LENGTH, Finding
from incident_agents._diagnosis.reasons.ambiguous_errors import add_possible_causes
from incident_agents._diagnosis.reasons.config_errors import add_config_reaction
from incident_agents._diagnosis.reasons.dependency_health import add_dependency_health
from incident_agents._diagnosis.reasons.migrations import flag_migration
from incident_agents._diagnosis.reasons.outside import flag_external_cause
from incident_agents._diagnosis.reasons.stale_config import confirm_stale_config
from incident_agents._diagnosis.remedy import Remedy
from incident_agents._diagnosis.symptoms.known_errors import ROUTINE_ERRORS, match_known_error
from incident_commander.api.hypothesis_check import HypothesisCheck

_NODE_FAILURE_TAINT = re.compile(
    r"node\.kubernetes\.io/(not-ready|unreachable|network-unavailable|out-of-service|\w+-pressure)"
)
_TOLERATES = re.compile(r"(?<!not )\btolerat(?:e|ion)\b", re.IGNORECASE)
_MOUNTS_EMPTY_DIR = re.compile(r"\b(mount) an emptyDir(?: or a volume|(?= there| at the directory))", re.IGNORECASE)
_SCRATCH_PATH = re.compile(r"/\.?(?:te?mp|run|cache|logs?|npm|shm)\b")
_DESTROYS_DATA = re.compile(
    r"(?<!not )(?<!an )(?<!never )\b(?:delete|empty|wipe|drop|purge) (?:(?:the|this) pod and )?"
    r"(?:(?:its|the|their|brokers'|unused|unneeded|dead letter) )*"
    r"(?:PVC|claim|volume|data|database|queue)s?\b(?! \.\.\.)",
    re.IGNORECASE,
)
_BACKUP = "Back up the data first."
_GENERIC_PHRASE = re.compile(r"[A-Za-z]+(?: [A-Za-z]+){0,2}")
_OWN_INSTRUCTION = re.compile(r"[:;.,] (?:please )?(?:check that|make sure|ensure that|verify that)\b", re.IGNORECASE)


def add_advice(case: Case, finding: Finding) -> Finding:
    """Complete a ranked finding's advice and make it safe."""
    for add_detail in (
        add_error_detail,
        add_config_reaction,
        add_dependency_health,
        confirm_stale_config,
        flag_migration,
        withdraw_failed_revert,
        add_possible_causes,
    ):
        finding = add_detail(case, finding)
    return filter_advice(flag_external_cause(finding))


def filter_advice(finding: Finding) -> Finding:
    """Amend advice that could lose data, ignore a node failure or contradict its source. Record the check."""
    facts, objection = dict(finding.facts), ""
    if _NODE_FAILURE_TAINT.match(facts.get("taint", "")):
        facts.setdefault("remedy", finding.cause.record.advice.message)
    for name in ("remedy", "lasting"):
        if facts.get(name) and (amendment := _amend_advice(Remedy.of(facts[name]), finding)):
            facts[name], objection = amendment
    message = objection or "the advice matches no known hazard"
    check = HypothesisCheck(name="AdviceSafe", passed=not objection, message=message)
    return replace(finding, facts=facts, checks=(*finding.checks, check))


def _amend_advice(advice: Remedy, finding: Finding) -> tuple[str, str] | None:
    """Return the safe form of the advice and the reason for the change, or None if it needs none."""
    quotes = [citation.value for citation in finding.evidence]
    taint = _NODE_FAILURE_TAINT.search(finding.facts.get("taint") or " ".join((advice, *quotes)))
    if taint and _TOLERATES.search(advice):
        repair = f"Repair or replace the node ({taint[1]}): check its kubelet, machine, free disk space and memory"
        return Remedy(repair, command="kubectl describe nodes"), "a toleration would put pods on a failed node"
    if _MOUNTS_EMPTY_DIR.search(advice) and not any(map(_SCRATCH_PATH.search, quotes)):
        return advice.with_text(_MOUNTS_EMPTY_DIR.sub(r"\1 a volume", advice)), "an emptyDir loses data with its pod"
    if _DESTROYS_DATA.search(advice):
        action = advice.removeprefix(advice.explanation).strip()
        texts = (f"{text} {_BACKUP}" if text.endswith(".") else f"{_BACKUP} {text}" for text in (advice, action))
        safe = next((text for text in texts if len(text) <= MAX_FACT_LENGTH), quote_message(finding.summary))
        return advice.with_text(safe), "the usual fix deletes data, so it needs a backup"
    for quote in filter(_OWN_INSTRUCTION.search, quotes):
        match = match_known_error(ROUTINE_ERRORS, quote)
        if match and _GENERIC_PHRASE.fullmatch(match.match[0]) and match.advice["remedy"] == advice:
            return quote_message(quote), "only a generic phrase matched, and the message has its own instruction"
    return None
