"""Run Helm or Kustomize in a confined process, on a private copy of the files."""

import asyncio
import errno
import os
import re
import signal
import sys
from contextlib import suppress
from pathlib import Path
from tempfile import TemporaryDirectory, TemporaryFile

from incident_commander._adapters.renderer import confine
from incident_commander._adapters.renderer.files import MAX_OUTPUT_BYTES, MIB, check_output_size, check_size
from incident_commander._core.ports.renderer import Files, RenderFailure, RenderRefusal
from incident_commander._facts.redaction.settings import HIDDEN_VALUE

MAX_TOOL_SECONDS = 20
MAX_MEMORY_BYTES = 512 * MIB
_MAX_ERROR_BYTES = 65_536
_PATH_ERRORS = (errno.EEXIST, errno.EISDIR, errno.ENOTDIR, errno.ENAMETOOLONG, errno.E2BIG)


class Sandbox:
    """Runs the binaries in the directory ``tools``."""

    def __init__(self, tools: Path) -> None:
        self.tools = tools.absolute()
        self.has_landlock = confine.has_landlock()
        # Without Landlock, only one checkout is on disk at a time.
        self._slots = asyncio.Semaphore(2 if self.has_landlock else 1)

    async def run(self, files: Files, tool: str, *arguments: str) -> bytes:
        """Return the tool's output. The paths of ``files`` must have been checked. Raises ``RenderRefusal``."""
        check_size(files)
        try:
            async with self._slots:
                with TemporaryDirectory(prefix="render-") as directory:
                    root = Path(directory)
                    for parent in {"tmp", *(path.rpartition("/")[0] for path in files)}:
                        (root / parent).mkdir(parents=True, exist_ok=True)
                    for path, content in files.items():
                        (root / path).write_bytes(content)
                    return await self._execute(root, tool, arguments)
        except OSError as error:
            failure = RenderFailure.INVALID if error.errno in _PATH_ERRORS else RenderFailure.UNAVAILABLE
            raise RenderRefusal(failure, f"cannot pass the source to {tool}: {error.strerror}") from None

    async def _execute(self, root: Path, tool: str, arguments: tuple[str, ...]) -> bytes:
        # The CPU limit ends a tool that outlives a killed renderer.
        limits = map(str, (MAX_MEMORY_BYTES, MAX_OUTPUT_BYTES, 2 * MAX_TOOL_SECONDS + 1))
        command = sys.executable, "-I", "-S", confine.__file__, *limits, str(self.tools / tool), *arguments
        env = dict.fromkeys(("HOME", "TMPDIR"), str(root / "tmp"))
        env |= {"GOMAXPROCS": "2", "GOGC": "400", "GOMEMLIMIT": str(MAX_MEMORY_BYTES // 2)}
        with TemporaryFile() as output, TemporaryFile() as errors:
            process = await asyncio.create_subprocess_exec(
                *command, cwd=root, env=env, stdin=asyncio.subprocess.DEVNULL, stdout=output, stderr=errors,
                start_new_session=True,
            )  # fmt: skip
            try:
                status = await asyncio.wait_for(process.wait(), MAX_TOOL_SECONDS)
            except TimeoutError:
                raise RenderRefusal(RenderFailure.OVER_LIMIT, f"{tool} ran for over {MAX_TOOL_SECONDS} s") from None
            finally:
                with suppress(ProcessLookupError):
                    os.killpg(process.pid, signal.SIGKILL)
                await process.wait()
            check_output_size(output.seek(0, os.SEEK_END))
            output.seek(0)
            if status == 0:
                return output.read()
            errors.seek(0)
            raise _explain_exit(
                tool, status, errors.read(_MAX_ERROR_BYTES).decode(errors="replace").replace(f"{root}/", "")
            )


def _hide_quoted_values(message: str) -> str:
    """Remove the patches, literals and values that a tool quotes. Redaction cannot recognise a password in them."""
    message = re.sub(r"(?s)(?:[`{]|\[(?!no[A-Z]|\d+\])).*(?:[`}\]])", HIDDEN_VALUE, message)
    return re.sub(
        r"(?<=iterate over ).*|(?<=literal source )[^,]*|(?<=: )'.*'(?= does not match)", HIDDEN_VALUE, message
    )


def _explain_exit(tool: str, status: int, errors: str) -> RenderRefusal:
    if status == confine.EXIT_NOT_CONFINED:
        return RenderRefusal(RenderFailure.UNAVAILABLE, f"cannot start {tool} under Linux seccomp: {errors}")
    # The Go runtime does not check every allocation, so a denied one can also end in a segmentation fault.
    if status == -signal.SIGKILL or re.search(r"fatal error: .{0,60}(memory|allocate|stack)|SIGSEGV: .*\nPC=", errors):
        return RenderRefusal(RenderFailure.OVER_LIMIT, f"{tool} needs over {MAX_MEMORY_BYTES // MIB} MiB of memory")
    # Warnings precede the error, and may quote values.
    message = re.split(r"(?m)^Error: ", errors, maxsplit=1)[-1].partition("Use --debug flag")[0].strip()
    failure = RenderFailure.NOT_FETCHABLE if "socket: operation not permitted" in message else RenderFailure.INVALID
    return RenderRefusal(failure, f"{tool} failed: {_hide_quoted_values(message)}")
