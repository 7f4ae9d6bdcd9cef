apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "metadata" . | nindent 2 }}
data:
  postgresql.conf: |
    listen_addresses = '*'
    unix_socket_directories = '/tmp'
    hba_file = '/etc/postgresql/pg_hba.conf'
    {{- range $key, $value := .Values.config }}
    {{ $key }} = {{ $value }}
    {{- end }}
  pg_hba.conf: |
    {{- join "\n" .Values.hba | nindent 4 }}
  init.sh: |
    [ ! -d /data/pgdata ] || exit 0
    rm -rf /data/new
    {{- if .Values.standbyOf }}
    pg_basebackup --host {{ .Values.standbyOf }} --username postgres --pgdata /data/new --checkpoint fast --no-sync --write-recovery-conf
    {{- else }}
    cp -a /home/app/pgdata /data/new
    postgres --single -F -D /data/new -c exit_on_error=on -c password_encryption=md5 postgres <<SQL
    CREATE ROLE {{ .Values.auth.username }} LOGIN PASSWORD '$PASSWORD'
    CREATE DATABASE {{ .Values.auth.database }} OWNER {{ .Values.auth.username }} STRATEGY file_copy
    SQL
    {{- end }}
    mv /data/new /data/pgdata
