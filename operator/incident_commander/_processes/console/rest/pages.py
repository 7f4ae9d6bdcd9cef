"""Serving of the built single-page application."""

import asyncio
from pathlib import Path

from starlette.exceptions import HTTPException
from starlette.responses import HTMLResponse, Response
from starlette.staticfiles import StaticFiles
from starlette.types import Receive, Scope, Send
from starlette.websockets import WebSocketClose

from incident_commander._processes.console.rest.problems import ApiError

STATIC_DIRECTORY = Path(__file__).parents[1] / "static"
MISSING_PAGES = "the web pages are not included in this installation"
MISSING_PAGES_ADVICE = "install a release wheel, or run `npm ci && npm run build` in the checkout's console/ directory"


class Pages(StaticFiles):
    """The handler for paths without a route: static files, and ``index.html`` for the browser's own routes."""

    def __init__(self, directory: Path) -> None:
        super().__init__(directory=directory, check_dir=False)
        self._index = directory / "index.html"

    async def __call__(self, scope: Scope, receive: Receive, send: Send) -> None:
        """Serve a page, or refuse an unknown API route or WebSocket."""
        if scope["type"] != "http":
            await WebSocketClose()(scope, receive, send)
            return
        if scope["path"].startswith("/api/") or scope["method"] not in ("GET", "HEAD"):
            raise HTTPException(404, "there is no such route")
        if not self._index.is_file():
            raise ApiError(404, "PagesMissing", MISSING_PAGES, MISSING_PAGES_ADVICE)
        await super().__call__(scope, receive, send)

    async def get_response(self, path: str, scope: Scope) -> Response:
        """Return a file. Assets have content hashes in their names, so browsers may cache them indefinitely."""
        is_asset = scope["path"].startswith("/assets/")
        try:
            response = await super().get_response(path, scope)
        except HTTPException:
            if is_asset:
                raise
            # The build's URLs are relative to the console's root, but the page is served at any depth.
            page = await asyncio.to_thread(self._index.read_text, encoding="utf-8")
            response = HTMLResponse(page.replace('="./', f'="{scope.get("base_path", "")}/'))
        response.headers["Cache-Control"] = "public, max-age=31536000, immutable" if is_asset else "no-store"
        return response
