"""`python -m generators.chart_values`: write the chart's table of values from the comments of values.yaml.

A comment that begins with `# --` describes the value below it, with everything in it.
"""

import json
import re
from pathlib import Path

import yaml

from charts.helm import CHART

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


def _escape_cell(text: str) -> str:
    return text.replace("|", "\\|")


def write(chart: Path = CHART) -> None:
    """Update the values table in the chart's README."""
    readme = chart / "README.md"
    readme.write_text(with_table(readme.read_text(), (chart / "values.yaml").read_text()))


if __name__ == "__main__":
    write()
