# Debian's builds of everything that the django and celery applications run.
FROM docker.io/library/python:3.11-slim-bookworm
# The servers and exporters are only unpacked: installing them would add LLVM, Perl and an init system.
RUN apt-get update \
    && apt-get install --yes --no-install-recommends --option Dpkg::Options::=--force-unsafe-io \
        gunicorn python3-celery python3-django python3-django-prometheus python3-psycopg2 python3-redis \
        nginx redis-server tzdata \
        libc-ares2 libevent-2.1-7 libicu72 libxml2 libxslt1.1 \
    && cd /tmp \
    && apt-get download pgbouncer postgresql-15 postgresql-client-15 \
        prometheus-nginx-exporter prometheus-postgres-exporter prometheus-redis-exporter \
    && for package in *.deb; do dpkg --fsys-tarfile "$package" | tar --extract --keep-directory-symlink --directory /; done \
    && rm -rf /tmp/*.deb /var/lib/apt/lists/* /usr/lib/postgresql/15/lib/bitcode /usr/share/doc /usr/share/locale \
    && useradd --uid 1000 --user-group --create-home app
ENV PATH=/usr/lib/postgresql/15/bin:/usr/sbin:/usr/bin:/sbin:/bin LANG=C.UTF-8 PYTHONUNBUFFERED=1
USER 1000:1000
# Copying an empty database cluster costs less CPU than running initdb in every copy of the application.
RUN initdb --no-sync --username postgres --auth trust --wal-segsize 1 /home/app/pgdata
COPY noise /noise/gunicorn
ENV PATH=/noise:$PATH
