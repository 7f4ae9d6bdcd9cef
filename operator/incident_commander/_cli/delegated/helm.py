"""The user's own Helm, run against the same cluster as this command."""

import asyncio
import json
import os
import re
import shutil
import subprocess
import tempfile
from collections.abc import Sequence
from contextlib import suppress
from dataclasses import dataclass
from datetime import datetime

import yaml

from incident_commander._cli.work.failure import CommandError, ExitCode
from incident_commander._cli.work.session import CommandContext
from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander._facts.redaction.outbound import redact

_RELEASE_NAME = re.compile(r"[a-z0-9]([-a-z0-9.]{0,51}[a-z0-9])?")
_MAX_ERROR_LENGTH = 500


@dataclass(frozen=True, slots=True)
class HistoryEntry:
    """One line of ``helm history``."""

    revision: int
    status: str
    description: str
    updated: datetime | None = None
    """By the clock of the client that made the revision."""


class RollbackFailed(CommandError):
    """``helm rollback`` failed, possibly after it had written some objects."""


class HelmRelease:
    """One release in the command's namespace. Every method raises ``CommandError``."""

    def __init__(self, ctx: CommandContext, name: str) -> None:
        if not _RELEASE_NAME.fullmatch(name):
            raise ctx.build_error(f"{name!r} is not the name of a Helm release", "do not approve this plan")
        if (program := shutil.which("helm")) is None:
            raise ctx.build_error("helm is not on your PATH", "nothing was written; install Helm, and run this again")
        self.name = name
        self._ctx, self._program = ctx, program

    async def read_history(self) -> list[HistoryEntry]:
        """Return the revisions, newest first."""
        try:
            listed = json.loads(await self._run("history", self.name, "--output", "json"))
            entries = [
                HistoryEntry(int(e["revision"]), e["status"], e.get("description", ""), fields.moment(e, "updated"))
                for e in listed
            ]
        except (ValueError, KeyError, TypeError) as error:
            raise self._ctx.build_error("the output of helm history is unreadable", "use Helm 3 or later") from error
        return sorted(entries, key=lambda entry: entry.revision, reverse=True)

    async def read_objects(self, part: str, revision: int) -> list[Object]:
        """Return a revision's ``manifest`` or ``hooks``. They contain the values of Secrets."""
        text = await self._run("get", part, self.name, "--revision", str(revision))
        problem = f"revision {revision} of Helm release {self.name} has a document that is not a Kubernetes object"
        try:
            documents = list(filter(None, yaml.safe_load_all(text)))
        except yaml.YAMLError:  # Its message would quote the document.
            raise self._ctx.build_error(problem, "review the release, and run helm rollback yourself") from None
        if not all(isinstance(d, dict) and fields.text(d, "kind") and fields.name(d) for d in documents):
            raise self._ctx.build_error(problem, "review the release, and run helm rollback yourself")
        return documents

    async def roll_back(self, revision: int) -> None:
        """Run ``helm rollback``. It waits for hooks, but not for pods.

        Server-side apply would stop halfway at a field that another client has edited. The preview shows those edits.
        """
        arguments = ["rollback", self.name, str(revision)]
        arguments += ["--force-conflicts"] if await self._is_applied_server_side(revision) else []
        code, output = await asyncio.to_thread(_run_detached, self._build_command(arguments))
        if code:
            advice = (
                "some objects may be rolled back and others not; correct the cause, and run "
                f"`helm {' '.join(arguments)} {self._ctx.flag()}` yourself"
            )
            raise self._build_failure("rollback", output, advice)

    async def _is_applied_server_side(self, revision: int) -> bool:
        """Only Helm 4 reports the method, and it refuses ``--force-conflicts`` for a client-side revision."""
        with suppress(CommandError, ValueError):
            text = await self._run("get", "metadata", self.name, "--revision", str(revision), "--output", "json")
            return fields.text(json.loads(text), "applyMethod") == "ssa"
        return False

    async def _run(self, *arguments: str) -> str:
        pipe = asyncio.subprocess.PIPE
        process = await asyncio.create_subprocess_exec(
            *self._build_command(arguments), stdout=pipe, stderr=pipe, env=_build_environment()
        )
        output, errors = await process.communicate()
        if process.returncode:
            raise self._build_failure(arguments[0], errors, "correct that, and run this again")
        return output.decode(errors="replace")

    def _build_command(self, arguments: Sequence[str]) -> list[str]:
        ctx = self._ctx
        flags = {"namespace": ctx.namespace, "kubeconfig": ctx.options.kubeconfig, "kube-context": ctx.options.context}
        return [self._program, *arguments, *(f"--{flag}={value}" for flag, value in flags.items() if value)]

    def _build_failure(self, verb: str, output: bytes, advice: str) -> CommandError:
        text = redact(output.decode(errors="replace").strip())
        message = text[max(text.find("Error:"), 0) :][:_MAX_ERROR_LENGTH]  # Warnings come first.
        is_denied = "is forbidden" in text
        if is_denied and verb != "rollback":
            advice = "send this command to a user with that access"
        code = ExitCode.FORBIDDEN if is_denied else ExitCode.NO
        error = RollbackFailed if verb == "rollback" else CommandError
        return error(self._ctx.operation, f"helm {verb} failed: {message}", advice, code)


def _run_detached(command: Sequence[str]) -> tuple[int, bytes]:
    """Run Helm so that it outlives this process, because an interrupted Helm leaves its release pending."""
    with tempfile.TemporaryFile() as output:
        done = subprocess.run(  # noqa: S603
            command, stdout=output, stderr=output, env=_build_environment(), start_new_session=True, check=False
        )
        output.seek(0)
        return done.returncode, output.read()


def _build_environment() -> dict[str, str]:
    """Drop the variables with which Helm would reach another cluster than the kubeconfig's, or act as another user."""
    return {name: value for name, value in os.environ.items() if not name.startswith("HELM_KUBE")}
