"""Tar extraction for the development tools. Python has extraction filters only from 3.11.4; Debian 12 ships 3.11.2."""

from __future__ import annotations

import shutil
import tarfile
from collections.abc import Iterable
from pathlib import Path


def extract_tar(archive: tarfile.TarFile, folder: Path | str, members: Iterable[tarfile.TarInfo] | None = None) -> None:
    """Extract the members (default: all). Raise ``TarError`` for a special file or a path that leaves the folder."""
    if hasattr(tarfile, "data_filter"):
        archive.extractall(folder, members, filter="data")
        return
    root = Path(folder).resolve()
    for member in archive if members is None else members:
        path = root / member.name.lstrip("/")
        target = (path.parent if member.issym() else root) / member.linkname
        if not path.resolve().is_relative_to(root) or not target.resolve().is_relative_to(root):
            raise tarfile.ExtractError(f"{member.name} leads outside the destination")
        path.resolve().parent.mkdir(parents=True, exist_ok=True)
        if member.isdir():
            path.mkdir(exist_ok=True)
        elif member.issym():
            path.symlink_to(member.linkname)
        elif (content := archive.extractfile(member)) is not None:
            with content, path.open("wb") as file:
                shutil.copyfileobj(content, file)
            path.chmod(member.mode & 0o755 | 0o600)
            archive.utime(member, str(path))
        else:
            raise tarfile.ExtractError(f"{member.name} is a special file")
