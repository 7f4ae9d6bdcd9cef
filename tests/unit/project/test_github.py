"""What GitHub reads of the repository: workflows, and the forms for issues."""

import re
import tomllib
from pathlib import Path

import pytest
import yaml

ROOT = Path(__file__).resolve().parents[3]
WORKFLOWS = sorted((ROOT / ".github" / "workflows").iterdir())
FORMS = sorted((ROOT / ".github" / "ISSUE_TEMPLATE").glob("[!c]*.yml"))
USES = [line.strip() for file in WORKFLOWS for line in file.read_text().splitlines() if "uses:" in line]
USES = [line for line in USES if "uses: ./" not in line]  # a workflow of this repository runs at the same commit
_PINNED = re.compile(r"(?:- )?uses: (?P<action>[\w/-]+)@(?P<digest>[0-9a-f]{40}) # v\d+\.\d+\.\d+")


def test_every_action_is_pinned_by_its_commit_with_the_version_beside_it() -> None:
    assert USES
    assert [line for line in USES if not _PINNED.fullmatch(line)] == []


def test_all_workflows_use_the_same_version_of_an_action() -> None:
    pins = {(found["action"], found["digest"]) for line in USES if (found := _PINNED.fullmatch(line))}
    assert len(pins) == len({action for action, _ in pins})


@pytest.mark.parametrize("workflow", WORKFLOWS, ids=lambda file: file.stem)
def test_a_workflow_says_which_rights_it_needs(workflow: Path) -> None:
    assert "permissions" in yaml.safe_load(workflow.read_text())


def test_the_oldest_python_that_is_tested_is_the_oldest_that_is_supported() -> None:
    steps = yaml.safe_load((ROOT / ".github/workflows/ci.yaml").read_text())["jobs"]["test"]["steps"]
    (file,) = (step["with"]["python-version-file"] for step in steps if "setup-python" in step.get("uses", ""))
    project = tomllib.loads((ROOT / "pyproject.toml").read_text())["project"]
    assert project["requires-python"] == f">={(ROOT / file).read_text().strip()}"


@pytest.mark.parametrize("form", FORMS, ids=lambda file: file.stem)
def test_a_form_is_what_github_accepts(form: Path) -> None:
    """As docs.github.com, "Syntax for GitHub's form schema", has it: ids are unique, and each field has a label."""
    found = yaml.safe_load(form.read_text())
    fields = [field for field in found["body"] if field["type"] != "markdown"]
    assert {"name", "description", "body"} <= set(found)
    assert {field["type"] for field in fields} <= {"textarea", "input", "dropdown", "checkboxes"}
    assert len({field["id"] for field in fields}) == len(fields)
    assert all(field["attributes"]["label"] for field in fields)
