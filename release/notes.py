"""Release notes, generated from commit subjects of the form `component: change`."""

from collections import defaultdict
from pathlib import Path

from release.source import ROOT, ReleaseError, git

# Only commits that touch these shipped paths appear in the notes.
_SHIPPED = (
    *("operator", "agents", "rehearsal", "crds", "runbooks"),
    *("charts/incident-commander", "deploy", "Dockerfile", "requirements/base.txt"),
)


def notes(root: Path = ROOT) -> str:
    """Return the changes since the previous tag as Markdown, grouped by component."""
    if git("rev-parse", "--is-shallow-repository", root=root).strip() == b"true":
        raise ReleaseError(
            "release notes need the full history, but this clone is shallow: git fetch --unshallow --tags"
        )
    try:
        before = git("describe", "--tags", "--abbrev=0", "--match=v*", "HEAD^", root=root).decode().strip()
    except ReleaseError:
        return "First release.\n"
    log = git("log", "--no-merges", "--reverse", "--format=%h %s", f"{before}..HEAD", "--", *_SHIPPED, root=root)
    changes = defaultdict(list)
    for line in log.decode().splitlines():
        commit, subject = line.split(" ", 1)
        component, _, change = subject.partition(": ") if ": " in subject else ("other", "", subject)
        changes[component].append(f"- {change} ({commit})\n")
    sections = (f"\n## {component}\n\n{''.join(changes[component])}" for component in sorted(changes))
    return f"Changes since {before}, by component. CHANGELOG.md has the upgrade steps.\n{''.join(sections)}"
