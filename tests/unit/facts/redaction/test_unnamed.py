"""Credentials without a sensitive name: generated keys, and values that a neighbouring field identifies."""

import base64
import json
import random
import string
from datetime import UTC, datetime

import pytest
import yaml

from incident_commander._core.ports import Version
from incident_commander._facts.bundles.writer import Record, write_bundle
from incident_commander._facts.redaction.markers import list_changed_redactions
from incident_commander._facts.redaction.objects import redact_object
from incident_commander._facts.redaction.outbound import redact
from incident_commander._facts.redaction.redactor import Redactor
from incident_commander._facts.redaction.settings import mask_config, mask_credentials
from incident_commander._fixes.actions.patch.text import list_redactions, omit_safe_edits
from incident_commander.api.kinds import CONFIG_MAP, DEPLOYMENT, ROLLOUT, Kind
from tests.unit.facts.redaction.test_configuration import encode, store

MIXED = "u4TzP9bWq2LmX7cKd0RvHs5NjE8aYg3F"
HEX = "7be04c91d2a65f38e1c07a94b3d8f526"
UUID = "3f1c9a52-7d04-4b6e-9c28-e5a1b7d30f46"
GENERATED, NAMED = "[REDACTED:generated]", "[REDACTED:named]"
WIDGET = Kind("example.org", "v1", "widgets", "Widget")
TOLERATION = {"key": "example-key", "operator": "Equal", "value": "batch"}
SYNTAXES = [
    "{name}: {value}\n",
    "{name} = '{value}'  # do not change\n",
    "export {name}={value}\r\nSIZE=1\r\n",
    '{{"size":1,"{name}":"{value}"}}',
    '{{\n  "{name}": [\n    "{value}"\n  ]\n}}\n',
    "{name}: |\n  {value}\nsize: 1\n",
    "  {name} {value};\n",
    "<{name}>{value}</{name}>\n",
    '<option name="{name}" value="{value}"/>\n',
    "- name: {name}\n  value: {value}\n",
    "exec app --{name} {value} --size 1\n",
]


@pytest.mark.parametrize("syntax", SYNTAXES)
@pytest.mark.parametrize(
    ("name", "value"),
    [
        ("ledger_key_seed", MIXED),
        ("sealing", MIXED),
        ("sealing", HEX),
        ("sealing", "q8/Zr2+Kd7WmXv0pLs4TbN9cHy6EjU1aGf3RoD5iMk8="),
        ("sealing", encode(MIXED)),
        ("cookie.nonce", MIXED[:14]),
        ("hashSeed", HEX[:16]),
        ("totp_base", "KZ4W6Y3PN5TG2ZLB"),
        ("license_blob", UUID),
        ("secret_id", UUID),
    ],
)
def test_a_generated_key_is_not_stored(syntax, name, value):
    stored = store(syntax.format(name=name, value=value))
    assert stored.replace(NAMED, GENERATED) == syntax.format(name=name, value=GENERATED)
    assert store(stored) == stored


@pytest.mark.parametrize("syntax", SYNTAXES)
@pytest.mark.parametrize(
    ("name", "value"),
    [
        ("git_commit", HEX + "0a1b2c3d"),
        ("STAKATER_SETTINGS_CONFIGMAP", HEX + "0a1b2c3d"),
        ("config_checksum", HEX),
        ("client_id", MIXED),
        ("kms_key_id", UUID),
        ("peer", UUID),
        ("public_key", MIXED),
        ("source", f"registry.example.com/web:{HEX}"),
        ("source", f"web@sha256:{HEX}{HEX}"),
        ("upstream", f"https://{HEX}.lb.example.com/v1"),
        ("subnet", "subnet-0a1b2c3d4e5f67890"),
        ("handler", "org.example.Http2ToGrpcV1Beta1RequestTranslator"),
        ("key_deserializer", "org.example.Base64UrlSha256KeyDeserializer"),
        ("suites", "ECDHE-RSA-AES128-GCM-SHA256:TLS_CHACHA20_POLY1305_SHA256"),
        ("script", f"sha384-{MIXED}{MIXED}"),
        ("deploy", f"ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAI{MIXED}"),
        ("random_seed", "20240117"),
        ("gpio_pin", "17"),
        ("chart_pin", "v1.20.3"),
        ("registry_creds", "pull-login"),
        ("seed_nodes", "cassandra-0.cassandra"),
    ],
)
def test_an_identifier_is_stored(syntax, name, value):
    text = syntax.format(name=name, value=value)
    assert store(text) == text


@pytest.mark.parametrize(
    "line",
    [
        "smtp_creds: {}|mailer:quince",
        "door_pin: {}|739104",
        'wallet_seed = "{}"|quince pear medlar sloe',
        "signer: {}|x7!Fq$Lm2#Xv9&Rt",
        "target = shop:{}@db:5432|quince-jam",
        f"notify: https://chat.example.com/{{}}|hooks/{MIXED}",
    ],
)
def test_other_credentials_that_an_assistant_does_not_see_are_not_stored(line):
    form, secret = line.split("|")
    assert store(form.format(secret) + "\n").replace("credential", "generated") == form.format(GENERATED) + "\n"


@pytest.mark.parametrize("alphabet", [string.ascii_letters + string.digits, "0123456789abcdef", None])
def test_nearly_every_random_key_is_recognised(alphabet):
    rng = random.Random(1)
    keys = [
        "".join(rng.choices(alphabet, k=32)) if alphabet else base64.b64encode(rng.randbytes(32)).decode()
        for _ in range(500)
    ]
    assert sum(store(f"sealing: {key}\n") != f"sealing: {GENERATED}\n" for key in keys) <= 2


def test_a_certificate_and_an_image_are_stored():
    body = base64.encodebytes(random.Random(1).randbytes(400)).decode()
    for text in (
        f"-----BEGIN PUBLIC KEY-----\n{body[:120]}\n-----END PUBLIC KEY-----\n",
        f"logo: |\n{body}",
        f"logo: data:image/png;base64,{''.join(body.split())}\n",
    ):
        assert store(text, "signing-keys.conf") == text


def build_workload(**container):
    return {"metadata": {}, "spec": {"template": {"spec": {"containers": [{"image": f"web:{HEX}", **container}]}}}}


@pytest.mark.parametrize("kind", [DEPLOYMENT, ROLLOUT])
def test_variables_and_arguments_lose_only_their_keys(kind):
    def build(key, password):
        env = {
            "SEALING": key,
            "GIT_COMMIT": HEX,
            "LOGIN_TYPE": "password",
            "LOGIN_VALUE": password,
        }
        variables = [{"name": name, "value": value} for name, value in env.items()]
        return build_workload(env=variables, args=[f"--seed={key}", "--sealing", key, "--revision", HEX])

    assert redact_object(kind, build(MIXED, "quince"), Redactor()) == build(GENERATED, NAMED)


def test_a_custom_resource_loses_its_credentials_but_not_its_references():
    def build(key, password):
        logins = [{"value": password, "kind": "Password"}, {"type": "token", "secret": "shop-login"}]
        values = {"sealing": key, "adminPassword": password, "logins": logins, "passwordSecret": "shop-db"}
        return {"metadata": {}, "spec": {"values": values, "tolerations": [TOLERATION]}, "status": {"lastRun": MIXED}}

    assert redact_object(WIDGET, build(MIXED, "quince"), Redactor()) == build(GENERATED, NAMED)


RECORDS = [
    '[{"value": "SECRET", "temporary": false, "type": "LABEL"}, {"type": "quota", "value": "plenty"}]',
    '[\n  {\n    "value": "plenty"\n  },\n  {\n    "value": "SECRET",\n    "type": "LABEL"\n  }\n]',
    '{ "kind": "LABEL",\n  "policy": {"type": "age", "value": "plenty"},\n  "data": "SECRET" }\n',
    json.dumps({"import": json.dumps({"value": "SECRET", "type": "LABEL"}), "value": "plenty"}),
    '{\n "type": "LABEL",\n "values": [\n  "SECRET"\n ]\n}\n',
    "logins:\n- type: LABEL\n  value: SECRET\n- value: plenty\n  type: quota\n",
    "logins:\n  - value: plenty\n  - value: 'SECRET'  # rotate\n    notes:\n      - old\n    kind: LABEL\n",
    "a:\n  type: LABEL\n# type: plain\n  value: SECRET\nb:\n  value: plenty\n",
    "a:\r\n  value: |\r\n    SECRET\r\n  type: LABEL\r\nvalue: plenty\r\n",
    "type: LABEL\nvalue: SECRET\n---\nvalue: plenty\n",
    "logins: [{value: SECRET, type: LABEL}, {type: quota, value: plenty}]\n",
    "- name: LABEL\n  description: for the database\n  defaultValue: SECRET\n",
    "- value: SECRET\n  key: LABEL\n",
    "credentialType: LABEL\nhost: <host>\nvalue: SECRET\n",
    '[[login]]\nvalue = "SECRET"\ntype = "LABEL"\n\n[[login]]\nvalue = "plenty"\n',
    "[first]\ntype = LABEL\nvalue = SECRET\n[second]\nvalue = plenty\n",
    "login[0].value=SECRET\nlogin[1].value=plenty\nlogin[0].type=LABEL\nlogin[1].type=quota\n",
    "export LOGIN_KIND=LABEL\nLOGIN_VALUE=SECRET\nQUOTA_VALUE=plenty\n",
    'login {\n  value = "SECRET"\n  type  = "LABEL"\n}\nquota {\n  value = "plenty"\n}\n',
    '<login value="SECRET"\n       type="LABEL"/>\n<quota value="plenty"/>\n',
    '<user><login type="LABEL">SECRET</login><quota type="size">plenty</quota></user>',
    "<login>\n  <value>SECRET</value>\n  <type>LABEL</type>\n</login>\n<quota>\n  <value>plenty</value>\n</quota>\n",
    "value=SECRET type=LABEL\nvalue=plenty type=quota\n",
    "$login = ['value' => 'SECRET', 'type' => 'LABEL'];\n",
]


@pytest.mark.parametrize("record", RECORDS)
@pytest.mark.parametrize("label", ["password", "API_KEY", "client-secret"])
def test_a_value_that_its_record_calls_a_secret_is_hidden(record, label):
    text = record.replace("LABEL", label)
    expected, text = text.replace("SECRET", NAMED), text.replace("SECRET", "quince-jam")
    assert store(text) == store(expected) == redact(text) == expected
    assert "quince" not in mask_credentials("app.conf", text)
    for line, view in zip(text.split("\n"), list_redactions("app.conf", text), strict=True):
        assert view or "quince" not in line


@pytest.mark.parametrize("record", RECORDS)
@pytest.mark.parametrize("label", ["colour", "bypass", "password_policy", "sort_key"])
def test_a_value_of_another_type_is_stored(record, label):
    text = record.replace("LABEL", label).replace("SECRET", "quince-jam")
    assert store(text) == text


@pytest.mark.parametrize("field", ["type: SecureString", "kind: API key", "sensitive: true", "type: otp"])
def test_a_record_may_describe_its_secret_in_other_words(field):
    assert store(f"value: quince jam, 2 jars\n{field}\n") == f"value: {NAMED}\n{field}\n"


@pytest.mark.parametrize(
    "text",
    [
        "type: password\nvalue: ${DB_PASSWORD}\n",
        'type: password\nvalue: "{{ .Values.login }}"\n',
        "type: password\nvalue:\n  fromFile: login.txt\n",
        "type: token\nvalue: 4096\n",
        "sensitive: false\nvalue: plenty\n",
        '{"type": "invalid_password", "text": "login of ann was rejected"}',
        yaml.safe_dump([TOLERATION]),
    ],
)
def test_a_record_without_a_literal_secret_is_stored(text):
    assert store(text) == text


def test_the_allow_list_does_not_show_a_password_that_looks_harmless():
    assert "7391" not in mask_config("app.yaml", "value: 7391\ntype: password\n")


def test_the_keys_of_a_config_map_form_a_record():
    data = {"login.type": "password", "login.value": "quince", "quota.value": "plenty"}
    assert redact_object(CONFIG_MAP, {"data": data}, Redactor())["data"] == data | {"login.value": NAMED}
    live = CONFIG_MAP.body(metadata={"name": "settings"}, data=data)
    edited = live | {"data": data | {"login.value": "medlar"}}
    assert omit_safe_edits(live, edited) == edited


@pytest.mark.parametrize("file", ["sealing: {}\n", "value: {}\ntype: password\n"])
def test_a_change_of_a_hidden_value_is_noticed(file):
    before, after = ({"data": {"app.yaml": file.format(key)}} for key in (MIXED, MIXED[::-1]))
    assert list_changed_redactions(CONFIG_MAP, before, after) == ("/data/app.yaml",)
    assert list_changed_redactions(CONFIG_MAP, before, before) == ()


def test_a_record_inside_a_long_block_is_found():
    text = "data: |\n" + "  size: 1\n" * 40 + "  login:\n    type: password\n    value: {}\n"
    assert store(text.format("quince")) == text.format(NAMED)


def test_a_bundle_has_no_key_that_an_older_journal_stored(tmp_path):
    at = datetime(2026, 1, 1, tzinfo=UTC)
    version = Version(CONFIG_MAP, "shop", "settings", "uid", at, "helm", {"data": {"sealing": MIXED}}, "digest")
    write_bundle(tmp_path / "bundle", Record(at, ["shop"], "test", objects={}, versions=[version]), Redactor())
    written = "".join(path.read_text() for path in tmp_path.rglob("*.json"))
    assert GENERATED in written
    assert MIXED not in written
