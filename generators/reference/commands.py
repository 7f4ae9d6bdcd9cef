"""The CLI reference, generated from each command's --help."""

from collections.abc import Iterator

import typer
from typer.core import TyperCommand, TyperGroup

from generators.reference.markdown import cell
from incident_commander._cli.apps import full_app, plugin_app
from incident_commander._cli.help import SECTIONS

_WIDTH = 100
_HEAD = """# Commands

<!-- Made by `make generate` from operator/incident_commander/_cli; change that. -->

This page has the `--help` text of every command. The [glossary](glossary.md) defines the terms that it uses.

INDEX

`incident-commander` runs all commands. The kubectl plugin, `kubectl incident`, needs `kubectl-incident` on your PATH
and runs these: PLUGIN.

| exit code | meaning |
|---|---|
| 0 | Success. |
| 1 | A negative result, such as a failed check. |
| 2 | Invalid arguments or configuration. |
| 3 | Not found. |
| 4 | Permission denied. |
| 5 | The API server is unavailable or rejected the object. |
| 6 | `verify`: the agents have not reached a decision yet. `release status`: not judged. |
| 7 | `notify --dry-run`: a NotificationPolicy is invalid, for example because it names an unknown destination. |
| 8 | `release status`: the release regressed. |

In usage lines, `{name}` is a required argument and `[name]` is an optional one.
"""


def leaves(app: typer.Typer | None = None, name: str = "incident-commander") -> Iterator[tuple[str, TyperCommand]]:
    """Yield every leaf command with its full command path."""

    def walk(command: object, path: str) -> Iterator[tuple[str, TyperCommand]]:
        if isinstance(command, TyperGroup):
            for child, below in command.commands.items():
                yield from walk(below, f"{path} {child}")
        elif isinstance(command, TyperCommand):
            yield path, command

    yield from walk(typer.main.get_command(app or full_app()), name)


def page() -> str:
    """Render the page."""
    plugin = sorted({path.split()[1] for path, _ in leaves(plugin_app(), "kubectl-incident")})
    commands = {path.removeprefix("incident-commander "): command for path, command in leaves()}
    index, sections = "| task | commands |\n|---|---|\n", []
    for title, top_level in SECTIONS.items():
        names = [name for first in top_level for name in commands if name.split()[0] == first]
        links = {name: f"[{name}](#{name.replace(' ', '-')})" for name in names}
        index += f"| {title} | {', '.join(links.values())} |\n"
        rows = "".join(f"| {links[name]} | {_summary(commands[name])} |\n" for name in names)
        sections.append(f"## {title}\n\n| command | purpose |\n|---|---|\n{rows}")
        sections += [_render_help(name, commands[name]) for name in names]
    head = _HEAD.replace("PLUGIN", ", ".join(f"`{name}`" for name in plugin)).replace("INDEX\n", index)
    return "\n".join([head, *sections])


def _render_help(name: str, command: TyperCommand) -> str:
    context = command.context_class(
        command,
        info_name=f"incident-commander {name}",
        terminal_width=_WIDTH,
        max_content_width=_WIDTH,
        help_option_names=["-h", "--help"],
    )
    return f"### {name}\n\n```text\n{command.get_help(context)}\n```\n"


def _summary(command: TyperCommand) -> str:
    """Return the first paragraph of the command's help."""
    return cell((command.help or "").split("\n\n", 1)[0])
