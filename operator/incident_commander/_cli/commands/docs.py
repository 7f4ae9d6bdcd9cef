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
    name = page.partition("#")[0].removeprefix("docs/").removesuffix(".md")
    if name in pages:
        typer.echo(pages[name].read_text(encoding="utf-8"), nl=False)
        return
    matches = get_close_matches(name, pages, n=1)
    problem, advice = "there is no such page", f"did you mean {matches[0]}?" if matches else "omit it to list all pages"
    if not pages:
        problem, advice = "this build has no manual", "run the command outside the container image"
    CommandError(f"print {page}", problem, advice).show(create_console(stderr=True))
    raise typer.Exit(ExitCode.NOT_FOUND)


def find_pages() -> dict[str, Path]:
    """Return the manual's pages and the changelog by name, from the installed package or else from the checkout."""
    shipped = _PACKAGE / "data" / "docs"
    folder = shipped if shipped.is_dir() else _PACKAGE.parents[1] / "docs"
    pages = {path.relative_to(folder).with_suffix("").as_posix(): path for path in folder.rglob("*.md")}
    return pages | {path.stem: path for path in folder.parent.glob("CHANGELOG.md")}
