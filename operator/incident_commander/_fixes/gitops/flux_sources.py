"""Follow a Kustomization's or HelmRelease's source reference to a directory of a GitRepository."""

import posixpath
import re
from collections.abc import Iterable
from dataclasses import dataclass, replace
from pathlib import PurePosixPath

from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander._facts.snapshot.evidence import reference
from incident_commander.api.kinds import Kind

EXTERNAL_ARTIFACT = Kind("source.toolkit.fluxcd.io", "v1", "externalartifacts", "ExternalArtifact")
ARTIFACT_GENERATOR = Kind("source.extensions.fluxcd.io", "v1beta1", "artifactgenerators", "ArtifactGenerator")
HELM_CHART = Kind("source.toolkit.fluxcd.io", "v1", "helmcharts", "HelmChart")

_SHA = re.compile(r"(?<![0-9a-f])[0-9a-f]{40}$")


class UnsupportedSource(Exception):
    """A commit to a branch would not reach the reconciler. The message completes "RECONCILER reads"."""


@dataclass(frozen=True, slots=True)
class GitDirectory:
    """A directory that Flux deploys. ``revision`` and ``fetched`` are as in ``Source``."""

    repository: Object
    branch: str
    path: str
    revision: str
    fetched: str


class FluxSources:
    """An index of GitRepositories, HelmCharts, ExternalArtifacts and ArtifactGenerators."""

    def __init__(self, objects: Iterable[Object]) -> None:
        self._objects = {reference(obj): obj for obj in objects}

    def locate(self, reconciler: Object) -> GitDirectory:
        """Return the directory of the reconciler's manifests or chart. Raises ``UnsupportedSource``."""
        spec = fields.mapping(reconciler, "spec")
        if reconciler["kind"] == "HelmRelease":
            return self._locate_chart(reconciler)
        ref, path = fields.mapping(spec, "sourceRef"), fields.text(spec, "path")
        # A revision that fails its health checks is applied, but never becomes lastAppliedRevision.
        applied = fields.text(reconciler, "status", "lastAppliedRevision")
        attempted = fields.text(reconciler, "status", "lastAttemptedRevision") or applied
        if ref.get("kind") != EXTERNAL_ARTIFACT.kind:
            return replace(self._locate_in_git(reconciler, ref, path), revision=parse_sha(attempted))
        artifact = self._follow(reconciler, ref, EXTERNAL_ARTIFACT.kind)
        directory = self._locate_in_artifact(artifact, path)
        if attempted == fields.text(artifact, "status", "artifact", "revision"):
            return directory
        origins = {
            fields.text(entry, "metadata", "revision"): fields.text(entry, "metadata", "originRevision")
            for entry in fields.items(reconciler, "status", "history")
        } | {applied: fields.text(reconciler, "status", "lastAppliedOriginRevision")}
        return replace(directory, revision=parse_sha(origins.get(attempted) or attempted))

    def _locate_chart(self, release: Object) -> GitDirectory:
        if ref := fields.mapping(release, "spec", "chartRef"):
            raise UnsupportedSource(f"its chart from {_name_target(release, ref)}, and chartRef is not followed to git")
        spec = fields.mapping(release, "spec", "chart", "spec")
        directory = self._locate_in_git(release, fields.mapping(spec, "sourceRef"), fields.text(spec, "chart"))
        if name := fields.text(release, "status", "helmChart"):
            chart = self._objects.get(f"{HELM_CHART.kind}/{name}")
            # Flux records the commit before the build, and appends it to the chart's version afterwards.
            observed = parse_sha(fields.text(chart, "status", "observedSourceArtifactRevision"))
            is_built = f"+{observed[:12]}" in fields.text(chart, "status", "artifact", "revision")
            return replace(directory, revision=observed or directory.revision, fetched=observed if is_built else "")
        return directory

    def _locate_in_git(self, owner: Object, ref: Object, path: str) -> GitDirectory:
        repository = self._follow(owner, ref, "GitRepository")
        pin = fields.strings(repository, "spec", "ref")
        key = next((key for key in ("commit", "name", "semver", "tag") if pin.get(key)), "branch")  # by precedence
        if key != "branch" and not pin[key].startswith("refs/heads/"):
            raise UnsupportedSource(f"{reference(repository)}, which spec.ref.{key} pins")
        branch = (pin.get(key) or "master").removeprefix("refs/heads/")
        fetched = parse_sha(fields.text(repository, "status", "artifact", "revision"))
        return GitDirectory(repository, branch, str(_normalise(path)).lstrip("/"), fetched, fetched)

    def _locate_in_artifact(self, artifact: Object, path: str) -> GitDirectory:
        ref = fields.mapping(artifact, "spec", "sourceRef")
        if ref.get("kind") != ARTIFACT_GENERATOR.kind:
            raise UnsupportedSource(f"{reference(artifact)}, which no ArtifactGenerator builds")
        generator = self._follow(artifact, ref, ARTIFACT_GENERATOR.kind)
        subject = f"{reference(artifact)}, for which {reference(generator)}"
        outputs = fields.items(generator, "spec", "artifacts")
        output = next((entry for entry in outputs if entry.get("name") == fields.name(artifact)), None)
        if output is None:
            raise UnsupportedSource(f"{subject} has no entry with a literal name")
        copies = fields.items(output, "copy")
        aliases = {fields.text(copy, "from").partition("/")[0] for copy in copies}
        sources = [s for s in fields.items(generator, "spec", "sources") if {f"@{s.get('alias')}"} == aliases]
        if not sources:
            raise UnsupportedSource(f"{subject} combines several sources")
        if (original := _trace_path(copies, _normalise(path))) is None:
            raise UnsupportedSource(f"{subject} merges or rearranges files")
        directory = self._locate_in_git(generator, sources[0], original)
        if (output.get("originRevision") or output.get("revision")) not in aliases:
            raise UnsupportedSource(f'{subject} records no commit; set originRevision: "{min(aliases)}"')
        status = fields.mapping(artifact, "status", "artifact")
        origin = fields.text(status, "metadata", "org.opencontainers.image.revision") or fields.text(status, "revision")
        return replace(directory, revision=parse_sha(origin), fetched=parse_sha(origin))

    def _follow(self, owner: Object, ref: Object, kind: str) -> Object:
        name = _name_target(owner, ref)
        if ref.get("kind") != kind:
            raise UnsupportedSource(f"{name}, which is not a git repository" if ref else "no GitRepository")
        if name not in self._objects:
            raise UnsupportedSource(f"{name}, which does not exist or which the executor may not list")
        return self._objects[name]


def parse_sha(revision: str) -> str:
    """Return the commit that a revision ends with. The SHA-256 digest of an artifact is not one."""
    return match[0] if (match := _SHA.search(revision)) else ""


def _name_target(owner: Object, ref: Object) -> str:
    return f"{ref.get('kind')}/{ref.get('namespace') or fields.namespace(owner)}/{ref.get('name')}"


def _trace_path(copies: list[Object], path: PurePosixPath) -> str | None:
    """Return the repository's directory for one of the artifact, if all copies retain their relative positions."""
    offsets, original = set(), None
    for copy in copies:
        pattern, destination = (fields.text(copy, key).partition("/")[2] for key in ("from", "to"))
        source, target = _normalise(pattern), _normalise(destination)
        if source.name == "**":
            source = source.parent
        elif pattern.endswith("/") or fields.text(copy, "to").endswith("/") or not source.suffix:
            target /= source.name  # as with cp
        if copy.get("strategy") in ("Merge", "Extract") or re.search(r"[*?\[{]", str(source)):
            return None
        if path.is_relative_to(target):
            original = str(source / path.relative_to(target))
        while source.name and source.name == target.name:
            source, target = source.parent, target.parent
        offsets.add((source, target))
    return original if len(offsets) == 1 else None


def _normalise(path: str) -> PurePosixPath:
    return PurePosixPath(posixpath.normpath(f"/{path.lstrip('/')}"))
