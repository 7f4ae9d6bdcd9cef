# Everything that the suite's applications run. ./prepare supplies the PyPI packages.
FROM docker.io/library/python:3.11-slim-bookworm
# policy-rc.d keeps the packages from starting servers. PostgreSQL is only unpacked: installing it would add LLVM and Perl.
RUN printf '#!/bin/sh\nexit 101\n' > /usr/sbin/policy-rc.d && chmod +x /usr/sbin/policy-rc.d \
    && apt-get update \
    && apt-get install --yes --no-install-recommends --option Dpkg::Options::=--force-unsafe-io \
        python3-psycopg2 rabbitmq-server redis-server tzdata libicu72 libxml2 libxslt1.1 \
    && cd /tmp \
    && apt-get download postgresql-15 postgresql-client-15 prometheus-postgres-exporter \
    && for package in *.deb; do dpkg --fsys-tarfile "$package" | tar --extract --keep-directory-symlink --directory /; done \
    && rm -rf /tmp/*.deb /var/cache/apt /var/lib/apt/lists/* /usr/lib/postgresql/15/lib/bitcode /usr/share/doc \
        /usr/share/locale /usr/share/man \
    && useradd --uid 1000 --user-group --create-home app
ENV PATH=/usr/lib/rabbitmq/bin:/usr/lib/postgresql/15/bin:/usr/sbin:/usr/bin:/sbin:/bin LANG=C.UTF-8 PYTHONUNBUFFERED=1 PYTHONPATH=/app:/opt/site-packages
USER 1000:1000
COPY --chown=1000:1000 site-packages /opt/site-packages
RUN python -m compileall -q /opt/site-packages \
    && initdb --no-sync --username postgres --auth trust --wal-segsize 1 /home/app/pgdata \
    && echo 'host all all all md5' >> /home/app/pgdata/pg_hba.conf
COPY app /app
