"""The allow-list for configuration: key names are shown, values only when they are clearly harmless.

Patterns cannot recognise every password format, so env values and config files are hidden by default.
"""

import re
from collections.abc import Callable, Sequence
from typing import Any

from incident_commander._facts.redaction.named import NO_VALUE
from incident_commander._facts.redaction.names import holds_secret
from incident_commander._facts.redaction.objects import redact_value
from incident_commander._facts.redaction.redactor import Redactor, redact_document
from incident_commander._lazy_regex import compile_lazily
from incident_commander.api.names import GROUP

HIDDEN_VALUE = "[REDACTED:value]"
MAX_HARMLESS_LENGTH = 256

_REDACTOR = Redactor()
_MARKER = compile_lazily(r"\[REDACTED:[a-z-]{1,32}(?::[0-9a-f]{8})?\]")
_HOST = r"[a-z0-9][a-z0-9_.-]*"
_PATH = r"(?:/[a-z0-9_.-]*)+"
_HARMLESS = compile_lazily(
    r"(?i:true|false|null|none|yes|no|on|off|enabled?|disabled?|required?|optional|auto|always|never|default|strict"
    r"|trace|debug|info|notice|warn|warning|error|fatal|critical|dev|development|test|staging|prod|production"
    r"|json|text|yaml|tcp|udp|https?|grpc|tls|utc|utf-?8|localhost"
    r"|-?\d{1,7}(?:\.\d{1,6})?(?:[nuµm]?s|[mhd%]|[kmgt]i?b?)?|v?\d{1,4}(?:\.\d{1,4}){1,3}(?:/\d\d?)?|v\d{1,3})"
    r"|\$\([\w.-]+\)|\$\{[\w.-]+\}|SIG[A-Z]{3,5}[12]?|-X(?:m[xsn]|ss)\d+[kKmMgG]?|-XX:[+-]?[A-Za-z]+(?:=[\d.]+[kKmMgG]?)?"
    rf"|{_PATH}|(?:{_HOST})?:\d{{2,5}}|{_HOST}\.(?:svc|local|internal|example|com|net|org|io)"
    rf"|(?:jdbc:)?[a-z][a-z0-9+]*://{_HOST}(?::\d{{1,5}})?(?:{_PATH})?"
)
_DESCRIPTIVE_NAME = compile_lazily(
    r"(?:host|hostname|addr|address|server|service|endpoint|upstream|backend|port|region|zone|mode|level|format|env"
    r"|environment|profile|type|driver|engine|strategy|policy|protocol|scheme|locale|lang|tz|namespace|topic|queue"
    r"|database|db.?name|schema|table|bucket|feature|version|dir|file|size|byte|limit|count|timeout|worker|currency"
    r"|signal|on.?(?:error|failure)|(?<!trans)action|behaviou?r|algorithm|encoding|charset|codec|compression"
    r"|(?:queue|topic|table|bucket|schema|database|service|server|host|region|zone|namespace).?name)s?$",
    re.IGNORECASE,
)
_IDENTIFIER = compile_lazily(r"[A-Za-z0-9][\w./-]{0,62}")
_SENSITIVE_NAME = compile_lazily(r"(?:^|[^a-z])(?:pin|code|seed|login|auth|creds?|webhook)(?:$|[^a-z])", re.IGNORECASE)
_COUNT = compile_lazily(r"\d{1,3}|\d{1,6}(?:ms|[smhd])")
_QUANTITY_NAME = compile_lazily(r"(?:ttl|age|interval|seconds|secs|ms|lifetime|expiry|delay|window)$", re.IGNORECASE)
_CODE_NAME = compile_lazily(r"(?:pin|code|seed)[\W\d_]*$", re.IGNORECASE)
_ADDRESS = compile_lazily(rf"{_PATH}|{_HOST}\.[a-z]+:\d{{2,5}}|https?://{_HOST}(?::\d{{1,5}})?(?P<path>{_PATH})?")
_URL = compile_lazily(
    rf"(?P<scheme>(?:jdbc:)?[a-z][a-z0-9+]*://)(?P<login>\S*@)?(?P<host>{_HOST}(?::\d{{1,5}})?)(?P<rest>[/?;][^\s@]*)?"
)
_ASSIGNMENT = compile_lazily(
    r"""(?P<head>\s*+(?:-\s+|export\s+|set\s+)?["']?(?P<key>[A-Za-z_][\w.-]{0,80}+)["']?"""
    r"""(?:\s*+=(?!=|$)\s*+|\s*+:(?:\s++|$)|\s++))(?P<value>.*)"""
)
_STRUCTURE = compile_lazily(r"[\s{}\[\](),;|>-]*")
_TOKEN = compile_lazily(r"[A-Za-z0-9]{8,}")
_WORD = compile_lazily(r"(?:[A-Z]?[a-z]{1,20}+(?>(?:[A-Z]{1,5}+[a-z]{2,20}+)*)|[A-Z]{1,20}+)\d{0,2}|\d+[A-Za-z]{0,3}")
_SHORT_WORDS = (
    "as|at|by|ca|db|fs|gb|gc|id|if|in|io|ip|is|kb|mb|ms|no|ns|of|ok|on|or|os|to|ui|up|us"
    "|base64|ec2|http[23]|i18n|ipv[46]|k8s|log4j2?|md5|oauth2|s3|sha(?:1|256|512)|utf8|v[1-9]|x509"
)
_CAPITALISED_WORDS = "|".join(word.capitalize() for word in _SHORT_WORDS.split("|"))
_SETTING_NAME = compile_lazily(
    rf"(?=.*[a-z]{{3}})(?:[a-z]{{3,20}}+(?!\d)|{_SHORT_WORDS})?"
    rf"(?>[A-Z][a-z]{{2,20}}+(?!\d)|{_CAPITALISED_WORDS}){{1,10}}(?:[A-Z]{{2,5}})?"
    r"|[a-z]{3,20}+(?:TLS|SSL|HTTPS?|TCP|UDP|DNS|URL|URI)"
)
"""Camel case with the short words and abbreviations that settings use, as in ``http2IdleTimeoutMs``."""
_CAMEL_CASE = compile_lazily(r"(?>(?:[A-Z]{0,6}+[a-z]{3,20}+){1,6})[A-Z]{0,5}")
_UPSTREAM_DIRECTIVE = compile_lazily(r"(?:proxy|grpc|fastcgi|uwsgi|scgi|memcached)_pass\s+[\w$:/.-]+(?:\?[^\s;]*)?;")
_TRAILING_COMMENT = compile_lazily(r"(?<=[\s;])(?:#|//\s)\s*+(?=\S)")
_PLACEHOLDER_OR_STATUS = compile_lazily(r"\$[A-Z][A-Z_]*|<[a-z]+(?:[_-][a-z]+)*>|[1-5]\d\d")
_POSSIBLE_SECRET = compile_lazily(NO_VALUE)
_USERINFO_PASSWORD = compile_lazily(r"(?<=\w:)(?<!REDACTED:)(?![$\[{])[^\s:/@]{1,256}+(?=@(?!sha256:))")
_SETTING = compile_lazily(
    r"""(?<![\w.$/{-])(?=([\w.-]{1,80}+)(?:["']\]?)?(\s*+[=:]\s*+|\s++)["']?([^\s"',;]{1,256}))"""
)


def find_opaque_tokens(text: str) -> list[str]:
    """Return the alphanumeric runs that are neither words nor numbers, as generated credentials are."""
    return [token for token in _TOKEN.findall(text) if not _is_word(token)]


def _is_word(token: str) -> bool:
    return bool(_WORD.fullmatch(token) or _SETTING_NAME.fullmatch(token))


def is_harmless(name: str, value: str) -> bool:
    """Return True if the value of the variable or key is on the allow-list."""
    if len(value) > MAX_HARMLESS_LENGTH or holds_secret(name, value) or find_opaque_tokens(value):
        return False
    if _SENSITIVE_NAME.search(name) and not _DESCRIPTIVE_NAME.search(name) and not value.isalpha():
        return not value or _is_count_or_address(name, value)
    descriptive = _DESCRIPTIVE_NAME.search(name) is not None
    parts = value.replace(",", " ").split()
    allowed = all(_HARMLESS.fullmatch(part) or (descriptive and _IDENTIFIER.fullmatch(part)) for part in parts)
    return allowed and _REDACTOR.text(value) == value


def _is_count_or_address(name: str, value: str) -> bool:
    """Return True for the values that are harmless under a name such as ``AUTH_URL`` or ``LOGIN_ATTEMPTS``."""
    if _CODE_NAME.search(name):
        return False
    if address := _ADDRESS.fullmatch(value):
        return not _is_webhook_path(name, address["path"] or "") and _REDACTOR.text(value) == value
    return bool(_COUNT.fullmatch(value) or (value.isdigit() and _QUANTITY_NAME.search(name)))


def _is_webhook_path(name: str, url_path: str) -> bool:
    """Return True for the path in a webhook's URL, which is often its only credential."""
    return "webhook" in name.lower() and not _DESCRIPTIVE_NAME.search(name) and url_path not in ("", "/")


def mask_value(name: str, value: str) -> str:
    """Return a harmless value unchanged, a URL without its credentials, and a marker for anything else."""
    if _MARKER.fullmatch(value) or is_harmless(name, value):
        return value
    if holds_secret(name, value):
        return _REDACTOR.hide(value, "named")
    url = _URL.fullmatch(value) if len(value) <= 4 * MAX_HARMLESS_LENGTH else None
    if url is None or find_opaque_tokens(url["host"]):
        return HIDDEN_VALUE
    rest = url["rest"] or ""
    login = "[REDACTED:url-password]@" if url["login"] else ""
    is_shown = is_harmless(name, rest) and not _is_webhook_path(name, rest)
    return f"{url['scheme']}{login}{url['host']}{rest if is_shown else f'/{HIDDEN_VALUE}'}"


def mask_config(name: str, text: str) -> str:
    """Mask a ConfigMap entry. In a file, each line keeps its key."""
    if holds_secret(name, text) or ("\n" not in text and "." not in name):
        return mask_value(name, text)
    return "\n".join(_mask_line(name, line) for line in redact_document(text, _REDACTOR).split("\n"))


def _mask_line(name: str, line: str) -> str:
    """Mask the value in one line of a configuration file, preserving its key."""
    if _STRUCTURE.fullmatch(line):
        return line
    match = _ASSIGNMENT.fullmatch(line)
    if match is None or find_opaque_tokens(match["key"]):
        return mask_value(name, line)
    key = "upstream" if _UPSTREAM_DIRECTIVE.match(line, match.start("key")) else match["key"]
    comment = _TRAILING_COMMENT.search(line, match.start("value"))
    if comment and is_harmless(key, line[match.start("value") : comment.start()].strip("\"',; \t")):
        return line[: comment.end()] + HIDDEN_VALUE
    value = match["value"].strip("\"',; \r")
    masked = value if _STRUCTURE.fullmatch(value) else mask_value(key, value)
    return line if masked == value else match["head"] + masked


def mask_credentials(name: str, text: str) -> str:
    """Mask only what may be a credential, by pattern, by its setting's name or because it looks generated.

    Unlike the allow-list, this shows a password that consists of words and has no sensitive name.
    """
    if _is_sensitive(name, text) and ("\n" not in text.strip() or holds_secret(name, text)):
        return mask_value(name, text)
    text = "\n".join(map(_mask_sensitive_setting, redact_document(text, _REDACTOR).split("\n")))
    text = _USERINFO_PASSWORD.sub(HIDDEN_VALUE, text)
    return _TOKEN.sub(lambda m: m[0] if _is_word(m[0]) or _CAMEL_CASE.fullmatch(m[0]) else HIDDEN_VALUE, text)


def has_secret_setting(text: str) -> bool:
    """Return True if a line assigns a literal to a credential's name, even one that consists of ordinary words."""
    for match in filter(None, map(_ASSIGNMENT.fullmatch, text.split("\n"))):
        value = match["value"].strip("\"',; \r")
        if match["head"].rstrip()[-1] in ":=" and _IDENTIFIER.fullmatch(value) and holds_secret(match["key"], value):
            return True
    return False


def _is_sensitive(name: str, value: str) -> bool:
    is_suspect = _SENSITIVE_NAME.search(name) and not _DESCRIPTIVE_NAME.search(name) and not is_harmless(name, value)
    return bool(is_suspect) or holds_secret(name, value)


def _mask_sensitive_setting(line: str) -> str:
    """Hide the rest of a line from the first value of a setting with a sensitive name."""
    for match in _SETTING.finditer(line):
        name, separator, value = match.groups()
        is_first = _STRUCTURE.fullmatch(line, 0, match.start())
        is_prose = not (is_first or separator.strip() or value.isdigit() or _POSSIBLE_SECRET.match(value))
        if is_prose or _PLACEHOLDER_OR_STATUS.fullmatch(value) or (value == "=" and not line[match.end(3) :].strip()):
            continue
        is_sensitive = _is_sensitive if is_first or (separator.strip() and name.isupper()) else holds_secret
        if is_sensitive(name, value) and not _UPSTREAM_DIRECTIVE.match(line, match.start()):
            return line if _STRUCTURE.fullmatch(line, match.start(3)) else line[: match.start(3)] + HIDDEN_VALUE
    return line


def mask_free_text(name: str, text: str) -> str:
    """Mask a command argument or an annotation: words remain, credentials and opaque tokens do not."""
    if holds_secret(name, text):
        return _REDACTOR.hide(text, "named")
    redacted: str = redact_value(text, _REDACTOR)
    if _MARKER.fullmatch(redacted):
        return redacted
    return _TOKEN.sub(lambda token: token[0] if _is_word(token[0]) else HIDDEN_VALUE, redacted)


def mask_field(path: Sequence[str], value: Any, replace: Callable[[str, str], Any] = lambda _, masked: masked) -> Any:
    """Mask all configuration in a field of a Kubernetes object.

    ``path`` leads to the field and identifies list items by name where possible. ``replace`` receives each string that
    may not be shown and its masked form, and returns the substitute.
    """
    if isinstance(value, dict):
        if isinstance(value.get("name"), str) and "value" in value:
            path = [*path[:-1], value["name"]]
        return {key: mask_field([*path, str(key)], child, replace) for key, child in value.items()}
    if isinstance(value, list):
        # Some arguments are secret only because of the argument before them.
        in_context = redact_value(value, _REDACTOR) if path and path[-1] in ("args", "command") else value
        return [
            replace(item, mask_free_text("", masked))
            if isinstance(item, str) and masked != item
            else mask_field([*path, str(index)], item, replace)
            for index, (item, masked) in enumerate(zip(value, in_context, strict=True))
        ]
    if not isinstance(value, str):
        return value
    masked = _mask_string(path, value)
    return value if masked == value else replace(value, masked)


def mask_readable_field(path: Sequence[str], value: Any) -> Any:
    """Mask only what may be a credential, for a user who is allowed to read the field."""

    def reveal(text: str, masked: str) -> str:
        # In a list or an object, the name that makes a value sensitive is not part of the path.
        is_hidden = _MARKER.search(masked.replace(HIDDEN_VALUE, "")) or _SENSITIVE_NAME.search(str(value))
        return masked if is_hidden else mask_credentials(path[-2] if path[-1] == "value" else path[-1], text)

    return mask_field(path, value, reveal)


def _mask_string(path: Sequence[str], text: str) -> str:
    """Mask a string by the rule for its field path: env value, ConfigMap data, argument, annotation or other."""
    grandparent, parent, key = ["", "", "", *path][-3:]
    if grandparent in ("env", "httpHeaders") and key == "value":
        return mask_value(parent, text)
    if parent in ("data", "binaryData", "stringData") and not grandparent:
        return mask_config(key, text)
    if parent in ("args", "command") or (parent == "annotations" and not key.startswith(f"{GROUP}/")):
        return mask_free_text(key, text)
    return text if key in ("name", "image") else _REDACTOR.text(text)


def split_path(path: str) -> list[str]:
    """Split a displayed path such as ``containers[web].env[MODE].value`` or ``data.app.yaml line 3``."""
    if entry := re.fullmatch(r"(data|binaryData|(?:.*?\.)?annotations)\.(.+?)( line \d+)?", path):
        # The trailing dot marks a single line as part of a file, even if the file has no extension.
        return [*entry[1].split("."), entry[2] + ("." if entry[3] and not holds_secret(entry[2], "text") else "")]
    steps = re.findall(r'\["?([^\]"]*)"?\]|([^.\[\]]+)', re.sub(r" line \d+$", "", path))
    return [item or key for item, key in steps]
