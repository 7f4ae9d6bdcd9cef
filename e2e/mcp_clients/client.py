"""Fix a Deployment's image with the official Python MCP client, and print the result as JSON.

Usage: client.py URL CA_FILE TOKEN_FILE NAMESPACE IMAGE. It also runs in a pod, so it imports only the SDK.
"""

import asyncio
import json
import ssl
import sys
from pathlib import Path
from typing import Any

import httpx2
from mcp import Client
from mcp.client.streamable_http import streamable_http_client


async def fix(url: str, authority: str, token_file: str, namespace: str, image: str) -> dict[str, Any]:
    """Find the Incident, propose the image, and return the verdict with the number of progress notifications."""
    progress = []

    def authorize(request: httpx2.Request) -> httpx2.Request:
        request.headers["Authorization"] = f"Bearer {Path(token_file).read_text().strip()}"
        return request

    async def record_progress(seconds: float, total: float | None, message: str | None) -> None:
        progress.append(message)

    async with (
        httpx2.AsyncClient(auth=authorize, verify=ssl.create_default_context(cafile=authority), timeout=60) as http,
        Client(streamable_http_client(url, http_client=http)) as client,
    ):

        async def call(tool: str, **arguments: Any) -> Any:
            result = await client.call_tool(
                tool, {"namespace": namespace, **arguments}, progress_callback=record_progress
            )
            if result.is_error:
                sys.exit(f"{tool}: {result.content}")
            return result.structured_content

        incident = (await call("list_incidents"))["items"][0]["name"]
        await call("show_incident", name=incident, brief=True)
        await call("diagnose")
        await call("list_recent_changes")
        patch = {"spec": {"template": {"spec": {"containers": [{"name": "web", "image": image}]}}}}
        request = {"steps": [{"target": "deployment/web", "patch": patch}], "incident": incident}
        await call("preview_fix", **request)
        result = await call("propose_fix", **request, reason="The new image does not exist.")
        while not result["finished"]:
            result = await call("wait_for_fix", name=result["name"], seconds=600)
        return {"verdict": result["verdict"], "progress": len(progress)}


if __name__ == "__main__":
    print(json.dumps(asyncio.run(fix(*sys.argv[1:]))))
