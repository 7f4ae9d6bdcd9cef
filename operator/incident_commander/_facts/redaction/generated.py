"""Find credentials in configuration that have no sensitive name, mostly by how random they look.

An assistant's view hides every opaque token. Stored configuration must keep hashes, identifiers and public keys,
because a field with a redacted value cannot be restored.
"""

import re
from bisect import bisect_right
from collections.abc import Callable
from functools import lru_cache

from incident_commander._facts.redaction.encoded import WRAPPED_RUN, decode_text
from incident_commander._facts.redaction.names import holds_secret, split_name
from incident_commander._lazy_regex import compile_lazily

_MIN_NAMED_LENGTH = 12
"""For a token whose name suggests key material."""
_MIN_MIXED_CASE_LENGTH = 20
_MIN_SINGLE_CASE_LENGTH = 32
_SHA1_LENGTH = 40
"""That of a commit, and of the hashes that Reloader adds to a workload's variables."""
_MAX_KEY_LENGTH = 180
"""A little more than 128 bytes in base64. A longer token is a file, such as a certificate or an image."""
_MAX_FRAGMENT_LENGTH = 4
"""The mean length of the runs of one case or of digits. It is 1.9 in random base62 and above 4 in camel case."""
_MAX_WORD_RATIO = 0.55

_KEY_WORD = compile_lazily(
    r"keys?|seeds?|secrets?|salts?|pepper|nonce|iv|hmac|tokens?|auth|creds?|credentials?|pass(?:word|phrase)?"
    r"|licen[cs]e|sign(?:er|ing|ature)|(?:en|de)?crypt(?:ion|o)?|aes|entropy|material|webhook|[ht]?otp|code|login"
)
_PUBLIC_WORD = compile_lazily(r"pub(?:lic|lishable|key)?|authorized|known|checksums?|fingerprints?|thumbprints?")
_IDENTIFIER_WORD = compile_lazily(
    r"(?:id|uid|uuid|guid|kid|arn|name|host|hostname|domain|bucket|zone|account|project|tenant|cluster|instance|node"
    r"|hash|hashe|sha|md|sum|digest|etag|integrity|serial|commit|revision|rev|ref|version|release|build|tag|image"
    r"|cert|certificate|crt|ca|bundle|recipient|address|alg|algorithm|cipher|type|method|format|pattern|regex"
    r"|alphabet|charset|char|character|class|file|path|dir|prefix|header)s?"
)
"""The last words of the names of values that may look random, but are no secret."""
_CODE_NAME = compile_lazily(
    r"(?:^| )(?:pin(?: code)?|creds|(?:auth|access|unlock|recovery) code"
    r"|(?:key|secret|[ht]?otp|wallet|crypto|signing|hmac|token|session) seed(?: phrase)?)$"
)
"""Names whose value is a credential even if it is a number or consists of words."""
_CODE_FORMS = {"pin": r"\d+", "creds": r"[\w.@-]+:[^${<].*"}
"""A pin may also be a version, and ``creds`` the name of a Secret."""

_SETTING = compile_lazily(
    r"(?<![\w.$/-])(?P<name>[\w.-]{1,128}+)(?:\\?[\"']\]?)?[ \t]*+(?:=>|:=|[:=])[ \t]*+"
    r"(?=(?P<quote>[\"'])(?P<quoted>[^\"'\n]{1,400})(?P=quote)|(?P<plain>[^\s\"'\[{]\S{0,400}+)[ \t\r]*+(?:#|$))",
    re.MULTILINE,
)
_NAME = compile_lazily(
    r"(?<![\w.-])(?:(?:name|key)[\"']?\s?[:=>]\s?[\"']?(?P<label>[\w.-]{1,128}+)(?:</\w+>)?[\"',\s<]{1,200}+value\b\W"
    r"|(?!REDACTED:)(?P<key>[A-Za-z_][\w.-]{0,127}+)(?:\\?[\"']\]?)?[ \t]*+(?:[=>]|:(?!//|\d{1,5}\b)))"
    r"|(?:^[ \t]*+(?:set \$)?|(?<!\S)--)(?P<directive>[A-Za-z][\w.-]{0,127}+)[ \t]++(?=[^\s:=])",
    re.MULTILINE,
)
_TOKEN = compile_lazily(
    r"-----BEGIN [A-Z0-9 ]{1,40}-----[\w\s+/=\\]*+|://[^\s/\"'?]*+/?|\\[nrt]"
    rf"|(?P<token>{WRAPPED_RUN.pattern}|[A-Za-z0-9+/_-]{{{_MIN_NAMED_LENGTH},}}+(?:={{1,2}}(?![\w\"'$]\w))?)",
    re.MULTILINE,
)
"""A possible key. The other alternatives skip a certificate, a URL's host and an escaped line break."""
_PUBLIC_FORMAT = compile_lazily(r"sha\d{3}-|AAAA[BCE]|pk_(?:live|test)_")
"""Subresource integrity hashes, SSH public keys and publishable API keys."""
_LOGIN = compile_lazily(
    r"(?<![\w:/.-])[\w.-]{1,64}+:(?P<secret>(?![$\[{])[^\s:/@\"']{3,256}+)@[\w.-]{1,253}+:\d{2,5}\b"
)
"""``user:password@host:port`` without a scheme."""
_UUID = compile_lazily(r"[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}", re.IGNORECASE)
_HEX = compile_lazily(r"(?:0x)?(?=\d*[a-f])(?=[a-f]*\d)[0-9a-f]{16,}", re.IGNORECASE)
_PIECE = compile_lazily(r"[A-Za-z0-9]{10,}")
_FRAGMENT = compile_lazily(r"[A-Z]?[a-z]+|[A-Z]+(?![a-z])|\d+")
_WORD = compile_lazily(r"(?=.*[aeiouy])(?!.*[^aeiouy]{5})[A-Z]?[a-z]{3,}|[A-Z][aeiouy][a-z]|Https?|Grpc|Html|Xml")
_SYMBOL = compile_lazily(r"[!#%&*?@^~$]")
_EXPRESSION = compile_lazily(r"[\s,(){}\[\]]|://|^[$/]")


def hide_generated_secrets(name: str, text: str, hide: Callable[[str, str], str]) -> str:
    """Replace the generated keys, PINs and logins in a setting or file. The number of lines stays the same."""
    if "\n" not in text.strip() and _is_secret_setting(name, text.strip()):
        return text.replace(text.strip(), hide(text.strip(), "generated"))
    if ":" not in text and "=" not in text and not _PIECE.search(text):
        return text
    text = _hide_settings(text, hide)
    if "@" in text:
        text = _LOGIN.sub(lambda m: m[0].replace(f":{m['secret']}@", f":{hide(m['secret'], 'credential')}@"), text)
    if _names_key(name) is False and not re.search(r"\s|=.", text.strip()):  # such as an image with a commit as its tag
        return text
    names: list[re.Match[str]] = []

    def replace(match: re.Match[str]) -> str:
        token = match["token"]
        if not token or not (_UUID.fullmatch(token) or _list_random_pieces(token)):
            return match[0]
        if not names:
            names.extend(_NAME.finditer(text))
        index = bisect_right(names, match.start(), key=re.Match.end)
        nearest = names[index - 1] if index else None
        setting = nearest[nearest.lastgroup or 0] if nearest else name
        before = text[match.start() - 1] if match.start() else " "
        is_whole = before in " \t\n\"'=>[," and not text.startswith((".", "@"), match.end())
        if not _is_generated_key(setting, token, is_whole=is_whole):
            return token
        return re.sub(r"\S+", lambda line: hide(line[0], "generated"), token)

    return _TOKEN.sub(replace, text)


def _hide_settings(text: str, hide: Callable[[str, str], str]) -> str:
    parts, position = [], 0
    for match in _SETTING.finditer(text):
        start, end = match.span("quoted" if match["quote"] else "plain")
        if start >= position and _is_secret_setting(match["name"], text[start:end]):
            parts += [text[position:start], hide(text[start:end], "generated")]
            position = end
    return "".join([*parts, text[position:]])


def _is_secret_setting(name: str, value: str) -> bool:
    """Return True for a PIN or seed phrase, and for a random value with symbols under a name for key material."""
    if _names_code(name):
        form = _CODE_FORMS.get(split_name(name)[-1], r"[^${<|>].*")
        return re.fullmatch(form, value) is not None and holds_secret("password", value)
    if not _SYMBOL.search(value) or _EXPRESSION.search(value) or _names_key(name) is not True:
        return False
    letters = re.sub(r"[\W_]", "", value)
    return len(value) >= _MIN_NAMED_LENGTH and _is_mixed_case(letters) and _is_random(letters)


def _is_generated_key(name: str, token: str, *, is_whole: bool) -> bool:
    """Return True if a random token is a key. The less its name says, the longer it must be."""
    names_key = _names_key(name)
    if names_key is False or _PUBLIC_FORMAT.match(token) or _is_text(token):
        return False
    pieces = _list_random_pieces(token)
    if any(map(_is_mixed_case, pieces)):
        return bool(names_key) or _MIN_MIXED_CASE_LENGTH <= len(token) <= _MAX_KEY_LENGTH
    longest = max(map(len, pieces), default=0)
    if names_key:
        return longest > _MIN_NAMED_LENGTH or bool(_UUID.fullmatch(token))
    return is_whole and _MIN_SINGLE_CASE_LENGTH <= longest != _SHA1_LENGTH and token.rstrip("=").isalnum()


def _is_text(token: str) -> bool:
    """Return True for base64 of a text, which the patterns have judged by its content."""
    decoded = decode_text(token)
    return len(decoded) > len(token) / 2 and len(decoded.split()) > 1


@lru_cache(4096)
def _names_code(name: str) -> bool:
    return _CODE_NAME.search(" ".join(split_name(name))) is not None


@lru_cache(4096)
def _names_key(name: str) -> bool | None:
    """Return True if a name suggests key material, False if it suggests a public value, and otherwise None."""
    words = [word for word in split_name(name) if word.isalpha()]
    if words[-2:] == ["secret", "id"]:  # Vault's AppRole
        return True
    if words and (any(map(_PUBLIC_WORD.fullmatch, words)) or _IDENTIFIER_WORD.fullmatch(words[-1])):
        return False
    return any(map(_KEY_WORD.fullmatch, words)) or None


def _list_random_pieces(token: str) -> list[str]:
    return [piece for piece in _PIECE.findall(token) if _is_random(piece)]


def _is_random(piece: str) -> bool:
    """Return True if letters and digits alternate as they do in a random string, and not as in words."""
    fragments = _FRAGMENT.findall(piece)
    if not _is_mixed_case(piece):
        return len(fragments) > 4 or bool(_HEX.fullmatch(piece))
    word_ratio = sum(map(len, filter(_WORD.fullmatch, fragments))) / len(piece)
    return len(piece) / len(fragments) < _MAX_FRAGMENT_LENGTH and word_ratio < _MAX_WORD_RATIO


def _is_mixed_case(text: str) -> bool:
    return text != text.lower() and text != text.upper()
