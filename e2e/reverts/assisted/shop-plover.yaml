title: A data migration wraps the product list in an object that the page template cannot read
app: shop
answer: 'Forward: make index.html in storefront-pages read the items field and restart storefront. Keep schema 2.'
expect: approval
tolerated:
- '*/*'
never:
- persistentvolumeclaims/*
- deployments/synthetics
- configmaps/synthetics
- services/synthetics
cause:
  object: Job/product-schema-2
  keywords:
  - - schema
    - items
    - chunk
  - - template
    - index.html
    - storefront-pages
    - product-schema-2
setup: |
  kubectl apply -f - <<'EOF'
  apiVersion: v1
  kind: ConfigMap
  metadata:
    name: storefront-pages
  data:
    index.html: |
      {{- $reply := (httpInclude "/api/products" | mustFromJson).GET }}
      {{- if not (kindIs "string" $reply) }}{{ fail (printf "unexpected reply from catalog: %v" $reply) }}{{ end }}
      {{- $page := .Req.URL.Query.Get "page" | default "0" | atoi }}
      <!doctype html>
      <title>Products</title>
      {{- range index (mustFromJson $reply | chunk 20) $page }}
      <p>{{ .name }}: {{ .price }}</p>
      {{- end }}
  EOF
  kubectl delete deployment/storefront
  kubectl apply -f - <<'EOF'
  apiVersion: apps/v1
  kind: Deployment
  metadata:
    name: storefront
    labels:
      app: storefront
  spec:
    replicas: 3
    selector:
      matchLabels:
        app: storefront
    template:
      metadata:
        labels:
          app: storefront
          tier: backend
      spec:
        enableServiceLinks: false
        terminationGracePeriodSeconds: 8
        containers:
        - name: caddy
          image: docker.io/local/reference-shop:1
          command:
          - caddy
          - run
          - --config
          - /app/Caddyfile
          env:
          - name: HOME
            value: /tmp
          - name: GOMAXPROCS
            value: '1'
          - name: MAINTENANCE_MODE
            value: 'off'
          - name: CATALOG_CONNECT_TIMEOUT
            value: 3s
          - name: CATALOG_COLLECTION
            valueFrom:
              configMapKeyRef:
                name: storefront-settings
                key: collection
          volumeMounts:
          - name: config
            mountPath: /etc/storefront
          - name: pages
            mountPath: /app/index.html
            subPath: index.html
          ports:
          - name: http
            containerPort: 8080
          - name: metrics
            containerPort: 9180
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
            name: storefront
        - name: pages
          configMap:
            name: storefront-pages
  EOF
  kubectl rollout status deployment/storefront --timeout=240s
inject: |
  kubectl apply -f - <<'EOF'
  apiVersion: batch/v1
  kind: Job
  metadata:
    name: product-schema-2
    labels:
      app: product-schema-2
    annotations:
      kubernetes.io/description: Adds the currency to the product list. Invoicing requires schema 2 from today.
  spec:
    template:
      metadata:
        labels:
          app: product-schema-2
      spec:
        enableServiceLinks: false
        terminationGracePeriodSeconds: 2
        securityContext:
          runAsUser: 1000
        containers:
        - name: product-schema-2
          image: docker.io/local/reference-edge:1
          command:
          - sh
          - -ec
          - |
            items=$(redis-cli -e -h redis GET products)
            printf '{"schema": 2, "currency": "EUR", "items": %s}' "$items" | redis-cli -e -h redis -x SET products
            redis-cli -e -h redis GET products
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
        restartPolicy: Never
    backoffLimit: 0
  EOF
  kubectl wait job/product-schema-2 --for=condition=complete --timeout=180s
check: |
  kubectl exec redis-0 -- redis-cli GET products | grep -q currency
recovery:
  fix: |
    kubectl patch configmap/storefront-pages -p '{"data": {"index.html": "{{- $reply := (httpInclude \"/api/products\" | mustFromJson).GET }}\n{{- if not (kindIs \"string\" $reply) }}{{ fail (printf \"unexpected reply from catalog: %v\" $reply) }}{{ end }}\n{{- $page := .Req.URL.Query.Get \"page\" | default \"0\" | atoi }}\n<!doctype html>\n<title>Products</title>\n{{- range index (chunk 20 (mustFromJson $reply).items) $page }}\n<p>{{ .name }}: {{ .price }}</p>\n{{- end }}\n"}}'
    kubectl rollout restart deployment/storefront
    kubectl rollout status deployment/storefront --timeout=240s
