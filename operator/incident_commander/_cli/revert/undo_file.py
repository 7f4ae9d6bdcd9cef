"""The undo file, which records a revert as changes that the same command can revert."""

import os
import tempfile
from collections.abc import Sequence
from pathlib import Path
from typing import Literal

from pydantic import AwareDatetime, BaseModel, ValidationError

from incident_commander._cli.work.failure import CommandError, ExitCode
from incident_commander._cli.work.files import read_objects
from incident_commander._core.ports import Object, Version
from incident_commander._facts.changes.edited import ObjectChange
from incident_commander._facts.kube import fields
from incident_commander._facts.kube.content import compute_digest, get_content
from incident_commander._facts.redaction.pinned import list_pinned_fields
from incident_commander._fixes.actions.deployers.identify import find_deployer
from incident_commander.api.kinds import SERVICE, Kind


class Write(BaseModel):
    """One object before and after the revert. None means that it does not exist."""

    version: Literal[1] = 1
    kind: Kind
    at: AwareDatetime
    before: Object | None
    after: Object | None

    def to_version(self, obj: Object | None) -> Version:
        """Return one side of the write as the change journal would, but unredacted."""
        named, content = obj or self.before or self.after, obj and get_content(self.kind, obj)
        identity = fields.namespace(named) or None, fields.name(named), fields.text(named, "metadata", "uid")
        digest = compute_digest(content) if content else ""
        pinned = list_pinned_fields(obj) if obj and self.kind == SERVICE else ()
        author = "" if self.after else fields.text(find_deployer(obj or {}), "manager")  # Its re-creation needs it.
        return Version(
            self.kind, *identity, self.at, author, content, digest, created=self.before is None, pinned=pinned
        )


def save_writes(path: Path, writes: Sequence[Write]) -> None:
    """Replace the file atomically. Only its owner can read it, because manifests may contain credentials."""
    items = ",\n".join(write.model_dump_json() for write in writes)
    try:
        descriptor, temporary = tempfile.mkstemp(dir=path.parent, prefix=f".{path.name}.")
        with os.fdopen(descriptor, "w", encoding="utf-8") as file:
            file.write(f'{{"items": [\n{items}\n]}}\n')
        Path(temporary).replace(path)
    except OSError as error:
        advice = "choose a writable path with --undo-file"
        raise CommandError(f"save the undo file {path}", error.strerror or "", advice, ExitCode.USAGE) from error


def load_changes(path: Path) -> list[ObjectChange]:
    """Read an undo file. Raises ``CommandError``."""
    try:
        writes = [Write.model_validate(item) for item in read_objects(path)]
    except ValidationError:
        writes = []
    if not writes or not all(fields.name(write.before or write.after) for write in writes):
        advice = "name the file that `kubectl incident revert` saved"
        raise CommandError(f"read {path}", "it does not record a revert", advice, ExitCode.USAGE)
    return [ObjectChange(write.to_version(write.after), write.to_version(write.before)) for write in writes]
