"""Patterns for secrets in markup, percent-encoded URLs, object dumps and non-English labels."""

from incident_commander._facts.redaction.named import INNER, MARK, NAME, NO_VALUE, OPENING, REST

_LT = r"(?:<|&lt;|\\{1,64}u003c)"
_GT = r"(?:>|&gt;|\\{1,64}u003e)"
_TEXT = (
    rf"{_GT}(?>(?P<cdata><!\[CDATA\[)?)\s{{0,3}}+"
    rf"(?P<secret>{NO_VALUE}(?!/[\w./-]{{1,200}}{_LT})(?:(?!(?(cdata)\]\]>|{_LT}))[^\r\n]){{1,4000}})(?(cdata)\]\]>){_LT}/"
)

_LEVEL = r"%(?P<level>(?:25){0,4})"
"""A percent sign at any encoding depth. All escapes in one URL have the same depth."""

_TRANSLATED_NAMES = (
    r"(?:passwort|kennwort|mot\sde\spasse|contrase(?:ñ|n\u0303|n)a|(?<!de)senha|wachtwoord|has[łl]o|пароль|密码|密碼"
    r"|パスワード)"
)
_NOT_TRANSLATED_WORD = (
    r"(?!(?:ja|nein|oui|non|s[ií]|n[aã]o|sim|nee|tak|nie|да|нет|(?:un|in|non\s)?g[üu]ltig|falsch|fehlt|leer|erforderlich"
    r"|abgelaufen|ist|wurde|incorrecte?|invalide|requise?|expir[ée]e?|manquant|vide|incorrecta|inv[áa]lid[ao]"
    r"|requerida|caducada|vac[íi]a|incorreta|obrigat[óo]ria|expirada|onjuist|ongeldig|vereist|неверный)(?!\w))"
)

ENCODED: tuple[tuple[str, str], ...] = (
    # (pattern, lowercase hints separated by |)
    (
        rf"{_LEVEL}3[Aa](?://|%(?P=level)2[Ff]%(?P=level)2[Ff])(?:(?!%(?P=level)(?:3[Aa]|2[Ff]|40))[^\s\"'<>&]){{0,200}}"
        r"%(?P=level)3[Aa](?P<secret>(?!\ue000)(?:(?!%(?P=level)(?:40|2[Ff]))[^\s\"'<>&]){1,400})%(?P=level)40",
        "%3a//|%3a%2f%2f|%253a%25",
    ),
    # next=%2Fa%3Ftoken%3Dx%26   body=%7B%22password%22%3A%22x%22
    (
        rf"{NAME}{_LEVEL}(?:3[Dd]|22%(?P=level)3[Aa](?:%(?P=level)20|\+)?%(?P=level)22)"
        rf"(?P<secret>{NO_VALUE}(?:(?!%(?P=level)2[26Cc])[^\s\"'<>&]){{3,4000}})",
        "%3d|%253d|%22%3a|%2522%253a",
    ),
)

MARKUP: tuple[tuple[str, str], ...] = (
    # <password>x</password>
    (rf"{NAME}(?:\s{{1,3}}[\w:.-]{{1,40}}=[^<>]{{0,200}})?{_TEXT}", "</|&lt;/|u003c/"),
    # <entry key="db.password">x</entry>
    (rf"(?:key|name)={MARK}[\w.:-]{{0,64}}?{NAME}{MARK}[^<>]{{0,100}}{_TEXT}", "</|&lt;/|u003c/"),
    # EnvVar{Name:DB_PASSWORD,Value:x,ValueFrom:nil,}, as the kubelet writes about a container
    (rf"{NAME},\s?Value:(?P<secret>{NO_VALUE}(?:(?!,\s?ValueFrom:)[^\r\n}}]){{1,4000}})", ",value:|, value:"),
)

LABELLED_SECRETS: tuple[tuple[str, str], ...] = (
    # passphrase: x y z   alone in a line
    (
        rf"^[\s-]{{0,99}}[\w.-]{{0,64}}(?i:passphrase)\s?[:=]>?+\s{{0,3}}+"
        rf"(?P<secret>{NO_VALUE}[^\s\"'\[{{][^\"'\r\n]{{3,400}})$",
        "passphrase",
    ),
    # Passwort: x   mot de passe : "x y"
    (
        rf"(?i:{_TRANSLATED_NAMES}){MARK}?(?:\s{{0,3}}[:=\uff1a]|\slautet:?)\s{{0,3}}{OPENING}?+"
        rf"(?P<secret>\d{{4,6}}(?![\w.:/-])|(?i:{_NOT_TRANSLATED_WORD}){NO_VALUE}(?(quote){INNER}|{REST}){{3,400}})",
        "passwort|kennwort|mot de passe|contrase|senha|wachtwoord|hasło|haslo|пароль|密码|密碼|パスワード",
    ),
)
