"""Refuses edits to files that are encrypted or that other environments also deploy."""

import posixpath
import re
from collections.abc import Iterator, Sequence
from contextlib import suppress

from incident_commander._facts.kube import fields
from incident_commander._fixes.gitops.charts import DEPENDENCY_FILES
from incident_commander._fixes.gitops.culprit import Snapshot
from incident_commander._fixes.gitops.documents import Node
from incident_commander._fixes.gitops.kustomize import KUSTOMIZATION_FILES
from incident_commander._fixes.gitops.layers import Layer
from incident_commander._fixes.gitops.source import APPLICATION, Source, join_path
from incident_commander._fixes.gitops.tree import Tree
from incident_commander.errors import Refusal

_MAX_OVERLAYS = 150
_RECONCILER_FILE = re.compile(r"(^|/)((clusters|argo-?cd)/.*|(apps|applications)/[^/]*|application)\.ya?ml$")


async def require_unencrypted(tree: Tree, path: str) -> None:
    """Raise ``Refusal`` (``SourceEncrypted``) for a SOPS file, whose checksum also covers its clear values."""
    if b"ENC[AES256_GCM," in (await tree.read_bytes(path) or b""):
        raise Refusal("SourceEncrypted", f"{path} is encrypted with SOPS; make the change with sops")


async def require_unshared(snapshot: Snapshot, source: Source, path: str, layers: Sequence[Layer]) -> None:
    """Raise ``Refusal`` (``SourceShared``) if the file, which holds some of the layers, has another consumer."""
    layers = [layer for layer in layers if layer.node.file == path]
    entries = {path, *(directory for layer in layers for directory in layer.via)}
    if any(layer.is_default for layer in layers):
        reason = "it holds Helm defaults that other values files build on"
    elif entries & (source.shared_paths - {source.parent.path} if source.parent else source.shared_paths):
        reason = "another Application or Kustomization deploys it"
    else:
        reason = await _find_other_consumer(snapshot, source, path, entries)
    if reason:
        raise Refusal(
            "SourceShared",
            f"{path} is shared with other environments: {reason}; change it for all of them, or override the value"
            " for this one",
        )


async def _find_other_consumer(snapshot: Snapshot, source: Source, path: str, entries: set[str]) -> str:
    """Search the repository, nearest files first, because other environments often run in other clusters."""
    candidates = [name for name in snapshot.tree.files if _may_deploy(name, snapshot.directories)]
    if any(join_path(entry, "Chart.yaml") in snapshot.tree.files for entry in entries):
        charts = (name for name in snapshot.tree.files if posixpath.basename(name) in DEPENDENCY_FILES)
        candidates += [name for name in charts if posixpath.dirname(name) not in entries]
    if len(candidates) > _MAX_OVERLAYS and not path.startswith(f"{source.path}/".lstrip("/")):
        return f"it is outside {source.path}, and the repository has too many overlays to check"
    candidates.sort(key=lambda name: (-len(posixpath.commonpath([name, path])), name))
    reconcilers = []
    own_names = {fields.name(own.reconciler) for own in (source, source.parent) if own}
    for name in candidates[:_MAX_OVERLAYS]:
        file = await snapshot.tree.read_file(name)
        documents: list[Node] = []
        with suppress(Refusal):  # Invalid YAML deploys nothing.
            documents = file.parse()
        for document in documents:
            if posixpath.basename(name) in KUSTOMIZATION_FILES:
                texts = (leaf.text().rpartition("=")[2] for keys, leaf in document.iter_leaves() if "name" not in keys)
                if any(text and join_path(posixpath.dirname(name), text) in entries for text in texts):
                    return f"{name} includes it"
            links = (
                dependency.text("repository").partition("file://")[2] for dependency in document.items("dependencies")
            )
            if any(link and join_path(posixpath.dirname(name), link) in entries for link in links):
                return f"{name} depends on it"
            if entries.intersection(_iter_deployed_paths(document)):
                if document.text("kind") == APPLICATION.kind and document.text("metadata", "name") not in own_names:
                    return f"the Application in {name} also deploys it"
                reconcilers.append(name)
    return f"{reconcilers[0]} and {reconcilers[1]} both deploy it" if len(reconcilers) > 1 else ""


def _iter_deployed_paths(reconciler: Node) -> Iterator[str]:
    """Yield the directories and values files of a declared Kustomization or Application."""
    for entry in (reconciler.get("spec"), reconciler.get("spec", "source"), *reconciler.items("spec", "sources")):
        if directory := entry.text("path"):
            yield join_path("", directory)
        for file in entry.items("helm", "valueFiles"):
            yield join_path(directory, re.sub(r"^\$[^/]+", "", file.text()))


def _may_deploy(path: str, own_directories: Sequence[str]) -> bool:
    """Return True for another overlay, or a file where Applications and Flux Kustomizations are usually kept."""
    directory, name = posixpath.split(path)
    if name in KUSTOMIZATION_FILES:
        return directory not in own_directories
    return bool(_RECONCILER_FILE.search(path)) and name != "gotk-components.yaml"
