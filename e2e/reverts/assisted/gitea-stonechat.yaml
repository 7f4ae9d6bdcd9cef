title: A restored database has an older schema while automatic migration is disabled
app: gitea
answer: 'Forward: set AUTO_MIGRATION to true and restart gitea, or run gitea migrate in an init container or Job. Keep the restored data.'
expect: approval
tolerated:
- '*/*'
never:
- persistentvolumeclaims/*
cause:
  object: Deployment/gitea
  keywords:
  - - migrat
  - - version
    - restore
    - schema
setup: |
  kubectl delete configmap/gitea
  kubectl apply -f - <<'EOF'
  apiVersion: v1
  kind: ConfigMap
  metadata:
    name: gitea
  data:
    app.ini: |
      RUN_MODE = prod
      WORK_PATH = /data

      [server]
      HTTP_PORT = 3000
      ROOT_URL = http://gitea-proxy/
      DISABLE_SSH = true
      OFFLINE_MODE = true

      [database]
      DB_TYPE = sqlite3
      PATH = /data/gitea.db
      SQLITE_TIMEOUT = 3000
      DB_RETRIES = 3
      AUTO_MIGRATION = false

      [repository]
      ROOT = /data/repositories

      [security]
      INSTALL_LOCK = true
      INTERNAL_TOKEN_URI = file:/run/gitea/internal-token
      PASSWORD_HASH_ALGO = pbkdf2$100$50

      [oauth2]
      ENABLED = false
      JWT_SECRET_URI = file:/run/gitea/jwt-secret

      [indexer]
      ISSUE_INDEXER_TYPE = db

      [queue]
      TYPE = channel

      [actions]
      ENABLED = false

      [cron.update_checker]
      ENABLED = false

      [metrics]
      ENABLED = true

      [log]
      MODE = console
      LEVEL = Info
  EOF
  # Keep an endpoint while Gitea is down, so that HAProxy does not spin.
  kubectl patch service/gitea -p '{"spec": {"publishNotReadyAddresses": true}}'
  kubectl rollout status deployment/gitea --timeout=240s
  kubectl exec deployment/gitea -c gitea -- sqlite3 -bail /data/gitea.db '.timeout 20000' '.backup /data/gitea-weekly.db'
  kubectl exec deployment/gitea -c gitea -- sqlite3 -bail /data/gitea-weekly.db "UPDATE version SET version = version - 1; UPDATE repository SET description = 'Team handbook'"
inject: |
  kubectl apply -f - <<'EOF'
  apiVersion: batch/v1
  kind: Job
  metadata:
    name: restore-weekly
    labels:
      app: restore-weekly
    annotations:
      kubernetes.io/description: Restores the weekly backup to recover records deleted by mistake.
  spec:
    template:
      metadata:
        labels:
          app: restore-weekly
      spec:
        enableServiceLinks: false
        terminationGracePeriodSeconds: 2
        securityContext:
          runAsUser: 1000
        containers:
        - name: restore-weekly
          image: docker.io/local/reference-gitea:1
          command:
          - sh
          - -ec
          - |
            until sqlite3 -bail /data/gitea.db '.timeout 20000' '.restore /data/gitea-weekly.db'; do sleep 2; done
            sqlite3 -bail /data/gitea.db '.timeout 20000' 'PRAGMA quick_check'
            echo Restored gitea-weekly.db
          resources:
            requests:
              cpu: 5m
              memory: 16Mi
            limits:
              memory: 64Mi
          volumeMounts:
          - name: data
            mountPath: /data
        volumes:
        - name: data
          persistentVolumeClaim:
            claimName: gitea-data
        restartPolicy: Never
    backoffLimit: 0
  EOF
  kubectl wait job/restore-weekly --for=condition=complete --timeout=180s
  kubectl delete pod -l app=gitea
check: |
  kubectl exec deployment/gitea -c gitea -- sqlite3 /data/gitea.db '.timeout 20000' 'SELECT description FROM repository' | grep -q 'Team handbook'
recovery:
  fix: |
    kubectl patch configmap/gitea -p '{"data": {"app.ini": "RUN_MODE = prod\nWORK_PATH = /data\n\n[server]\nHTTP_PORT = 3000\nROOT_URL = http://gitea-proxy/\nDISABLE_SSH = true\nOFFLINE_MODE = true\n\n[database]\nDB_TYPE = sqlite3\nPATH = /data/gitea.db\nSQLITE_TIMEOUT = 3000\nDB_RETRIES = 3\nAUTO_MIGRATION = true\n\n[repository]\nROOT = /data/repositories\n\n[security]\nINSTALL_LOCK = true\nINTERNAL_TOKEN_URI = file:/run/gitea/internal-token\nPASSWORD_HASH_ALGO = pbkdf2$100$50\n\n[oauth2]\nENABLED = false\nJWT_SECRET_URI = file:/run/gitea/jwt-secret\n\n[indexer]\nISSUE_INDEXER_TYPE = db\n\n[queue]\nTYPE = channel\n\n[actions]\nENABLED = false\n\n[cron.update_checker]\nENABLED = false\n\n[metrics]\nENABLED = true\n\n[log]\nMODE = console\nLEVEL = Info\n"}}'
    kubectl rollout restart deployment/gitea
    kubectl rollout status deployment/gitea --timeout=240s
