"""A mail server, as RFC 5321 has it, with STARTTLS (RFC 3207) and a login (RFC 4954)."""

import asyncio
import base64
import ssl
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from email import message_from_bytes
from email.message import EmailMessage
from email.policy import default
from functools import cache
from html.parser import HTMLParser
from pathlib import Path
from tempfile import mkdtemp

from tests.controlplane.pki import Authority, KeyPair
from tests.unit.adapters.destinations.products.product import Product, file

_LARGEST = 10_000_000
_OURS = {"html", "body", "h1", "p", "b", "a", "pre", "code"}
_HEADERS = {"subject", "from", "to", "date", "message-id", "references", "auto-submitted", "importance"}
_HEADERS |= {"mime-version", "content-type", "content-transfer-encoding"}


@cache
def certificate() -> tuple[Path, KeyPair]:
    """An authority's file, and what it gave to 127.0.0.1."""
    authority = Authority(Path(mkdtemp()))
    return authority.certificate, authority.issue("mail", "mail", alternative_names=["IP:127.0.0.1"])


class MailServer(Product):
    type = "email"
    says_when = False

    def __init__(self) -> None:
        super().__init__()
        self.mails: list[EmailMessage] = []
        self.unknown: dict[str, str] = {}
        """Recipients that it refuses, with its answer."""
        self.port = 0

    @asynccontextmanager
    async def serving(self) -> AsyncIterator[None]:
        talks: set[asyncio.Task[None]] = set()

        async def talk(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
            task = asyncio.current_task()
            assert task is not None
            talks.add(task)
            try:
                await self._talk(reader, writer)
            except ConnectionError, asyncio.CancelledError, asyncio.IncompleteReadError:
                pass
            finally:
                writer.close()

        server = await asyncio.start_server(talk, "127.0.0.1", 0, limit=_LARGEST)
        self.port = server.sockets[0].getsockname()[1]
        try:
            yield
        finally:
            server.close()
            for task in talks:
                task.cancel()
            await asyncio.gather(*talks, return_exceptions=True)

    def options(self, folder: Path, key: str) -> dict[str, str]:
        authority, _ = certificate()
        people = {"from": "Incidents <ic@example.com>", "to": "Ada <ada@example.com>, bo@example.com"}
        login = {"user": "ic", "passwordFile": file(folder, key), "caFile": str(authority)}
        return {"host": "127.0.0.1", "port": str(self.port), **people, **login}

    async def _talk(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        if self.trouble == "silent":
            await asyncio.sleep(60)

        def say(text: str) -> None:
            writer.write(f"{text}\r\n".encode())

        say("421 4.3.2 try again later" if self.trouble else "220 mail.example ESMTP")
        secure = known = False
        while said := (await reader.readline()).decode().strip():
            verb, _, rest = said.partition(" ")
            match verb.upper():
                case "EHLO":
                    say("250-mail.example\r\n250-8BITMIME\r\n250 " + ("AUTH PLAIN" if secure else "STARTTLS"))
                case "STARTTLS":
                    say("220 go ahead")
                    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
                    _, pair = certificate()
                    context.load_cert_chain(pair.certificate, pair.key)
                    await writer.start_tls(context)
                    secure = True
                case "AUTH":
                    known = base64.b64decode(rest.removeprefix("PLAIN ")) == f"\0ic\0{self.key}".encode()
                    say("235 2.7.0 welcome" if known else "535 5.7.8 authentication credentials invalid")
                case "MAIL":
                    say("250 2.1.0 ok" if known else "530 5.7.0 authentication required")
                case "RCPT":
                    address = rest.partition("<")[2].partition(">")[0]
                    say(self.unknown.get(address, "250 2.1.5 ok"))
                case "DATA":
                    say("354 go ahead")
                    self._read(await reader.readuntil(b"\r\n.\r\n"))
                    say("250 2.0.0 queued")
                case "QUIT":
                    say("500 5.3.0 closing")  # it ought to be 221, and is not everywhere
                    return
                case _:
                    say("250 ok" if verb.upper() in ("RSET", "NOOP") else "500 5.5.1 what?")

    def _read(self, data: bytes) -> None:
        assert max(map(len, data.split(b"\r\n"))) <= 998
        # A dot at the beginning of a line was doubled on the way: RFC 5321, 4.5.2.
        mail = message_from_bytes(data.removesuffix(b".\r\n").replace(b"\r\n..", b"\r\n."), policy=default)
        assert isinstance(mail, EmailMessage)
        self.mails.append(mail)
        text = mail.get_body(("plain",))
        assert text is not None
        self.read.append(f"{mail['Subject']}\n{text.get_content()}")
        self.alive += active(mail)
        self.files += attached(mail)


def attached(mail: EmailMessage) -> list[tuple[str, bytes]]:
    """Its files, by name."""
    return [(part.get_filename() or "", part.get_payload(decode=True)) for part in mail.iter_attachments()]


def active(mail: EmailMessage) -> list[str]:
    """Headers and tags that we do not write, and where links lead."""
    found = [name for name in mail if name.lower() not in _HEADERS]
    page = mail.get_body(("html",))
    assert page is not None

    class Reader(HTMLParser):
        def handle_starttag(self, tag: str, attrs: list[tuple[str, str | None]]) -> None:
            found.extend([tag] if tag not in _OURS else [value or "" for name, value in attrs if name == "href"])

    Reader().feed(page.get_content())
    return found
