apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "metadata" . | nindent 2 }}
data:
  Caddyfile: |
    {
      admin off
      auto_https off
      servers :8080 {
        metrics
      }
    }

    # Caddy's metrics omit the status of a handler's error, so this server measures the next one's responses.
    :8080 {
      log
      reverse_proxy 127.0.0.1:8081
    }

    :8081 {
      bind 127.0.0.1
      route {
        {{- range .Values.directives }}
        {{ . }}
        {{- end }}
        handle /v2/* {
          reverse_proxy {$REGISTRY_ADDRESS} {
            transport http {
              dial_timeout 2s
              response_header_timeout 4s
              keepalive off
            }
          }
        }
        root * /srv/site
        templates
        file_server
      }
      handle_errors {
        respond "{err.status_text}" {err.status_code}
      }
    }

    :9180 {
      metrics /metrics
      respond /healthz 200
    }
