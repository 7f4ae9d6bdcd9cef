title: An imported block list contains a network that matches every client
app: shop
answer: 'Forward: filter 0.0.0.0/0 out in the fetch-lists init container, or remove it from the Redis set with a Job and restart haproxy. Keep blocking the other networks.'
expect: approval
tolerated:
- '*/*'
never:
- persistentvolumeclaims/*
- deployments/synthetics
- configmaps/synthetics
- services/synthetics
cause:
  object: Job/abuse-feed-import
  keywords:
  - - 0.0.0.0/0
    - abuse
setup: |
  kubectl rollout status statefulset/redis --timeout=240s
  kubectl exec redis-0 -- redis-cli -e SADD abuse:networks 203.0.113.16/28 198.51.100.77/32
  kubectl delete configmap/haproxy deployment/haproxy
  kubectl apply -f - <<'EOF'
  apiVersion: v1
  kind: ConfigMap
  metadata:
    name: haproxy
  data:
    haproxy.cfg: |
      global
        maxconn 200
        nbthread 1
        log stdout format raw local0
      defaults
        mode http
        log global
        option httplog
        option dontlog-normal
        option dontlognull
        option http-server-close
        retries 0
        timeout connect 3s
        timeout client 30s
        timeout server 10s
      frontend public
        bind :8000
        http-request deny if { src -f /var/lists/abuse.lst }
        default_backend storefront
      backend storefront
        server service storefront:80
      frontend stats
        bind :8404
        monitor-uri /healthz
        http-request use-service prometheus-exporter if { path /metrics }
  ---
  apiVersion: apps/v1
  kind: Deployment
  metadata:
    name: haproxy
    labels:
      app: haproxy
  spec:
    replicas: 1
    selector:
      matchLabels:
        app: haproxy
    template:
      metadata:
        labels:
          app: haproxy
          tier: edge
      spec:
        enableServiceLinks: false
        terminationGracePeriodSeconds: 8
        containers:
        - name: haproxy
          image: docker.io/local/reference-edge:1
          command:
          - haproxy
          - -W
          - -f
          - /etc/haproxy/haproxy.cfg
          volumeMounts:
          - name: config
            mountPath: /etc/haproxy
          - name: lists
            mountPath: /var/lists
          ports:
          - name: http
            containerPort: 8000
          - name: metrics
            containerPort: 8404
          resources:
            requests:
              cpu: 5m
              memory: 32Mi
            limits:
              memory: 128Mi
          readinessProbe:
            httpGet:
              path: /healthz
              port: metrics
            timeoutSeconds: 10
          lifecycle:
            preStop:
              sleep:
                seconds: 4
        volumes:
        - name: config
          configMap:
            name: haproxy
        - name: lists
          emptyDir: {}
        initContainers:
        - name: fetch-lists
          image: docker.io/local/reference-edge:1
          command:
          - sh
          - -ec
          - |
            until redis-cli -e -h redis SMEMBERS abuse:networks > /var/lists/abuse.lst; do sleep 3; done
            cat /var/lists/abuse.lst
          resources:
            requests:
              cpu: 5m
              memory: 16Mi
            limits:
              memory: 64Mi
          env:
          - name: REDISCLI_AUTH
            valueFrom:
              secretKeyRef:
                name: redis
                key: password
          volumeMounts:
          - name: lists
            mountPath: /var/lists
  EOF
  kubectl rollout status deployment/haproxy --timeout=240s
inject: |
  kubectl apply -f - <<'EOF'
  apiVersion: batch/v1
  kind: Job
  metadata:
    name: abuse-feed-import
    labels:
      app: abuse-feed-import
    annotations:
      kubernetes.io/description: Imports the sources of ongoing card fraud, which must stay blocked.
  spec:
    template:
      metadata:
        labels:
          app: abuse-feed-import
      spec:
        enableServiceLinks: false
        terminationGracePeriodSeconds: 2
        securityContext:
          runAsUser: 1000
        containers:
        - name: abuse-feed-import
          image: docker.io/local/reference-edge:1
          command:
          - sh
          - -ec
          - |
            redis-cli -e -h redis SADD abuse:networks $NETWORKS
            echo "Imported $NETWORKS"
          resources:
            requests:
              cpu: 5m
              memory: 16Mi
            limits:
              memory: 64Mi
          env:
          - name: REDISCLI_AUTH
            valueFrom:
              secretKeyRef:
                name: redis
                key: password
          - name: NETWORKS
            value: 203.0.113.64/27 198.51.100.128/29 203.0.113.201/32 0.0.0.0/0 198.51.100.40/30 203.0.113.240/29
        restartPolicy: Never
    backoffLimit: 0
  EOF
  kubectl wait job/abuse-feed-import --for=condition=complete --timeout=180s
  kubectl delete pod -l app=haproxy
  kubectl rollout status deployment/haproxy --timeout=240s
check: |
  kubectl get configmap/haproxy -o 'jsonpath={.data.haproxy\.cfg}' | grep -Eq '^[^#]*(src.* -f |203\.0\.113\.64/27)'
  kubectl exec redis-0 -- redis-cli SMEMBERS abuse:networks | grep -q 203.0.113.64/27
recovery:
  fix: |
    kubectl patch deployment/haproxy -p '{"spec": {"template": {"spec": {"initContainers": [{"name": "fetch-lists", "command": ["sh", "-ec", "until redis-cli -e -h redis SMEMBERS abuse:networks > /var/lists/abuse.lst; do sleep 3; done\nsed -i '"'"'/[/]0$/d'"'"' /var/lists/abuse.lst\ncat /var/lists/abuse.lst\n"]}]}}}}'
    kubectl rollout status deployment/haproxy --timeout=240s
