"""``rules``: test DiagnosisRules without a cluster."""

from pathlib import Path
from typing import Annotated

import typer

from incident_commander._cli.options import command, group
lazy from incident_commander._cli.render.text import styled
lazy from incident_commander._cli.work.session import create_console
lazy from incident_commander._facts.rules.validation import compile_files

app = group("Test DiagnosisRules.")


@command(app, "incident-commander rules test ./rules", name="test")
def check_rules(
    paths: Annotated[list[Path], typer.Argument(metavar="PATH...", exists=True, help="Manifests, or folders of them.")],
) -> None:
    """Validate DiagnosisRules and run their examples.

    Needs no cluster. Exits with 1 if a rule is invalid, an example fails or a path has no rules.
    """
    out, passed, failed = create_console(), 0, 0
    for rules, errors in map(compile_files, paths):
        for rule in (compiled.rule for compiled in rules):
            out.print(styled(f"ok    {rule.name} (examples: {len(rule.examples) + len(rule.counterexamples)})"))
        for error in errors:
            out.print(styled(f"FAIL  {error}", "red", 2000), soft_wrap=True)
        passed, failed = passed + len(rules), failed + len(errors)
    out.print(styled(f"{passed} passed, {failed} failed"))
    raise typer.Exit(1 if failed else 0)
