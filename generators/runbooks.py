"""Generator for the escalation Runbooks, based on each cause's advice.

Run ``python -m generators.runbooks`` or ``make generate``.
"""

from pathlib import Path
from textwrap import fill

from incident_commander.api.causes import Cause
from incident_commander.api.causes.records import Advice

FOLDER = Path(__file__).parents[1] / "runbooks"
_RUNBOOK = """\
# Made by `make generate` from operator/incident_commander/api/causes/records.py.
apiVersion: incidentcommander.io/v1alpha1
kind: Runbook
metadata:
  name: {name}
spec:
  description: {reason}
  match:
{causes}
    minConfidence: 0
  priority: 10
  steps:
    - name: hand-over
      action: Escalate
      actOn: Object
      parameters:
        message: >-
          {message}
"""


def runbooks() -> dict[str, str]:
    """Return the content of each Runbook, by file name."""
    causes: dict[Advice, list[Cause]] = {}
    for cause in Cause:
        causes.setdefault(cause.record.advice, []).append(cause)
    return {f"escalate-{advice.name}.yaml": _render_runbook(advice, matching) for advice, matching in causes.items()}


def _render_runbook(advice: Advice, causes: list[Cause]) -> str:
    match = fill(f"    causes: [{', '.join(causes)}]", width=115, subsequent_indent=" " * 6)
    return _RUNBOOK.format(name=f"escalate-{advice.name}", reason=advice.reason, causes=match, message=advice.message)


def write() -> None:
    """Write the escalation Runbooks and delete obsolete ones."""
    files = runbooks()
    for file in FOLDER.glob("escalate-*.yaml"):
        if file.name not in files:
            file.unlink()
    for name, text in files.items():
        (FOLDER / name).write_text(text, encoding="utf-8")


if __name__ == "__main__":
    write()
