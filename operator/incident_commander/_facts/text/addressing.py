"""Extract hosts and ports from ConfigMap values, discarding the rest as potentially sensitive."""

import re
from collections.abc import Collection

from incident_commander._facts.text.documents import iter_values, parse_document
from incident_commander._facts.text.placeholders import expand_placeholders, list_placeholder_variables
from incident_commander._lazy_regex import compile_lazily

_HOST = r"[a-z0-9](?:[a-z0-9.-]{0,251}[a-z0-9])?"
_PLAIN = compile_lazily(rf"(?:[a-z][a-z0-9+.-]{{0,15}}://)?(?P<host>{_HOST})(?::[0-9]{{1,5}})?/?")
_URL = compile_lazily(
    rf"(?P<before>(?:[a-z0-9]{{2,10}}:)?[a-z][a-z0-9+.-]{{1,15}}://)(?:[^@\s/]{{1,256}}@)?"
    rf"(?P<at>{_HOST}(?::[0-9]{{1,5}})?(?:,{_HOST}:[0-9]{{1,5}}){{0,9}})"
)
_PORT = compile_lazily(r"[0-9]{2,5}")
_PORT_KEY = compile_lazily(r"(?:^|[._-])port$", re.IGNORECASE)
_HOST_KEY = compile_lazily(
    r"(?:host(?:name|s)?|(?:^|[._-])(?:addr(?:ess)?|ur[il]|endpoint|dsn|brokers?|servers?))$", re.IGNORECASE
)
_MAX_VALUE_LENGTH = 600
_IN_FILE = compile_lazily(
    rf"(?:://(?:[^@\s/\"']{{1,256}}@)?(?P<url>{_HOST})"
    rf"|(?<![\w.@/-])(?P<port>{_HOST}):[0-9]{{2,5}}(?![\w.])"
    rf"|(?i:host(?:name)?|addr(?:ess)?|endpoint|servers?|brokers?)[\"']?[ \t]{{0,8}}(?:=>|[:=])[ \t]{{0,8}}[\"']?"
    rf"(?P<key>{_HOST})(?![\w:/]))"
)
_FORWARD = compile_lazily(r"^[ \t]*forward[ \t]+(?P<zone>\S{1,253})[ \t]+(?P<to>[\w.:/ \t-]{1,600})", re.MULTILINE)
_MAX_FILE_LENGTH, _MAX_ADDRESSES = 65536, 50
"""Characters scanned and addresses retained per file."""


def is_host_key(key: str) -> bool:
    """Return True if a variable or key name indicates that its value is a host."""
    return _HOST_KEY.search(key) is not None


def extract_address(key: str, value: str, services: Collection[str]) -> str:
    """Return the address or port in a value, or an empty string.

    A bare hostname must be in ``services`` or have a host-like key. URLs lose their credentials and path.
    """
    text = value.strip()
    if len(text) > _MAX_VALUE_LENGTH or "\n" in text:
        return ""
    if _PORT_KEY.search(key) and _PORT.fullmatch(text):
        return text
    parts = text.split(",")
    plain = [_PLAIN.fullmatch(part.strip()) for part in parts]
    if all(match is not None for match in plain):
        hosts = {match["host"].split(".", 1)[0] for match in plain if match is not None}
        return text if "://" in text or hosts <= set(services) or (is_host_key(key) and not text.isdigit()) else ""
    match = _URL.match(text)
    return f"{match['before']}{match['at']}" if match is not None else ""


def extract_resolvers(key: str, text: str) -> list[str]:
    """Return the ``forward`` directives of a CoreDNS Corefile: https://coredns.io/plugins/forward/."""
    matches = _FORWARD.finditer(text[:_MAX_FILE_LENGTH]) if key == "Corefile" else ()
    return [f"forward {match['zone']} {match['to'].strip()}" for match in matches][:_MAX_ADDRESSES]


def extract_servers(text: str, services: Collection[str]) -> list[str]:
    """Return the hosts in a configuration file that match one of the ``services``, in file order."""
    hosts = (match["url"] or match["port"] or match["key"] for match in _IN_FILE.finditer(text[:_MAX_FILE_LENGTH]))
    return list(dict.fromkeys(host for host in hosts if host.split(".", 1)[0] in services))[:_MAX_ADDRESSES]


_KEY = compile_lazily(r"[\w.\[\]-]{1,200}")


def extract_address_settings(text: str, services: Collection[str]) -> list[str]:
    """Return a ``set KEY=ADDRESS`` line for each address and port in a configuration file.

    The line ends with ``unless VARIABLE`` if an environment variable can override the value.
    """
    if len(text) > _MAX_FILE_LENGTH or _ADDRESS_HINT.search(text) is None:
        return []
    lines = []
    for key, value in iter_values(parse_document(text)):
        endpoint = extract_address(key, expand_placeholders(value, {}), services) if _KEY.fullmatch(key) else ""
        if endpoint:
            lines.append(
                f"set {key}={endpoint}"
                + (f" unless {','.join(names)}" if (names := list_placeholder_variables(value)) else "")
            )
        if len(lines) >= _MAX_ADDRESSES:
            break
    return lines if any(not line.partition("=")[2].isdigit() for line in lines) else []


_ADDRESS_HINT = compile_lazily(r"://|[a-z]:[0-9]{2,5}|host|addr|server|broker|endpoint", re.IGNORECASE)
