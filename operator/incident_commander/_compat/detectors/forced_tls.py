"""A DestinationRule forces mutual TLS to pods without a sidecar, for which auto mTLS would use plaintext.

https://istio.io/latest/docs/ops/configuration/traffic-management/tls-configuration/#auto-mtls
"""

from __future__ import annotations

from collections.abc import Iterator

from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.custom_resources.relations import get_resources
from incident_agents._diagnosis.finding import Finding, build_object_finding
from incident_agents._diagnosis.remedy import Remedy
from incident_agents._diagnosis.topology.external_hosts import OUTBOUND
from incident_agents._diagnosis.workload import Workload
from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander._facts.logs.transcript import RECENCY_RECENT
from incident_commander._facts.snapshot import citing
from incident_commander._facts.snapshot.evidence import reference
from incident_commander.api.causes import Cause
from incident_commander.api.statement import Citation

_CONFIDENCE = 92
_TLS_MODE = ("spec", "trafficPolicy", "tls", "mode")


def find_forced_mtls(case: Case) -> Iterator[Finding]:
    """Yield a finding per DestinationRule that forces mutual TLS to a plaintext host."""
    rules = [obj for obj in get_resources(case).values() if fields.text(obj, *_TLS_MODE) == "ISTIO_MUTUAL"]
    reported: set[str] = set()
    for workload in case.workloads if rules else ():
        for host, citation in _find_plaintext_hosts(case, workload):
            covering = (rule for rule in rules if _matches_host(rule, host))
            rule = min(covering, key=lambda obj: "*" in fields.text(obj, "spec", "host"), default=None)
            if rule is None or reference(rule) in reported:
                continue
            reported.add(reference(rule))
            name = host.partition(".")[0]
            yield build_object_finding(
                Cause.GATEWAY_MISROUTED,
                rule,
                confidence=_CONFIDENCE,
                summary=(
                    f"DestinationRule {fields.name(rule)} forces mutual TLS to {host}, which responds in plaintext, "
                    "as pods without a sidecar do"
                ),
                evidence=[citation, citing.cite_object(rule, ".".join(_TLS_MODE))],
                facts={
                    "route": name,
                    "remedy": Remedy(
                        f"Remove tls.mode from DestinationRule {fields.name(rule)} so that Istio chooses per pod. Or "
                        f"enable sidecar injection for the pods of {name} and restart them.",
                        target=f"DestinationRule/{fields.name(rule)}",
                    ),
                    "avoid": "restarting the clients or adding retries",
                },
                affected=[workload],
            )


def _find_plaintext_hosts(case: Case, workload: Workload) -> Iterator[tuple[str, Citation]]:
    """Yield the hosts that responded to a TLS handshake in plaintext, according to the sidecar's access log."""
    for indexed_log in case.listen_to(workload):
        for line_group in indexed_log.iter_containing(("wrong_version_number",)):
            if (match := OUTBOUND.search(line_group.line)) is not None and indexed_log.recency(
                line_group.last
            ) >= RECENCY_RECENT:
                yield match["host"], citing.cite_log(indexed_log.log, line_group.line)


def _matches_host(rule: Object, host: str) -> bool:
    """Return True if the rule applies to the host. Short names resolve in the rule's namespace."""
    rule_host = fields.text(rule, "spec", "host")
    if rule_host.startswith("*"):
        return host.endswith(rule_host[1:])
    return host == rule_host if "." in rule_host else host.startswith(f"{rule_host}.{fields.namespace(rule)}.svc.")
