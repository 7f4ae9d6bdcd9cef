"""Shared command options, following kubectl's names."""

import enum
import inspect
from collections.abc import Callable, Iterable
from dataclasses import dataclass
from pathlib import Path
from typing import Annotated, Any

import typer


class Output(enum.StrEnum):
    """The ``-o`` formats of most commands."""

    TABLE = "table"
    JSON = "json"
    YAML = "yaml"


class PageOutput(enum.StrEnum):
    """The ``-o`` formats of commands that have a detail view."""

    TABLE = "table"
    WIDE = "wide"
    JSON = "json"
    YAML = "yaml"


class Format(enum.StrEnum):
    """The ``-o`` formats of ``report``."""

    MARKDOWN = "markdown"
    HTML = "html"
    PDF = "pdf"


class Drawing(enum.StrEnum):
    """The formats of ``diagnose --graph``."""

    MERMAID = "mermaid"
    DOT = "dot"


class Form(enum.StrEnum):
    """The ``-o`` formats of ``diagnose``."""

    TEXT = "text"
    WIDE = "wide"
    JSON = "json"
    MARKDOWN = "markdown"


@dataclass(frozen=True, slots=True)
class ConnectionOptions:
    """The cluster and namespace of a command. ``namespace`` defaults to that of the kubeconfig context."""

    kubeconfig: str | None = None
    context: str | None = None
    namespace: str | None = None
    all_namespaces: bool = False
    connected: bool = True


@dataclass(frozen=True, slots=True)
class HistoryLocation:
    """The location of the history: the operator's namespace, or an external store."""

    operator_namespace: str
    store: Path | None


def set_signature(command: Callable[..., None], parameters: Iterable[inspect.Parameter]) -> Callable[..., None]:
    """Replace a command's signature, from which Typer derives its options."""
    command.__signature__ = inspect.Signature([*parameters])  # type: ignore[attr-defined]
    command.__annotations__ = {}
    return command


def group(help_: str | None = None) -> typer.Typer:
    """Create a command group."""
    return typer.Typer(help=help_, no_args_is_help=True, rich_markup_mode=None)


def command[Command: Callable[..., Any]](
    app: typer.Typer, *examples: str, name: str | None = None
) -> Callable[[Command], Command]:
    """Register a command whose help ends with examples. The backspace marker stops Click from rewrapping them."""
    title = "Example:" if len(examples) == 1 else "Examples:"
    return app.command(name, epilog="\n".join(("\b", title, *(f"  {line}" for line in examples))))


NamespaceOption = Annotated[
    str | None,
    typer.Option("--namespace", "-n", help="Namespace; default: from the kubeconfig context."),
]
NamespacesOption = Annotated[
    list[str] | None,
    typer.Option(
        "--namespace",
        "-n",
        help="Namespace; default: from the kubeconfig context. Several: -n shop -n db, or -n shop,db.",
        callback=lambda values: [name for value in values or [] for name in value.split(",") if name] or None,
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
        help="Prometheus URL. Without it, metrics are not collected.",
        show_default=False,
    ),
]
AlertmanagerOption = Annotated[
    str | None,
    typer.Option(
        "--alertmanager-url",
        envvar="INCIDENT_COMMANDER_ALERTMANAGER_URL",
        help="Alertmanager URL. Without it, alerts are not collected.",
        show_default=False,
    ),
]
BundleOption = Annotated[
    Path | None, typer.Option(help="Read this bundle or dump instead of a cluster.", show_default=False)
]
JaegerOption = Annotated[
    str | None,
    typer.Option(envvar="INCIDENT_COMMANDER_JAEGER_URL", help="Jaeger query URL, for traces.", show_default=False),
]
TempoOption = Annotated[
    str | None,
    typer.Option(envvar="INCIDENT_COMMANDER_TEMPO_URL", help="Tempo query URL, for traces.", show_default=False),
]
OperatorNamespaceOption = Annotated[str, typer.Option(help="Namespace of the operator.")]
OutputOption = Annotated[Output, typer.Option("--output", "-o", help="Output format.")]
PageOutputOption = Annotated[PageOutput, typer.Option("--output", "-o", help="Output format; wide shows all details.")]
StoreOption = Annotated[
    Path | None,
    typer.Option(
        "--store",
        envvar="INCIDENT_COMMANDER_MEMORY_STORE",
        help="External incident history file, created by `memory import`.",
        dir_okay=False,
        show_default=False,
    ),
]
YesOption = Annotated[bool, typer.Option("--yes", "-y", help="Skip the confirmation prompt.")]
DigestOption = Annotated[
    str | None,
    typer.Option(help="Proceed only if the plan has this digest.", metavar="SHA256"),
]
ReasonOption = Annotated[str, typer.Option(help="Reason to record with this action.")]
NameArgument = Annotated[str, typer.Argument(help="Name of the Incident.", show_default=False)]
