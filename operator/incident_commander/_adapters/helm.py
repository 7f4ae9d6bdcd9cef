"""The Helm program, run for one release."""

import asyncio
import json
import os
import shutil
import subprocess
import tempfile
from collections.abc import Mapping, Sequence
from typing import Any

from incident_commander._core.ports import Object
from incident_commander._facts.redaction.outbound import redact
from incident_commander.errors import HelmFailed

_MAX_ERROR_LENGTH = 500


class HelmProgram:
    """``ports.helm.Helm``. ``flags`` select the cluster and the user."""

    def __init__(self, namespace: str, release: str, flags: Mapping[str, str | None]) -> None:
        self.namespace, self.release = namespace, release
        self._flags = [f"--{flag}={value}" for flag, value in {**flags, "namespace": namespace}.items() if value]

    async def list_revisions(self) -> list[int]:
        """See the port."""
        return sorted((entry["revision"] for entry in await self._read("history")), reverse=True)

    async def read_record(self, revision: int = 0) -> Object:
        """See the port."""
        return dict(await self._read("status", f"--revision={revision}"))

    async def roll_back(self, revision: int, *, is_server_side: bool) -> None:
        """See the port. Helm continues if this process ends.

        Server-side apply would stop halfway at a field that another client has edited, unless it is forced.
        """
        flags = ["--history-max=0", *(["--force-conflicts"] if is_server_side else [])]
        await asyncio.to_thread(self._run, "rollback", flags, str(revision))

    async def _read(self, verb: str, *flags: str) -> Any:
        output = await asyncio.to_thread(self._run, verb, ["--output=json", *flags])
        try:
            return json.loads(output)
        except ValueError:
            raise HelmFailed(f"the output of helm {verb} is not JSON; use Helm 3 or later") from None

    def _run(self, verb: str, flags: Sequence[str], *arguments: str) -> bytes:
        """Detach Helm from the terminal and from pipes, because an interrupted Helm leaves its release pending."""
        if (program := shutil.which("helm")) is None:
            raise HelmFailed("helm is not on your PATH")
        command = [program, verb, *flags, *self._flags, "--", self.release, *arguments]
        # With these variables, Helm would reach another cluster than the kubeconfig's, or act as another user.
        variables = {name: value for name, value in os.environ.items() if not name.startswith("HELM_KUBE")}
        with tempfile.TemporaryFile() as errors:
            done = subprocess.run(  # noqa: S603
                command,
                stdout=errors if verb == "rollback" else subprocess.PIPE,
                stderr=errors,
                env=variables,
                start_new_session=True,
                check=False,
            )
            if not done.returncode:
                return done.stdout
            errors.seek(0)
            text = redact(errors.read().decode(errors="replace").strip())
        message = text[max(text.find("Error:"), 0) :][:_MAX_ERROR_LENGTH]  # Warnings come first.
        raise HelmFailed(f"helm {verb} failed: {message}")
