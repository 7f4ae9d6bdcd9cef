"""The settings that name a queue, a consumer group or a broker, from environment, arguments and ConfigMaps. Pure."""

import re
from collections.abc import Iterable, Iterator, Mapping
from functools import lru_cache
from typing import NamedTuple
from urllib.parse import unquote

from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander._facts.kube.cache import cached_per_version
from incident_commander._facts.kube.mounts import iter_env_references, iter_volume_references, pod_spec
from incident_commander._facts.promql.queue_catalogue import System
from incident_commander._facts.text.addressing import is_host_key
from incident_commander._facts.text.documents import iter_values, parse_document
from incident_commander._lazy_regex import compile_lazily
from incident_commander.api import kinds

_MAX_SETTINGS, _MAX_VALUE_LENGTH, _MAX_FILE_LENGTH, _MAX_NAMES = 200, 1024, 65536, 16
_SUMMARY_PREFIX = "queue "
_QUEUE_KEY = compile_lazily(r"\b(queues?|topics?|streams?)( (name|names|key|url|in|out|input|output))?( \d+)?$")
_DIRECTED_KEY = compile_lazily(r"\b(consumes?|publish|produces?|subscribe)( (from|to))?$|\b(queue|redis) (key|list)$")
_GROUP_KEY = compile_lazily(
    r"\b((consumer|kafka|stream) ?group( id| name)?|durable( name)?|(nats|jetstream) consumer( name)?)$|^group id$"
)
_VHOST_KEY = compile_lazily(r"\b(vhost|virtual host)$")
_NAME = compile_lazily(r"(?!sha256:|(?i:true|false|yes|no|none|null)$)(?=.*[A-Za-z])[\w.:{}/-]{1,200}")
_SQS_URL = compile_lazily(r"https?://[^/\s]+/(?:queue/)?\d{12}/([\w.-]{1,80})/?")
_URL = compile_lazily(r"(?:([a-z][a-z0-9+]*)://)?(?:\S*@)?([a-z0-9][a-z0-9.-]*)(?::(\d+))?(?:/([^?\s]*))?(?:\?\S*)?")
_VARIABLE = compile_lazily(r"\$[({]?(\w+)[)}]?")
_FILE_HINT = compile_lazily(r"(?i)queue|topic|(?<!up)stream|consumer|group.?id|amqp|rabbit|kafka|nats|redis")
_SYSTEM_SIGNS = (
    (System.RABBITMQ, r"(py)?amqps?|rabbit(mq)?|567[12]"),
    (System.KAFKA, r"kafka|bootstrap|909[23]"),
    (System.NATS, r"nats|4222"),
    (System.REDIS, r"rediss?|valkey|6379"),
)
"""The URL schemes, ports and words in a setting's name that identify a broker."""


class Setting(NamedTuple):
    """A variable, option or key of a file. A positional argument has an empty name."""

    name: str
    value: str

    @property
    def words(self) -> str:
        """The name as lower-case words with single spaces."""
        return split_words(self.name)


class Address(NamedTuple):
    """A broker. ``space`` is a vhost or database as exporters label it, or empty if unknown."""

    system: System
    host: str
    space: str = ""


@lru_cache(maxsize=4096)
def split_words(text: str) -> str:
    """Convert any naming style to lower-case words with single spaces."""
    return " ".join(re.findall(r"[a-z0-9]+", re.sub(r"(?<=[a-z])(?=[A-Z])", " ", text).lower()))


def list_queue_names(setting: Setting) -> list[str]:
    """Return the queues, topics or streams that a setting names."""
    if url := _SQS_URL.fullmatch(setting.value):
        return [url[1]]
    words = setting.words
    if words.endswith("key") and not re.fullmatch(r"[a-z:_.{},-]+", setting.value):
        return []  # It may be an access key rather than a key in Redis.
    return parse_names(setting.value) if _QUEUE_KEY.search(words) or _DIRECTED_KEY.search(words) else []


def list_group_names(setting: Setting) -> list[str]:
    """Return the consumer groups that a setting names."""
    return parse_names(setting.value) if _GROUP_KEY.search(setting.words) else []


def find_vhost(settings: Iterable[Setting]) -> str:
    """Return the vhost that is set apart from the broker's address, or an empty string."""
    return next((setting.value for setting in settings if _VHOST_KEY.search(setting.words)), "")


def parse_names(value: str) -> list[str]:
    """Split a list of names, skipping numbers, booleans and URLs."""
    parts = (part.strip(" \"'[]") for part in value.split(",")[:_MAX_NAMES])
    return [part for part in parts if _NAME.fullmatch(part) and "://" not in part]


def parse_address(setting: Setting) -> Address | None:
    """Return the broker that a setting points to, if any."""
    if _SQS_URL.fullmatch(setting.value):
        return Address(System.SQS, "")
    if ":" not in setting.value and not is_host_key(setting.name):
        return None
    url = _URL.fullmatch(re.split(r"[,;\n]", setting.value)[0])
    if url is None or _VHOST_KEY.search(setting.words):
        return None
    scheme, host, port, path = url.groups("")
    signs = [scheme] if scheme and scheme not in ("tcp", "tls", "plaintext") else [port, *setting.words.split()]
    for system, pattern in _SYSTEM_SIGNS:
        if any(re.fullmatch(pattern, sign) for sign in signs):
            spaces = {System.RABBITMQ: unquote(path), System.REDIS: f"db{path}" if path.isdigit() else ""}
            return Address(system, host, spaces.get(system, ""))
    return None


def list_settings(workload: Object, config_maps: Mapping[str, Object]) -> list[Setting]:
    """Return a workload's settings, with variables expanded. ``config_maps`` are those of its namespace, by name."""
    spec = pod_spec(workload)
    settings: list[Setting] = []
    for container in fields.items(spec, "containers"):
        variables = read_environment(container, config_maps)
        settings += (Setting(name, _expand(value, variables)) for name, value in variables.items())
        settings += _parse_arguments(list_command(container, variables))
    for volume in fields.items(spec, "volumes"):
        for use in iter_volume_references(volume):
            if use.kind == kinds.CONFIG_MAP and use.name in config_maps:
                settings += (setting for entry in _read_config_map(config_maps[use.name]).values() for setting in entry)
    return settings


def read_environment(container: Object, config_maps: Mapping[str, Object]) -> dict[str, str]:
    """Return a container's literal variables, and those from ConfigMaps that concern a queue."""
    variables: dict[str, str] = {}
    for use in iter_env_references(container):
        if use.kind != kinds.CONFIG_MAP or use.name not in config_maps:
            continue
        entries = _read_config_map(config_maps[use.name])
        values = {key: s.value for key, entry in entries.items() for s in entry if s.name == key}
        if not (selected := fields.text(use.reference, "key")):
            variables |= {use.variable + key: value for key, value in values.items()}
        elif value := values.get(selected) or fields.text(config_maps[use.name], "data", selected):
            variables[use.variable] = value[:_MAX_VALUE_LENGTH]
    for variable in fields.items(container, "env")[:_MAX_SETTINGS]:
        if value := fields.text(variable, "value"):
            variables[fields.text(variable, "name")] = value[:_MAX_VALUE_LENGTH]
    return variables


def list_command(container: Object, variables: Mapping[str, str]) -> list[str]:
    """Return the words of a container's command line, including those of a shell script."""
    text = " ".join([*fields.get_strings(container, "command"), *fields.get_strings(container, "args")])
    return [word.strip("\"';") for word in _expand(text[: 4 * _MAX_VALUE_LENGTH], variables).split()[:_MAX_SETTINGS]]


def summarise_queue_settings(key: str, text: str) -> list[str]:
    """Return the lines that keep a ConfigMap value's queue names and vhost in evidence, without credentials."""
    lines = []
    for setting in _parse_entry(key, text):
        address = parse_address(setting)
        if names := list_queue_names(setting) or list_group_names(setting) or parse_names(find_vhost([setting])):
            lines.append(f"{_SUMMARY_PREFIX}{setting.name}={','.join(names)}")
        elif address and address.system is System.RABBITMQ and _NAME.fullmatch(address.space):
            lines.append(f"{_SUMMARY_PREFIX}{setting.name}=amqp://{address.host}/{address.space}")
    return lines[:_MAX_NAMES]


@cached_per_version
def _read_config_map(config_map: Object) -> Mapping[str, list[Setting]]:
    return {key: _parse_entry(key, text) for key, text in fields.strings(config_map, "data").items()}


def _parse_entry(key: str, text: str) -> list[Setting]:
    """Return the settings about queues in a ConfigMap's value, which may be a file or the summary of either."""
    lines = text.strip().splitlines()
    if len(lines) <= 1 and len(text) <= _MAX_VALUE_LENGTH:
        settings = [Setting(key, text.strip())]
    elif any(line.startswith("sha256:") for line in lines[:2]):
        pairs = (line.split()[1].partition("=") for line in lines if re.match(rf"({_SUMMARY_PREFIX}|set )\S", line))
        latest = {key: lines[0]} | {name: value for name, _, value in pairs}
        settings = [Setting(*pair) for pair in latest.items()]
    elif len(text) <= _MAX_FILE_LENGTH and _FILE_HINT.search(text):
        settings = [Setting(name, value[:_MAX_VALUE_LENGTH]) for name, value in iter_values(parse_document(text))]
    else:
        return []
    return [s for s in settings if list_queue_names(s) or list_group_names(s) or parse_address(s) or find_vhost([s])]


def _expand(text: str, variables: Mapping[str, str]) -> str:
    return _VARIABLE.sub(lambda match: variables.get(match[1], match[0]), text) if "$" in text else text


def _parse_arguments(words: list[str]) -> Iterator[Setting]:
    option = ""
    for word in words:
        name, _, value = word.partition("=") if word.startswith("-") else (option, "", word)
        option = "" if value else name
        if value:
            yield Setting(name, value)
