"""Render with the Helm and Kustomize binaries of this machine."""
# ruff: noqa: S603

from __future__ import annotations

import json
import re
import subprocess
import tempfile
from pathlib import Path
from typing import Any

import yaml

from incident_commander.ports._renderer import Files, HelmRequest, RenderFailure, RenderRefusal, RenderRequest


class LocalRenderer:
    """Runs the binaries in ``tools`` on a temporary copy of the files."""

    def __init__(self, tools: Path) -> None:
        self._tools = tools

    async def render(self, files: Files, request: RenderRequest) -> list[dict[str, Any]]:
        with tempfile.TemporaryDirectory() as directory:
            return self._render(Path(directory), files, request)

    def _render(self, root: Path, files: Files, request: RenderRequest) -> list[dict[str, Any]]:
        def write(path: str, content: bytes) -> str:
            (root / path).parent.mkdir(parents=True, exist_ok=True)
            (root / path).write_bytes(content)
            return path

        def run(tool: str, *arguments: str) -> bytes:
            result = subprocess.run([self._tools / tool, *arguments], cwd=root, env={}, capture_output=True, timeout=30)
            if result.returncode:
                raise RenderRefusal(RenderFailure.INVALID, result.stderr.decode())
            return result.stdout

        for path, content in files.items():
            write(path, content)
        if isinstance(request, HelmRequest):
            if not isinstance(request.chart, str):
                raise RenderRefusal(RenderFailure.NOT_FETCHABLE, f"{request.chart.repository} is not an allowed source")
            inline = [write(f".values/{index}", text.encode()) for index, text in enumerate(request.values)]
            flags = [f"--values={path}" for path in (*request.value_files, *inline)]
            for item in request.parameters:
                flags += [
                    "--set-string" if item.force_string else "--set",
                    item.name + "=" + re.sub(",", r"\\,", item.value),
                ]
            flags += [f"--kube-version={request.kube_version}", *(f"--api-versions={v}" for v in request.api_versions)]
            output = run(
                "helm", "template", request.release_name, f"./{request.chart}", "-n", request.namespace, *flags
            )
        else:
            flags = ["--load-restrictor=LoadRestrictionsNone", "--enable-helm", f"--helm-command={self._tools}/helm"]
            output = run("kustomize", "build", f"./{request.path}", *flags)
        for kustomization in request.post_renderers:
            write(".post/all.yaml", output)
            write(".post/kustomization.yaml", json.dumps({**kustomization, "resources": ["all.yaml"]}).encode())
            output = run("kustomize", "build", ".post")
        return [document for document in yaml.load_all(output, yaml.CSafeLoader) if document]
