"""A real Gitea on loopback, and what a team does in one of its repositories."""

import asyncio
import base64
import os
import re
import socket
import subprocess
import time
from collections.abc import Iterator, Mapping
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import aiohttp

from tests.conda import install_packages
from tests.ports import free_port

OWNER = "acme"
_TOKEN = re.compile(r"^[0-9a-f]{40}$", re.MULTILINE)  # Gitea logs to the same stream.
_SETTINGS = """
I_AM_BEING_UNSAFE_RUNNING_AS_ROOT = true
[server]
HTTP_ADDR = 127.0.0.1
HTTP_PORT = {port}
ROOT_URL = http://127.0.0.1:{port}/
DISABLE_SSH = true
OFFLINE_MODE = true
[database]
DB_TYPE = sqlite3
SQLITE_JOURNAL_MODE = WAL
SQLITE_TIMEOUT = 30000
[security]
INSTALL_LOCK = true
[api]
DEFAULT_GIT_TREES_PER_PAGE = 25
[indexer]
ISSUE_INDEXER_TYPE = db
[actions]
ENABLED = false
[cron.update_checker]
ENABLED = false
"""


@dataclass(frozen=True)
class Gitea:
    """``token`` is the team's. ``operator_token`` has only the documented scopes."""

    url: str
    token: str
    operator_token: str
    read_only_token: str

    async def call(self, method: str, path: str, body: object = None) -> Any:
        headers = {"Authorization": f"token {self.token}"}
        async with aiohttp.request(method, f"{self.url}/api/v1/{path}", json=body, headers=headers) as response:
            response.raise_for_status()
            return await response.json(content_type=None)

    async def create_repository(self, name: str) -> GiteaRepository:
        await self.call("POST", "user/repos", {"name": name, "default_branch": "main"})
        return GiteaRepository(self, name)


@dataclass(frozen=True)
class GiteaRepository:
    server: Gitea
    name: str

    @property
    def url(self) -> str:
        return f"{self.server.url}/{OWNER}/{self.name}"

    async def call(self, method: str, path: str, body: object = None) -> Any:
        return await self.server.call(method, f"repos/{OWNER}/{self.name}/{path}", body)

    async def push(self, files: Mapping[str, str], message: str, branch: str = "main") -> str:
        changes = [
            {"operation": "upload", "path": path, "content": base64.b64encode(text.encode()).decode()}
            for path, text in files.items()
        ]
        author = {"name": "Dana", "email": "dana@example.com"}
        body = {"branch": branch, "message": message, "files": changes, "author": author}
        return str((await self.call("POST", "contents", body))["commit"]["sha"])

    async def read(self, path: str) -> str:
        return base64.b64decode((await self.call("GET", f"contents/{path}"))["content"]).decode()

    async def merge(self, number: int, method: str = "squash") -> None:
        for remaining in reversed(range(120)):
            try:
                await self.call("POST", f"pulls/{number}/merge", {"Do": method, "delete_branch_after_merge": True})
                return
            except aiohttp.ClientResponseError as error:
                if error.status != 405 or not remaining:  # 405: Gitea is still checking for conflicts
                    raise
                await asyncio.sleep(0.5)


@contextmanager
def run_gitea(folder: Path) -> Iterator[Gitea]:
    """Run Gitea with its data and log in ``folder``."""
    port = free_port()
    (folder / "app.ini").write_text(_SETTINGS.format(port=port))
    command = [install_packages("gitea==1.25.5") / "bin/gitea", "--work-path", folder, "--config", folder / "app.ini"]
    env = {"PATH": os.environ["PATH"], "HOME": str(folder)}

    def run(arguments: str) -> str:
        return subprocess.check_output([*command, *arguments.split()], env=env, text=True)

    run("migrate")
    run(f"admin user create --username {OWNER} --email a@example.com --random-password --must-change-password=false")
    tokens = [
        _TOKEN.findall(run(f"admin user generate-access-token --raw -u {OWNER} -t {name} --scopes {scopes}"))[-1]
        for name, scopes in (
            ("team", "all"),
            ("operator", "write:repository,write:issue"),
            ("reader", "read:repository"),
        )
    ]
    with (
        (folder / "gitea.log").open("w") as log,
        subprocess.Popen([*command, "web"], env=env, stdout=log, stderr=log) as process,
    ):
        try:
            _wait_for_port(port, process)
            yield Gitea(f"http://127.0.0.1:{port}", *tokens)
        finally:
            process.kill()


def _wait_for_port(port: int, process: subprocess.Popen[bytes]) -> None:
    deadline = time.monotonic() + 120
    while process.poll() is None and time.monotonic() < deadline:
        with socket.socket() as client:
            if client.connect_ex(("127.0.0.1", port)) == 0:
                return
        time.sleep(0.1)
    raise RuntimeError("Gitea did not start; see gitea.log")
