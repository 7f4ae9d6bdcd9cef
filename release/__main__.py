"""`python -m release [PART...]`: build some or all release artefacts into dist/."""

import argparse
import shutil
import sys
from collections.abc import Callable
from pathlib import Path

from release import artefacts
from release.notes import notes
from release.source import ROOT, ReleaseError, Source, export_commit, git


def _write_notes(_source: Source, to: Path) -> Path:
    path = to / "NOTES.md"
    path.write_text(notes())
    return path


PARTS: dict[str, Callable[[Source, Path], Path]] = {
    "wheel": artefacts.wheel,
    "sdist": artefacts.sdist,
    "chart": artefacts.chart,
    "sbom": artefacts.sbom,
    "image": artefacts.image,
    "notes": _write_notes,
}


def main() -> int:
    """Build the requested artefacts. Return 1 if a build fails."""
    parser = argparse.ArgumentParser(prog="python -m release", description="Build release artefacts from HEAD.")
    parser.add_argument("parts", nargs="*", metavar="PART", help=f"{', '.join(PARTS)}; default: all, with checksums")
    parser.add_argument("--tag", help="fail unless this is the tag of the version in pyproject.toml")
    parser.add_argument("--registry", help="registry and owner of the chart's default image, such as ghcr.io/acme")
    parser.add_argument("--to", type=Path, default=ROOT / "dist", help="output directory; emptied before a full build")
    options = parser.parse_args()
    if unknown := set(options.parts) - set(PARTS):
        parser.error(f"no such part: {', '.join(sorted(unknown))}; choose from {', '.join(PARTS)}")
    to: Path = options.to.resolve()
    try:
        if git("status", "--porcelain"):
            print("Warning: uncommitted changes are not included in the release.", file=sys.stderr)
        with export_commit() as source:
            if options.tag not in (None, f"v{source.version}"):
                raise ReleaseError(f"the tag is {options.tag}, and pyproject.toml has version {source.version}")
            if options.registry:
                artefacts.set_default_registry(source, options.registry)
            if not options.parts:
                shutil.rmtree(to, ignore_errors=True)
            to.mkdir(parents=True, exist_ok=True)
            for part in options.parts or PARTS:
                print(PARTS[part](source, to))
        if not options.parts:
            print(artefacts.checksums(to))
    except ReleaseError as error:
        print(f"release: {error}", file=sys.stderr)
        return 1
    return 0


if __name__ == "__main__":
    sys.exit(main())
