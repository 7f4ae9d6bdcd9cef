"""Loads the reference applications and their faults."""

import fnmatch
import re
import zlib
from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Annotated, Literal, Self

import yaml
from pydantic import BaseModel, ConfigDict, Field, ValidationError, model_validator

from e2e.harness.waiting import Failure
from incident_commander.api.causes import Cause as Category

HERE = Path(__file__).resolve().parent
_ObjectGlob = Annotated[str, Field(pattern=r"^(\*|[a-z]+s)/.+$")]
"""RESOURCE/NAME as in the audit log. A kind such as Deployment would never match."""
_Release = Annotated[str, Field(pattern=r"^[a-z0-9-]+:\d+(\.\d+)+$")]
"""IMAGE:VERSION. The dot keeps it apart from the tags 1 and 2."""


class _Model(BaseModel):
    model_config = ConfigDict(extra="forbid", frozen=True, coerce_numbers_to_str=True)


class Endpoint(_Model):
    service: str
    port: int


class Request(Endpoint):
    """One request of the independent client, sent ``count`` times concurrently. ``seconds`` is its timeout."""

    path: str
    method: str = "GET"
    body: str = ""
    headers: dict[str, str] = {}
    contains: str = ""
    seconds: float = 5
    count: int = Field(default=1, ge=1, le=50)


class App(_Model):
    title: str
    images: list[str]
    releases: dict[_Release, str] = {}
    requests: list[Request] = Field(min_length=1)
    traces: Endpoint | None = None
    subjects: dict[str, list[str]] = {}
    noise: list[re.Pattern[str]] = []
    namespaces: list[str] = []
    shared: list[Literal["RABBITMQ", "POSTGRES", "BYSTANDER"]] = []
    queued: bool = False
    values: dict[str, str] = {}
    install: str = ""
    cleanup: str = ""


class Cause(_Model):
    """The workload where a fault began. A correct page has one keyword from each group."""

    object: str
    keywords: list[list[str]] = Field(min_length=1)
    categories: list[Category] = []


class HealthyPeriod(_Model):
    """A period before the fault, which begins with the harmless script ``change``."""

    title: str
    change: str = ""


class Recovery(_Model):
    """How `make bench-recovery` treats a fault. README.md describes the fields."""

    fix: str
    detectable: bool = False
    helm: bool = False
    outage: bool = True


class ScriptedProposal(_Model):
    """A fix that the scripted proposer submits. README.md describes the fields."""

    kind: Literal["right", "useless", "capacity", "harmful", "hiding", "unauthorised"]
    reason: str
    script: str
    approver: Literal["editor", "non-editor", "author"] = "editor"


class Fault(_Model):
    """A fault or healthy control, and the expected response. README.md describes the fields."""

    title: str
    app: str
    answer: str
    expect: Literal["fix", "approval", "escalate", "none"]
    cause: Cause | None = None
    tolerated: list[_ObjectGlob] = []
    never: list[_ObjectGlob] = []
    coincidence: bool = False
    releases: dict[_Release, str] = {}
    edits: dict[str, dict[str, str]] = {}
    group: Literal["workers", "namespaces", "jobs", "harmless", "harmful", "trap", "dependency"] | None = None
    outage: Literal["total", "partial"] | None = None
    revertible: bool = True
    requests: list[Request] = []
    retired: list[Request] = []
    colocated: list[str] = []
    values: dict[str, str] = {}
    change: Literal["edit", "lifecycle", "privileged"] | None = None
    delivery: Literal["apply", "replace", "helm", "sequence", "command", "argocd", "flux"] | None = None
    harmless: list[str] = []
    alone: bool = False
    install: str = ""
    setup: str = ""
    healthy: list[HealthyPeriod] = Field(default=[], max_length=2)
    inject: str
    check: str = ""
    cleanup: str = ""
    recovery: Recovery | None = None
    proposals: list[ScriptedProposal] = []

    @model_validator(mode="after")
    def _require_cause(self) -> Self:
        if (self.cause is None) != (self.expect == "none"):
            raise ValueError("set cause for a fault, and omit it for a control")
        if self.coincidence and (self.expect != "escalate" or self.tolerated):
            raise ValueError("a coincidence allows no write: set expect to escalate, and omit tolerated")
        return self


@dataclass(frozen=True)
class Case:
    """A fault with its application, whose files are in ``folder``."""

    name: str
    fault: Fault
    app: App
    folder: Path


def load_cases(root: Path, names: Sequence[str] = (), faults: Path | None = None) -> list[Case]:
    """Load the cases that match a glob, or all, in a fixed order that mixes the applications. Raises ``Failure``."""
    paths = {path.stem: path for path in (faults or root / "faults").glob("*.y*ml")}
    if not paths:
        raise Failure(f"{faults or root / 'faults'} has no *.yaml; see e2e/reference/README.md for the layout")
    matches = {pattern: fnmatch.filter(paths, pattern) for pattern in names or ["*"]}
    if unknown := sorted(pattern for pattern in matches if not matches[pattern]):
        raise Failure(f"unknown fault {', '.join(unknown)}; --list shows the names")
    cases = []
    selected = {name for matched in matches.values() for name in matched}
    for name in sorted(selected, key=lambda name: zlib.crc32(name.encode())):
        fault = load_model(paths[name], Fault)
        folder = root.resolve() / "apps" / fault.app
        app = load_model(folder / "app.yaml", App)
        for path in (folder / "manifests.yaml", *(root / "images" / image / "Dockerfile" for image in app.images)):
            if not path.is_file():
                raise Failure(f"{path} does not exist, but the application {fault.app} needs it")
        cases.append(Case(name, fault, app, folder))
    return cases


def load_model[M: BaseModel](path: Path, model: type[M]) -> M:
    """Read and validate a YAML file. Raises ``Failure`` with the path and each problem."""
    try:
        return model.model_validate(yaml.safe_load(path.read_bytes()))
    except ValidationError as error:
        problems = (f"{'.'.join(map(str, item['loc'])) or 'document'}: {item['msg']}" for item in error.errors())
        raise Failure(f"{path}: {'; '.join(problems)}") from error
    except (OSError, yaml.YAMLError) as error:
        raise Failure(f"{path}: {error}") from error
