"""The image gets only verified binaries."""

import hashlib
import os
import tarfile

import pytest

from release.render_tools import install_tool


@pytest.mark.parametrize(("tool", "member"), [("helm", "linux-arm64/helm"), ("kustomize", "kustomize")])
def test_archive_is_installed_only_with_its_checksum(tmp_path, tool, member):
    archive = tmp_path / "tool.tar.gz"
    with tarfile.open(archive, "w:gz") as tar:
        tar.add(__file__, member)
    with pytest.raises(SystemExit, match="checksum"):
        install_tool(tmp_path, tool, archive.as_uri(), "0" * 64)
    assert not (tmp_path / "bin").exists()
    install_tool(tmp_path, tool, archive.as_uri(), hashlib.sha256(archive.read_bytes()).hexdigest())
    assert os.access(tmp_path / "bin" / tool, os.X_OK)
