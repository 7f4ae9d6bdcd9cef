"""The chart's copies of crds/ and runbooks/."""

from pathlib import Path

import pytest

from generators import chart_files


def read_files(folder: Path) -> dict[str, bytes]:
    return {file.name: file.read_bytes() for file in folder.glob("*.yaml")}


@pytest.mark.parametrize(("source", "copy"), chart_files.COPIES.items(), ids=lambda path: path.name)
def test_the_chart_has_a_current_copy(source: Path, copy: Path) -> None:
    assert not copy.is_symlink()
    assert read_files(copy) == read_files(source), "run `python -m generators.chart_files`"


def test_changed_new_and_deleted_files_reach_the_copy(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    source, copy = tmp_path / "source", tmp_path / "copy"
    for folder, names in ((source, ("changed", "new")), (copy, ("changed", "deleted"))):
        folder.mkdir()
        for name in names:
            (folder / f"{name}.yaml").write_text(folder.name)
    monkeypatch.setattr(chart_files, "COPIES", {source: copy})
    chart_files.write()
    assert read_files(copy) == {"changed.yaml": b"source", "new.yaml": b"source"}
