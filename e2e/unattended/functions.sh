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
