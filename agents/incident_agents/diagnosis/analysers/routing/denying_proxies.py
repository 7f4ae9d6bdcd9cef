"""A caller fails, and the log of its HTTP proxy says that it was denied; the caller sees only a 403 of anybody."""

from __future__ import annotations

import re
from collections.abc import Iterator

from incident_agents.diagnosis.case import Case
from incident_agents.diagnosis.finding import Finding, of_workload
from incident_agents.diagnosis.remedy import Remedy
from incident_agents.diagnosis.symptoms.config_edits import edited
from incident_agents.diagnosis.symptoms.failure_rate import failing
from incident_agents.diagnosis.symptoms.log_matches import said
from incident_agents.diagnosis.workload import Workload
from incident_commander.api.causes import Cause
from incident_commander.api.statement import Citation
from incident_commander.evidence import citing, fields
from incident_commander.evidence.authors import tool
from incident_commander.evidence.logs.matcher import Phrases

_DENIED = Phrases([r"(?P<client>[\da-f.:]{7,45}) TCP_DENIED/40[37] \d+ [A-Z]+ (?:\w+://)?(?P<host>[^\s/]{1,260})"])
"""Squid's own format: https://wiki.squid-cache.org/Features/LogFormat."""
_EXEMPTIONS = re.compile("no_proxy", re.IGNORECASE)
_CHANGED, _DENIES = 84, 76


def denying_proxies(case: Case) -> Iterator[Finding]:
    """One finding for each proxy whose latest denials are of somebody who fails: most denials are as they should be."""
    for proxy in case.workloads:
        for log, line in said(case, proxy, _DENIED, often=3)[-1:]:
            told = _DENIED.search(line)
            caller = _at(case, told["client"]) if told is not None else None
            if told is not None and caller is not None and (fails := failing(case, caller)) is not None:
                yield _finding(proxy, caller, told["host"], [citing.of_log(log, line), fails.said[0]])


def _at(case: Case, address: str) -> Workload | None:
    return next((w for w in case.workloads for pod in w.living if fields.text(pod, "status", "podIP") == address), None)


def _finding(proxy: Workload, caller: Workload, host: str, cited: list[Citation]) -> Finding:
    denies = f"the HTTP proxy {proxy.name} denies {caller.short} its requests to {host}"
    names = [fields.text(one, "name") for one in fields.items(caller.object, "spec", "template", "spec", "containers")]
    changed = (variable for name in names for variable in caller.changed_variables(name) if caller.recent_release)
    if variable := next(filter(_EXEMPTIONS.fullmatch, changed), ""):
        summary = f"{denies}, which go through the proxy since its newest revision changed {variable}"
        facts = {
            "variable": variable,
            "address": host,
            "remedy": Remedy(f"Put {host} back into {variable} of {caller.short}.", target=caller.short),
        }
        cause, blamed, sure = Cause.DEPENDENCY_ADDRESS_WRONG, caller, _CHANGED
    elif (edit := edited(proxy)) is not None:
        summary = f"{denies} since {tool(edit.by)} changed its ConfigMap {fields.name(edit.config_map)}"
        cause, blamed, sure, facts = Cause.CONFIGURATION_CHANGED, proxy, _CHANGED, edit.facts
    else:
        remedy = f"Allow {host} in the rules of {proxy.name}; if it is in the cluster, put it into NO_PROXY instead."
        summary, facts = denies, {"dependency": proxy.name, "dependent": caller.short, "remedy": remedy}
        cause, blamed, sure = Cause.DEPENDENCY_DOWN, proxy, _DENIES
    return of_workload(cause, blamed, confidence=sure, summary=summary, evidence=cited, facts=facts, about=[caller])
