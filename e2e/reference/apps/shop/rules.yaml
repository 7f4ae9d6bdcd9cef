groups:
  - name: shop
    rules:
      - alert: HAProxyBackendFailing
        expr: |
          100 * sum by (namespace, proxy) (rate(haproxy_backend_http_responses_total{proxy="storefront", code="5xx"}[2m]))
          / sum by (namespace, proxy) (rate(haproxy_backend_http_responses_total{proxy="storefront"}[2m])) > 5
        for: 2m
        labels: {severity: critical, team: edge}
        annotations:
          summary: Backend {{ $labels.proxy }} fails {{ $value | humanize }}% of its requests.
      - alert: StorefrontSluggish
        expr: |
          histogram_quantile(0.9, sum by (namespace, job, le) (
            rate(caddy_http_request_duration_seconds_bucket{server="srv0", handler="subroute"}[2m])
          )) > 2
        for: 1m
        labels: {severity: warning, team: web}
        annotations:
          summary: One page in ten takes more than {{ $value | humanizeDuration }}.
      - alert: HomePageCheck
        expr: probe_success{instance=~"http://haproxy.*"} == 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} does not load."
      - record: slo:sli_error:ratio_rate2m
        expr: |
          sum by (namespace) (rate(caddy_http_request_errors_total{server="srv0", handler="subroute"}[2m]))
          / sum by (namespace) (rate(caddy_http_requests_total{server="srv0", handler="subroute"}[2m]))
        labels: {sloth_service: storefront, sloth_slo: availability, sloth_window: 2m}
      - record: slo:sli_error:ratio_rate10m
        expr: |
          sum by (namespace) (rate(caddy_http_request_errors_total{server="srv0", handler="subroute"}[10m]))
          / sum by (namespace) (rate(caddy_http_requests_total{server="srv0", handler="subroute"}[10m]))
        labels: {sloth_service: storefront, sloth_slo: availability, sloth_window: 10m}
      - alert: ShopBudgetBurn
        expr: |
          max without (sloth_window) (slo:sli_error:ratio_rate2m{sloth_service="storefront"} > (14.4 * 0.002))
          and max without (sloth_window) (slo:sli_error:ratio_rate10m{sloth_service="storefront"} > (14.4 * 0.002))
        for: 1m
        labels: {severity: critical, sloth_severity: page}
        annotations:
          summary: The shop is spending its error budget too fast.
