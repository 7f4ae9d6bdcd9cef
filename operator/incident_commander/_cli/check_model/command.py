"""The arguments of ``check-model``."""

from pathlib import Path
from typing import Annotated

import typer

from incident_commander._cli.options import command, group
lazy from incident_commander._cli.check_model.work import run_checks

app = group()


@command(
    app,
    "incident-commander check-model --models models.yaml",
    "kubectl exec -n incident-commander deploy/investigator -- incident-commander check-model",
    name="check-model",
)
def check_model(
    name: Annotated[
        str | None, typer.Argument(help="Name of a configured model; default: all of them.", show_default=False)
    ] = None,
    models: Annotated[
        Path | None,
        typer.Option(
            envvar="INCIDENT_COMMANDER_LANGUAGE_MODELS_FILE", help="YAML file of language models.", show_default=False
        ),
    ] = None,
) -> None:
    """Test a language model with a real tool call.

    Sends two billed requests with invented data, and a third, long one to your own server to test its context window.
    Names a wrong key, model or parameter, and spending limits that are too low. Exits with 1 if a model fails.
    """
    raise typer.Exit(run_checks(models, name))
