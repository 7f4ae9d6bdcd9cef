"""Extract a workload's outbound routes from its ConfigMaps, environment and arguments."""

from collections.abc import Callable, Iterator
from dataclasses import dataclass, replace
from functools import partial
from typing import Any

from incident_agents._diagnosis.case import Case, cached_per_case
from incident_agents._diagnosis.topology import names
from incident_agents._diagnosis.topology.configuration import get_variables, iter_config_maps, list_address_settings
from incident_agents._diagnosis.topology.names import format_address
from incident_agents._diagnosis.workload import Workload
from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander._facts.logs.addresses import parse_config_addresses
from incident_commander._facts.snapshot import citing
from incident_commander._facts.text.documents import put
from incident_commander._facts.text.placeholders import expand_placeholders, to_env_name
from incident_commander._facts.text.routes.structure import extract_routes
from incident_commander.api.statement import Citation


@dataclass(frozen=True, slots=True)
class Entry:
    """An upstream address (``to``) in a configuration.

    ``nearby_names`` holds the nearby route names and paths; ``own_names`` holds only those that belong to this address.
    """

    nearby_names: str
    to: str
    cite: Callable[[], Citation]
    own_names: str = ""

    @property
    def citation(self) -> Citation:
        """A citation of the configuration entry."""
        return self.cite()

    @property
    def host(self) -> str:
        """The first label of the upstream host."""
        return next((address.host.split(".")[0] for address in parse_config_addresses(self.to)), "")


@dataclass(frozen=True, slots=True)
class Route:
    """A route to the address ``to`` and its ``service``. ``label`` is the route's path, name or variable."""

    label: str
    to: str
    service: Object | None
    cite: Callable[[], Citation]

    @property
    def citation(self) -> Citation:
        """A citation of the configuration entry."""
        return self.cite()


@cached_per_case
def list_routes(case: Case, workload: Workload) -> Iterator[Route]:
    """Yield a Route for every address in the workload's configuration."""
    namespace = workload.namespace
    for entry in (entry for entries in read_route_entries(case, workload) for entry in entries):
        address = next(iter(parse_config_addresses(entry.to)), None)
        service = case.service_at(address, namespace) if address is not None else None
        yield Route(entry.nearby_names, entry.to, service, entry.cite)
    for setting in list_address_settings(case, workload):
        to = format_address(setting.address.host, setting.address.port)
        yield Route(setting.name, to, case.service_at(setting.address, namespace), setting.cite)


@cached_per_case
def is_gateway(case: Case, workload: Workload) -> bool:
    """Return True if the workload has a gateway's name or image, or routes paths to several hosts."""
    if names.has_gateway_name(workload):
        return True
    with_paths = {e.host for entries in read_route_entries(case, workload) for e in entries if "/" in e.own_names}
    return len(with_paths - {""}) > 1


@cached_per_case
def read_route_entries(case: Case, workload: Workload) -> Iterator[list[Entry]]:
    """Yield a list of route entries for each configuration file, and one for the environment."""
    environment = {to_env_name(name): value for name, value in get_variables(case, workload).items()}
    for config_map in iter_config_maps(case, workload):
        for key, text in fields.strings(config_map, "data").items():
            if "\nto " in text:
                yield _parse_entries(text.split("\n")[1:], environment, partial(citing.cite_entry, config_map, key))
    if entries := _parse_env_routes(case, workload):
        yield entries


def _parse_env_routes(case: Case, workload: Workload) -> list[Entry]:
    """Parse routes from indexed variables such as ``SPRING_CLOUD_GATEWAY_ROUTES_0_URI``."""
    document: dict[Any, Any] = {}
    for name, value in get_variables(case, workload).items():
        if "route" in name.lower():
            put(document, [int(s) if s.isdigit() else s for s in name.lower().split("_") if s][:20], value)
    if not document:
        return []
    cited = {s.address: s.cite for s in list_address_settings(case, workload)}

    def cite(to: str) -> Citation:
        return next(cited[address] for address in parse_config_addresses(to) if address in cited)()

    entries = _parse_entries(extract_routes(document), {}, cite)
    return [
        replace(e, to=e.to.removeprefix("http://")) for e in entries if {*parse_config_addresses(e.to)} & cited.keys()
    ]


def _parse_entries(lines: list[str], environment: dict[str, str], cite: Callable[[str], Citation]) -> list[Entry]:
    """Parse the output of ``text.routes``, associating each address with the adjacent names and paths.

    ``environment`` supplies the values of placeholders.
    """
    entries: list[Entry] = []
    before: list[tuple[str, str]] = []
    after_address = False
    tokens = [(word, value) for word, _, value in (line.partition(" ") for line in lines) if word in _KEYWORDS]
    for n, (word, value) in enumerate(tokens):
        if word == "to":
            one_of_many = n + 1 < len(tokens) and tokens[n + 1][0] == "to" and [w for w, _ in before].count("path") > 1
            # Traefik lists all paths before all addresses, so they cannot be paired.
            named = "" if after_address or one_of_many else _route_label(before)
            to = expand_placeholders(value, environment)
            entries.append(Entry(" ".join(v for _, v in before[-3:]), to, partial(cite, value), named))
            after_address = True
        elif word == "path" and after_address and "/" not in entries[-1].nearby_names:
            # Spring: the path comes after the address
            last = entries[-1]
            entries[-1] = replace(
                last, nearby_names=f"{last.nearby_names} {value}", own_names=f"{last.own_names} {value}"
            )
        else:
            before = [(word, value)] if after_address else [*before, (word, value)]
            after_address = False
    return entries


_KEYWORDS = ("name", "path", "to")


def _route_label(before: list[tuple[str, str]]) -> str:
    """Return the last name and path. Earlier paths are served by the gateway, and earlier names are filters."""
    last = dict(before)
    return " ".join(value for word, value in last.items() if word in ("name", "path"))
