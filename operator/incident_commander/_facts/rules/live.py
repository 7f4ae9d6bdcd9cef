"""Advice from a cluster's DiagnosisRules, computed after the diagnosis is final."""

import asyncio
import json
from datetime import timedelta
from itertools import takewhile

import structlog

from incident_commander._core.consensus.envelope import MAX_ENVELOPE
from incident_commander._core.ports import Clock, Cluster, Object
from incident_commander._facts.rules.matching import find_advice
from incident_commander._facts.rules.validation import compile_resources
from incident_commander._facts.snapshot.evidence import Evidence
from incident_commander.api import kinds
from incident_commander.api.statement import MAX_RULE_MATCHES, Diagnosis, RuleMatch
from incident_commander.errors import ClusterError, NotFound

_LIST_TIMEOUT_SECONDS = 1.0
_MATCH_TIMEOUT = timedelta(seconds=0.5)
_MAX_DIAGNOSIS_BYTES = MAX_ENVELOPE // 2
"""Leaves space for base64 and the signature, so that advice never makes a diagnosis too large to publish."""

_log = structlog.get_logger(__name__)


async def list_rules(cluster: Cluster, namespace: str | None) -> list[Object]:
    """List DiagnosisRules; there are none if the CRD is not installed. Raises ``ClusterError``."""
    try:
        return await cluster.list(kinds.DIAGNOSIS_RULE, namespace)
    except NotFound:
        return []


async def read_advice(
    cluster: Cluster, clock: Clock, namespace: str, evidence: Evidence, diagnosis: Diagnosis
) -> list[RuleMatch]:
    """Match a namespace's rules within fixed time and size limits. A failure only loses advice."""
    if diagnosis.explained:  # changed advice would republish the statement that closes the Incident without a page
        return []
    try:
        async with asyncio.timeout(_LIST_TIMEOUT_SECONDS):
            bodies = await list_rules(cluster, namespace)
    except (ClusterError, TimeoutError) as error:
        _log.warning("Cannot list DiagnosisRules; continuing without advice", namespace=namespace, error=repr(error))
        return []
    deadline = clock.now() + _MATCH_TIMEOUT
    rules = list(compile_resources(takewhile(lambda _: clock.now() < deadline, bodies)))
    advice = find_advice(rules, evidence, diagnosis, lambda: clock.now() < deadline)[:MAX_RULE_MATCHES]
    if clock.now() >= deadline:
        _log.warning("DiagnosisRules timed out; add selectors or remove rules", namespace=namespace)
    while advice and len(json.dumps([part.to_json() for part in (diagnosis, *advice)])) > _MAX_DIAGNOSIS_BYTES:
        advice.pop()
    return advice
