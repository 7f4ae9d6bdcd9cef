"""Render with the Helm and Kustomize binaries of this machine."""

import asyncio
import json
import re
import shutil
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from pathlib import Path
from typing import Any

from incident_commander._adapters.renderer.charts import Charts
from incident_commander._adapters.renderer.downloads import Downloads
from incident_commander._adapters.renderer.files import (
    MAX_CHECKOUT_BYTES,
    check_size,
    mount_files,
    parse_objects,
    resolve_path,
    unpack_archive,
)
from incident_commander._adapters.renderer.kustomizations import Localizer
from incident_commander._adapters.renderer.sandbox import Sandbox
from incident_commander._core.ports.renderer import (
    Files,
    HelmRequest,
    KustomizeRequest,
    Parameter,
    RenderFailure,
    RenderRefusal,
    RenderRequest,
)
from incident_commander._facts.snapshot.citing import redact_and_truncate
from incident_commander.errors import Refusal

MAX_RENDER_SECONDS = 60
_MAX_CONCURRENT = 2
_MAX_MESSAGE_LENGTH = 400
_CHECKOUT = "_checkout"


def find_tools() -> Path | None:
    """Return a directory on ``PATH`` that has both binaries."""
    directories = (Path(path).parent for tool in ("helm", "kustomize") if (path := shutil.which(tool)))
    return next((path for path in directories if (path / "helm").exists() and (path / "kustomize").exists()), None)


class LocalRenderer:
    """Runs the binaries in ``tools``. Charts and bases are fetched only from the URL prefixes in ``sources``."""

    def __init__(self, tools: Path, sources: Sequence[str] = ()) -> None:
        self._sandbox = Sandbox(tools)
        self._charts = Charts(Downloads(sources), self._sandbox)
        self._slots = asyncio.Semaphore(_MAX_CONCURRENT)

    async def render(self, files: Files, request: RenderRequest) -> list[dict[str, Any]]:
        try:
            check_size(files, MAX_CHECKOUT_BYTES)
            async with self._slots, asyncio.timeout(MAX_RENDER_SECONDS):
                return await self._render(mount_files(_CHECKOUT, files), request)
        except RenderRefusal as refusal:
            failure, message = refusal.failure, str(refusal)
        except TimeoutError:
            failure, message = RenderFailure.OVER_LIMIT, f"fetching and rendering took over {MAX_RENDER_SECONDS} s"
        except RecursionError:
            failure, message = RenderFailure.OVER_LIMIT, "the source is nested too deeply"
        except (Refusal, ValueError, TypeError) as error:  # malformed YAML, URLs and paths, or values that JSON lacks
            failure, message = RenderFailure.INVALID, str(error)
        raise RenderRefusal(
            failure, redact_and_truncate(message.replace(f"{_CHECKOUT}/", ""), _MAX_MESSAGE_LENGTH, keep_end=True)
        )

    async def _render(self, files: dict[str, bytes], request: RenderRequest) -> list[dict[str, Any]]:
        if isinstance(request, HelmRequest):
            output = await self._run_helm(files, request)
        else:
            output = await self._run_kustomize(files, request)
        for kustomization in request.post_renderers:
            content = json.dumps({**kustomization, "resources": ["rendered.yaml"]}, ensure_ascii=False).encode()
            layer = mount_files(_CHECKOUT, {"rendered.yaml": output, "kustomization.yaml": content})
            output = await self._run_kustomize(layer, KustomizeRequest(""))
        return await asyncio.to_thread(parse_objects, output)

    async def _run_helm(self, files: Files, request: HelmRequest) -> bytes:
        source, values = request.chart, []
        if isinstance(source, str):
            chart = await self._charts.build_dependencies(files, resolve_path(_CHECKOUT, source))
        else:
            archive = await self._charts.fetch(source.repository, source.name, source.version)
            unpacked = mount_files("chart", await asyncio.to_thread(unpack_archive, archive))
            unpacked.pop("chart/.helmignore", None)  # Helm does not apply it to a packaged chart
            chart = await self._charts.build_dependencies(unpacked, "chart")
            values += [_read_values(unpacked, "chart", path) for path in source.value_files]
        values += [_read_values(files, _CHECKOUT, path) for path in request.value_files]
        values += [("inline", text.encode()) for text in request.values]
        # Helm splits --values at commas and accepts URLs, so it gets copies with plain names.
        copies = {
            f"values/{index}/{re.sub('[^A-Za-z0-9.-]', '_', name)}": content
            for index, (name, content) in enumerate(values)
        }
        flags = [f"--namespace={request.namespace}", "--skip-tests"]
        flags += [*(f"--values={path}" for path in copies), *map(_format_parameter, request.parameters)]
        flags += _format_versions("--", request)
        inputs = mount_files("chart", chart) | copies
        flags += ["--", request.release_name, "./chart"]
        if self._sandbox.has_landlock and not request.skip_schema_validation:  # A $ref can name any file.
            with _ignore_unloadable_schema():
                return await self._sandbox.run(inputs, "helm", "template", *flags)
        return await self._sandbox.run(inputs, "helm", "template", "--skip-schema-validation", *flags)

    async def _run_kustomize(self, files: dict[str, bytes], request: KustomizeRequest) -> bytes:
        directory = resolve_path(_CHECKOUT, request.path)
        await Localizer(files, self._charts).localize(directory)
        flags = []
        if self._sandbox.has_landlock:  # Without it, only Kustomize's own restrictions confine reads.
            flags += ["--load-restrictor=LoadRestrictionsNone", "--enable-helm"]
            flags += [f"--helm-command={self._sandbox.tools / 'helm'}", *_format_versions("--helm-", request)]
        with _ignore_unloadable_schema():
            return await self._sandbox.run(files, "kustomize", "build", *flags, f"./{directory}")
        # Kustomize cannot pass --skip-schema-validation to Helm.
        files = {path: content for path, content in files.items() if not path.endswith("/values.schema.json")}
        return await self._sandbox.run(files, "kustomize", "build", *flags, f"./{directory}")


@contextmanager
def _ignore_unloadable_schema() -> Iterator[None]:
    """Suppress Helm's error for a values schema whose ``$ref`` the sandbox denies."""
    try:
        yield
    except RenderRefusal as refusal:
        if "failing loading" not in str(refusal):
            raise


def _read_values(files: Files, root: str, path: str) -> tuple[str, bytes]:
    if (resolved := resolve_path(root, path)) not in files:
        raise RenderRefusal(RenderFailure.INVALID, f"the value file {path} does not exist")
    return resolved.rpartition("/")[2], files[resolved]


def _format_parameter(parameter: Parameter) -> str:
    value = parameter.value
    if not (value.startswith("{") and value.endswith("}")):
        value = re.sub(r"(?<!\\),", r"\\,", value)
    return f"{'--set-string' if parameter.force_string else '--set'}={parameter.name}={value}"


def _format_versions(prefix: str, request: RenderRequest) -> list[str]:
    flags = [f"{prefix}api-versions={version}" for version in request.api_versions]
    return [*flags, f"{prefix}kube-version={request.kube_version}"] if request.kube_version else flags
