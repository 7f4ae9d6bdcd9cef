"""The recipes of docs/developing.md name every file that a new cause or action needs: existing ones prove it."""

import re
import subprocess
from pathlib import Path

import pytest

from incident_commander.api.causes import Cause
from incident_commander.api.plan import ActionName

ROOT = Path(__file__).parents[3]
PRODUCT = ("agents/", "charts/", "crds/", "deploy/", "operator/", "runbooks/")
GENERATED = (
    "agents/incident_agents/_diagnosis/analysers/README.md",
    "charts/incident-commander/README.md",
    "charts/incident-commander/crds/",
    "charts/incident-commander/files/runbooks/",
    "crds/",
    "deploy/",
    "operator/incident_commander/_processes/console/rest/recordings/",
    "runbooks/escalate-",
)
"""By ``make generate`` and ``make manifests``."""
TRACKED = subprocess.run(["git", "ls-files"], cwd=ROOT, capture_output=True, text=True, check=True).stdout.splitlines()
PHRASES = "agents/incident_agents/_diagnosis/symptoms/known_errors/"
"""Each of them may say which cause is right; "A new phrase" tells of them."""
COMMANDS = "agents/incident_agents/_diagnosis/causes/commands.toml"
"""Optional data, which the text below the recipe describes."""
BY_HAND = [
    file
    for file in TRACKED
    if file.startswith(PRODUCT) and not file.startswith((*GENERATED, PHRASES, COMMANDS)) and (ROOT / file).is_file()
]


def recipe(title: str) -> dict[str, str]:
    """Each file with what is to be done there."""
    text = (ROOT / "docs" / "developing.md").read_text(encoding="utf-8")
    section = text.split(f"### {title}\n", 1)[1].split("\n#", 1)[0]
    return dict(re.findall(r"^\d+\. `([^`]+)`: (.*)", section, re.MULTILINE))


def of(path: str, files: list[str]) -> set[str]:
    """Those that a recipe's path stands for; in it a word in capitals is any name."""
    pattern = re.compile(re.sub(r"[A-Z]{4,}", "[^/]+", re.escape(path)))
    return set(filter(pattern.fullmatch, files))


def check(title: str, *names: str) -> None:
    """Every step is needed, and no file is missing."""
    pattern = re.compile(rf"\b({'|'.join(names)})\b")
    naming = [file for file in BY_HAND if pattern.search((ROOT / file).read_text(encoding="utf-8"))]
    steps = {path: of(path, naming) for path, task in recipe(title).items() if path.startswith(PRODUCT)}
    assert set(naming) - set().union(*steps.values()) == set(), "the recipe does not name it"
    assert [path for path, files in steps.items() if not files and "only if" not in recipe(title)[path]] == []


@pytest.mark.parametrize("title", ["A new cause", "A new action", "A new family of request metrics"])
def test_every_file_in_a_recipe_exists(title: str) -> None:
    assert recipe(title)
    assert [path for path in recipe(title) if not of(path, TRACKED)] == []


@pytest.mark.parametrize(
    "cause",
    [
        Cause.CPU_SATURATED,
        Cause.DISRUPTION_BLOCKED,
        Cause.NETWORK_POLICY_BLOCKS,
        Cause.HPA_CANNOT_SCALE,
        Cause.SCHEDULER_DOWN,
        Cause.VOLUME_CLAIM_PENDING,
    ],
)
def test_a_cause_is_named_where_its_recipe_says_and_nowhere_else(cause: Cause) -> None:
    check("A new cause", cause.value, f"Cause.{cause.name}")


@pytest.mark.parametrize("action", [ActionName.DELETE_JOB, ActionName.EXPAND_VOLUME, ActionName.SUSPEND_CRON_JOB])
def test_an_action_is_named_where_its_recipe_says_and_nowhere_else(action: ActionName) -> None:
    check("A new action", action.value, f"ActionName.{action.name}")
