"""Patterns for secrets in prose in many languages: ``log in: admin / x``, ``with x as password``.

Prose often mentions a secret without revealing it, so only values unlike words and identifiers are matched.
"""

_BEGIN = r"(?<![A-Za-z0-9_/.@:+=-])"
_END = r"(?![A-Za-z0-9_/@:+=-]|\.\w)"
_CODE = r"(?!\ue000)(?=[^\s\d]{1,60}\d)(?=[^\sa-z]{0,60}[a-z])(?=[^\sA-Z]{0,60}[A-Z])[A-Za-z0-9!#$^*+~_-]{7,200}"
"""A token that mixes lowercase letters, uppercase letters and digits."""
_PRONOUNCEABLE = r"(?:(?![b-df-hj-np-tv-xz]{4})[a-z])"
_NO_NAME = rf"(?!(?>(?>[A-Z]*+(?>{_PRONOUNCEABLE}{{2,}})|[A-Z]++|v?\d++|[_-])+){_END})"
"""Lookahead that rejects identifiers made of words, such as ``Base64UrlDecoder`` and ``IPv6Address``."""
_BEHIND = r"(?<=[\s:=\uff1a(\uff08は是为為\"'`/])"

_PASSWORDS = (
    r"passwor[dt]s?|pass\s?phrase|passwd|pwd?|pass|kennwort|mot\sde\spasse|contrase(?:ñ|n\u0303|n)a|clave|senha|wachtwoord"
    r"|has[łl]o|пароль|şifre|parola|l[öo]senord(?:et)?|passord(?:et)?|adgangskoden?|salasana|heslo|密码|密碼|パスワード|비밀번호"
)
_PASSWORD_HINTS = (
    "pass|pwd|kennwort|contrase|clave|senha|wachtwoord|hasło|haslo|пароль|şifre|parola|senord|adgangskode|salasana|heslo"
    "|密码|密碼|パスワード|비밀번호"
)
_OTHERS = r"secret|token|credentials?|one-time\scode|zugangsdaten|identifiants|credenciales|credenziali"
_FILLER = r"(?:is|was|to|now|changed|set|reset|ist|war|lautet|est|es|è|é|to|är|er|on|je)"
_SIGN = r"[:=\uff1a(\uff08は是为為]"
_LINK = rf"(?:\s{_FILLER}){{0,3}}\s{{0,2}}{_SIGN}{{0,2}}\s{{0,2}}[\"'`]?"
_CLEAR_LINK = rf"(?:(?:\s{_FILLER}){{1,3}}\s{{0,2}}{_SIGN}?|\s{{0,2}}{_SIGN}{{1,2}})\s{{0,2}}[\"'`]?"
_USER = r"(?:[\w.@-]{1,40}(?:\s/\s|:|/))?"

_AS_PASSWORD = r"\s(?:as|is|was)\s(?:(?:the|its|your|my|our)\s)?(?:password|passphrase|secret|token|key)(?![\w-])"

SENTENCES: tuple[tuple[str, str, str], ...] = (
    # (pattern, lowercase hints separated by |, optional prefilter pattern)
    (rf"(?i:(?<![a-z])(?:{_PASSWORDS}){_CLEAR_LINK}){_BEHIND}(?P<secret>{_CODE}){_END}", _PASSWORD_HINTS, ""),
    # the admin password was changed to x1Y   credentials root:x1Y
    (
        rf"(?i:(?<![a-z])(?:{_PASSWORDS}|{_OTHERS}){_LINK}{_USER}){_BEHIND}(?P<secret>{_NO_NAME}{_CODE}){_END}",
        f"{_PASSWORD_HINTS}|secret|token|creden|one-time|zugangsdaten|identifiants",
        rf"(?:{_PASSWORDS}|{_OTHERS}){_LINK}{_USER}{_BEHIND}(?=[^\s\d]{{1,60}}\d)",
    ),
    # log in: admin / x1Y
    (rf"(?i:(?:log|sign)\s?in)[^/\r\n]{{0,20}}\s/\s(?P<secret>{_NO_NAME}{_CODE}){_END}", "log in|login|sign in", ""),
    # with x1Y as password   x1Y was the password
    (
        rf"{_BEGIN}(?P<secret>{_NO_NAME}{_CODE})(?i:{_AS_PASSWORD})",
        " password| passphrase| secret| token| key",
        _AS_PASSWORD,
    ),
)
