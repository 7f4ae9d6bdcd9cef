# Everything that the three applications run. ./prepare supplies the npm and PyPI packages.
FROM docker.io/library/python:3.11-slim-bookworm
# PostgreSQL is only unpacked: installing it would add LLVM, Perl and an init system.
RUN apt-get update \
    && apt-get install --yes --no-install-recommends --option Dpkg::Options::=--force-unsafe-io \
        haproxy nginx nodejs python3-psycopg2 redis-server tzdata libxml2 libxslt1.1 \
    && cd /tmp \
    && apt-get download postgresql-15 postgresql-client-15 \
    && for package in *.deb; do dpkg --fsys-tarfile "$package" | tar --extract --keep-directory-symlink --directory /; done \
    && rm -rf /tmp/*.deb /var/lib/apt/lists/* /usr/lib/postgresql/15/lib/bitcode /usr/share/doc /usr/share/locale \
    && useradd --uid 1000 --user-group --create-home app
ENV PATH=/usr/lib/postgresql/15/bin:/usr/sbin:/usr/bin:/sbin:/bin LANG=C.UTF-8 PYTHONUNBUFFERED=1 PYTHONPATH=/app/site-packages
USER 1000:1000
COPY --chown=1000:1000 . /app/
WORKDIR /app
RUN python -m compileall -q site-packages \
    && initdb --no-sync --username postgres --auth-local trust --wal-segsize 1 /home/app/pgdata \
    && echo 'host all all all md5' >> /home/app/pgdata/pg_hba.conf \
    && postgres --single -D /home/app/pgdata -c exit_on_error=on postgres < schema.sql
