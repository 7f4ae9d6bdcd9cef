"""``keygen``: generate an agent's private key and its Agent resource."""

import os
import re
from datetime import datetime, timedelta
from pathlib import Path

import yaml

from incident_commander._cli.work.failure import CommandError, ExitCode
from incident_commander._cli.work.keyring import CLOCK_MARGIN
from incident_commander._cli.work.session import create_console
from incident_commander._core.consensus.keys import SigningKey
from incident_commander.api.agent import AgentSpec
from incident_commander.api.kinds import AGENT
from incident_commander.api.names import DNS_LABEL
from incident_commander.api.role import Role

_NAME = re.compile(DNS_LABEL)


def keygen(role: Role, name: str, *, days: int, directory: Path, now: datetime) -> None:
    """Create ``NAME.pem`` with mode 0600 and print the Agent manifest.

    Raises ``CommandError`` if the name is invalid, or the file exists or cannot be written.
    """
    if not _NAME.fullmatch(name):
        raise CommandError(
            f"generate a key for agent {name!r}",
            "the name is not a DNS-1123 label: at most 63 lower-case letters, digits and '-', "
            "beginning and ending with a letter or digit",
            "choose another --name",
            ExitCode.USAGE,
        )
    key = SigningKey.generate()
    path = directory / f"{name}.pem"
    tried = f"write the private key to {path}"
    try:
        descriptor = os.open(path, os.O_WRONLY | os.O_CREAT | os.O_EXCL, 0o600)
        with os.fdopen(descriptor, "wb") as file:
            file.write(key.to_pem())
    except FileExistsError:
        raise CommandError(
            tried, "the file exists", "move it away, or choose another --out; keys are never overwritten"
        ) from None
    except OSError as error:
        raise CommandError(tried, str(error), "choose a writable directory with --out", ExitCode.USAGE) from None
    start = now.replace(microsecond=0) - CLOCK_MARGIN
    listed = [key.public_key(start, start + timedelta(days=days))]
    spec = AgentSpec(role=role, service_account=f"agent-{name}", public_keys=listed)
    manifest = AGENT.body(metadata={"name": name}, spec=spec.to_json())
    out = create_console().file
    out.write(f"# private key: {path} (keep it in one Secret that only this agent mounts, and nowhere else)\n")
    out.write("# to rotate: add the new key to spec.publicKeys, restart the agent with it, then remove the old one\n")
    out.write(yaml.safe_dump(manifest, sort_keys=False))
