"""A mesh is told to encrypt for pods that have no sidecar. Left to itself it would send plainly to those.

https://istio.io/latest/docs/ops/configuration/traffic-management/tls-configuration/#auto-mtls
"""

from __future__ import annotations

from collections.abc import Iterator

from incident_agents.diagnosis.analysers.custom.ties import resources
from incident_agents.diagnosis.case import Case
from incident_agents.diagnosis.finding import Finding, of_object
from incident_agents.diagnosis.remedy import Remedy
from incident_agents.diagnosis.topology.external_hosts import OUTBOUND
from incident_agents.diagnosis.workload import Workload
from incident_commander.api.causes import Cause
from incident_commander.api.statement import Citation
from incident_commander.evidence import citing, fields
from incident_commander.evidence.evidence import reference
from incident_commander.evidence.logs.transcript import LATELY
from incident_commander.ports import Object

_SURE = 92
_TLS_MODE = ("spec", "trafficPolicy", "tls", "mode")


def unencrypted(case: Case) -> Iterator[Finding]:
    """One finding for each DestinationRule that has sidecars speak mutual TLS to a host that answers plainly."""
    rules = [one for one in resources(case).values() if fields.text(one, *_TLS_MODE) == "ISTIO_MUTUAL"]
    done: set[str] = set()
    for workload in case.workloads if rules else ():
        for host, cited in _answering_plainly(case, workload):
            covering = (rule for rule in rules if _covers(rule, host))
            rule = min(covering, key=lambda one: "*" in fields.text(one, "spec", "host"), default=None)
            if rule is None or reference(rule) in done:
                continue
            done.add(reference(rule))
            name = host.partition(".")[0]
            yield of_object(
                Cause.GATEWAY_MISROUTED,
                rule,
                confidence=_SURE,
                summary=f"DestinationRule {fields.name(rule)} has callers speak mutual TLS to {host}, which answers "
                "plainly, as pods without a sidecar do",
                evidence=[cited, citing.of_object(rule, ".".join(_TLS_MODE))],
                facts={
                    "route": name,
                    "remedy": Remedy(
                        f"Take tls.mode out of DestinationRule {fields.name(rule)}: Istio then "
                        "chooses for each pod. Or have a sidecar injected into the pods of "
                        f"{name}, and restart them.",
                        target=f"DestinationRule/{fields.name(rule)}",
                    ),
                    "avoid": "a restart of its callers, or more retries",
                },
                about=[workload],
            )


def _answering_plainly(case: Case, workload: Workload) -> Iterator[tuple[str, Citation]]:
    """Hosts of which the access log of its sidecar says so."""
    for listened in case.listen_to(workload):
        for remark in listened.holding(("wrong_version_number",)):
            if (asked := OUTBOUND.search(remark.line)) is not None and listened.recency(remark.last) >= LATELY:
                yield asked["host"], citing.of_log(listened.log, remark.line)


def _covers(rule: Object, host: str) -> bool:
    """A short name is one in the rule's own namespace."""
    named = fields.text(rule, "spec", "host")
    if named.startswith("*"):
        return host.endswith(named[1:])
    return host == named if "." in named else host.startswith(f"{named}.{fields.namespace(rule)}.svc.")
