"""Read the manifests that -f and -k name, as kubectl does."""

import glob
import subprocess
from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import Any

from incident_commander._cli.work.failure import CommandError, ExitCode
from incident_commander._cli.work.files import MAX_DEPTH, MAX_VALUES, parse_text, read_text
from incident_commander._core.ports import Object
from incident_commander._facts.bundles.mixed import SUFFIXES
from incident_commander._facts.kube import fields
from incident_commander._facts.kube.manifests.loader import Dialect
from incident_commander.api.fix_proposal import FIX_PROPOSAL

_KUBECTL = Dialect(MAX_VALUES, MAX_DEPTH)


def read_manifests(files: Sequence[Path], kustomization: Path | None, *, recursive: bool) -> list[Object]:
    """Return the objects of all inputs, with Lists flattened. Of two manifests for one object, the last one applies."""
    texts = {str(path): read_input(path) for name in files for path in _expand(name, recursive=recursive)}
    if kustomization:
        texts[str(kustomization)] = _build_kustomization(kustomization)
    objects: dict[tuple[str, ...], Object] = {}
    for source, text in texts.items():
        for obj in _flatten(_parse(text, source), source):
            group = fields.text(obj, "apiVersion").rpartition("/")[0]
            objects[group, obj["kind"], fields.namespace(obj), fields.name(obj) or str(len(objects))] = obj
    if (files or kustomization) and not objects:
        raise _refuse(", ".join(map(str, texts or files)), "it is empty", "pass .yaml, .yml or .json manifests")
    return list(objects.values())


def read_input(path: Path) -> str:
    """Return the text of a file, or of standard input for ``-``."""
    try:
        return read_text(path)
    except CommandError as error:
        raise _refuse(path, error.problem) from None


def _parse(text: str, source: str) -> list[Any]:
    try:
        # kubectl ends the last line, which matters in a block scalar.
        return parse_text(text.removesuffix("\n") + "\n", source, _KUBECTL)
    except CommandError as error:
        raise _refuse(source, error.problem) from None


def _expand(argument: Path, *, recursive: bool) -> Iterator[Path]:
    """Yield the files of a comma-separated list of files, directories and glob patterns."""
    if str(argument).startswith(("http:/", "https:/")):
        raise _refuse("-f", "it is a URL", "download the file, or pipe it to -f -")
    for name in [str(argument)] if argument.exists() else filter(None, str(argument).split(",")):
        for path in map(Path, [name] if Path(name).exists() else sorted(glob.glob(name)) or [name]):
            if name != "-" and path.is_dir():
                entries = path.glob("**/*" if recursive else "*")
                yield from sorted(entry for entry in entries if entry.suffix in SUFFIXES and not entry.is_dir())
            else:
                yield path


def _build_kustomization(directory: Path) -> str:
    command = ["kubectl", "kustomize", str(directory.absolute())]
    try:
        # Kustomize prints its own errors and warnings.
        return subprocess.run(command, stdout=subprocess.PIPE, check=True, encoding="utf-8").stdout  # noqa: S603
    except OSError, subprocess.CalledProcessError:
        raise _refuse(directory, "`kubectl kustomize` failed", "correct it, or pipe the manifests to -f -") from None


def _flatten(documents: list[Any], source: str) -> Iterator[Object]:
    for document in filter(lambda item: item not in (None, {}), documents):
        kind = fields.text(document, "kind")
        if fields.items(document, "items") or (kind.endswith("List") and document.get("items", "") in ([], None)):
            # The items of a typed list, such as DeploymentList, have no kind of their own.
            type_meta = {"apiVersion": document.get("apiVersion"), "kind": kind.removesuffix("List")}
            items = [type_meta | item if isinstance(item, dict) else item for item in document["items"] or ()]
            yield from _flatten(items, source)
        elif kind == FIX_PROPOSAL.kind or (kind and (fields.name(document) or _has_generated_name(document))):
            yield document
        else:
            advice = "pass a patch with --patch-file, and a kustomization with -k"
            raise _refuse(source, "a document has no kind or metadata.name", advice)


def _has_generated_name(manifest: Object) -> bool:
    return bool(fields.text(manifest, "metadata", "generateName"))


def _refuse(source: object, problem: str, advice: str = "pass a valid YAML or JSON file") -> CommandError:
    return CommandError(f"read {source}", problem, advice, ExitCode.USAGE)
