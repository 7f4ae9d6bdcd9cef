"""A clean export of a commit, which keeps uncommitted changes out of releases."""

import io
import subprocess
import tarfile
import tomllib
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path
from tempfile import TemporaryDirectory

ROOT = Path(__file__).resolve().parents[1]


class ReleaseError(Exception):
    """A release could not be built."""


@dataclass(frozen=True)
class Source:
    """The files of one commit, with the commit time as their modification time."""

    folder: Path
    commit: str
    seconds: int  # Commit time as a Unix timestamp, for SOURCE_DATE_EPOCH (reproducible-builds.org).

    @property
    def version(self) -> str:
        """The version in pyproject.toml."""
        project: dict[str, str] = tomllib.loads((self.folder / "pyproject.toml").read_text())["project"]
        return project["version"]


def git(*arguments: str, root: Path = ROOT) -> bytes:
    """Run git and return its stdout. Raises ReleaseError with its stderr on failure."""
    result = subprocess.run(["git", "-C", str(root), *arguments], capture_output=True, check=False)
    if result.returncode:
        raise ReleaseError(f"git {arguments[0]}: {result.stderr.decode().strip()}")
    return result.stdout


@contextmanager
def export_commit(revision: str = "HEAD", *, root: Path = ROOT) -> Iterator[Source]:
    """Export a commit to a temporary directory."""
    commit, seconds = git("log", "-1", "--format=%H %ct", revision, "--", root=root).decode().split()
    with TemporaryDirectory(prefix="release-") as folder:
        with tarfile.open(fileobj=io.BytesIO(git("archive", commit, root=root))) as files:
            files.extractall(folder, filter="data")
        yield Source(Path(folder), commit, int(seconds))
