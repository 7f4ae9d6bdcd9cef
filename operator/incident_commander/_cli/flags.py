"""Rewrite the spellings of options that kubectl accepts into those that Click accepts."""

import re
from collections.abc import Mapping, Sequence
from typing import Any

_BOOLEANS = {
    **dict.fromkeys(("1", "t", "T", "true", "True", "TRUE"), True),
    **dict.fromkeys(("0", "f", "F", "false", "False", "FALSE"), False),
}
_DRY_RUN = _BOOLEANS | {"client": True, "server": True, "none": False}
_GLOBAL = re.compile(r"(?:-n|--namespace|--context|--kubeconfig)(?P<value>=.*|(?<=-n).+)?")


def normalize_arguments(root: Any, arguments: Sequence[str]) -> list[str]:
    """Accept ``-X=VALUE``, ``--switch=BOOLEAN``, and connection options before the command's name."""
    command, names, leading, rest = root, [], list[str](), list(arguments)
    while rest and hasattr(command, "commands"):
        if match := _GLOBAL.fullmatch(rest[0]):
            count = 1 if match["value"] else 2
            leading, rest = leading + rest[:count], rest[count:]
        elif rest[0] in command.commands:
            command = command.commands[rest[0]]
            names.append(rest.pop(0))
        else:
            break
    if hasattr(command, "commands"):
        return [*names, *rest, *leading]
    options = {name: p for p in command.params for name in (*p.opts, *p.secondary_opts) if name.startswith("-")}
    return [*names, *_normalize_options(options, leading + rest)]


def _normalize_options(options: Mapping[str, Any], pending: list[str]) -> list[str]:
    groups: list[list[str]] = []
    while pending and pending[0] != "--":
        argument = pending.pop(0)
        name, attached = _split_option(argument)
        if (option := options.get(name)) is None:
            groups.append([argument])
        elif not option.is_flag:
            value = [attached.removeprefix("=")] if attached else [pending.pop(0)] if pending else []
            groups.append([name, *value])
        elif not attached.startswith("="):
            groups.append([name])
            pending[:0] = [f"-{attached}"] if attached else []
        elif (is_on := (_DRY_RUN if name == "--dry-run" else _BOOLEANS).get(attached[1:])) is None:
            groups.append([argument])
        elif is_on:
            groups.append([name])
        else:
            opposite = option.secondary_opts if name in option.opts else option.opts
            groups = [group for group in groups if options.get(group[0]) is not option] + [opposite[:1]] * bool(
                opposite
            )
    return [*(argument for group in groups for argument in group), *pending]


def _split_option(argument: str) -> tuple[str, str]:
    """Split ``--name=value`` before the equals sign, and ``-Xrest`` after the letter."""
    end = len(argument.partition("=")[0]) if argument.startswith("--") else 2
    return argument[:end], argument[end:]
