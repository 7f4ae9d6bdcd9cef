"""`python -m generators.chart_files`: copy crds/ and runbooks/ into the chart.

The chart needs real files. Flux omits symbolic links from a git source, and would install a chart without CRDs.
"""

import shutil

from charts.helm import CHART, ROOT

COPIES = {ROOT / "crds": CHART / "crds", ROOT / "runbooks": CHART / "files" / "runbooks"}


def write() -> None:
    """Replace each copy with the YAML files of its source directory."""
    for source, copy in COPIES.items():
        copy.mkdir(exist_ok=True)
        for file in copy.glob("*.yaml"):
            file.unlink()
        for file in source.glob("*.yaml"):
            shutil.copyfile(file, copy / file.name)


if __name__ == "__main__":
    write()
