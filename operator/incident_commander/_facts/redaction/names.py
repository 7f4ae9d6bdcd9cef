"""Decide from the name of a variable, key or field whether its value is a secret."""

import re
from base64 import b64decode
from functools import lru_cache

from incident_commander._lazy_regex import compile_lazily

_WORDS_BEFORE_PASS = (
    "by", "com", "encom", "sur", "over", "under", "tres", "low", "high", "band", "all", "multi", "single", "one",
    "two", "first", "second", "last", "render", "must", "should", "soft", "hard", "tests", "on", "no",
)  # fmt: skip
"""Prefixes that make an ordinary word of "pass". After any other, as in ``DBPASS``, it means a password."""
_JOINED_PASS = "pass(?<=[A-Za-z]pass)" + "".join(
    rf"(?<!{word}pass)" if word == "by" or len(word) > 4 else rf"(?<!(?<![A-Za-z]){word}pass)"
    for word in _WORDS_BEFORE_PASS
)
_DIRECTORY = r"(?![\"']?[:=]\s?[\"']?/[\w./-]{0,200}(?:[\s\"',;]|$))"
"""Excludes the working directory, as in ``PWD=/srv/shop``."""

ANYWHERE = (
    "password", "passwd", "passphrase", "passcode", "bindpw", "rootpw", "requirepass", "adminpw", "token",
    "credentials?", "secret(?<!existing.secret)(?<!existingsecret)(?<!pull.secret)(?<!pullsecret)(?<!tls.secret)",
    "api[_-]?key", "access[_-]?key(?:[_-]?id)?", "secret[_-]?key", "private[_-]?key", "encryption[_-]?key",
    "signing[_-]?key", "master[_-]?key", "account[_-]?key", "auth[_-]?key", "license[_-]?key", "client-key-data",
    "session[_-]?id", "x-amz-signature", "x-goog-signature", _JOINED_PASS, f"pwd?(?!s){_DIRECTORY}",
    "salt(?<!basalt)", "snmp[_.-]?community", "r[ow]community",
)  # fmt: skip
"""Sensitive names, which also match as the suffix of a longer name."""

ALONE = ("pass", f"pwd?{_DIRECTORY}", "psk", "csrf", "xsrf", "otp", "salt", "pepper", "jsessionid", "phpsessid")
"""Sensitive names that match as whole words."""

_TRANSLATIONS = ("passwort", "kennwort", "mot_?de_?passe", "contrase[nñ]a", "(?<!de)senha", "wachtwoord")
"""Translations of "password"."""

_SECRET = compile_lazily(
    rf"(?:(?:{'|'.join((*ANYWHERE, *_TRANSLATIONS))})|(?:^|[^A-Za-z])(?:{'|'.join(ALONE)}))s?"
    r"(?:[_.-]?(?:value|data|base(?:64)?|b64|hash|primary|secondary|admin|root|user|ro|rw|old|new|previous|current|next"
    r"|live|test|prod|production|staging|dev|[hre]s\d{3}|\d{1,3}))?$|^tf_token_",
    re.IGNORECASE,
)
_WORD = compile_lazily(r"[A-Z]+(?![a-z])|[A-Z]?[a-z]+|\d+|\.")
_NEUTRAL_SUFFIX = compile_lazily(
    r"base|base64|b64|value|old|new|previous|current|next|live|test|prod|production|staging|dev"
)
"""Suffixes that do not change a name's meaning, as in ``SECRET_KEY_BASE``."""
_NON_SECRET_KEY = compile_lazily(
    r"public|pub|publishable|authorized|known|host|primary|foreign|partition|partitioning|sort|sorting|range"
    r"|shard|sharding|row|column|cache|lookup|index|unique|composite|natural|surrogate|cluster|clustering|group"
    r"|grouping|dedup|dedupe|deduplication|idempotency|correlation|message|record|object|file|path|s3|topology"
    r"|label|annotation|taint|selector|ref|expressions|translation|i18n|locale|config|setting|settings|feature"
    r"|flag|metric|tag|map|json|yaml|field|attribute|property|header|param|query|lock|queue|job|task|item|order"
    r"|product|customer|tenant|issue|jira|registry|hot|arrow|function|theme|sequence|state|sequencing|parent"
    r"|child|first|last|min|max|start|end"
)
"""Qualifiers of public keys and lookup keys, which are not secret."""
_AMBIGUOUS_KEY = compile_lazily(
    r"hash|routing|storage|event|user|username|password|name|id|session|data|project|\.|keys"
)
"""Qualifiers of keys that are secrets in some applications and identifiers in others."""
_AUTH_PREFIX = compile_lazily(r"basic|redis|valkey|registry|docker|npm")
_RANDOM = compile_lazily(
    r"(?:base64:)?(?=[^\d]*\d)(?=[^A-Za-z]*[A-Za-z])(?:[A-Za-z0-9]{20,}[A-Za-z0-9+/_=-]*"
    r"|(?=[^a-z]*[a-z])(?=[^A-Z]*[A-Z])(?=[^\d]*\d[^\d]*\d)[A-Za-z0-9+_=-]{12,})|[A-Za-z0-9+/]{16,}={1,2}"
)
_SIGNED = compile_lazily(
    r"session|sessions|cookie|cookies|jwt|jws|jwe|token|tokens|csrf|webhook|webhooks|request|url|hmac"
)
_SIGNING = compile_lazily(r"signing|encryption|hs|sha")
"""Suffixes of signing keys, as in ``COOKIE_SIGNING`` and ``JWT_HS256``. Algorithm names are exempt as values."""
_ALGORITHM = compile_lazily(
    r"(?:hmac-?)?(?:sha-?|[hrep]s)(?:1|256|384|512)|a(?:es-?)?(?:128|192|256)(?:-?(?:gcm|cbc|ctr|kw))?|ed25519", re.I
)
PROXY_VARIABLE = (
    r"\$(?:(?:arg|http|cookie|upstream|sent_http|jwt|ssl|request|remote)_[a-z0-9_]{1,60}"
    r"|(?:[a-z]{1,20}_){0,3}(?:token|ticket)|(?:[a-z]{1,20}_){1,3}(?:key|id|secret|password))"
)
"""A variable of nginx: one that it defines for a request, or one that is named for the credential that it holds."""
_PASSWORD = compile_lazily(
    rf"(?:passw(?:or)?d|passphrase|passwort|kennwort|(?:^|[^A-Za-z])pass|{_JOINED_PASS}|pwd?)$", re.IGNORECASE
)
_HARMLESS = compile_lazily(
    r"|true|false|null|none|yes|no|on|off|enabled|disabled|required|optional|\d{1,6}(?:ms|s|m|h|d|[kmg]i?b?)?|/[\w./-]*"
    r"|\$\([\w.-]+\)|\$\{[\w.:-]+\}|(?:arn:aws|vault:|op://|ref\+\w+:)\S*"
    rf"|(?-i:{PROXY_VARIABLE})(?:&[\w-]+=\S*)?",
    re.IGNORECASE,
)
"""Values that are not secrets: empty, booleans, numbers, durations, paths and references."""
_USER_AND_PASSWORD = compile_lazily(r"[\w.@-]{1,100}:(?!\d{1,5}$|/)\S+")


def indicates_secret(name: str, value: str, *, in_text: bool = False) -> bool:
    """Return True if the name and value indicate a secret. Unlike ``holds_secret``, booleans are not exempt.

    With ``in_text``, a lowercase name may be an ordinary log field, so the value must also look random.
    """
    if _ALGORITHM.fullmatch(value) and not _SECRET.search(name):
        return False
    sensitive = _classify_name(name)
    if sensitive and not (in_text and name != name.upper()):
        return True
    return sensitive is not False and (
        _RANDOM.fullmatch(value) is not None
        or (name[-4:].lower() == "auth" and _USER_AND_PASSWORD.fullmatch(_decode_base64(value)) is not None)
    )


def holds_secret(name: str, value: str) -> bool:
    """Return True if a variable or key with this name and value holds a secret."""
    value = value.strip()
    if value.isdigit() and len(value) > 3 and _PASSWORD.search(name):
        return True  # passwords only: a numeric "token" may be a count
    return _HARMLESS.fullmatch(value) is None and indicates_secret(name, value)


def holds_password(name: str, value: str) -> bool:
    """Return True for a password. Under other sensitive names, a custom resource often has the name of a Secret."""
    return _PASSWORD.search(name) is not None and holds_secret(name, value)


def split_name(name: str) -> list[str]:
    """Split a name in any case convention into lowercase words, numbers and dots."""
    return [word.lower() for word in _WORD.findall(name[-128:])]


def looks_random(value: str) -> bool:
    """Return True if a value looks randomly generated."""
    return _RANDOM.fullmatch(value) is not None


def _decode_base64(value: str) -> str:
    """Decode base64, as used for registry credentials. Return other values unchanged."""
    try:
        return b64decode(value, validate=True).decode()
    except ValueError:
        return value


@lru_cache(4096)
def _classify_name(name: str) -> bool | None:
    """Return whether a name is sensitive, or None if that depends on the value."""
    if _SECRET.search(name):
        return True
    words = split_name(name)
    while words and (_NEUTRAL_SUFFIX.fullmatch(words[-1]) or words[-1].isdigit()):
        words.pop()
    last, before = (words[-1], words[-2] if len(words) > 1 else "") if words else ("", "")
    if last in ("key", "keys"):
        if not before or _NON_SECRET_KEY.fullmatch(before):
            return False
        return None if _AMBIGUOUS_KEY.fullmatch(before) or last == "keys" else True
    if last == "auth":
        return True if _AUTH_PREFIX.fullmatch(before) else None
    if last == "cookie":
        return True if before and before != "session" else None
    if last == "hmac" or (_SIGNING.fullmatch(last) and _SIGNED.fullmatch(before)):
        return True
    return last in ("pw", "pat", "psk") and (last != "pat" or name == name.upper())
