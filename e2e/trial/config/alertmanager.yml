route:
  receiver: incident-commander
  group_by: [alertname, namespace]
  group_wait: 1s
  group_interval: 3s
  routes:
    # The rules fire within seconds, which these pods can take to start.
    - receiver: discard
      matchers: ['namespace =~ "incident-commander|monitoring|kube-system|local-path-storage"']
    # The shop's failing pods are left to the detector, so that the tutorial shows both ways to open an Incident.
    - receiver: discard
      matchers: ['namespace = "shop"', 'alertname != "HighErrorRatio"']
receivers:
  - name: discard
  - name: incident-commander
    webhook_configs:
      - url: http://gateway.incident-commander.svc:8080/api/v1/alerts
        send_resolved: true
        http_config:
          authorization: {credentials_file: /var/run/secrets/kubernetes.io/serviceaccount/token}
