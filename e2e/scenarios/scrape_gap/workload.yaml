# Exports its health but no request metrics. The suite has no StatefulSet alerts, so only ApplicationUnhealthy fires.
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: web, namespace: "${NAMESPACE}", labels: {app: web}}
spec:
  replicas: 1
  serviceName: web
  selector: {matchLabels: {app: web}}
  template:
    metadata:
      labels: {app: web}
      annotations: {prometheus.io/scrape: "true", prometheus.io/port: "8080", prometheus.io/path: /metrics.txt}
    spec:
      terminationGracePeriodSeconds: 1
      containers:
        - name: web
          image: ${IMAGE}
          imagePullPolicy: IfNotPresent
          command:
            - sh
            - -c
            - mkdir /tmp/www && cd /tmp/www && touch ready && echo application_healthy 1 > metrics.txt && exec httpd -f -p 8080
          ports: [{name: http, containerPort: 8080}]
          readinessProbe:
            httpGet: {path: /ready, port: http}
            periodSeconds: 2
          resources:
            requests: {cpu: 5m, memory: 8Mi}
            limits: {memory: 32Mi}
