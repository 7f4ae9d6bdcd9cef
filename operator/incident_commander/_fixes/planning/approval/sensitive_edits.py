"""Recognise a changed address of a data store, or a changed credential. Names can only add a veto here. Pure."""

import re
from collections.abc import Iterator, Sequence
from difflib import SequenceMatcher
from typing import Any

from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander._facts.kube.ownership import selects
from incident_commander._facts.kube.storage import has_claims
from incident_commander._facts.redaction.names import holds_secret
from incident_commander._fixes.planning.config_values import ValueChange
from incident_commander._lazy_regex import compile_lazily

_WORD = compile_lazily(r"[A-Z]?[a-z]+|[A-Z]+(?![a-z])|\d+")
CREDENTIAL = "a credential"
_CREDENTIAL_NAME = compile_lazily(
    r"\b(?:\w*passw(?:or)?d|\w*pass(?<!bypass)(?<!proxy pass)(?<!cgi pass)|pwd|secrets?|tokens?|credentials?"
    r"|(?:pg)?user(?:name)?|(?:api|access|private|signing|encryption) ?key|client id|cert(?:ificate)?s?)\b"
)
_USER_INFO = compile_lazily(r"(?<=://)[^/@\s]*@")
_DATA_STORE = compile_lazily(
    r"\b(?:(?:storage|store|db|database) (?:backend|driver|engine|type|provider|adapter)|shards?|partitions?)\b"
)
_TUNING = compile_lazily(
    r"\b(?:timeout|size|mem|memory|workers?|threads?|pool|cache|buffers?|packet|connections?|delay)\b"
)
_DATABASE = compile_lazily(
    r"\b(?:db\w*|databases?|datasource|dsn|jdbc|\w*sql\w*|postgres\w*|pg\w*|maria\w*|mongo\w*|rediss?|valkey|memcached?"
    r"|cassandra|elastic\w*|opensearch|clickhouse|etcd|kafka|amqps?|rabbit\w*|nats|brokers?|bucket)\b"
)
_LOCATION = re.compile(r"(?:host|port|name|addr|address|url|uri|schemas?|path|file)\b|(?:db|database|dsn|bucket)$")
_DATABASE_PORTS = frozenset(
    {1433, 1521, 2379, 3306, 4222, 5432, 5672, 6379, 6432, 9042, 9092, 9200, 11211, 26257, 27017}
)
_DOMAIN = compile_lazily(r"(?<!\S)[a-z0-9-]+\.(?:com|net|org|io|dev|cloud)(?!\S)")
"""A bare domain, which looks like a file name to the address parser."""
_SETTING_NAME = compile_lazily(r"\w[\w.-]*")
_CONTAINER_LISTS = frozenset({"containers", "initContainers"})
_CONFIG_REFERENCES = frozenset({"configMap", "configMapRef", "configMapKeyRef"})
_MAX_DEPTH = 16


def iter_sensitive_edits(
    before: Object, after: Object, services: Sequence[Object]
) -> Iterator[tuple[str, ValueChange]]:
    """Yield each sensitive difference between two versions, with its category. A dangling address is only a typo."""
    for context, change in _diff_settings(before, after, ()):
        category = _classify(context, change, services)
        if category and (category == CREDENTIAL or not change.is_dangling(services)):
            yield category, change


def iter_edited_settings(before: Object, after: Object) -> Iterator[ValueChange]:
    """Yield each scalar or line that differs between two versions of an object."""
    return (change for _, change in _diff_settings(before, after, ()))


def is_database_service(service: Object) -> bool:
    """Return True if the Service's name or a port belongs to a database, cache or broker."""
    ports = fields.items(service, "spec", "ports")
    names = _split_words(fields.name(service), *(fields.text(port, "name") for port in ports))
    numbers = {fields.integer(port, key) for port in ports for key in ("port", "targetPort")}
    return bool(_DATABASE.search(names) or numbers & _DATABASE_PORTS)


def switches_data(previous_selector: object, backends: Sequence[Object]) -> bool:
    """Return True if a Service now selects pods with data, unless it only added them to its stateless backends."""
    selector = previous_selector if isinstance(previous_selector, dict) else {}
    retained = [pod for pod in backends if selects(selector, fields.strings(pod, "metadata", "labels"))]
    return any(map(has_claims, retained or backends))


def _classify(context: Sequence[str], change: ValueChange, services: Sequence[Object]) -> str | None:
    if "securityContext" in context:  # Its users are Unix IDs, which no server can revoke.
        return None
    name = _split_words(*context, change.key)
    # The last words say what a number is: AUTH_TIMEOUT is a duration, but WORKER_PAUSED is a switch.
    *tuned, rest = _TUNING.split(_split_words(change.key))
    if change.is_amount and tuned and not (_LOCATION.search(rest) or _CREDENTIAL_NAME.search(rest)):
        return None
    if _USER_INFO.findall(change.old) != _USER_INFO.findall(change.new):
        return CREDENTIAL
    values = [_USER_INFO.sub("", value) for value in (change.old, change.new)]
    if not change.is_endpoint and any(holds_secret(change.key, value) for value in values):
        return CREDENTIAL
    namespace = fields.namespace(services[0]) if services else ""
    # Every local Service's full name contains the namespace, which says nothing about the setting.
    old, new = (_split_words(value.replace(f".{namespace}.svc", ".svc")) for value in values)
    text = f"{name} {old} | {name} {new}"
    if _CREDENTIAL_NAME.search(text):
        return CREDENTIAL
    if _DATA_STORE.search(name):
        return "a data store"
    if not _CONFIG_REFERENCES.isdisjoint(context):
        return None  # A reference to a ConfigMap is no address. Its data is compared instead.
    by_name = {fields.name(service): service for service in services}
    hosts = change.list_changed_hosts(namespace)
    hosts |= {re.split(r"[\s=]", value)[-1].strip("\"',;") for value in (change.old, change.new)} & by_name.keys()
    is_database_setting = _DATABASE.search(text) and (hosts or _LOCATION.search(_split_words(change.key)))
    if is_database_setting or any(is_database_service(by_name[host]) for host in hosts & by_name.keys()):
        return "a database port" if not hosts and name.endswith("port") else "a database address"
    if any(not fields.mapping(by_name[host], "spec", "selector") if host in by_name else "." in host for host in hosts):
        return "an external address"
    is_region = change.key and "region" in name.split()  # Without a key, only a variable was added.
    return "an external address" if is_region or _DOMAIN.search(f"{change.old} {change.new}") else None


def _split_words(*texts: str) -> str:
    return " ".join(_WORD.findall(" ".join(texts))).lower()


def _diff_settings(old: Any, new: Any, path: tuple[str, ...]) -> Iterator[tuple[Sequence[str], ValueChange]]:
    """Yield each changed scalar or line, with the names of the fields and sections that contain it."""
    key = path[-1] if path else ""
    if old == new or key == "image":
        return
    if key in ("args", "command") and all(isinstance(side, list | None) for side in (old, new)):
        yield from _diff_lines(_list_options(old or ()), _list_options(new or ()), ())
    elif all(isinstance(side, dict | list | None) for side in (old, new)) and len(path) < _MAX_DEPTH:
        before, after = _index_members(old), _index_members(new)
        for name in before | after:
            is_unnamed = isinstance(name, int) or name == "value"
            child = (*path[:-1], "") if key in _CONTAINER_LISTS else path if is_unnamed else (*path, str(name))
            yield from _diff_settings(before.get(name), after.get(name), child)
    else:
        was, now = ("" if side is None else str(side) for side in (old, new))
        if "\n" in was + now:
            yield from _diff_lines(was.splitlines(), now.splitlines(), path)
        else:
            yield path[:-1], ValueChange(key, was, now)


def _index_members(value: Any) -> dict[str | int, Any]:
    """Index a map by key, and a list by its items' names or else by position."""
    if not isinstance(value, list):
        return dict(value or {})
    names = [fields.text(item, "name") for item in value]
    if not all(names) or len(set(names)) < len(names):
        return dict(enumerate(value))
    return {name: {**item, "name": None, "": name} for name, item in zip(names, value, strict=True)}


def _list_options(arguments: Sequence[object]) -> list[str]:
    """Split a command line into one line for each option and its value."""
    return re.split(r"\n|(?:^| )--?(?=[A-Za-z])", " ".join(map(str, arguments)))


def _diff_lines(old: list[str], new: list[str], path: Sequence[str]) -> Iterator[tuple[Sequence[str], ValueChange]]:
    for opcode, start, end, begin, stop in SequenceMatcher(None, old, new, autojunk=False).get_opcodes():
        if opcode != "equal":
            before, after = _read_lines(old, range(start, end)), _read_lines(new, range(begin, stop))
            for names in before | after:
                yield (*path, *names[:-1]), ValueChange(names[-1], before.get(names, ""), after.get(names, ""))


def _read_lines(lines: Sequence[str], wanted: range) -> dict[tuple[str, ...], str]:
    """Return the wanted lines' values by their ``[section]``, their less indented parents and their own name."""
    settings: dict[tuple[str, ...], str] = {}
    parents: dict[int, str] = {}
    for number, line in enumerate(lines[: wanted.stop]):
        if not (text := line.strip()) or text.startswith("#"):
            continue
        indent = -1 if line.startswith("[") else len(line) - len(line.lstrip(" \t-"))
        parents = {depth: name for depth, name in parents.items() if depth < indent}
        if number in wanted and (match := _SETTING_NAME.search(text)):
            # A bare value, such as a list item, has no name of its own, so the value is always the whole line.
            names = (*parents.values(), match[0])
            settings[names] = f"{settings.get(names, '')} {text}".strip()
        parents[indent] = text
    return settings
