"""`python -m generators.chart_values`: write the presets' actions into values.yaml, and its comments into a table.

A comment that begins with `# --` describes the value below it, with everything in it.
"""

import json
import re
from pathlib import Path

import yaml

from charts.helm import CHART
from incident_commander.api.disabled_actions import DISABLED_ACTIONS
from incident_commander.api.plan import ActionName

README = CHART / "README.md"
_BEGIN, _END = "<!-- values: made by `make manifests` of values.yaml -->\n", "<!-- end of values -->"
_DESCRIPTION_PREFIX = "# -- "


def rows(text: str) -> list[tuple[str, str, str]]:
    """Return the path, JSON default and description of each value. Raises ValueError for an undocumented one."""
    lines, entries = text.splitlines(), []

    def visit(node: yaml.MappingNode, path: str) -> None:
        for key, value in node.value:
            where = f"{path}{key.value}"
            above = lines[key.start_mark.line - 1].strip() if key.start_mark.line else ""
            if above.startswith(_DESCRIPTION_PREFIX):
                default = json.dumps(yaml.safe_load(yaml.serialize(value)))
                entries.append((where, default, above.removeprefix(_DESCRIPTION_PREFIX)))
            elif isinstance(value, yaml.MappingNode) and value.value:
                visit(value, f"{where}.")
            else:
                raise ValueError(
                    f"values.yaml, line {key.start_mark.line + 1}: {where} has no `{_DESCRIPTION_PREFIX}` above it"
                )

    root = yaml.compose(text)
    assert isinstance(root, yaml.MappingNode)
    visit(root, "")
    return entries


def table(text: str) -> str:
    """Render the values as a Markdown table."""
    lines = ["| value | default | meaning |", "|---|---|---|"]
    lines += [
        f"| `{path}` | `{_escape_cell(default)}` | {_escape_cell(description)} |"
        for path, default, description in rows(text)
    ]
    return "\n".join(lines) + "\n"


def with_table(readme: str, values: str) -> str:
    """Return the README with its values table regenerated."""
    pattern = re.compile(re.escape(_BEGIN) + ".*?" + re.escape(_END), re.DOTALL)
    return pattern.sub(lambda _: _BEGIN + table(values) + _END, readme)


def with_actions(values: str) -> str:
    """Return values.yaml with the presets' default for each action."""
    pattern = re.compile(rf"^  ({'|'.join(ActionName)}): \w+$", re.MULTILINE)
    return pattern.sub(lambda match: f"  {match[1]}: {json.dumps(match[1] not in DISABLED_ACTIONS)}", values)


def _escape_cell(text: str) -> str:
    return text.replace("|", "\\|")


def write(chart: Path = CHART) -> None:
    """Update the actions in values.yaml, and the values table in the chart's README."""
    readme, values = chart / "README.md", chart / "values.yaml"
    values.write_text(with_actions(values.read_text()))
    readme.write_text(with_table(readme.read_text(), values.read_text()))


if __name__ == "__main__":
    write()
