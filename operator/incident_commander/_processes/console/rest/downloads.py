"""Reports as file downloads."""

import asyncio
from importlib.util import find_spec
from typing import Any

from starlette.responses import Response

from incident_commander._processes.console.rest.models import ReportFormat
from incident_commander._processes.console.rest.problems import ApiError
from incident_commander._reporting.reports.document import Document
from incident_commander._reporting.reports.markdown import render_markdown
from incident_commander._reporting.reports.page import render_page
from incident_commander._reporting.views.document import DocumentView, build_document_view
lazy from incident_commander._reporting.reports.pdf import render_pdf

_FORMATS = {
    "html": ("text/html", "html"),
    "markdown": ("text/markdown", "md"),
    "pdf": ("application/pdf", "pdf"),
    "json": ("application/json", "json"),
}
DOWNLOAD_RESPONSES: dict[int | str, dict[str, Any]] = {
    200: {"model": DocumentView, "content": {media_type: {} for media_type, _ in _FORMATS.values()}}
}


async def build_download(document: Document, file_format: ReportFormat, stem: str) -> Response:
    """Render a redacted report as an attachment. ``stem`` must be safe in a header."""
    media_type, suffix = _FORMATS[file_format]
    content = await asyncio.to_thread(_render, document, file_format)
    return Response(content, 200, {"Content-Disposition": f'attachment; filename="{stem}.{suffix}"'}, media_type)


def is_pdf_supported() -> bool:
    """Return True if the ``pdf`` extra is installed."""
    return find_spec("reportlab") is not None


def _render(document: Document, file_format: ReportFormat) -> str | bytes:
    if file_format == "json":
        return build_document_view(document).model_dump_json(by_alias=True)
    if file_format != "pdf":
        return render_page(document) if file_format == "html" else render_markdown(document)
    if not is_pdf_supported():
        raise ApiError(
            406, "FormatUnavailable", "PDF support is not installed", "pip install 'incident-commander[pdf]'"
        )
    return render_pdf(document)
