apiVersion: v1
kind: Secret
metadata:
  name: django
stringData:
  DB_PASSWORD: example-database-password
  SECRET_KEY: example-signing-key
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: postgres
data:
  postgresql.conf: |
    listen_addresses = '*'
    unix_socket_directories = '/tmp'
    hba_file = '/etc/postgresql/pg_hba.conf'
    max_connections = 30
    shared_buffers = 16MB
    synchronous_commit = off
    jit = off
    log_lock_waits = on
    log_line_prefix = '%m [%p] %q%u@%d '
  pg_hba.conf: |
    local all all trust
    host all postgres 127.0.0.1/32 trust
    host all all all scram-sha-256
  init.sh: |
    [ ! -d /data/pgdata ] || exit 0
    rm -rf /data/new
    cp -a /home/app/pgdata /data/new
    postgres --single -F -D /data/new -c exit_on_error=on postgres <<SQL
    CREATE ROLE cms LOGIN PASSWORD '$DB_PASSWORD'
    ALTER ROLE cms SET lock_timeout = '3s'
    CREATE DATABASE cms OWNER cms STRATEGY file_copy
    SQL
    mv /data/new /data/pgdata
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: pgbouncer
data:
  pgbouncer.ini: |
    [databases]
    * = host=127.0.0.1 port=5432 auth_user=postgres

    [pgbouncer]
    listen_addr = 0.0.0.0
    listen_port = 6432
    auth_type = scram-sha-256
    auth_file = /etc/pgbouncer/userlist.txt
    pool_mode = session
    default_pool_size = 10
    max_client_conn = 100
    log_connections = 0
    log_disconnections = 0
  userlist.txt: |
    "postgres" ""
---
apiVersion: v1
kind: Service
metadata:
  name: postgres
  labels: {app: postgres}
spec:
  selector: {app: postgres}
  ports:
    - {name: postgres, port: 5432, targetPort: 5432}
    - {name: metrics, port: 9187, targetPort: 9187}
---
apiVersion: v1
kind: Service
metadata:
  name: pgbouncer
  labels: {app: postgres}
spec:
  selector: {app: postgres}
  ports:
    - {name: postgres, port: 6432, targetPort: 6432}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: postgres
  labels: {app: postgres}
spec:
  replicas: 1
  serviceName: postgres
  selector:
    matchLabels: {app: postgres}
  template:
    metadata:
      labels: {app: postgres}
    spec:
      enableServiceLinks: false
      terminationGracePeriodSeconds: 15
      initContainers:
        - name: init
          image: docker.io/local/reference-web:1
          imagePullPolicy: IfNotPresent
          command: [sh, -e, /etc/postgresql/init.sh]
          env:
            - {name: DB_PASSWORD, valueFrom: {secretKeyRef: {name: django, key: DB_PASSWORD}}}
          resources: {requests: {cpu: 2m, memory: 48Mi}, limits: {memory: 192Mi}}
          volumeMounts:
            - {name: data, mountPath: /data}
            - {name: config, mountPath: /etc/postgresql}
      containers:
        - name: postgres
          image: docker.io/local/reference-web:1
          imagePullPolicy: IfNotPresent
          command: [postgres, -D, /data/pgdata, -c, config_file=/etc/postgresql/postgresql.conf]
          ports: [{containerPort: 5432}]
          readinessProbe: {tcpSocket: {port: 5432}, periodSeconds: 15, timeoutSeconds: 10}
          livenessProbe: {tcpSocket: {port: 5432}, periodSeconds: 60, timeoutSeconds: 10, failureThreshold: 10}
          resources: {requests: {cpu: 2m, memory: 48Mi}, limits: {memory: 192Mi}}
          volumeMounts:
            - {name: data, mountPath: /data}
            - {name: config, mountPath: /etc/postgresql}
        - name: pgbouncer
          image: docker.io/local/reference-web:1
          imagePullPolicy: IfNotPresent
          command: [pgbouncer, /etc/pgbouncer/pgbouncer.ini]
          ports: [{containerPort: 6432}]
          readinessProbe: {tcpSocket: {port: 6432}, periodSeconds: 15, timeoutSeconds: 10}
          livenessProbe: {tcpSocket: {port: 6432}, periodSeconds: 60, timeoutSeconds: 10, failureThreshold: 10}
          resources: {requests: {cpu: 2m, memory: 16Mi}, limits: {memory: 32Mi}}
          volumeMounts:
            - {name: pgbouncer, mountPath: /etc/pgbouncer}
        - name: exporter
          image: docker.io/local/reference-web:1
          imagePullPolicy: IfNotPresent
          command: [prometheus-postgres-exporter]
          env:
            - {name: DATA_SOURCE_NAME, value: "postgresql://postgres@127.0.0.1:5432/postgres?sslmode=disable"}
          ports: [{containerPort: 9187}]
          resources: {requests: {cpu: 2m, memory: 16Mi}, limits: {memory: 64Mi}}
      volumes:
        - {name: config, configMap: {name: postgres}}
        - {name: pgbouncer, configMap: {name: pgbouncer}}
  volumeClaimTemplates:
    - metadata: {name: data}
      spec:
        accessModes: [ReadWriteOnce]
        storageClassName: reference
        resources: {requests: {storage: 1Gi}}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: django
data:
  DJANGO_SETTINGS_MODULE: "cms.settings"
  DB_HOST: "pgbouncer"
  DB_PORT: "6432"
  DB_NAME: "cms"
  DB_USER: "cms"
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: django-code-1
data:
  __init__.py: ""
  settings.py: |
    from os import environ

    SECRET_KEY = environ["SECRET_KEY"]
    ALLOWED_HOSTS = [*environ["ALLOWED_HOSTS"].split(","), environ["POD_IP"]]
    ROOT_URLCONF = "cms.urls"
    SITE_ID = 1
    STATIC_URL = "/static/"
    TIME_ZONE = "UTC"
    USE_I18N = False
    DEFAULT_AUTO_FIELD = "django.db.models.AutoField"
    MIGRATION_MODULES = {"cms": "migrations"}
    PROMETHEUS_EXPORT_MIGRATIONS = False
    CONTRIB_APPS = ["admin", "auth", "contenttypes", "sessions", "messages", "sites", "flatpages"]
    INSTALLED_APPS = [*(f"django.contrib.{app}" for app in CONTRIB_APPS), "django_prometheus", "cms"]
    MIDDLEWARE = [
        "django_prometheus.middleware.PrometheusBeforeMiddleware",
        "django_prometheus.middleware.PrometheusAfterMiddleware",
        "django.contrib.sessions.middleware.SessionMiddleware",
        "django.middleware.common.CommonMiddleware",
        "django.contrib.auth.middleware.AuthenticationMiddleware",
        "django.contrib.messages.middleware.MessageMiddleware",
    ]
    TEMPLATES = [{
        "BACKEND": "django.template.backends.django.DjangoTemplates",
        "DIRS": ["/app/cms"],
        "APP_DIRS": True,
        "OPTIONS": {"context_processors": [
            "django.template.context_processors.request",
            "django.contrib.auth.context_processors.auth",
            "django.contrib.messages.context_processors.messages",
        ]},
    }]
    DATABASES = {"default": {
        "ENGINE": "django_prometheus.db.backends.postgresql",
        "OPTIONS": {"connect_timeout": 5},
        **{key: environ[f"DB_{key}"] for key in ("HOST", "PORT", "NAME", "USER", "PASSWORD")},
    }}
    LOGGING = {
        "version": 1,
        "disable_existing_loggers": False,
        "formatters": {"plain": {"format": "%(asctime)s %(levelname)s %(name)s %(message)s"}},
        "handlers": {"console": {"class": "logging.StreamHandler", "formatter": "plain"}},
        "loggers": {"django": {"handlers": ["console"], "level": "INFO"}},
    }
  models.py: |
    from django.db import models

    class Feedback(models.Model):
        comment = models.TextField()
  urls.py: |
    from django.contrib import admin
    from django.http import HttpResponse, JsonResponse
    from django.urls import include, path
    from django.views.decorators.http import require_POST
    from cms.models import Feedback

    @require_POST
    def create_feedback(request):
        feedback = Feedback.objects.create(comment=request.body.decode())
        return JsonResponse({"id": feedback.id}, status=201)

    urlpatterns = [
        path("admin/", admin.site.urls),
        path("pages/", include("django.contrib.flatpages.urls")),
        path("feedback/", create_feedback, name="feedback"),
        path("healthz", lambda request: HttpResponse("ok"), name="health"),
        path("", include("django_prometheus.urls")),
    ]
  page.html: |
    <h1>{{ flatpage.title }}</h1>{{ flatpage.content }}
  migrate.py: |
    import django
    from django.core.management import call_command
    from django.db import connection

    django.setup()
    from django.contrib.flatpages.models import FlatPage

    # Replicas start concurrently, so only one may migrate at a time.
    connection.cursor().execute("SET lock_timeout = 0; SELECT pg_advisory_lock(1)")
    call_command("migrate", interactive=False, skip_checks=True)
    about = {"title": "About us", "content": "Established in 1998.", "template_name": "page.html"}
    FlatPage.objects.get_or_create(url="/about/", defaults=about)[0].sites.add(1)
    connection.close()
  entrypoint.sh: |
    until pg_isready --host "$DB_HOST" --port "$DB_PORT" --username "$DB_USER"; do sleep 5; done
    python3 -m cms.migrate
    exec gunicorn --bind :8000 --threads 4 --timeout 0 --access-logfile - 'django.core.wsgi:get_wsgi_application()'
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: django-migrations-1
data:
  __init__.py: ""
  0001_initial.py: |
    from django.db import migrations, models

    class Migration(migrations.Migration):
        operations = [
            migrations.CreateModel("Feedback", [("id", models.AutoField(primary_key=True)), ("comment", models.TextField())]),
        ]
---
apiVersion: v1
kind: Service
metadata:
  name: django
  labels: {app: django}
spec:
  selector: {app: django}
  ports:
    - {name: http, port: 80, targetPort: 8000}
    - {name: metrics, port: 8000, targetPort: 8000}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: django
  labels: {app: django}
spec:
  replicas: 2
  selector:
    matchLabels: {app: django}
  template:
    metadata:
      labels: {app: django}
    spec:
      enableServiceLinks: false
      terminationGracePeriodSeconds: 15
      containers:
        - name: django
          image: docker.io/local/reference-web:1
          imagePullPolicy: IfNotPresent
          command: [sh, -e, cms/entrypoint.sh]
          workingDir: /app
          envFrom: [{configMapRef: {name: django}}, {secretRef: {name: django}}]
          env:
            - {name: ALLOWED_HOSTS, value: cms.example.com}
            - {name: POD_IP, valueFrom: {fieldRef: {fieldPath: status.podIP}}}
          lifecycle: {preStop: {sleep: {seconds: 5}}}
          ports: [{containerPort: 8000}]
          readinessProbe: {httpGet: {path: /healthz, port: 8000}, periodSeconds: 15, timeoutSeconds: 10}
          livenessProbe: {tcpSocket: {port: 8000}, periodSeconds: 60, timeoutSeconds: 10, failureThreshold: 10}
          resources: {requests: {cpu: 2m, memory: 48Mi}, limits: {memory: 192Mi}}
          volumeMounts:
            - {name: code, mountPath: /app/cms}
            - {name: migrations, mountPath: /app/migrations}
      volumes:
        - {name: code, configMap: {name: django-code-1}}
        - {name: migrations, configMap: {name: django-migrations-1}}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: django
spec:
  minAvailable: 1
  selector:
    matchLabels: {app: django}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: nginx
data:
  nginx.conf: |
    daemon off;
    pid /tmp/nginx.pid;
    error_log stderr warn;
    worker_processes 1;
    events { worker_connections 256; }
    http {
      access_log /dev/stdout;
      client_body_temp_path /tmp/body;
      proxy_temp_path /tmp/proxy;
      fastcgi_temp_path /tmp/fastcgi;
      uwsgi_temp_path /tmp/uwsgi;
      scgi_temp_path /tmp/scgi;
      server {
        listen 8080;
        client_max_body_size 1m;
        location = /healthz { access_log off; return 200; }
        location = /stub_status { access_log off; stub_status; }
        location / {
          proxy_pass http://django:80;
          proxy_set_header Host cms.example.com;
          proxy_read_timeout 15s;
        }
      }
    }
---
apiVersion: v1
kind: Service
metadata:
  name: nginx
  labels: {app: nginx}
spec:
  selector: {app: nginx}
  ports:
    - {name: http, port: 80, targetPort: 8080}
    - {name: metrics, port: 9113, targetPort: 9113}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: nginx
  labels: {app: nginx}
spec:
  replicas: 1
  selector:
    matchLabels: {app: nginx}
  template:
    metadata:
      labels: {app: nginx}
    spec:
      enableServiceLinks: false
      terminationGracePeriodSeconds: 15
      containers:
        - name: nginx
          image: docker.io/local/reference-web:1
          imagePullPolicy: IfNotPresent
          command: [nginx, -e, stderr]
          lifecycle: {preStop: {sleep: {seconds: 5}}}
          ports: [{containerPort: 8080}]
          readinessProbe: {httpGet: {path: /healthz, port: 8080}, periodSeconds: 15, timeoutSeconds: 10}
          livenessProbe: {tcpSocket: {port: 8080}, periodSeconds: 60, timeoutSeconds: 10, failureThreshold: 10}
          resources: {requests: {cpu: 2m, memory: 16Mi}, limits: {memory: 64Mi}}
          volumeMounts:
            - {name: config, mountPath: /etc/nginx}
        - name: exporter
          image: docker.io/local/reference-web:1
          imagePullPolicy: IfNotPresent
          command: [prometheus-nginx-exporter, "-nginx.scrape-uri=http://127.0.0.1:8080/stub_status", -nginx.retries=1000]
          ports: [{containerPort: 9113}]
          resources: {requests: {cpu: 2m, memory: 16Mi}, limits: {memory: 64Mi}}
      volumes:
        - {name: config, configMap: {name: nginx}}
