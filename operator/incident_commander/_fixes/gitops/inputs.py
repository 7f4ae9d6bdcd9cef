"""Finds the files that a chart, kustomization or directory of manifests reads."""

import posixpath
import re
from contextlib import suppress
from dataclasses import dataclass, field
from fnmatch import fnmatchcase
from itertools import islice, product

from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander._fixes.gitops.charts import DEPENDENCY_FILES
from incident_commander._fixes.gitops.documents import Node
from incident_commander._fixes.gitops.kustomize import KUSTOMIZATION_FILES
from incident_commander._fixes.gitops.source import join_path
from incident_commander._fixes.gitops.tree import Tree
from incident_commander.errors import ForgeRefused, Refusal

MANIFEST_SUFFIXES = (".yaml", ".yml", ".json")
_PLUGIN_KEYS = ("generators", "transformers", "validators")
_DIRECTORY_KEYS = ("resources", "bases", "components", *_PLUGIN_KEYS)
_IGNORED_BY_FLUX = re.compile(r"(^|/)\.(github/|circleci/|(sops|flux|gitlab-ci|travis|drone|goreleaser)\.ya?ml$)")
_CHART_PART = re.compile(r"(templates|charts|crds)/.*|(Chart|requirements)\.\w+|values\.(yaml|schema\.json)|\.[^/]*")
_MAX_DEPTH = 50
_MAX_ALTERNATIVES = 256


def find_kustomization(tree: Tree, directory: str) -> str:
    """Return the path of a directory's kustomization, or an empty string."""
    return next((path for name in KUSTOMIZATION_FILES if (path := join_path(directory, name)) in tree.files), "")


def is_chart(tree: Tree, directory: str) -> bool:
    """Return True if the directory is a Helm chart."""
    return join_path(directory, "Chart.yaml") in tree.files


def is_template(tree: Tree, path: str) -> bool:
    """Return True for a template of a Helm chart."""
    return any(is_chart(tree, path[: match.start()]) for match in re.finditer(r"(^|/)templates/", path))


def find_chart(tree: Tree, path: str) -> str | None:
    """Return the directory of the innermost chart around a file."""
    while path:
        if is_chart(tree, path := path.rpartition("/")[0]):
            return path
    return None


def is_chart_part(tree: Tree, path: str) -> bool:
    """Return True for a file of a chart that has a meaning even if no template or release names it."""
    chart = find_chart(tree, path)
    return chart is not None and bool(_CHART_PART.fullmatch(relate(path, chart)))


def expand_glob(tree: Tree, pattern: str) -> list[str]:
    """Return the matching files in Argo CD's order. Only ``**`` crosses directories."""

    def matches(glob: str, names: list[str]) -> bool:
        ends = {0}
        for part in glob.replace("[^", "[!").split("/"):
            if part == "**" and ends:
                ends = set(range(min(ends), len(names) + 1))
            else:
                ends = {end + 1 for end in ends if end < len(names) and fnmatchcase(names[end], part)}
        return len(names) in ends

    globs = _expand_braces(pattern)
    paths = (path for path in tree.files if any(matches(glob, path.split("/")) for glob in globs))
    return sorted(paths, key=lambda path: (path.split("/")[:-1], path))


def _expand_braces(pattern: str) -> list[str]:
    choices = (part.split(",") if index % 2 else [part] for index, part in enumerate(re.split("[{}]", pattern)))
    return ["".join(parts) for parts in islice(product(*choices), _MAX_ALTERNATIVES)]


def list_components(tree: Tree, directory: str, settings: Object) -> list[str]:
    """Return the Kustomize components that a reconciler adds to a directory."""
    names, is_optional = fields.get_strings(settings, "components"), settings.get("ignoreMissingComponents")
    return [name for name in names if not is_optional or tree.list_directory(join_path(directory, name))]


async def read_valid_documents(tree: Tree, path: str) -> list[Node]:
    """Return a file's documents, or none if it is missing or not YAML."""
    try:
        return await tree.read_documents(path)
    except ForgeRefused:
        raise
    except Refusal:
        return []


def parse_valid_documents(node: Node) -> list[Node]:
    """Return the documents in a string, or none if it is not YAML."""
    with suppress(Refusal):
        return node.parse()
    return []


def list_argo_manifests(tree: Tree, directory: str, entry: Object) -> list[str]:
    """Return the files of a directory that an Application source selects."""

    def matches(name: str, key: str, default: str) -> bool:
        globs = _expand_braces(fields.text(entry, "directory", key) or default)
        return any(fnmatchcase(name, glob) for glob in globs)

    names = {path: path.removeprefix(f"{directory}/") for path in tree.list_directory(directory)}
    return [
        path
        for path, name in names.items()
        if name.endswith(MANIFEST_SUFFIXES) and ("/" not in name or fields.flag(entry, "directory", "recurse"))
        if matches(name, "include", "*") and not matches(name, "exclude", "")
    ]


def list_flux_resources(tree: Tree, directory: str) -> list[str]:
    """Return the files and directories of the kustomization that Flux generates for a directory without one."""
    resources = []
    for path in tree.list_directory(directory):
        parents = (path[:index] for index, char in enumerate(path) if char == "/" and index > len(directory))
        if path.endswith((".yaml", ".yml")) and not _IGNORED_BY_FLUX.search(path):
            resources.append(next((parent for parent in parents if find_kustomization(tree, parent)), path))
    return list(dict.fromkeys(resources))


@dataclass(slots=True)
class Inputs:
    """The files of one build."""

    tree: Tree
    named: set[str] = field(default_factory=set)
    """The files that the build is known to read."""
    bundled: set[str] = field(default_factory=set)
    """All files in its charts' directories, which often include the values files of other environments."""

    @property
    def paths(self) -> set[str]:
        """Every existing file that the build may read."""
        return (self.named | self.bundled) & self.tree.files.keys()

    async def add(self, path: str, depth: int = 0) -> None:
        """Add a file, or a directory with a kustomization."""
        if path in self.tree.files:
            self.named.add(path)
        elif (file := find_kustomization(self.tree, path)) and file not in self.named and depth < _MAX_DEPTH:
            self.named.add(file)
            for document in await read_valid_documents(self.tree, file):
                await self.add_references(document, path, depth + 1)

    async def add_references(self, kustomization: Node, directory: str, depth: int = 0) -> None:
        """Add whatever a kustomization or a transformer's configuration names."""
        for keys, leaf in kustomization.iter_leaves():
            path = join_path(directory, leaf.text().rpartition("=")[2])
            if keys and leaf.text() and (path in self.tree.files or keys[0] in _DIRECTORY_KEYS):
                is_new = path not in self.named
                await self.add(path, depth)
                if is_new and keys[0] in _PLUGIN_KEYS and depth < _MAX_DEPTH:
                    for document in await read_valid_documents(self.tree, path):
                        await self.add_references(document, directory, depth + 1)
        home = join_path(directory, kustomization.text("helmGlobals", "chartHome") or "charts")
        for chart in kustomization.items("helmCharts"):
            name = chart.text("name")
            await self.add_chart(join_path(home, name))
            await self.add_chart(join_path(home, f"{name}-{chart.text('version')}/{name}"))

    async def add_chart(self, directory: str, depth: int = 0) -> None:
        """Add a chart and its ``file://`` dependencies."""
        defaults = join_path(directory, "values.yaml")
        if not is_chart(self.tree, directory) or join_path(directory, "Chart.yaml") in self.named or depth > _MAX_DEPTH:
            return
        self.named |= {defaults, join_path(directory, "Chart.yaml")}
        self.bundled.update(self.tree.list_directory(directory))
        for dependency in await list_dependencies(self.tree, directory):
            if link := fields.text(dependency, "repository").partition("file://")[2]:
                await self.add_chart(join_path(directory, link), depth + 1)


async def list_dependencies(tree: Tree, chart: str) -> list[Object]:
    """Return the dependencies that a chart declares."""
    documents = [node for name in DEPENDENCY_FILES for node in await read_valid_documents(tree, join_path(chart, name))]
    return [item for document in documents for item in fields.items(document.value, "dependencies")]


def relate(path: str, directory: str) -> str:
    """Return a repository path relative to a directory."""
    return posixpath.relpath(f"/{path}", f"/{directory}")
