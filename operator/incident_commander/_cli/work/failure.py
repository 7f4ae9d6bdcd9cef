"""CLI errors (operation, cause and next step) and exit codes."""

import enum
import re

from rich.console import Console
from rich.text import Text

from incident_commander import errors
from incident_commander._facts.text.phrases import to_printable_lines, wrap_text
from incident_commander.api import kinds

INSTALL = "install the chart; check for its CRDs with `kubectl get crd incidents.incidentcommander.io`"
_NOT_FOUND = re.compile(r'(?P<resource>[a-z0-9.-]+) "(?P<name>[^"]+)" not found')
_LABEL_WIDTH = len("error: ")


class ExitCode(enum.IntEnum):
    """Stable exit codes that scripts may rely on."""

    DONE = 0
    NO = 1
    """A check failed, the Incident's state does not allow the action, or the user declined."""
    USAGE = 2
    NOT_FOUND = 3
    FORBIDDEN = 4
    CLUSTER = 5
    """The API server is unavailable or overloaded, or rejected the object."""
    UNDECIDED = 6
    """verify: no decision to verify yet. This is not a failure. release status, revert, propose: not judged."""
    WRONG_POLICY = 7
    """notify --dry-run: a NotificationPolicy is invalid, for example because of an unknown destination."""
    REGRESSED = 8
    """release status: the deployment did harm or failed. revert, propose: no recovery was verified."""
    REFUSED = 9
    """propose: the operator refused the fix or its undo."""
    REJECTED = 10
    """propose: the fix was rejected, withdrawn or not approved in time."""
    UNDONE = 11
    """propose: the fix was applied and undone."""
    REVERTED = 12
    """release status: the operator reverted the deployment, or a part of it."""


class CommandError(errors.IncidentCommanderError):
    """A fatal command error: the operation (``operation``), its cause (``problem``) and advice, without full stops."""

    def __init__(self, operation: str, problem: str, advice: str, code: ExitCode = ExitCode.NO) -> None:
        super().__init__(problem)
        self.operation, self.problem, self.advice, self.code = operation, problem, advice, code

    def show(self, console: Console) -> None:
        """Print the operation, the cause and the next step."""
        parts = (("error:", "bold red", f"cannot {self.operation}"), ("cause:", "bold", self.problem))
        for label, style, text in (*parts, ("next:", "bold", self.advice)):
            width = console.width - _LABEL_WIDTH
            lines = [line for paragraph in to_printable_lines(text) for line in wrap_text(paragraph, width)]
            for index, line in enumerate(lines):
                head = label if index == 0 else ""
                console.print(Text.assemble((f"{head:{_LABEL_WIDTH}}", style), line), soft_wrap=True)


def explain(
    error: errors.IncidentCommanderError, operation: str, program: str, namespace: str | None = None
) -> CommandError:
    """Convert an error into a ``CommandError`` with suitable advice and exit code."""
    message = str(error) or type(error).__name__
    match error:
        case CommandError():
            return error
        case errors.NotFound():
            return CommandError(operation, message, _suggest_lookup(message, namespace, program), ExitCode.NOT_FOUND)
        case errors.AccessDenied():
            advice = "nothing was written; send this command to a user with that access"
            return CommandError(operation, f"you may not {message}", advice, ExitCode.FORBIDDEN)
        case errors.Forbidden():
            return CommandError(
                operation,
                message,
                "request this permission or use another --context; check your identity with `kubectl auth whoami`",
                ExitCode.FORBIDDEN,
            )
        case errors.Conflict():
            return CommandError(
                operation, message, "the object was modified concurrently; review it and retry", ExitCode.CLUSTER
            )
        case errors.Invalid() | errors.AlreadyExists():
            return CommandError(
                operation, message, "fix the problem that the API server reports and retry", ExitCode.CLUSTER
            )
        case errors.ClusterError():
            return CommandError(
                operation,
                message,
                "check that `kubectl version` works with the same --context, then retry",
                ExitCode.CLUSTER,
            )
        case errors.ConfigurationError():
            return CommandError(operation, message, "correct this setting", ExitCode.USAGE)
        case errors.StoreError() | errors.NotDelivered():
            return CommandError(operation, message, "check that the path or URL is correct and reachable, then retry")
        case _:
            return CommandError(operation, message, f"see `{program} --help`", ExitCode.NO)


def _suggest_lookup(message: str, namespace: str | None, program: str) -> str:
    """Suggest how to find the object named in the API server's ``RESOURCE "NAME" not found`` message."""
    match = _NOT_FOUND.search(message)
    if match is None:
        return INSTALL
    resource = match["resource"]
    if resource == kinds.INCIDENT.resource:
        scope = f"only namespace {namespace} was searched; " if namespace else ""
        return f"{scope}list all Incidents with `{program} list -A`, or select another namespace with -n"
    flag = f" -n {namespace}" if namespace else " -A"
    return f"check the name with `kubectl get {resource}{flag}`, or select another namespace with -n"
