"""docs: print a page of the manual, which ships with the package."""

from difflib import get_close_matches
from pathlib import Path
from typing import Annotated

import typer

from incident_commander._cli.options import command, group
lazy from incident_commander._cli.work.failure import CommandError, ExitCode
lazy from incident_commander._cli.work.session import create_console

_PACKAGE = Path(__file__).resolve().parents[2]

app = group()


@command(app, "incident-commander docs paged | less", "incident-commander docs docs/reference/guards.md")
def docs(page: Annotated[str, typer.Argument(help="Name or path of the page.")] = "index") -> None:
    """Print a page of the manual, such as docs/install.md."""
    pages = find_pages()
    path, _, anchor = page.partition("#")
    requested = path.removeprefix("docs/").removesuffix(".md")
    moves = read_moves().get(requested, {})
    name, _ = moves.get(anchor) or moves.get("") or (requested, anchor)
    if name in pages:
        if requested not in pages and not anchor:
            successors = dict.fromkeys(successor for successor, _ in moves.values())
            typer.echo(f"The topics of {requested} are now in: {', '.join(successors)}.", err=True)
        typer.echo(pages[name].read_text(encoding="utf-8"), nl=False)
        return
    matches = get_close_matches(name, pages, n=1)
    problem, advice = "there is no such page", f"did you mean {matches[0]}?" if matches else "omit it to list all pages"
    if not pages:
        problem, advice = "this build has no manual", "run the command outside the container image"
    CommandError(f"print {page}", problem, advice).show(create_console(stderr=True))
    raise typer.Exit(ExitCode.NOT_FOUND)


def find_pages() -> dict[str, Path]:
    """Return the manual's pages by name, from the installed package or else from the checkout."""
    shipped = _PACKAGE / "data" / "docs"
    folder = shipped if shipped.is_dir() else _PACKAGE.parents[1] / "docs"
    return {path.relative_to(folder).with_suffix("").as_posix(): path for path in folder.rglob("*.md")}


def read_moves() -> dict[str, dict[str, tuple[str, str]]]:
    """Return the new page and anchor, by old page and anchor. The empty anchor stands for a whole page."""
    moves: dict[str, dict[str, tuple[str, str]]] = {}
    for line in (_PACKAGE / "moved_pages.txt").read_text(encoding="utf-8").splitlines():
        if line and not line.startswith("#"):
            old, new, *anchors = line.split()
            for anchor in anchors or [""]:
                names = anchor.split("=")
                moves.setdefault(old, {})[names[0]] = (new, names[-1])
    return moves
