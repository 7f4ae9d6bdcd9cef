# A worker that asks for its licence when it starts, and ends when it has none. It says nothing useful about that.
apiVersion: v1
kind: Service
metadata:
  name: licences
  namespace: ${NAMESPACE}
spec:
  selector: {app: licences}
  ports: [{port: 80, targetPort: 8080}]
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: licences
  namespace: ${NAMESPACE}
  labels: {app: licences}
spec:
  selector:
    matchLabels: {app: licences}
  template:
    metadata:
      labels: {app: licences}
    spec:
      terminationGracePeriodSeconds: 1
      containers:
        - name: licences
          image: ${IMAGE}
          imagePullPolicy: IfNotPresent
          command: [sh, -c, "mkdir /tmp/www && echo valid > /tmp/www/worker && exec httpd -f -p 8080 -h /tmp/www"]
          readinessProbe:
            httpGet: {path: /worker, port: 8080}
            periodSeconds: 2
          resources:
            requests: {cpu: 5m, memory: 8Mi}
            limits: {memory: 32Mi}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: worker
  namespace: ${NAMESPACE}
  labels: {app: worker}
spec:
  # So that a rollout leaves no old pod that still works.
  strategy:
    type: RollingUpdate
    rollingUpdate: {maxSurge: 0, maxUnavailable: 100%}
  selector:
    matchLabels: {app: worker}
  template:
    metadata:
      labels: {app: worker}
    spec:
      terminationGracePeriodSeconds: 1
      containers:
        - name: worker
          image: ${IMAGE}
          imagePullPolicy: IfNotPresent
          command:
            - sh
            - -c
            - |
              echo "worker $${RELEASE} starting"
              until licence=$$(wget -q -O - http://licences/worker 2> /dev/null); do sleep 1; done
              if [ "$$licence" != valid ]; then
                echo "fatal: self-check failed with code 17" >&2
                exit 17
              fi
              touch /tmp/ready
              exec sleep 86400
          env: [{name: RELEASE, value: "1.0.0"}]
          readinessProbe:
            exec: {command: [cat, /tmp/ready]}
            periodSeconds: 2
          resources:
            requests: {cpu: 5m, memory: 8Mi}
            limits: {memory: 32Mi}
