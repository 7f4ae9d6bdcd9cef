"""Derive a Service's aliases from the names of the settings that hold its address."""

from collections.abc import Iterator

from incident_agents._diagnosis.case import Case, cached_per_case
from incident_agents._diagnosis.topology.configuration import list_address_settings
from incident_agents._diagnosis.topology.names import name_keywords
from incident_agents._diagnosis.workload import Workload

GENERIC_ADDRESS_WORDS = frozenset(
    {"endpoint", "target", "backend", "upstream", "base", "root", "client", "remote", "internal", "external", "public"}
    | {"grpc", "rpc", "tcp", "connection", "string", "domain", "location", "hostname", "path", "dsn"}
    | {"baseurl", "baseuri", "default", "primary", "main", "prod", "production", "staging", "dev", "test", "k8s"}
)
"""Generic words in address setting names, which identify no particular Service."""


@cached_per_case
def hosts_by_word(case: Case, namespace: str) -> dict[str, set[str]]:
    """Map each word in a namespace's address setting names to the hosts in those settings."""
    index: dict[str, set[str]] = {}
    for caller, keywords, host in _list_named_hosts(case):
        for word in keywords if caller.namespace == namespace else ():
            index.setdefault(word, set()).add(host)
    return index


def get_alias(case: Case, search_terms: frozenset[str], unless: Workload) -> str:
    """Return the short hostname that other workloads configure under any of ``search_terms``, if it is unique."""
    matches = [
        (keywords & search_terms - GENERIC_ADDRESS_WORDS, host.split(".")[0])
        for caller, keywords, host in _list_named_hosts(case)
        if caller != unless
    ]
    hosts = {host for keywords, host in matches if keywords}
    return next(iter(hosts)) if len(hosts) == 1 else ""


@cached_per_case
def _list_named_hosts(case: Case) -> Iterator[tuple[Workload, frozenset[str], str]]:
    """Yield the workload, the keywords of the setting's name and the host for each configured address."""
    for workload in case.workloads:
        for setting in list_address_settings(case, workload):
            if setting.is_certain:
                yield workload, name_keywords(setting.name), setting.address.host
