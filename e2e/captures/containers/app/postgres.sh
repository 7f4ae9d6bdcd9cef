#!/bin/sh
# PostgreSQL as its images start it: makes its data at first. With PRIMARY it follows that server instead.
set -e
data=/var/lib/postgresql/data
if [ ! -s $data/PG_VERSION ]; then
  install -d -o postgres -m 700 $data
  as="setpriv --reuid=postgres --regid=postgres --clear-groups"
  if [ -n "$PRIMARY" ]; then
    until $as pg_basebackup -h "$PRIMARY" -U postgres -D $data -R -X stream; do sleep 1; done
  else
    $as initdb -D $data --no-sync --auth=trust > /dev/null
    echo "host all all all trust
host replication all all trust" >> $data/pg_hba.conf
  fi
fi
exec setpriv --reuid=postgres --regid=postgres --clear-groups \
  postgres -D $data -c listen_addresses='*' -c fsync=off -c unix_socket_directories= "$@"
