"""The README's first picture and the development guide's repository tree are current."""

import re
from pathlib import Path

from generators.picture import PICTURE, picture

ROOT = Path(__file__).resolve().parents[3]
_PACKAGES = ("operator/incident_commander", "agents/incident_agents", "rehearsal/incident_rehearsal")
_MADE = set((ROOT / ".gitignore").read_text().split())


def mapped() -> dict[str, set[str]]:
    """Folders that the map names, by the package that they are in; under "" those of the project."""
    text = (ROOT / "docs" / "developing.md").read_text().partition("## Repository layout")[2].split("```")[1]
    found: dict[str, set[str]] = {"": set()}
    package = ""
    for line in text.splitlines()[1:]:
        if not line.startswith(" "):
            path, _, line = line.partition("/ ")
            package = path if path in _PACKAGES else ""
            found[""].add(path.split("/")[0])
        found.setdefault(package, set()).update(re.findall(r"(?<![\w/])([\w-]+)/(?!\w)", line))
    return found


def test_the_map_names_every_folder_of_the_project_and_no_other() -> None:
    folders = {path.name for path in ROOT.iterdir() if path.is_dir() and not path.name.startswith(".")}
    assert mapped()[""] == {name for name in folders if f"{name}/" not in _MADE}


def test_the_map_names_every_room_of_the_packages_and_no_other() -> None:
    for package in _PACKAGES:
        assert mapped()[package] == {path.parent.name for path in (ROOT / package).glob("*/__init__.py")}, package


def test_the_picture_shows_what_the_demo_prints() -> None:
    assert PICTURE.read_text() == picture(), "run `make picture`"
