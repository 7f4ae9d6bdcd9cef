apiVersion: v1
kind: Service
metadata:
  name: etcd
  labels: {app: etcd}
spec:
  selector: {app: etcd}
  ports:
    - {name: client, port: 2379, targetPort: client}
    - {name: metrics, port: 2381, targetPort: metrics}
---
apiVersion: v1
kind: Service
metadata:
  name: etcd-peers
  labels: {app: etcd}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {app: etcd}
  ports:
    - {name: peer, port: 2380, targetPort: peer}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: etcd
spec:
  minAvailable: 2
  selector:
    matchLabels: {app: etcd}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: etcd
  labels: {app: etcd}
spec:
  replicas: 3
  serviceName: etcd-peers
  podManagementPolicy: Parallel
  selector:
    matchLabels: {app: etcd}
  template:
    metadata:
      labels: {app: etcd}
    spec:
      enableServiceLinks: false
      terminationGracePeriodSeconds: 15
      containers:
        - name: etcd
          image: docker.io/local/reference-etcd:1
          imagePullPolicy: IfNotPresent
          command: [etcd]
          args:
            - --name=$(POD_NAME)
            - --data-dir=/data/etcd
            - --listen-client-urls=http://0.0.0.0:2379
            - --listen-peer-urls=http://0.0.0.0:2380
            - --listen-metrics-urls=http://0.0.0.0:2381
            - --advertise-client-urls=http://$(POD_NAME).etcd-peers:2379
            - --initial-advertise-peer-urls=http://$(POD_NAME).etcd-peers:2380
            - --initial-cluster=etcd-0=http://etcd-0.etcd-peers:2380,etcd-1=http://etcd-1.etcd-peers:2380,etcd-2=http://etcd-2.etcd-peers:2380
            - --initial-cluster-token=${NAMESPACE}
            - --quota-backend-bytes=4194304
            - --auto-compaction-retention=1h
            - --pre-vote
            - --logger=zap
            # These settings save CPU and disk I/O on a shared test host.
            - --heartbeat-interval=1000
            - --election-timeout=10000
            - --backend-batch-interval=1s
            - --unsafe-no-fsync
          env:
            - name: POD_NAME
              valueFrom:
                fieldRef: {fieldPath: metadata.name}
            - {name: GOMAXPROCS, value: "1"}
          ports:
            - {name: client, containerPort: 2379}
            - {name: peer, containerPort: 2380}
            - {name: metrics, containerPort: 2381}
          volumeMounts:
            - {name: data, mountPath: /data}
          resources:
            requests: {cpu: 5m, memory: 16Mi}
            limits: {memory: 128Mi}
          readinessProbe:
            httpGet: {path: "/health?exclude=NOSPACE", port: metrics}
            periodSeconds: 15
            timeoutSeconds: 10
          livenessProbe:
            tcpSocket: {port: metrics}
            periodSeconds: 60
            timeoutSeconds: 10
            failureThreshold: 10
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        storageClassName: reference
        resources:
          requests: {storage: 1Gi}
