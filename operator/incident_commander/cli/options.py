"""Options that commands share, named as kubectl names them."""

from __future__ import annotations

import enum
import inspect
from collections.abc import Callable, Iterable
from dataclasses import dataclass
from pathlib import Path
from typing import Annotated, Any, TypeVar

import typer


class Output(enum.StrEnum):
    """``-o``."""

    TABLE = "table"
    JSON = "json"
    YAML = "yaml"


class PageOutput(enum.StrEnum):
    """``-o`` of a command that has more to show than one screen holds."""

    TABLE = "table"
    WIDE = "wide"
    JSON = "json"
    YAML = "yaml"


class Format(enum.StrEnum):
    """``-o``."""

    MARKDOWN = "markdown"
    HTML = "html"
    PDF = "pdf"


class Drawing(enum.StrEnum):
    """``--graph``."""

    MERMAID = "mermaid"
    DOT = "dot"


class Form(enum.StrEnum):
    """``-o``."""

    TEXT = "text"
    WIDE = "wide"
    JSON = "json"
    MARKDOWN = "markdown"


_Command = TypeVar("_Command", bound=Callable[..., Any])


@dataclass(frozen=True, slots=True)
class Where:
    """Which API server, if any, and where on it. ``namespace`` None is the kubeconfig context's."""

    kubeconfig: str | None = None
    context: str | None = None
    namespace: str | None = None
    all_namespaces: bool = False
    connected: bool = True


def taking(command: Callable[..., None], parameters: Iterable[inspect.Parameter]) -> Callable[..., None]:
    """The command with these options: Typer reads them off a function's signature."""
    command.__signature__ = inspect.Signature([*parameters])  # type: ignore[attr-defined]
    command.__annotations__ = {}
    return command


def group(help_: str | None = None) -> typer.Typer:
    """Commands that are told together."""
    return typer.Typer(help=help_, no_args_is_help=True, rich_markup_mode=None)


def command(app: typer.Typer, *examples: str, name: str | None = None) -> Callable[[_Command], _Command]:
    """Add a command, whose help ends with the examples. The first character keeps click from joining the lines."""
    title = "Example:" if len(examples) == 1 else "Examples:"
    return app.command(name, epilog="\n".join(("\b", title, *(f"  {line}" for line in examples))))


NamespaceOption = Annotated[
    str | None,
    typer.Option("--namespace", "-n", help="Namespace; default: the context's."),
]
NamespacesOption = Annotated[
    list[str] | None,
    typer.Option(
        "--namespace",
        "-n",
        help="Namespace; default: the context's. Several: -n shop -n db, or -n shop,db.",
        callback=lambda given: [name for one in given or [] for name in one.split(",") if name] or None,
    ),
]
AllNamespacesOption = Annotated[bool, typer.Option("--all-namespaces", "-A", help="All namespaces.")]
KubeconfigOption = Annotated[
    str | None,
    typer.Option(help="Path of a kubeconfig; default: $KUBECONFIG, ~/.kube/config."),
]
ContextOption = Annotated[str | None, typer.Option(help="Context of the kubeconfig; default: the current one.")]
PrometheusOption = Annotated[
    str | None,
    typer.Option(
        "--prometheus-url",
        envvar="INCIDENT_COMMANDER_PROMETHEUS_URL",
        help="Else metrics are not seen.",
        show_default=False,
    ),
]
AlertmanagerOption = Annotated[
    str | None,
    typer.Option(
        "--alertmanager-url",
        envvar="INCIDENT_COMMANDER_ALERTMANAGER_URL",
        help="Else alerts are not seen.",
        show_default=False,
    ),
]
OperatorNamespaceOption = Annotated[str, typer.Option(help="Namespace of the operator.")]
OutputOption = Annotated[Output, typer.Option("--output", "-o", help="How to print.")]
PageOutputOption = Annotated[PageOutput, typer.Option("--output", "-o", help="How to print; wide: with all details.")]
StoreOption = Annotated[
    Path | None,
    typer.Option(
        "--store",
        envvar="INCIDENT_COMMANDER_MEMORY_STORE",
        help="A file with more than the cluster keeps; made if it is not there.",
        dir_okay=False,
        show_default=False,
    ),
]
YesOption = Annotated[bool, typer.Option("--yes", "-y", help="Do not ask.")]
DigestOption = Annotated[
    str | None,
    typer.Option(help="Act only when the plan has this digest: pins what you have read.", metavar="SHA256"),
]
ReasonOption = Annotated[str, typer.Option(help="Why; recorded in the Incident.")]
NameArgument = Annotated[str, typer.Argument(help="Name of the Incident.", show_default=False)]
