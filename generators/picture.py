"""``docs/demo.svg``: the README's picture of ``incident-commander demo``. ``python -m generators.picture`` writes it.

It has the lines that begin a section of the demo, and the evidence of a request for approval. With all the text, it
would be six times as tall.
"""

import io
import re
from pathlib import Path

from rich.console import Console
from rich.text import Text
from structlog.testing import capture_logs

from incident_commander._cli.commands.demo import show

PICTURE = Path(__file__).resolve().parents[1] / "docs" / "demo.svg"
SEED = 7
_WIDTH = 92
_COMMAND = f"incident-commander demo --seed {SEED}"
_REQUEST = re.compile(r"Decision +\S Ask:")
_FONTS = re.compile(r"@font-face \{.*?\}\s*", re.DOTALL)


def headlines() -> list[Text]:
    """Return the demo's unindented lines and a request's evidence, with a blank line before each incident."""
    output = io.StringIO()
    with capture_logs():
        show(Console(file=output, width=_WIDTH, highlight=False, force_terminal=True, color_system="truecolor"), SEED)
    lines = [Text.from_ansi(line) for line in output.getvalue().splitlines()]
    headings: list[Text] = []
    is_request = False
    for line in lines:
        if line.plain.startswith(" ") and "──" in line.plain:
            headings += [Text(), line]
        elif line.plain.strip() and not line.plain.startswith(" "):
            headings.append(line)
            is_request = _REQUEST.match(line.plain) is not None
        elif is_request:
            headings.append(line)
    return headings


def picture() -> str:
    """Export the demo as SVG, without Rich's external font references."""
    console = Console(file=io.StringIO(), width=_WIDTH, record=True, highlight=False)
    for line in (*headlines(), Text()):
        console.print(line, no_wrap=True, crop=True)
    return _FONTS.sub("", console.export_svg(title=_COMMAND, unique_id="demo"))


if __name__ == "__main__":
    PICTURE.write_text(picture())
