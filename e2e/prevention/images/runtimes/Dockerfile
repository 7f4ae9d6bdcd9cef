# Everything that the cases' applications run. ./prepare supplies the PyPI, npm and Maven packages and the Java classes.
FROM docker.io/library/python:3.11-slim-bookworm
# policy-rc.d keeps the packages from starting servers. PostgreSQL is only unpacked: installing it would add LLVM and Perl.
# The build mounts the host's certificates read-only, so the Java keystore cannot be updated.
RUN printf '#!/bin/sh\nexit 101\n' > /usr/sbin/policy-rc.d && chmod +x /usr/sbin/policy-rc.d \
    && mkdir -p /usr/share/man/man1 \
    && apt-get update \
    && CACERT_UPDATES=disabled apt-get install --yes --no-install-recommends --option Dpkg::Options::=--force-unsafe-io \
        openjdk-17-jre-headless nodejs redis-server libevent-2.1-7 libsasl2-2 libpq5 libicu72 libxml2 libxslt1.1 tzdata \
    && cd /tmp \
    && apt-get download memcached postgresql-15 prometheus-postgres-exporter prometheus-redis-exporter \
    && for package in *.deb; do dpkg --fsys-tarfile "$package" | tar --extract --keep-directory-symlink --directory /; done \
    && rm -rf /tmp/*.deb /var/cache/apt /var/lib/apt/lists/* /usr/lib/postgresql/15/lib/bitcode /usr/share/doc \
        /usr/share/locale /usr/share/man \
    && useradd --uid 1000 --user-group --create-home app
ENV PATH=/usr/lib/postgresql/15/bin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin LANG=C.UTF-8 PYTHONUNBUFFERED=1 \
    PYTHONPATH=/opt/site-packages NODE_PATH=/opt/node_modules CLASSPATH=/opt/classes:/opt/jars/*
USER 1000:1000
RUN initdb --no-sync --username postgres --auth trust --wal-segsize 1 /home/app/pgdata \
    && echo 'host all all all trust' >> /home/app/pgdata/pg_hba.conf \
    && printf 'CREATE ROLE app LOGIN\nCREATE DATABASE app OWNER app\n' | postgres --single -F -D /home/app/pgdata postgres
COPY --chown=1000:1000 opt /opt
RUN python -m compileall -q /opt/site-packages
COPY app /app
