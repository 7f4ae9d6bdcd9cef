"""Classify a change of one configuration value: an endpoint, a size, malformed, or named by an error. Pure."""

import json
import re
import tomllib
from collections.abc import Callable, Collection, Sequence
from dataclasses import dataclass

import yaml

from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields

_TOKEN = re.compile(r"[\w/](?:[\w./:@-]*[\w/])?")
_AMOUNT = re.compile(r"\d+(?:\.\d+)?(?:[kmgt]i?b?|b|ms|s|h|d)?", re.IGNORECASE)
_ADDRESS = re.compile(
    r"(?P<scheme>[a-z][a-z0-9+:]*://)?(?:[^@/]*@)?(?P<host>[a-z0-9][a-z0-9.-]*)(?::(?P<port>\d{1,5}))?(?:/.*)?"
)
_DOMAIN = re.compile(r"(?:[a-z0-9-]+\.){2,}[a-z]+|(?:\d+\.){3}\d+")
_ADDRESS_KEY = re.compile(r"(?:host|hostname|addr|address|endpoint|url|uri|server|broker|upstream)s?$", re.IGNORECASE)
_ABOUT_CONFIG_FILE = re.compile(r"\b(?:config(?:uration)? file|directive)\b", re.IGNORECASE)
_MIN_NAMED_LENGTH = 3


def _parse_yaml(text: str) -> object:
    return list(yaml.parse(text, yaml.SafeLoader))


_PARSERS: dict[str, Callable[[str], object]] = {
    "json": json.loads,
    "toml": tomllib.loads,
    "yaml": _parse_yaml,
    "yml": _parse_yaml,
}


@dataclass(frozen=True, slots=True)
class ValueChange:
    """A ConfigMap key, variable or argument list before and after an edit. An absent value is empty."""

    key: str
    old: str
    new: str

    @property
    def is_endpoint(self) -> bool:
        """True if the edit introduces a well-formed network address."""
        return bool(self._find_addresses(self.new, self.old))

    @property
    def is_amount(self) -> bool:
        """True if the edit only replaces numbers, sizes or durations with others."""
        return self.old != self.new and _mask_amounts(self.old) == _mask_amounts(self.new)

    @property
    def is_malformed(self) -> bool:
        """True if a JSON, YAML or TOML file parsed before the edit and no longer does."""
        parse = _PARSERS.get(self.key.rpartition(".")[2])
        return parse is not None and _can_parse(parse, self.old) and not _can_parse(parse, self.new)

    def is_named_in(self, error: str) -> bool:
        """Return True if an error message names the key, the file, or a word that the edit added or removed."""
        if self.is_endpoint:
            # An unreachable endpoint is often reported as invalid. Only a syntax error's location is evidence.
            return "." in self.key and re.search(rf"{re.escape(self.key)}\W{{1,3}}(?:line )?\d", error) is not None
        if self.new and any(f"{quote}{self.new}{quote}" in error for quote in "'\""):
            return True
        names = {self.key, *(set(_TOKEN.findall(self.old)) ^ set(_TOKEN.findall(self.new)))}
        changed_lines = set(self.new.splitlines()) - set(self.old.splitlines())
        names |= {setting[0] for line in changed_lines if (setting := _TOKEN.search(line))}
        return ("\n" in self.new and _ABOUT_CONFIG_FILE.search(error) is not None) or any(
            name in error and re.search(rf"(?<!\w){re.escape(name)}(?!\w)", error)
            for name in names
            if len(name) >= _MIN_NAMED_LENGTH and not name.isdigit()
        )

    def is_dangling(self, services: Sequence[Object]) -> bool:
        """Return True if the address of one of a namespace's Services became a Service or port that does not exist."""
        old, new = self._find_addresses(self.old, self.new), self._find_addresses(self.new, self.old)
        return any(_service_offers_address(address, services) for address in old) and any(
            _service_offers_address(address, services) is False for address in new
        )

    def switches_store(self, services: Sequence[Object], stateful: Collection[str]) -> bool:
        """Return True if an address moved from or to one of the ``stateful`` Services, and is not dangling."""
        hosts = self.list_changed_hosts(fields.namespace(services[0])) if services else set()
        return len(hosts) > 1 and not hosts.isdisjoint(stateful) and not self.is_dangling(services)

    def list_changed_hosts(self, namespace: str) -> set[str]:
        """Return the hosts of the added and removed addresses. Those in the namespace or pod have no dots."""
        addresses = (*self._find_addresses(self.old, self.new), *self._find_addresses(self.new, self.old))
        local = re.compile(rf"\.{re.escape(namespace)}(?:\.svc(?:\.cluster\.local)?)?$|^(?:127|0)\.0\.0\.[01]$")
        return {local.sub("", address["host"]) for address in addresses}

    def _find_addresses(self, text: str, other: str) -> list[re.Match[str]]:
        """Return the addresses in ``text`` that are not in ``other``."""
        tokens, unchanged = _TOKEN.findall(text), set(_TOKEN.findall(other))
        return [
            match
            for key, token in zip((self.key, *tokens), tokens, strict=False)
            if token not in unchanged
            and (match := _ADDRESS.fullmatch(token))
            and (match["scheme"] or match["port"] or _DOMAIN.fullmatch(token) or _ADDRESS_KEY.search(key))
        ]


def diff_container_settings(old: Object, new: Object) -> list[ValueChange]:
    """Return the literal variables and the arguments that differ between two versions of a container."""
    before, after = read_container_settings(old), read_container_settings(new)
    changes = (ValueChange(key, before.get(key, ""), after.get(key, "")) for key in before | after)
    return [change for change in changes if change.old != change.new]


def read_container_settings(container: Object) -> dict[str, str]:
    """Return a container's literal variables by name, and its arguments under the empty name."""
    variables = {fields.text(entry, "name"): fields.text(entry, "value") for entry in fields.items(container, "env")}
    return variables | {"": "\n".join(fields.get_strings(container, "args"))}


def _mask_amounts(text: str) -> str:
    """Replace each number, size and duration with 0, so that texts that differ only in those compare equal."""
    return _TOKEN.sub(lambda token: "0" if _AMOUNT.fullmatch(token[0]) else token[0], text)


def _can_parse(parse: Callable[[str], object], text: str) -> bool:
    try:
        parse(text)
    except ValueError, RecursionError, yaml.YAMLError:
        return False
    return True


def _service_offers_address(address: re.Match[str], services: Sequence[Object]) -> bool | None:
    """Return whether a Service offers the address; None if the address is outside the Services' namespace."""
    name, _, domain = re.sub(r"\.cluster\.local\.?$", "", address["host"]).removesuffix(".svc").partition(".")
    if not services or name == "localhost" or domain not in ("", fields.namespace(services[0])):
        return None
    service = next((service for service in services if fields.name(service) == name), None)
    if service is None:
        return False
    # Headless and ExternalName Services do not restrict ports.
    direct = fields.text(service, "spec", "clusterIP") == "None" or bool(fields.text(service, "spec", "externalName"))
    return direct or address["port"] in (None, *(str(p.get("port")) for p in fields.items(service, "spec", "ports")))
