"""E-mail over SMTP (RFC 5321), as text and HTML, threaded by Incident (RFC 5322 §3.6.4)."""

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

from incident_commander._adapters.destinations import http
from incident_commander._adapters.destinations.content import Content, Tone, build_content, sanitise_line
from incident_commander._adapters.options import parse_choice, read_secret, require_option
from incident_commander._adapters.tls import ClientTls
from incident_commander._core.ports import Driver, File, Notice, Options
from incident_commander.errors import ConfigurationError, NotDelivered

_MAX_SUBJECT_LENGTH = 200
_PORTS = {"starttls": 587, "tls": 465, "none": 25}
_SETTINGS = {
    "host": "the mail server",
    "port": "the server's port; defaults to 587 for starttls, 465 for tls and 25 for none",
    "encryption": "starttls, tls (implicit TLS) or none",
    "caFile": "a CA bundle, if the server's certificate is not publicly trusted",
    "user": "the user name, if the server requires authentication",
    "passwordFile": "a file containing the password",
    "from": "the sender's address",
    "to": "one address or several, separated by commas or semicolons",
}
_COLOURS = {Tone.URGENT: "#b91c1c", Tone.PRESSING: "#b45309", Tone.CALM: "#2563eb", Tone.GOOD: "#15803d"}
_log = structlog.get_logger(__name__)


@dataclass(frozen=True, slots=True)
class _Server:
    host: str
    port: int
    tls: ClientTls | None
    implicit_tls: bool
    login: tuple[str, str] | None


class Mail:
    """A ``ports.Destination`` that sends e-mail over SMTP."""

    def __init__(self, options: Options) -> None:
        self._options = options

    async def send(self, notice: Notice, key: str, thread: str = "") -> str:
        """Send a notification over SMTP and return the Incident's UID as the thread ID. Raises ``NotDelivered``."""
        try:
            server, sender, recipients = _load_config(self._options)
        except ConfigurationError as error:
            raise NotDelivered(str(error)) from error
        await asyncio.to_thread(_deliver, server, build_message(notice, key, sender, recipients))
        return notice.uid

    async def attach(self, file: File, notice: Notice, key: str, thread: str) -> None:
        """Send the file in the Incident's e-mail thread. See ``ports.TakesFiles``."""
        try:
            server, sender, recipients = _load_config(self._options)
        except ConfigurationError as error:
            raise NotDelivered(str(error)) from error
        await asyncio.to_thread(_deliver, server, build_message(notice, key, sender, recipients, file))


def build_message(
    notice: Notice, key: str, sender: Address, recipients: Sequence[Address], file: File | None = None
) -> EmailMessage:
    """Build the e-mail. A retry has the same Message-ID, which many servers use to drop duplicates."""
    notification = build_content(notice)
    mail = EmailMessage(_build_policy())
    mail["Subject"] = sanitise_line(notification.verdict, _MAX_SUBJECT_LENGTH)
    mail["From"], mail["To"] = sender, tuple(recipients)
    mail["Date"] = notice.at
    mail["Message-ID"] = f"<{key.replace('/', '.')}@{sender.domain}>"
    # This ID is never sent itself. Referring to it keeps the thread together even if a server rewrites Message-IDs.
    mail["References"] = f"<{notice.uid or key.replace('/', '.')}@{sender.domain}>"
    mail["Auto-Submitted"] = "auto-generated"  # RFC 3834: no out-of-office replies
    if notification.tone is Tone.URGENT:
        mail["Importance"] = "high"
    mail.set_content(notification.text())
    mail.add_alternative(_render_html(notification), subtype="html")
    if file is not None:
        main, _, sub = file.media_type.partition("/")
        mail.add_attachment(file.content, main, sub, filename=file.name)
    return mail


def _build_policy() -> EmailPolicy[EmailMessage]:
    """Return a policy that needs no 8BITMIME (RFC 6152) and never encodes a long ID in References (RFC 2047 §5)."""
    headers = HeaderRegistry()
    headers.map_to_type("references", cast("type[BaseHeader]", MessageIDHeader))
    return SMTP.clone(cte_type="7bit", header_factory=headers)


def _render_html(notification: Content) -> str:
    lines = [escape(line) for line in notification.message.splitlines()]
    lines.append(f"<b>{escape(notification.next_step)}</b>" if notification.next_step else "")
    for name, text in notification.facts:
        markup = f"<code>{escape(text)}</code>" if name == "Change" else escape(text)
        lines.append(f"<b>{escape(name)}:</b> {markup}" if name else markup)
    paragraphs = "".join(f"<p>{paragraph}</p>" for paragraph in lines if paragraph)
    title = f"font-size: 18px; border-left: 5px solid {_COLOURS[notification.tone]}; padding-left: 10px"
    commands = escape("\n".join(notification.commands))
    box = "background: #f3f4f6; padding: 10px; white-space: pre-wrap"
    command_block = f'<pre style="{box}">{commands}</pre>\n' if commands else ""
    links = " · ".join(f'<a href="{escape(href)}">{escape(name)}</a>' for name, href in notification.links)
    return f"""\
<!doctype html>
<html><body style="font: 15px/1.5 sans-serif; color: #1f2937; max-width: 44em">
<h1 style="{title}">{escape(notification.verdict)}</h1>
{paragraphs}
{command_block}<p>{links}</p>
<p style="color: #6b7280; font-size: 13px">{escape(notification.footer)}</p>
</body></html>
"""


def _deliver(server: _Server, mail: EmailMessage) -> None:
    """Send the e-mail, or raise ``NotDelivered``. A 5xx reply is final and a 4xx is retryable (RFC 5321 §4.2.1)."""
    try:
        with closing(_connect(server)) as client:
            if server.tls is not None and not server.implicit_tls:
                client.starttls(context=server.tls)
            if server.login is not None:
                client.login(*server.login)
            refused = client.send_message(mail)
            with suppress(smtplib.SMTPException, OSError):  # The message is already accepted.
                client.quit()
    except smtplib.SMTPRecipientsRefused as error:
        detail = "; ".join(f"{to}: {_format_reply(*reply)}" for to, reply in error.recipients.items())
        final = all(code >= 500 for code, _ in error.recipients.values())
        raise NotDelivered(f"{server.host} refused every recipient: {detail}"[:500], final=final) from error
    except smtplib.SMTPAuthenticationError as error:
        detail = _format_reply(error.smtp_code, error.smtp_error)
        raise NotDelivered(f"{server.host} refused the login: {detail}", final=error.smtp_code >= 500) from error
    except smtplib.SMTPResponseException as error:
        detail = _format_reply(error.smtp_code, error.smtp_error)
        raise NotDelivered(f"{server.host} returned {detail}", final=error.smtp_code >= 500) from error
    except smtplib.SMTPNotSupportedError as error:
        raise NotDelivered(f"{server.host}: {error}", final=True) from error
    except TimeoutError as error:
        raise NotDelivered(f"{server.host} did not respond within {http.TIMEOUT_SECONDS} s") from error
    except (smtplib.SMTPException, OSError, ValueError) as error:
        raise NotDelivered(f"{server.host}: {type(error).__name__}") from error
    if refused:  # A retry would send duplicates to the other recipients.
        _log.warning(
            "The mail server refused some recipients",
            refused={to: _format_reply(*reply) for to, reply in refused.items()},
        )


def _connect(server: _Server) -> smtplib.SMTP:
    if server.tls is not None and server.implicit_tls:
        return smtplib.SMTP_SSL(server.host, server.port, timeout=http.TIMEOUT_SECONDS, context=server.tls)
    return smtplib.SMTP(server.host, server.port, timeout=http.TIMEOUT_SECONDS)


def _format_reply(code: int, text: bytes | str) -> str:
    plain = text.decode(errors="replace") if isinstance(text, bytes) else text
    return f"{code} {sanitise_line(plain, 200)}"


def _load_config(options: Options) -> tuple[_Server, Address, list[Address]]:
    encryption = parse_choice(options, "encryption", *_PORTS)
    port = options.get("port", str(_PORTS[encryption]))
    if not port.isascii() or not port.isdigit() or not 0 < int(port) < 65536:
        raise ConfigurationError(f"port is {port!r}; it must be a number from 1 to 65535")
    try:
        tls = None if encryption == "none" else ClientTls(Path(options["caFile"]) if "caFile" in options else None)
    except OSError as error:
        raise ConfigurationError(f"caFile: {options['caFile']} cannot be used: {error}") from error
    login = (options["user"], read_secret(options, "passwordFile")) if "user" in options else None
    if login is not None and tls is None:
        raise ConfigurationError("a password requires encryption: set encryption to starttls or tls, or remove user")
    return _Server(
        require_option(options, "host"), int(port), tls, encryption == "tls", login
    ), *parse_sender_and_recipients(options)


def parse_sender_and_recipients(options: Options) -> tuple[Address, list[Address]]:
    """Return the sender and the recipients. Raises ``ConfigurationError``."""
    sender, *more = _parse_addresses(options, "from")
    if more:
        raise ConfigurationError(f"from: {options['from']!r} is more than one address")
    return sender, _parse_addresses(options, "to")


def _parse_addresses(options: Options, name: str) -> list[Address]:
    """Parse an option such as ``Ada <ada@example.com>, bo@example.com``."""
    text = require_option(options, name)
    # Outlook separates addresses with semicolons. Those in a quoted display name are kept.
    separated = re.sub(r'("(?:\\.|[^"\\])*")|;', lambda match: match[1] or ",", text).rstrip(", ")
    try:
        addresses = [Address(display_name, addr_spec=address) for display_name, address in getaddresses([separated])]
    except ValueError, IndexError, MessageError:  # The parser raises IndexError for some malformed input.
        addresses = []
    if not addresses or not all(entry.username and entry.domain for entry in addresses):
        raise ConfigurationError(f"{name}: {text!r} is not a list of e-mail addresses")
    return addresses


DRIVER: Driver[Mail] = Driver("email", _SETTINGS, Mail, _load_config)
