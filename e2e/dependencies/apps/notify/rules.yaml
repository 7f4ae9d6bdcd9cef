groups:
  - name: notify
    rules:
      # A team's rule, routed to the namespace that has the virtual host's name.
      - alert: QueueBacklog
        expr: |
          label_replace(sum by (vhost, queue) (rabbitmq_queue_messages_ready{queue!~"partner.*"}), "namespace", "$1", "vhost", "(.+)") > 50
        for: 1m
        labels: {severity: critical}
        annotations: {summary: '{{ $value }} messages are waiting in {{ $labels.queue }}.'}
      # The platform team's rule, which keeps the broker's labels.
      - alert: RabbitmqTooManyMessagesInQueue
        expr: rabbitmq_queue_messages_ready{queue=~"partner.*"} > 50
        for: 1m
        labels: {severity: warning}
        annotations: {summary: 'Queue {{ $labels.queue }} in {{ $labels.vhost }} is filling up.'}
      - alert: NotifyApiErrors
        expr: |
          sum by (namespace, service) (rate(http_requests_total{job=~"notify-api", status=~"5.."}[2m]))
          / sum by (namespace, service) (rate(http_requests_total{job=~"notify-api"}[2m])) > 0.1
        for: 1m
        labels: {severity: critical}
        annotations: {summary: '{{ $value | humanizePercentage }} of the requests to {{ $labels.service }} fail.'}
