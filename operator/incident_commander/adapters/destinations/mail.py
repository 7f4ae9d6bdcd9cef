"""E-mail over SMTP (RFC 5321), as text and HTML. Those of an Incident refer to the same ID (RFC 5322 §3.6.4)."""

from __future__ import annotations

import asyncio
import re
import smtplib
from collections.abc import Sequence
from contextlib import closing, suppress
from dataclasses import dataclass
from email.errors import MessageError
from email.headerregistry import Address, BaseHeader, HeaderRegistry, MessageIDHeader
from email.message import EmailMessage
from email.policy import SMTP, EmailPolicy
from email.utils import getaddresses
from html import escape
from pathlib import Path
from typing import cast

import structlog

from incident_commander.adapters.destinations import http
from incident_commander.adapters.destinations.content import Content, Tone, content, line
from incident_commander.adapters.options import chosen, required, secret
from incident_commander.adapters.tls import ClientTls
from incident_commander.errors import ConfigurationError, NotDelivered
from incident_commander.ports import Driver, File, Notice, Options

_LONGEST_SUBJECT = 200
_PORTS = {"starttls": 587, "tls": 465, "none": 25}
_SETTINGS = {
    "host": "the mail server",
    "port": "its port; 587, with tls 465, with none 25",
    "encryption": "starttls, tls for a server that speaks it from the first byte on, or none",
    "caFile": "a file with the authorities of its certificate, where they are not the public ones",
    "user": "for servers that want a login",
    "passwordFile": "a file that holds its password",
    "from": "the sender's address",
    "to": "one address or several, separated by commas or semicolons",
}
_COLOURS = {Tone.URGENT: "#b91c1c", Tone.PRESSING: "#b45309", Tone.CALM: "#2563eb", Tone.GOOD: "#15803d"}
_log = structlog.get_logger("incident_commander.notifier")


@dataclass(frozen=True, slots=True)
class _Server:
    host: str
    port: int
    tls: ClientTls | None
    at_once: bool
    login: tuple[str, str] | None


class Mail:
    """``ports.Destination``."""

    def __init__(self, options: Options) -> None:
        self._options = options

    async def send(self, notice: Notice, key: str, thread: str = "") -> str:
        """See ``ports.Destination``."""
        try:
            server, sender, recipients = _access(self._options)
        except ConfigurationError as error:
            raise NotDelivered(str(error)) from error
        await asyncio.to_thread(_deliver, server, message(notice, key, sender, recipients))
        return notice.uid

    async def attach(self, file: File, notice: Notice, key: str, thread: str) -> None:
        """See ``ports.TakesFiles``: a mail that belongs to the others."""
        try:
            server, sender, recipients = _access(self._options)
        except ConfigurationError as error:
            raise NotDelivered(str(error)) from error
        await asyncio.to_thread(_deliver, server, message(notice, key, sender, recipients, file))


def message(
    notice: Notice, key: str, sender: Address, recipients: Sequence[Address], file: File | None = None
) -> EmailMessage:
    """A whole message. Sent again it has the same ID, by which many servers drop the second one."""
    said = content(notice)
    mail = EmailMessage(_policy())
    mail["Subject"] = line(said.verdict, _LONGEST_SUBJECT)
    mail["From"], mail["To"] = sender, tuple(recipients)
    mail["Date"] = notice.at
    mail["Message-ID"] = f"<{key.replace('/', '.')}@{sender.domain}>"
    # Nobody ever sends this one: all that refer to it are shown together, whatever becomes of the others' IDs.
    mail["References"] = f"<{notice.uid or key.replace('/', '.')}@{sender.domain}>"
    mail["Auto-Submitted"] = "auto-generated"  # RFC 3834: no out-of-office replies
    if said.tone is Tone.URGENT:
        mail["Importance"] = "high"
    mail.set_content(said.text())
    mail.add_alternative(_html(said), subtype="html")
    if file is not None:
        main, _, sub = file.media_type.partition("/")
        mail.add_attachment(file.content, main, sub, filename=file.name)
    return mail


def _policy() -> EmailPolicy[EmailMessage]:
    """Return a policy that needs no 8BITMIME (RFC 6152) and never encodes a long ID in References (RFC 2047 §5)."""
    headers = HeaderRegistry()
    headers.map_to_type("references", cast("type[BaseHeader]", MessageIDHeader))
    return SMTP.clone(cte_type="7bit", header_factory=headers)


def _html(said: Content) -> str:
    lines = [escape(said.message), f"<b>{escape(said.wanted)}</b>" if said.wanted else ""]
    for name, text in said.facts:
        shown = f"<code>{escape(text)}</code>" if name == "Change" else escape(text)
        lines.append(f"<b>{escape(name)}:</b> {shown}" if name else shown)
    paragraphs = "".join(f"<p>{one}</p>" for one in lines if one)
    title = f"font-size: 18px; border-left: 5px solid {_COLOURS[said.tone]}; padding-left: 10px"
    commands = escape("\n".join(said.commands))
    box = "background: #f3f4f6; padding: 10px; white-space: pre-wrap"
    typed = f'<pre style="{box}">{commands}</pre>\n' if commands else ""
    links = " · ".join(f'<a href="{escape(href)}">{escape(name)}</a>' for name, href in said.links)
    return f"""\
<!doctype html>
<html><body style="font: 15px/1.5 sans-serif; color: #1f2937; max-width: 44em">
<h1 style="{title}">{escape(said.verdict)}</h1>
{paragraphs}
{typed}<p>{links}</p>
<p style="color: #6b7280; font-size: 13px">{escape(said.about)}</p>
</body></html>
"""


def _deliver(server: _Server, mail: EmailMessage) -> None:
    """Raises ``NotDelivered``: what a server refuses with 5xx is final, with 4xx it is not (RFC 5321 §4.2.1)."""
    try:
        with closing(_connected(server)) as client:
            if server.tls is not None and not server.at_once:
                client.starttls(context=server.tls)
            if server.login is not None:
                client.login(*server.login)
            refused = client.send_message(mail)
            with suppress(
                smtplib.SMTPException, OSError
            ):  # it has the message, whatever it says to the end of the talk
                client.quit()
    except smtplib.SMTPRecipientsRefused as error:
        said = "; ".join(f"{to}: {_said(*why)}" for to, why in error.recipients.items())
        final = all(code >= 500 for code, _ in error.recipients.values())
        raise NotDelivered(f"{server.host} refused every recipient: {said}"[:500], final=final) from error
    except smtplib.SMTPAuthenticationError as error:
        said = _said(error.smtp_code, error.smtp_error)
        raise NotDelivered(f"{server.host} refused the login: {said}", final=error.smtp_code >= 500) from error
    except smtplib.SMTPResponseException as error:
        said = _said(error.smtp_code, error.smtp_error)
        raise NotDelivered(f"{server.host} answered {said}", final=error.smtp_code >= 500) from error
    except smtplib.SMTPNotSupportedError as error:
        raise NotDelivered(f"{server.host}: {error}", final=True) from error
    except TimeoutError as error:
        raise NotDelivered(f"{server.host} did not answer within {http.TIMEOUT_SECONDS} s") from error
    except (smtplib.SMTPException, OSError, ValueError) as error:
        raise NotDelivered(f"{server.host}: {type(error).__name__}") from error
    if refused:  # the others have it: sending it again would tell them twice
        _log.warning("A message did not reach everybody", refused={to: _said(*why) for to, why in refused.items()})


def _connected(server: _Server) -> smtplib.SMTP:
    if server.tls is not None and server.at_once:
        return smtplib.SMTP_SSL(server.host, server.port, timeout=http.TIMEOUT_SECONDS, context=server.tls)
    return smtplib.SMTP(server.host, server.port, timeout=http.TIMEOUT_SECONDS)


def _said(code: int, text: bytes | str) -> str:
    plain = text.decode(errors="replace") if isinstance(text, bytes) else text
    return f"{code} {line(plain, 200)}"


def _access(options: Options) -> tuple[_Server, Address, list[Address]]:
    encryption = chosen(options, "encryption", *_PORTS)
    port = options.get("port", str(_PORTS[encryption]))
    if not port.isascii() or not port.isdigit() or not 0 < int(port) < 65536:
        raise ConfigurationError(f"port is {port!r}, which is none")
    try:
        tls = None if encryption == "none" else ClientTls(Path(options["caFile"]) if "caFile" in options else None)
    except OSError as error:
        raise ConfigurationError(f"caFile: {options['caFile']} cannot be used: {error}") from error
    login = (options["user"], secret(options, "passwordFile")) if "user" in options else None
    if login is not None and tls is None:
        raise ConfigurationError("a password is sent with encryption only: set encryption, or leave out user")
    return _Server(required(options, "host"), int(port), tls, encryption == "tls", login), *people(options)


def people(options: Options) -> tuple[Address, list[Address]]:
    """From whom, and to whom. Raises ``ConfigurationError``."""
    sender, *more = _addresses(options, "from")
    if more:
        raise ConfigurationError(f"from: {options['from']!r} is more than one address")
    return sender, _addresses(options, "to")


def _addresses(options: Options, name: str) -> list[Address]:
    """Such as ``Ada <ada@example.com>, bo@example.com``."""
    text = required(options, name)
    # Outlook separates addresses with semicolons. Those in a quoted display name are kept.
    separated = re.sub(r'("(?:\\.|[^"\\])*")|;', lambda match: match[1] or ",", text).rstrip(", ")
    try:
        found = [Address(shown, addr_spec=address) for shown, address in getaddresses([separated])]
    except (ValueError, IndexError, MessageError):  # Python 3.11 answers some nonsense with an IndexError
        found = []
    if not found or not all(one.username and one.domain for one in found):
        raise ConfigurationError(f"{name}: {text!r} is no list of e-mail addresses")
    return found


DRIVER: Driver[Mail] = Driver("email", _SETTINGS, Mail, _access)
