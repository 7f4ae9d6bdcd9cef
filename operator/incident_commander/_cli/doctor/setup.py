"""Print or write the discovered chart values."""

from pathlib import Path

from rich.console import Console

from incident_commander._cli.checks.setup.values import Setup
from incident_commander._cli.render.commented_yaml import format_yaml
from incident_commander._cli.render.text import styled
from incident_commander._cli.work.failure import CommandError

DEFAULT_VALUES_FILE = "values.yaml"


def format_values(setup: Setup) -> str:
    """Return the values file, in ASCII."""
    return format_yaml(setup.values, {})


def write_values(setup: Setup | None, path: Path) -> None:
    """Create the values file. Raises ``CommandError`` instead of replacing different content."""
    operation = f"write {path}"
    if setup is None:
        raise CommandError(operation, "the operator is already installed", "read its values with `helm get values`")
    content = format_values(setup).encode()
    try:
        if path.is_file() and path.read_bytes() not in (b"", content):
            raise CommandError(operation, "it exists with other content", "remove it, or choose another file")
        path.write_bytes(content)
    except OSError as error:
        raise CommandError(operation, error.strerror or str(error), "choose another file") from None


def print_setup(console: Console, setup: Setup, command: str, written: Path | None) -> None:
    """Print the components, values and command, unwrapped so that they can be copied."""
    if setup.components:
        console.print("\nFound", style="bold")
    for name, description in setup.components.items():
        console.print(styled(f"  {name:{max(map(len, setup.components))}}  {description}"), soft_wrap=True)
    console.print()
    title = f"Wrote {written}" if written else f"Save as {DEFAULT_VALUES_FILE}, or pass --write-values FILE"
    console.print(styled(f"# {title}", "bold"), soft_wrap=True)
    console.print(format_values(setup), soft_wrap=True)
    console.print("# Install. No workload is changed until a policy allows it.", style="bold")
    console.print(styled(command), soft_wrap=True)
    if setup.preset is not None:
        console.print("# Then print the matching policy, and apply it.", style="bold")
        console.print(f"incident-commander policy --preset {setup.preset} -n NAMESPACE", soft_wrap=True)
