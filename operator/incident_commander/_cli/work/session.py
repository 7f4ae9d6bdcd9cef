"""The context of a command: cluster connection, namespace, clock and consoles."""

import asyncio
import os
import re
import sys
from collections.abc import Awaitable, Callable
from copy import copy
from dataclasses import dataclass, replace
from datetime import UTC, datetime
from pathlib import Path
from typing import Any, Literal

import typer
from pydantic import ValidationError
from rich.console import Console

from incident_commander._adapters.kubernetes.identity import whoami
from incident_commander._adapters.kubernetes.kubeconfig import Kubeconfig, find_kubeconfig
from incident_commander._cli.options import ConnectionOptions
from incident_commander._cli.render.text import styled
from incident_commander._cli.work.failure import CommandError, ExitCode, explain
from incident_commander._core.ports import Cluster, Object, PatchType
from incident_commander._facts.kube import fields
from incident_commander._facts.text.phrases import to_printable
from incident_commander.api import kinds
from incident_commander.api.kinds import Kind
from incident_commander.errors import ConfigurationError, Forbidden, IncidentCommanderError, NotFound
lazy from incident_commander._adapters.kubernetes.cluster import KubernetesCluster
lazy from incident_commander.api.agent import Agent
lazy from incident_commander.api.incident import Incident
lazy from incident_commander.api.notification_policy import NotificationPolicy

FIELD_MANAGER = "kubectl-incident"
_POD_NAMESPACE_FILE = Path("/var/run/secrets/kubernetes.io/serviceaccount/namespace")


@dataclass(frozen=True, slots=True)
class Connection:
    """A cluster client, its default namespace and a function to close it."""

    cluster: Cluster
    namespace: str
    close: Callable[[], Awaitable[None]]


async def connect(options: ConnectionOptions) -> Connection:
    """Connect to the API server that kubectl would use."""
    cluster = await KubernetesCluster.connect(options.kubeconfig, options.context, user_agent="kubectl-incident")
    return Connection(cluster, current_namespace(options.kubeconfig, options.context), cluster.close)


def current_namespace(kubeconfig: str | None, context: str | None) -> str:
    """Return the namespace of the kubeconfig context, else that of the pod, else ``default``.

    Kubeconfig errors are ignored here and reported when connecting.
    """
    path = find_kubeconfig(kubeconfig, context)
    if path is None:
        return (
            _POD_NAMESPACE_FILE.read_text(encoding="utf-8").strip() if _POD_NAMESPACE_FILE.is_file() else ""
        ) or "default"
    try:
        config = Kubeconfig.read(path)
        return str(config.contexts[config.context_name(context)].get("namespace") or "default")
    except ConfigurationError:
        return "default"


@dataclass(frozen=True, slots=True)
class Session:
    """Process-level dependencies that tests can replace. ``program`` is the command name that the user typed."""

    connect: Callable[[ConnectionOptions], Awaitable[Connection]] = connect
    now: Callable[[], datetime] = lambda: datetime.now(UTC)
    program: str = "incident-commander"


class CommandContext:
    """The context of one running command. Commands that only use files have no connection."""

    def __init__(self, session: Session, connection: Connection | None, options: ConnectionOptions) -> None:
        self._connection = connection
        self.options = options
        self.namespace = options.namespace or (connection.namespace if connection is not None else "")
        self.all_namespaces = options.all_namespaces
        self.now = session.now
        self.program = session.program
        self.out = create_console()
        self.operation = "start"
        self.tried_namespace: str | None = None

    @property
    def cluster(self) -> Cluster:
        """The API server."""
        if self._connection is None:
            raise RuntimeError(f"cannot {self.operation}: this command was started without a cluster")
        return self._connection.cluster

    def with_cluster(self, cluster: Cluster, namespace: str) -> CommandContext:
        """Return a copy that uses another client and namespace."""
        context = copy(self)
        context._connection = self._connection and replace(self._connection, cluster=cluster)
        context.namespace = namespace
        return context

    def set_operation(self, operation: str, namespace: str | None = None) -> None:
        """Record the next operation and its namespace for error messages. ``operation`` follows the word "cannot"."""
        self.operation, self.tried_namespace = operation, namespace

    def build_error(self, problem: str, advice: str) -> CommandError:
        """Build an error with exit code 1 for the current operation."""
        return CommandError(self.operation, problem, advice)

    def print_command(self, description: str, command: str) -> None:
        """Print a command without wrapping it, so that it can be pasted."""
        self.out.print(styled(f"{description}: {command}"), soft_wrap=True)

    def flag(self) -> str:
        """Return the ``-n`` option for the current namespace."""
        return f"-n {self.namespace}"

    async def incident(self, name: str) -> tuple[Object, Incident]:
        """Fetch an Incident and return it both raw and parsed."""
        self.set_operation(f"read Incident {self.namespace}/{name}", self.namespace)
        stored = await self.cluster.get(kinds.INCIDENT, self.namespace, name)
        return stored, read_as(Incident, stored, self.operation)

    async def namespace_must_exist(self, namespace: str, advice: str) -> None:
        """Raise ``CommandError`` if the namespace does not exist, so that a typo is not reported as healthy."""
        try:
            await self.cluster.get(kinds.NAMESPACE, None, namespace)
        except NotFound:
            raise CommandError(
                self.operation, f"there is no namespace {namespace}", advice, ExitCode.NOT_FOUND
            ) from None
        except Forbidden as error:  # After a 403, the user may still have access to objects in the namespace.
            if error.status == 401:
                raise

    async def merge(
        self, kind: Kind, namespace: str | None, name: str, change: Object, manager: str, *, dry_run: bool = False
    ) -> None:
        """Apply a JSON merge patch to an object."""
        merge = PatchType.MERGE
        await self.cluster.patch(
            kind, namespace, name, change, patch_type=merge, dry_run=dry_run, field_manager=manager
        )

    async def agents(self) -> list[Agent]:
        """Return all Agents. An invalid one is an error, because skipping it would change the quorum."""
        self.set_operation("list the Agents to read their public keys")
        return [read_as(Agent, item, self.operation) for item in await self.cluster.list(kinds.AGENT)]

    async def username(self) -> str:
        """Return the caller's Kubernetes user name."""
        self.set_operation("determine your user name (SelfSubjectReview)")
        identity = await whoami(self.cluster)
        if not identity.username:
            raise self.build_error("the response has no user name", "log in to the cluster and retry")
        return identity.username

    def confirm(self, question: str, *, yes: bool) -> None:
        """Prompt for confirmation unless ``yes`` is set. Raises ``CommandError`` on refusal or end of input."""
        if yes:
            return
        try:
            agreed = typer.confirm(to_printable(question), err=True)
        except typer.Abort:
            agreed = False
        if not agreed:
            raise self.build_error("you did not confirm; nothing was written", "retry and answer y, or pass --yes")


TO_VERIFY = "To verify, bind ClusterRole incident-verifier with a ClusterRoleBinding: Agents are cluster-scoped"
"""Advice for users who cannot read Agents. A RoleBinding to incident-approver does not grant that."""


def run_on_cluster(
    context: typer.Context, options: ConnectionOptions, work: Callable[[CommandContext], Awaitable[ExitCode | None]]
) -> None:
    """Run ``work`` with a cluster connection, print any error and exit with its code."""
    session = get_session(context)
    code = asyncio.run(_run_connected(session, options, work))
    raise typer.Exit(code)


def get_session(context: typer.Context) -> Session:
    """Return the session injected by a test, or the default one."""
    if isinstance(context.obj, Session):
        return context.obj
    return Session(program=context.find_root().info_name or "incident-commander")


def fail(error: IncidentCommanderError, operation: str, program: str, namespace: str | None = None) -> ExitCode:
    """Print an error to standard error and return its exit code."""
    explained = explain(error, operation, program, namespace)
    explained.show(create_console(stderr=True))
    return explained.code


class _UnpaddedConsole(Console):
    """A console for files and pipes, which does not pad lines to the terminal width."""

    def print(self, *objects: Any, **options: Any) -> None:
        """Print without trailing whitespace."""
        with self.capture() as captured:
            super().print(*objects, **options)
        self.file.write(_TRAILING_WHITESPACE.sub("", captured.get()))
        self.file.flush()


_TRAILING_WHITESPACE = re.compile(r"[ \t]+(?=\n|$)")


def create_console(*, stderr: bool = False) -> Console:
    """Create a console with markup, highlighting and emoji disabled, so that untrusted text is printed literally.

    NO_COLOR disables both colours and bold.
    """
    file = sys.stderr if stderr else sys.stdout
    kind = Console if file.isatty() else _UnpaddedConsole
    colours: Literal["auto"] | None = None if os.environ.get("NO_COLOR") else "auto"
    return kind(file=file, markup=False, highlight=False, emoji=False, color_system=colours)


def read_as[Resource: ("Incident", "Agent", "NotificationPolicy")](
    model: type[Resource], stored: Object, operation: str
) -> Resource:
    """Parse an object, or raise ``CommandError`` naming the first invalid field."""
    try:
        return model.model_validate(stored)
    except ValidationError as error:
        first = error.errors(include_url=False, include_context=False, include_input=False)[0]
    path = ".".join(str(part) for part in first["loc"])
    name = fields.text(stored, "metadata", "name") or "?"
    raise CommandError(
        operation,
        f"{model.__name__} {name} does not match this version's schema: {path}: {first['msg']}",
        "use the CLI version that matches the installed CRDs, or correct the field",
    )


async def _run_connected(
    session: Session, options: ConnectionOptions, work: Callable[[CommandContext], Awaitable[ExitCode | None]]
) -> ExitCode:
    """Run a command's ``work``, connecting to the cluster if needed. Print any error and return the exit code."""
    try:
        connection = await session.connect(options) if options.connected else None
    except IncidentCommanderError as error:
        return fail(error, "find the API server", session.program)
    desk = CommandContext(session, connection, options)
    try:
        return await work(desk) or ExitCode.DONE
    except IncidentCommanderError as error:
        return fail(error, desk.operation, session.program, desk.tried_namespace)
    finally:
        if connection is not None:
            await connection.close()
