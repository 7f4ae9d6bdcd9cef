# Ready while the Service ledger in another namespace responds.
apiVersion: apps/v1
kind: Deployment
metadata: {name: caller, namespace: "${NAMESPACE}", labels: {app: caller}}
spec:
  replicas: 2
  selector: {matchLabels: {app: caller}}
  template:
    metadata:
      labels: {app: caller}
    spec:
      terminationGracePeriodSeconds: 1
      containers:
        - name: caller
          image: ${IMAGE}
          imagePullPolicy: IfNotPresent
          command:
            - sh
            - -c
            - |
              while sleep 1; do
                if wget -q -T 1 -O - "$$WEB_URL" > /tmp/page; then touch /tmp/ready
                else rm -f /tmp/ready; echo "ERROR cannot reach $$WEB_URL"; fi
              done
          env: [{name: WEB_URL, value: "http://ledger.${NAMESPACE}-bank.svc.cluster.local:80/"}]
          readinessProbe:
            exec: {command: [cat, /tmp/ready]}
            periodSeconds: 2
          resources:
            requests: {cpu: 5m, memory: 8Mi}
            limits: {memory: 32Mi}
