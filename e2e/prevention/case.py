"""Loads the exhaustions and their healthy look-alikes."""

import fnmatch
import zlib
from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Literal, Self

from pydantic import BaseModel, ConfigDict, Field, model_validator
from pydantic.alias_generators import to_camel

from e2e.harness.waiting import Failure
from e2e.reference.cases import load_model

HERE = Path(__file__).resolve().parent


class _Model(BaseModel):
    model_config = ConfigDict(extra="forbid", frozen=True, alias_generator=to_camel)


class Load(_Model):
    """The requests to the Service ``app``. ``next_per_second`` applies to the second generation."""

    path: str = Field(pattern="^/")
    per_second: float = Field(gt=0, le=100)
    next_per_second: float | None = Field(default=None, gt=0, le=100)


class Spec(_Model):
    """The content of case.yaml."""

    title: str
    story: str
    software: str
    healthy: bool
    workload: str = Field(pattern="^[a-z]+/[a-z0-9-]+$")
    load: Load
    resource: str | None = None
    cause: Literal["release", "chronic"] | None = None
    exhausts_after_seconds: float | None = Field(default=None, gt=0)

    @model_validator(mode="after")
    def _require_exhaustion(self) -> Self:
        if {field is None for field in (self.resource, self.cause, self.exhausts_after_seconds)} != {self.healthy}:
            raise ValueError("set resource, cause and exhaustsAfterSeconds for an exhaustion, and omit them if healthy")
        return self


@dataclass(frozen=True)
class Case:
    name: str
    spec: Spec
    folder: Path


def load_cases(root: Path, patterns: Sequence[str] = ()) -> list[Case]:
    """Load the cases that match a glob, or all, in a fixed order that mixes them. Raises ``Failure``."""
    known = sorted(path.parent.name for path in root.glob("*/case.yaml"))
    if not known:
        raise Failure(f"{root} has no NAME/case.yaml; see e2e/README.md for the layout")
    matches = {pattern: fnmatch.filter(known, pattern) for pattern in patterns or ["*"]}
    if unknown := [pattern for pattern, names in matches.items() if not names]:
        raise Failure(f"unknown case {', '.join(unknown)}; choose from {', '.join(known)}")
    selected = {name for names in matches.values() for name in names}
    return [_load_case(root.resolve() / name) for name in sorted(selected, key=lambda name: zlib.crc32(name.encode()))]


def _load_case(folder: Path) -> Case:
    for name in ("manifests.yaml", "next.sh"):
        if not (folder / name).is_file():
            raise Failure(f"{folder / name} does not exist; see e2e/README.md for the layout")
    return Case(folder.name, load_model(folder / "case.yaml", Spec), folder)
