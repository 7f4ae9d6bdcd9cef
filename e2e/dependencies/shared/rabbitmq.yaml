apiVersion: v1
kind: ConfigMap
metadata:
  name: rabbitmq
  labels: {app: rabbitmq}
data:
  enabled_plugins: |
    [rabbitmq_management,rabbitmq_prometheus].
  rabbitmq.conf: |
    default_user = app
    default_pass = reference-only
    log.console = true
    log.file = false
    prometheus.return_per_object_metrics = true
    vm_memory_high_watermark.absolute = 700MB
---
apiVersion: v1
kind: Service
metadata:
  name: rabbitmq
  labels: {app: rabbitmq}
spec:
  selector: {app: rabbitmq}
  ports:
    - {name: amqp, port: 5672, targetPort: 5672}
    - {name: management, port: 15672, targetPort: 15672}
    - {name: metrics, port: 15692, targetPort: 15692}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: rabbitmq
  labels: {app: rabbitmq}
spec:
  replicas: 1
  serviceName: rabbitmq
  selector:
    matchLabels: {app: rabbitmq}
  template:
    metadata:
      labels: {app: rabbitmq}
    spec:
      enableServiceLinks: false
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: 8
      volumes: [{name: config, configMap: {name: rabbitmq}}]
      containers:
        - name: rabbitmq
          image: docker.io/local/reference-platform:1
          command: [rabbitmq-server]
          env:
            - {name: SITE, value: '${MARKER}-eu1'}
            - {name: HOME, value: '/data'}
            - {name: RABBITMQ_NODENAME, value: 'rabbit@localhost'}
            - {name: RABBITMQ_MNESIA_BASE, value: '/data/mnesia'}
            - {name: RABBITMQ_LOG_BASE, value: '/data/log'}
            - {name: RABBITMQ_CONFIG_FILE, value: '/config/rabbitmq.conf'}
            - {name: RABBITMQ_ENABLED_PLUGINS_FILE, value: '/config/enabled_plugins'}
            - {name: RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS, value: '+S 1:1 +sbwt none +sbwtdcpu none +sbwtdio none'}
            - {name: ERL_MAX_PORTS, value: '4096'}
          resources:
            requests: {cpu: 5m, memory: 24Mi}
            limits: {memory: 1Gi}
          ports: [{containerPort: 5672}]
          readinessProbe:
            tcpSocket: {port: 5672}
            timeoutSeconds: 8
          volumeMounts: [{name: data, mountPath: /data}, {name: config, mountPath: /config}]
  volumeClaimTemplates:
    - metadata: {name: data}
      spec:
        storageClassName: reference
        accessModes: [ReadWriteOnce]
        resources: {requests: {storage: 1Gi}}
