# A fake database that has no free connections for a few seconds after each session request.
apiVersion: apps/v1
kind: Deployment
metadata: {name: db, namespace: "${NAMESPACE}", labels: {app: db}}
spec:
  selector: {matchLabels: {app: db}}
  template:
    metadata:
      labels: {app: db}
    spec:
      terminationGracePeriodSeconds: 1
      containers:
        - name: db
          image: ${IMAGE}
          imagePullPolicy: IfNotPresent
          command:
            - sh
            - -c
            - |
              mkdir -p /tmp/www/cgi-bin && cd /tmp/www && echo ok > query
              printf '#!/bin/sh\ntouch /tmp/taken; printf "\\r\\n"\n' > cgi-bin/session && chmod +x cgi-bin/session
              touch -t 200001010000 /tmp/taken && httpd -p 5432 -h /tmp/www
              while sleep 1; do
                if [ $$(( $$(date +%s) - $$(date -r /tmp/taken +%s) )) -lt 4 ]; then
                  echo 'FATAL:  sorry, too many clients already'
                else echo ok; fi > /tmp/next && mv /tmp/next query
              done
          ports: [{name: sql, containerPort: 5432}]
          readinessProbe:
            tcpSocket: {port: sql}
            periodSeconds: 2
          resources:
            requests: {cpu: 5m, memory: 8Mi}
            limits: {memory: 32Mi}
---
apiVersion: v1
kind: Service
metadata: {name: db, namespace: "${NAMESPACE}"}
spec:
  selector: {app: db}
  ports: [{port: 5432, targetPort: sql}]
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: shop, namespace: "${NAMESPACE}", labels: {app: shop}}
spec:
  selector: {matchLabels: {app: shop}}
  template:
    metadata:
      labels: {app: shop}
    spec:
      terminationGracePeriodSeconds: 1
      containers:
        - name: shop
          image: ${IMAGE}
          imagePullPolicy: IfNotPresent
          command:
            - sh
            - -c
            - |
              while sleep 1; do
                answer=$$(wget -q -T 2 -O - "http://$$PGHOST:5432/query")
                if [ "$$answer" = ok ]; then touch /tmp/ready
                else rm -f /tmp/ready; echo "ERROR connection to server at $$PGHOST, port 5432 failed: $$answer"; fi
              done
          env: [{name: PGHOST, value: db}]
          readinessProbe:
            exec: {command: [cat, /tmp/ready]}
            periodSeconds: 2
          resources:
            requests: {cpu: 5m, memory: 8Mi}
            limits: {memory: 32Mi}
