"""The settings reference, generated from settings.py and the CLI options."""

import ast
import inspect
import re
from collections import defaultdict
from collections.abc import Iterator
from dataclasses import dataclass, fields

from generators.reference.commands import leaves
from incident_commander import settings
from incident_commander.settings import PREFIX, Address, Settings

_SETTING_DOCSTRING = re.compile(r"(?P<name>[A-Z][A-Z0-9_]+): (?P<text>.*)", re.DOTALL)
_FROM_ENVIRONMENT = re.compile(rf"\[{PREFIX}(?P<name>[A-Z0-9_]+)")
_DEFAULTS = {
    "GATEWAY_AUTHENTICATION": "`TokenReview`",
    "IDENTITY": "the hostname",
    "AGENT_NAME": "the role",
    "CLUSTER_LABELS": "unset",
    "NOTIFY_LINKS": "unset",
    "PROMETHEUS_HEADERS": "unset",
    "PROMETHEUS_SHARED": "`true`",
    "DISABLED_ACTIONS": "those that the chart disables",
}
_HEAD = """# Settings

<!-- Made by `make generate` from operator/incident_commander/settings.py and the commands' options; change those. -->

This page lists the environment variables of the operator's [components](lifecycle.md#components). Add the prefix
`INCIDENT_COMMANDER_` to each name, as in `INCIDENT_COMMANDER_LOG_LEVEL=debug`. With Helm, use the
[chart values](../../charts/incident-commander/README.md#values), or `extraEnv` for a setting that has none.

The last column names the flag that overrides a variable, and the [commands](commands.md) that accept it. On an invalid
value, the process reports the setting and its valid values, and exits with code 2.
The console also has [login settings](console-login.md#settings).

| setting | default | meaning | flag (commands) |
|---|---|---|---|
"""


@dataclass(frozen=True, slots=True)
class Setting:
    """One setting, as ``settings.py`` documents it."""

    name: str
    default: str
    meaning: str


def declared() -> Iterator[Setting]:
    """Yield all settings in declaration order. Raises ValueError for an undocumented one."""
    tree = ast.parse(inspect.getsource(settings))
    body = next(node.body for node in tree.body if isinstance(node, ast.ClassDef) and node.name == "Settings")
    defaults = {field.name: field.default for field in fields(Settings)}
    for node, after in zip(body, [*body[1:], None], strict=True):
        if not isinstance(node, ast.AnnAssign) or not isinstance(node.target, ast.Name):
            continue
        text = after.value.value if isinstance(after, ast.Expr) and isinstance(after.value, ast.Constant) else ""
        match = _SETTING_DOCSTRING.fullmatch(str(text))
        if match is None:
            raise ValueError(f"settings.py, line {node.lineno}: {node.target.id} needs a docstring `NAME: what it is.`")
        meaning = re.sub(r"\s+", " ", match["text"]).replace("``", "`")
        yield Setting(match["name"], _DEFAULTS.get(match["name"], _format_default(defaults[node.target.id])), meaning)


def options() -> dict[str, dict[str, list[str]]]:
    """Map each setting to the options that override it and the commands that accept them."""
    overrides: dict[str, dict[str, list[str]]] = defaultdict(lambda: defaultdict(list))
    for path, command in leaves():
        for parameter in command.params:
            if match := _FROM_ENVIRONMENT.search(getattr(parameter, "help", None) or ""):
                overrides[match["name"]][parameter.opts[0]].append(path.removeprefix("incident-commander "))
    return overrides


def page() -> str:
    """Render the page."""
    overriding = options()
    lines = []
    for setting in declared():
        flags = [f"`{option}` ({', '.join(commands)})" for option, commands in overriding[setting.name].items()]
        lines.append(f"| `{setting.name}` | {setting.default} | {setting.meaning} | {'; '.join(flags)} |")
    return _HEAD + "\n".join(lines) + "\n"


def _format_default(value: object) -> str:
    if value in (None, "", (), frozenset()):
        return "unset"
    return f"`{value.host}:{value.port}`" if isinstance(value, Address) else f"`{value}`"
