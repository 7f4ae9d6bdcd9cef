"""`python -m release.npm_sbom SBOM LOCK_FILE`: add the npm packages in the console's pages to a CycloneDX SBOM."""

import base64
import json
import sys
from collections.abc import Mapping
from pathlib import Path
from typing import Any
from urllib.parse import quote

_BUNDLER = "vite"
"""Listed in ``dependencies`` so that `npm ci --omit=dev` can build the pages, but not shipped."""


def add_npm_packages(sbom_file: Path, lock_file: Path) -> None:
    """Add the runtime dependencies in a package-lock.json, and their dependency graph, to the SBOM."""
    sbom = json.loads(sbom_file.read_text(encoding="utf-8"))
    packages = json.loads(lock_file.read_text(encoding="utf-8"))["packages"]
    graph = {node["ref"]: node for node in sbom["dependencies"]}

    def add_dependencies(parent_path: str, parent_ref: str) -> None:
        for name in sorted(packages[parent_path].get("dependencies", {}).keys() - {_BUNDLER}):
            path = _resolve_package(packages, parent_path, name)
            component = _build_component(name, packages[path])
            ref = component["bom-ref"]
            graph[parent_ref].setdefault("dependsOn", []).append(ref)
            if ref not in graph:
                graph[ref] = {"ref": ref}
                sbom["components"].append(component)
                add_dependencies(path, ref)

    add_dependencies("", sbom["metadata"]["component"]["bom-ref"])
    sbom_file.write_text(json.dumps(sbom | {"dependencies": list(graph.values())}, indent=2) + "\n")


def _resolve_package(packages: Mapping[str, Any], parent_path: str, name: str) -> str:
    """Return the path of a dependency in the nearest node_modules, as Node.js resolves it."""
    while parent_path and f"{parent_path}/node_modules/{name}" not in packages:
        parent_path = parent_path.rpartition("/node_modules/")[0]
    return f"{parent_path}/node_modules/{name}".removeprefix("/")


def _build_component(name: str, package: Mapping[str, Any]) -> dict[str, Any]:
    purl = f"pkg:npm/{quote(name)}@{quote(package['version'])}"
    component = {"type": "library", "bom-ref": purl, "purl": purl, "name": name, "version": package["version"]}
    if "license" in package:
        component["licenses"] = [{"expression": package["license"]}]
    algorithm, _, digest = package.get("integrity", "").partition("-")
    if algorithm == "sha512":
        component["hashes"] = [{"alg": "SHA-512", "content": base64.b64decode(digest).hex()}]
    return component


if __name__ == "__main__":
    add_npm_packages(*map(Path, sys.argv[1:]))
