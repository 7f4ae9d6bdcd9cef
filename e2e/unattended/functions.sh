# Functions for the cases' scripts, which run in the application's folder.

# apply FILE: substitute the namespace and apply the manifests.
apply() { sed "s/[$]{NAMESPACE}/$NAMESPACE/g" "$1" | kubectl apply --filename=-; }

# install RELEASE CHART [ARGUMENT...]: install a chart with RELEASE.values.yaml, if that exists, and wait for it.
install() {
    release=$1 chart=$CHARTS/$2
    shift 2
    [ ! -e "$release.values.yaml" ] || set -- --values "$release.values.yaml" "$@"
    helm install "$release" "$chart" --wait --timeout 280s "$@"
}

# upgrade RELEASE [ARGUMENT...]: change some values of the release that is named after its chart.
upgrade() {
    release=$1
    shift
    helm upgrade "$release" "$CHARTS/$release" --reuse-values "$@"
}

# sql STATEMENTS [POD]: run SQL in Miniflux's database as the superuser.
sql() {
    kubectl exec "${2:-postgresql-0}" --container postgresql -- \
        psql --host /tmp --username postgres --dbname miniflux --set ON_ERROR_STOP=1 --command "$1"
}

# disconnect: end Miniflux's sessions on the primary.
disconnect() { sql "SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE usename = 'miniflux'"; }

# redis COMMAND...: run a Redis command.
redis() { kubectl exec deployment/redis -- redis-cli "$@"; }

# add_reader: create the Miniflux user whose API key the client sends.
add_reader() {
    sql "INSERT INTO users (username, password) VALUES ('reader', '');
         INSERT INTO categories (user_id, title) SELECT id, 'All' FROM users;
         INSERT INTO api_keys (user_id, token, description) SELECT id, 'reference-only', 'Mobile app' FROM users"
}

# render NAME [ARGUMENT...]: print a chart as plain manifests, without Helm's labels.
render() {
    release=$1
    shift
    [ ! -e "$release.values.yaml" ] || set -- --values "$release.values.yaml" "$@"
    helm template "$release" "$CHARTS/$release" "$@" > "$SCRATCH/rendered.yaml"
    sed '/managed-by: Helm/d; /helm.sh\/chart:/d' "$SCRATCH/rendered.yaml"
}

# deploy NAME [ARGUMENT...]: apply those manifests with kubectl.
deploy() { render "$@" | kubectl apply --filename=-; }

# wait_for_rollout WORKLOAD: wait until the workload is rolled out.
wait_for_rollout() { kubectl rollout status "$1" --timeout 280s; }

# add_probe APPLICATION MODULE URL: add a blackbox probe to the application's alert.
add_probe() {
    kubectl apply --filename=- <<PROBE
apiVersion: monitoring.coreos.com/v1
kind: Probe
metadata: {name: $1-extra}
spec:
  jobName: $1-probe
  module: $2
  prober: {url: "blackbox.monitoring.svc:9115"}
  targets: {staticConfig: {static: ["$3"]}}
PROBE
}

# declare_rollback OBJECT VALUE: declare whether the deployments of a workload or Namespace may be rolled back.
declare_rollback() { kubectl annotate "$1" "incidentcommander.io/rollback=$2" --overwrite; }
