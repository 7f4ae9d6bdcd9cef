"""Extraction gives the same result with and without Python's extraction filters."""

import io
import tarfile
from pathlib import Path

import pytest

from release.archives import extract_tar


@pytest.fixture(autouse=True, params=["default", "without filters"])
def _select_implementation(request: pytest.FixtureRequest, monkeypatch: pytest.MonkeyPatch) -> None:
    if request.param == "without filters":
        monkeypatch.delattr(tarfile, "data_filter", raising=False)


def extract(folder: Path, *members: tuple[str, bytes, str]) -> None:
    packed = io.BytesIO()
    with tarfile.open(fileobj=packed, mode="w") as archive:
        for name, kind, target in members:
            member = tarfile.TarInfo(name)
            member.type, member.linkname, member.mode, member.mtime = kind, target, 0o4777, 1000
            member.size = 4 if member.isfile() else 0
            archive.addfile(member, io.BytesIO(b"text"))
    packed.seek(0)
    with tarfile.open(fileobj=packed) as archive:
        extract_tar(archive, folder)


def test_files_and_links_are_extracted_without_special_permissions(tmp_path: Path) -> None:
    extract(tmp_path, (".", tarfile.DIRTYPE, ""), ("a/run", tarfile.REGTYPE, ""), ("b/link", tarfile.SYMTYPE, "../a"))
    file = tmp_path / "b/link/run"
    assert (file.read_text(), file.stat().st_mode & 0o7777, file.stat().st_mtime) == ("text", 0o755, 1000)


@pytest.mark.parametrize(
    "member", [("../file", tarfile.REGTYPE, ""), ("link", tarfile.SYMTYPE, ".."), ("pipe", tarfile.FIFOTYPE, "")]
)
def test_unsafe_members_are_rejected(member: tuple[str, bytes, str], tmp_path: Path) -> None:
    (folder := tmp_path / "out").mkdir()
    with pytest.raises(tarfile.TarError):
        extract(folder, member)
    assert list(tmp_path.rglob("*")) == [folder]
