"""`python -m tests.minimum_versions EXTRA...`: print the extras' requirements, pinned to their lower bounds."""

import sys
import tomllib
from pathlib import Path

if __name__ == "__main__":
    project = tomllib.loads((Path(__file__).parents[1] / "pyproject.toml").read_text())["project"]
    for extra in sys.argv[1:]:
        for requirement in project["optional-dependencies"][extra]:
            print(requirement.replace(">=", "=="))
