"""An HTTP proxy logs denials for a failing client, which only sees a 403 of unknown origin."""

import re
from collections.abc import Iterator

from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.confidence import Basis, estimate
from incident_agents._diagnosis.finding import Finding, build_workload_finding
from incident_agents._diagnosis.remedy import Remedy
from incident_agents._diagnosis.symptoms.config_edits import find_config_edit
from incident_agents._diagnosis.symptoms.failure_rate import measure_failures
from incident_agents._diagnosis.symptoms.log_matches import find_recent_matches
from incident_agents._diagnosis.topology.endpoints import index_by_pod_ip
from incident_agents._diagnosis.workload import Workload
from incident_commander._facts.kube import fields
from incident_commander._facts.kube.authors import get_tool_name
from incident_commander._facts.logs.matcher import Phrases
from incident_commander._facts.snapshot import citing
from incident_commander.api.causes import Cause
from incident_commander.api.statement import Citation

_DENIED = Phrases([r"(?P<client>[\da-f.:]{7,45}) TCP_DENIED/40[37] \d+ [A-Z]+ (?:\w+://)?(?P<host>[^\s/]{1,260})"])
"""Squid's native log format: https://wiki.squid-cache.org/Features/LogFormat."""
_NO_PROXY = re.compile("no_proxy", re.IGNORECASE)


def find_proxy_denials(case: Case) -> Iterator[Finding]:
    """Yield a finding per proxy whose latest denial is for a failing workload. Most other denials are intended."""
    for proxy in case.workloads:
        for log, line in find_recent_matches(case, proxy, _DENIED, min_matches=3)[-1:]:
            match = _DENIED.search(line)
            caller = index_by_pod_ip(case).get(match["client"]) if match is not None else None
            if match is not None and caller is not None and (failure := measure_failures(case, caller)) is not None:
                yield _build_finding(proxy, caller, match["host"], [citing.cite_log(log, line), failure.citations[0]])


def _build_finding(proxy: Workload, caller: Workload, host: str, citations: list[Citation]) -> Finding:
    """Build the finding for a forward proxy that denies a client's requests."""
    denial = f"the HTTP proxy {proxy.name} denies requests from {caller.short_ref} to {host}"
    names = [
        fields.text(container, "name")
        for container in fields.items(caller.object, "spec", "template", "spec", "containers")
    ]
    changed = (variable for name in names for variable in caller.changed_variables(name) if caller.recent_release)
    if variable := next(filter(_NO_PROXY.fullmatch, changed), ""):
        summary = f"{denial}, which go through the proxy because the client's latest revision changed {variable}"
        facts = {
            "variable": variable,
            "address": host,
            "remedy": Remedy(f"Add {host} back to {variable} of {caller.short_ref}.", target=caller.short_ref),
        }
        cause, suspect, confidence = Cause.DEPENDENCY_ADDRESS_WRONG, caller, estimate(Basis.OBSERVED, timing=True)
    elif (edit := find_config_edit(proxy)) is not None:
        summary = f"{denial} since {get_tool_name(edit.author)} changed its ConfigMap {fields.name(edit.config_map)}"
        cause, suspect, confidence, facts = (
            Cause.CONFIGURATION_CHANGED,
            proxy,
            estimate(Basis.OBSERVED, timing=True),
            edit.facts,
        )
    else:
        remedy = (
            f"Allow {host} in the rules of {proxy.name}. If the host is in the cluster, add it to NO_PROXY instead."
        )
        summary, facts = denial, {"dependency": proxy.name, "dependent": caller.short_ref, "remedy": remedy}
        cause, suspect, confidence = Cause.DEPENDENCY_DOWN, proxy, estimate(Basis.OBSERVED)
    return build_workload_finding(
        cause, suspect, confidence=confidence, summary=summary, evidence=citations, facts=facts, affected=[caller]
    )
