"""Secrets in markup, in code within code, in encoded addresses and in other languages, and what looks alike."""

import json


def _within(text: str, levels: int) -> str:
    """The text as it is written in JSON within JSON, and so on."""
    for _ in range(levels):
        text = json.dumps(text)[1:-1]
    return text


_REGISTRY = '{"auths":{"registry.example.com":{"auth":"c2hvcDpodW50ZXIy"}}}'

SECRETS: tuple[tuple[str, str], ...] = (
    # (line, what must not survive)
    # Logins of registries.
    (_REGISTRY, "c2hvcDpodW50ZXIy"),
    *((_within(_REGISTRY, levels), "c2hvcDpodW50ZXIy") for levels in (1, 2, 3)),
    ('{"auths":{"r.example":{"auth":"notevenbase"}}}', "notevenbase"),
    ('      "auth": "c2hvcDpwdw=="', "c2hvcDpwdw"),
    # Markup.
    ("<password>hunter</password>", "hunter"),
    ("<apiKey>hunter</apiKey><port>80</port>", "hunter"),
    ("<db:secret type='plain'> hunter ter</db:secret>", "hunter"),
    ('<wsse:Password Type="http://x.example/#PasswordText">hunter</wsse:Password>', "hunter"),
    ("<password><![CDATA[hun<ter]]></password>", "ter]]"),
    ("<password>123456</password>", "123456"),
    ("&lt;password&gt;hunter&lt;/password&gt;", "hunter"),
    ('{"body":"\\u003cpassword\\u003ehunter\\u003c/password\\u003e"}', "hunter"),
    ('<property name="password" value="hunter"/>', "hunter"),
    ('<add key="Smtp.Password" value="hunter" />', "hunter"),
    ('<entry key="db.password">hunter</entry>', "hunter"),
    # Names and values apart.
    ('{"name":"DB_PASSWORD","value":"hunter"}', "hunter"),
    ('{"name":"STRIPE_KEY","value":"hunter"}', "hunter"),
    ("container &Container{Env:[]EnvVar{EnvVar{Name:DB_PASSWORD,Value:hun,ter,ValueFrom:nil,},},}", "ter,"),
    ('{"tokens":["hunter2hunter2","swordfish3"]}', "swordfish3"),
    ('{"args":["--password","hunter","--port","1"]}', "hunter"),
    ('{\\"args\\":[\\"--password\\", \\"hunter\\"]}', "hunter"),
    ('args: ["--requirepass","hunter"]', "hunter"),
    ("Array ( [password] => hunter [port] => 1 )", "hunter"),
    ('{:password => "hun ter", :port => 1}', "hun ter"),
    # Numbers.
    ("password: 123456", "123456"),
    ("DB_PASSWORD=1234", "1234"),
    ('{"passwd":123456}', "123456"),
    ("mysqld --password 123456", "123456"),
    ("pw: hunter2", "hunter2"),
    # Addresses in addresses.
    ("GET /check?url=postgres%3A%2F%2Fapp%3Ahunter2%40db%3A5432 200", "hunter2"),
    ("url=postgres%253A%252F%252Fapp%253Ahunter2%2540db", "hunter2"),
    ("url=postgres%3A//app%3Ahunter2%40db", "hunter2"),
    ("GET /login?next=%2Fcb%3Ftoken%3Dhunter2hunter2%26page%3D2", "hunter2"),
    ("POST /x?body=%7B%22password%22%3A%22hunter%22%7D", "hunter"),
    # Other languages, and sentences.
    ("Passwort: geheimnis", "geheimnis"),
    ("Passwort: 123456", "123456"),
    ("  passphrase: correct horse battery", "battery"),
    ("Das Passwort lautet geheimnis", "geheimnis"),
    ("Kennwort=geheimnis", "geheimnis"),
    ("mot de passe\u00a0: ouvretoi", "ouvretoi"),
    ('contraseña: "abrete sesamo"', "sesamo"),
    ("DB_SENHA=abretesesamo", "abretesesamo"),
    ("the token was 8f3kd92ksl1", "8f3kd92ksl1"),
    ("The PIN is 991827, as before", "991827"),
    ("try the pw Winter2025xy", "Winter2025xy"),
    ("credentials: admin / Kiwi77xyz", "Kiwi77xyz"),
    ("the passphrase is hunter2", "hunter2"),
    ("passphrase is correct-horse-battery-staple", "battery"),
    ("password for shop is: swordfish", "swordfish"),
    ("A temporary password is generated for root@localhost: a;Bc,dEf(h", "dEf"),
    # Names that tell it without saying key or secret.
    ("JWT_HS256=hunterhunter", "hunter"),
    ("SESSION_SIGNING=hunterhunter", "hunter"),
    ("COOKIE_SIGNING: hunterhunter", "hunter"),
    ("HMAC_SHA256=hunterhunter", "hunter"),
    ("using access key ASIA" + "1234567890ABCDEF", "1234567890ABCDEF"),
    ("cqlsh -u shop -p swordfish db", "swordfish"),
    ("mosquitto_sub -u shop -P swordfish -t x", "swordfish"),
    # Code within code.
    ("EXECUTE 'CREATE ROLE shop PASSWORD ''hunter'' LOGIN'", "hunter"),
    ("PREPARE s FROM 'ALTER USER shop IDENTIFIED BY ''hunter'' '", "hunter"),
    ("SET PASSWORD FOR 'shop'@'%' = PASSWORD('hunter')", "hunter"),
    *((_within('{"password": "hun\\"ter", "port": 1}', levels), "ter") for levels in range(6)),
    *((_within('ALTER USER x IDENTIFIED BY "hunter"', levels), "hunter") for levels in range(5)),
    *((_within('ALTER USER x WITH PASSWORD "hunter"', levels), "hunter") for levels in range(5)),
    ('\\\\\\\\\\"password\\\\\\\\\\": \\\\\\\\\\"hunter\\\\\\\\\\"', "hunter"),
    ("{\\u0022password\\u0022:\\u0022hunter\\u0022}", "hunter"),
    ("{&quot;password&quot;:&quot;hunter&quot;}", "hunter"),
)

HARMLESS: tuple[str, ...] = (
    '{"auths":{}}',
    '{"auth":"none","url":"x"} {"auth":"internal"} {"auth":"cm9sZXM="}',
    # Markup.
    "<password></password><secret/><port>5432</port>",
    "<passwordFile>/etc/secrets/db</passwordFile>",
    '<label for="password">Your words</label> <a href="/reset-password">Forgotten?</a>',
    "usage: login <token> <server>, <password> is required</p>",
    "<password>${DB_PASSWORD}</password>",
    '<property name="passwordEncoder" value="bcrypt"/>',
    '{"name":"TOKEN_URL","value":"http://auth:8080"}',
    "EnvVar{Name:DB_HOST,Value:db,ValueFrom:nil,}",
    "EnvVar{Name:DB_PASSWORD,Value:,ValueFrom:&EnvVarSource{SecretKeyRef:&SecretKeySelector{Key:password,},},}",
    # Numbers and lists.
    "password: 8",
    "token: 12345 tokens=4096",
    "POST /reset-password: 500",
    "hashed password: 1234 ms",
    "unexpected tokens: [IDENT, COMMA2]",
    "PWD=/srv/shop OLDPWD=/ HOME=/root",
    "<privateKey>/etc/tls/shop.key</privateKey>",
    '["--token-ttl","15m"] ["--password","$(DB_PASSWORD)","--port"]',
    'secrets: ["db-credentials", "regcred2"]',
    '{"imagePullSecrets":[{"name":"regcred2"}]}',
    "password policy: 2026-05-12",
    # Addresses in addresses.
    "GET /check?url=http%3A%2F%2Fweb%3A8080%2Fhealthz 200",
    "scope=token%3Aread%20secret%3Alist",
    "GET /a?next=%2Fcart%3Fpage%3D2 302",
    "amqp://mq:5672/%2F closed, mail%40home",
    # Other languages, and sentences.
    "Zugriff verweigert für Benutzer 'shop'@'db' (verwendetes Passwort: JA)",
    "Accès refusé pour l'utilisateur: 'shop'@'@db' (mot de passe: OUI)",
    "Passwort: ungültig",
    "Das Passwort ist abgelaufen",
    "contraseña: incorrecta",
    "senha inválida para o usuário shop",
    "O artista desenha: paisagens",
    "the token was rejected",
    "the PIN is wrong",
    "login: 2026-03-03 / 12:00",
    "credentials: none / all",
    "pwd /srv/app2",
    "password is incorrect",
    "password is required, passphrase is too short",
    "the password is sha256-hashed",
    "password is 90days old",
    "password is out-of-date",
    "password for shop is expired",
    "your password was changed",
    # Algorithms.
    "JWT_HS256=true",
    "SESSION_SIGNING=HS256",
    "COOKIE_ENCRYPTION=aes-256-gcm",
    "SMTP_ENCRYPTION=starttls",
    "IMAGE_SHA256=9f86d081884c7d659a2feaa0c55ad015a3bf4f1b2b0b822cd15d6c15b0f00a08",
    "jwt_alg=HS256 signing=enabled",
    # Commands.
    "mongodb_exporter -port 9216 -path /metrics",
    "unzip -P",
    "docker run -p 8080:80 shop/login",
)
