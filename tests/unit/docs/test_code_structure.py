"""The page on the code's structure names paths that exist, and every decision table."""

import re
from pathlib import Path

ROOT = Path(__file__).parents[3]
PACKAGE = ROOT / "operator/incident_commander"
PAGE = (ROOT / "docs/reference/code-structure.md").read_text()


def test_every_named_path_exists():
    sources = [ROOT / name for name in ("operator", "agents", "tests")]
    paths = [path for source in sources for path in (source, *source.rglob("*"))]
    listing = "".join(f"{path}{'/' * path.is_dir()}\n" for path in paths)
    named = re.findall(r"`([\w/]+(?:/|\.py))`", PAGE)
    assert named
    assert [name for name in named if f"/{name}\n" not in listing] == []


def test_every_decision_table_has_a_row():
    rows = PAGE.partition("| Question | Table |")[2].partition("\n\n")[0].splitlines()[2:]
    modules = [path for source in ("operator", "agents") for path in (ROOT / source).rglob("*.py")]
    tables = [path for path in modules if re.search(r"^    (Row|_row)\(", path.read_text(), re.MULTILINE)]
    assert sorted(row.split("|")[3].strip(" `/") for row in rows) == sorted(
        path.relative_to(PACKAGE / "_core/tables").parts[0] for path in tables
    )
