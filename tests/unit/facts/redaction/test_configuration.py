"""Configuration files lose their credentials and nothing else."""

import base64
import json
import textwrap

import pytest

from incident_commander._facts.redaction.objects import redact_object
from incident_commander._facts.redaction.redactor import Redactor
from incident_commander._facts.redaction.settings import HIDDEN_VALUE, mask_config, mask_credentials, mask_value
from incident_commander.api.kinds import CONFIG_MAP

KEY = "-----BEGIN EC PRIVATE KEY-----\n" + "bm90IGEgcmVhbCBrZXkg" * 9 + "\n-----END EC PRIVATE KEY-----\n"


def encode(text):
    return base64.b64encode(text.encode()).decode()


def store(text, key="app.conf"):
    return redact_object(CONFIG_MAP, {"data": {key: text}}, Redactor())["data"][key]


def show(text):
    return Redactor().text(mask_credentials("app.conf", store(text)))


KEY_FILES = [
    KEY,
    *(json.dumps({"id": "x" * padding, "pem": KEY}) for padding in range(3)),
    f"users:\n- name: ci\n  user:\n    material: {encode(KEY)}\n",
    "[client]\nhost = db\nuser = shop\npassword = quince-jam\n",
]


@pytest.mark.parametrize("file", KEY_FILES)
@pytest.mark.parametrize("form", ["{}", "blob: {}\nsize: 1", '{{"blob":"{}"}}', "BLOB={}", "echo {} | base64 -d"])
def test_an_encoded_file_with_a_credential_is_redacted(file, form):
    stored = store(form.format(encode(file)))
    assert stored == form.format("[REDACTED:encoded]")
    assert store(stored) == stored


@pytest.mark.parametrize("file", KEY_FILES)
@pytest.mark.parametrize("width", [60, 64, 76])
@pytest.mark.parametrize("head", ["blob: |\n  ", "BLOB="])
def test_a_wrapped_encoded_file_is_redacted(file, width, head):
    lines = textwrap.wrap(encode(file), width)
    text = head + "\n  ".join(lines) + "\nsize: 1\n"
    for redacted in (store(text), Redactor().text(text)):
        assert not any(line in redacted for line in lines)
        assert redacted.endswith("\nsize: 1\n")


def test_a_url_safe_or_truncated_encoding_is_redacted():
    encoded = base64.urlsafe_b64encode(f"???>>>???{KEY}".encode()).decode()
    assert store(f"blob: {encoded[:-31]}") == "blob: [REDACTED:encoded]"


@pytest.mark.parametrize("file", [KEY.replace("EC PRIVATE KEY", "CERTIFICATE"), "Write to ann@example.org. " * 4])
def test_other_encoded_files_are_stored_whole(file):
    for text in (encode(file), "\n".join(textwrap.wrap(encode(file), 64))):
        assert store(text) == text


@pytest.mark.parametrize("name", ["SMTPPASS", "dbpass", "adminPass", "LDAPPWD", "DBPW", "PROXY_PASS", "KEYPASS2"])
@pytest.mark.parametrize("form", ["{}=quince-jam\n", "{}: quince-jam\n", '{} = "quince-jam"\n'])
def test_a_password_name_needs_no_separator(name, form):
    assert "quince" not in store(form.format(name))
    assert "quince" not in store("quince-jam", name)


@pytest.mark.parametrize(
    "text",
    [
        "CACHE_BYPASS=always\ncompass: north\nLOWPASS=soft\nOLDPWD=/srv/shop\n",
        "SMTP_PASSWORD=\nSMTP_PORT=2525\n",
        "token =\r\nretries = 3\r\n",
        "db:\n  password:\n  hostname: db\n",
        "SECRET=\n\nOTHER_NAME=\n[section]\n",
        "readTimeoutMs: 40\nmaxIdleInMb: 2\nhttp2MaxStreams: 9\ns3BucketId: logs\nretryOnEOF: true\n",
        "LOGIN_URL=https://sso.example.com/start\nAUTH_ATTEMPTS=3\nWEBHOOK_PATH=/hooks\nAUTH_TTL=3600\nAUTH_WAIT=5s\n",
        "proxy_pass http://api/v1?api_key=$http_x_key&page=1;\nreturn 302 /in?token=$session_token;\n",
        '<account name="ops" password="<set-me>" group="staff"/>\n',
        "rewrite ^/(.*) /get?signature=$arg_signature last;\n",
    ],
)
def test_a_file_without_credentials_is_stored_and_shown_whole(text):
    assert store(text) == text
    assert show(text) == text


@pytest.mark.parametrize(
    "text",
    [
        "A_PASSWORD=\nB_PASSWORD=quince\n",
        "Password:\nquince\n",
        "password =\n  quince\n",
        "password=$quince\n",
        "url=/in?token=$arg_a-quince\n",
        'set $api_token "quince-jam";\n',
    ],
)
def test_a_literal_is_still_redacted(text):
    assert "quince" not in Redactor().text(text)


@pytest.mark.parametrize("line", ["$conf['cipher_key'] = '{}';", 'settings["mail"]["admin_key"] = "{}"'])
def test_an_assistant_sees_no_key_that_is_assigned_to_a_subscript(line):
    assert "quince" not in show(f"{line.format('quince-jam')}\nA=1\n")


@pytest.mark.parametrize(
    "setting", ["LOGIN_PIN=7391", "PIN=739", "AUTH_CODE=739104", "WEBHOOK_URL=https://chat.example.com/hooks/739"]
)
def test_a_short_code_and_a_webhook_path_stay_hidden(setting):
    assert "739" not in show(f"{setting}\nA=1\n")
    assert "739" not in mask_value(*setting.split("="))


@pytest.mark.parametrize(
    ("line", "masked"),
    [
        ("  grpc_pass grpc://orders:9000;", "  grpc_pass grpc://orders:9000;"),
        ("fastcgi_pass php;", "fastcgi_pass php;"),
        ("idleTimeoutMs: 40", "idleTimeoutMs: 40"),
        ("send_timeout 5s; # was quince", f"send_timeout 5s; # {HIDDEN_VALUE}"),
        ("workers: 4  # was quince", f"workers: 4  # {HIDDEN_VALUE}"),
        ("magic: 4#quince", f"magic: {HIDDEN_VALUE}"),
        ("magic: quince # 4", f"magic: {HIDDEN_VALUE}"),
        ("proxy_pass = quince", "proxy_pass = [REDACTED:named]"),
    ],
)
def test_the_allow_list_applies_to_upstreams_and_before_comments(line, masked):
    assert mask_config("app.conf", f"{line}\n") == f"{masked}\n"


@pytest.mark.parametrize(
    "line",
    [
        "db_password             = {}",
        "password:            {}",
        'ann User-Password := "{}"',
        "  MailerPassword {}",
        "upstream_psk\t{}  # rotated yearly",
        "session-cookie-key {}",
        "uwsgi_param APP_SECRET {};",
        'grpc_set_header X-Auth-Token "{}";',
        'RequestHeader set Authorization "Bearer {}"',
        "replication_auth = copier:{}",
        "peer cache.example.com login=edge:{} default",
        "user=bob:{}",
        "relay_maps = static:mailer:{}",
        "mail.example.com mailer:{}",
        'HashSalt = "{}"',
        "rocommunity {}",
        "rwcommunity6 {} fd00::/8",
        "$conf['mail_pass']   = '{}';",
        'app.config["UPLOAD_KEY"] = "{}"',
        "EXPORT_KEY = '{}'",
        'props.setProperty("db.password", "{}");',
        'option("ldap", "secret", "{}")',
        "SNMP_COMMUNITY={}",
        "  access_token: {}",
        "    credentials: {}",
        "bindpw           {}",
        "external_acl /usr/lib/ext_ldap_group_acl -D cn=proxy -w {}",
    ],
)
def test_a_credential_of_words_is_redacted_in_each_syntax(line):
    assert "quince" not in store(f"{line.format('quince-jam')}\n")


@pytest.mark.parametrize(
    "line",
    [
        "server_tokens off;",
        "fastcgi_pass php;",
        "ProxyPass http://app:8080/",
        "ssl_certificate_key certs/site.pem;",
        "fastcgi_param DB_PASSWORD $db_password;",
        'proxy_set_header Authorization "Bearer $jwt";',
        "require_password off",
        "auth = sso:9000",
        "user=system:anonymous",
        "user=www-data:www-data",
        "db.example.com primary:5432",
        "password rotation",
        "$conf['cache_key'] = 'pages';",
        "if ($form['password'] == 'guest') {",
        'fields = ("password", "username")',
        "  credentials: bucket-creds",
    ],
)
def test_a_directive_without_a_credential_is_stored_whole(line):
    assert store(f"{line}\n") == f"{line}\n"
