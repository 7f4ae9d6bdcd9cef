"""Find a log level that hides informational messages, such as those of a migration. Pure."""

import re
from collections.abc import Iterable, Iterator

from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields, pods
from incident_commander._facts.kube.mounts import pod_spec

_QUIET_LEVEL = re.compile(
    r"""log(?:ger|ging|s)?[\s_.:"'{\]-]{0,24}level(?:[\s_.:"'{-]{1,24}(?:root|default))?["']?[\s=:]{1,8}["']?"""
    r"(warn(?:ing)?|err(?:or)?|fatal|crit(?:ical)?|severe|panic|off|none|silent)\b",
    re.IGNORECASE,
)
"""Matches a variable, a flag, and a key of a YAML, JSON, INI or properties file."""
_COMMENT = re.compile(r"^[ \t]*[#;].*", re.MULTILINE)


def find_quiet_log_level(workload: Object, config_maps: Iterable[Object]) -> str:
    """Return a level above info that the pod template or one of its ConfigMaps sets, or an empty string."""
    texts = (text for text in _iter_settings(workload, config_maps) if "level" in text.lower())
    matches = (_QUIET_LEVEL.search(_COMMENT.sub("", text)) for text in texts)
    return next((match[1].lower() for match in matches if match), "")


def _iter_settings(workload: Object, config_maps: Iterable[Object]) -> Iterator[str]:
    for container in pods.all_containers(pod_spec(workload)):
        yield " ".join((*fields.get_strings(container, "command"), *fields.get_strings(container, "args")))
        yield from (f"{fields.text(v, 'name')}={fields.text(v, 'value')}" for v in fields.items(container, "env"))
    for config_map in config_maps:
        yield from (f"{key}=\n{value}" for key, value in fields.strings(config_map, "data").items())
