# Functions for cases that deploy from a CI job or from git. They use those in ../functions.sh.

# lend_account: create the pipeline's ServiceAccount, and lend it as the manual describes.
lend_account() {
    kubectl create serviceaccount deployer
    kubectl create rolebinding deployer --clusterrole=admin --serviceaccount="$NAMESPACE:deployer"
    incident-commander lend deployer --namespace "$NAMESPACE" | kubectl apply --filename=-
    kubectl annotate namespace "$NAMESPACE" incidentcommander.io/deploy-account=deployer
}

# start_job RELEASE WAIT_FLAG [ARGUMENT...]: upgrade in the background, and record the exit code and the seconds.
# With the suite's option --release-status, that command replaces the flag.
start_job() {
    (
        began=$(date +%s) code=0
        run_job "$@" || code=$?
        echo "[$code, $(($(date +%s) - began))]" > "$SCRATCH/job.json"
    ) < /dev/null > "$SCRATCH/job.log" 2>&1 &
}

run_job() {
    [ -n "$RELEASE_STATUS" ] || { upgrade "$@"; return; }
    release=$1
    shift 2
    upgrade "$release" "$@" && incident-commander release status "helm/$release" --namespace "$NAMESPACE"
}

# check_release RELEASE: Helm's status and values agree with the cluster, and an unrelated upgrade succeeds.
check_release() {
    helm status "$1" | grep -x 'STATUS: deployed'
    helm get values "$1" --output yaml > "$SCRATCH/values.yaml"
    helm template "$1" "$CHARTS/$1" --no-hooks --values "$SCRATCH/values.yaml" > "$SCRATCH/expected.yaml"
    kubectl diff --filename "$SCRATCH/expected.yaml"
    upgrade "$1" --wait --timeout 200s --set-string podAnnotations.unrelated=1
}

# install_from_git LAYOUT RELEASE [VALUES]: push the chart with those values, and let a file in layouts/ deploy it.
install_from_git() {
    git init --quiet --initial-branch main "$SCRATCH/git"
    cp -RL "$CHARTS/$2" "$SCRATCH/git/chart"
    echo "${3:-"{}"}" > "$SCRATCH/git/chart/base.yaml"
    sed "s|[$]{NAMESPACE}|$NAMESPACE|g; s|[$]{RELEASE}|$2|g; s|[$]{GIT_URL}|$GIT_URL|g" \
        "$LAYOUTS/$1.yaml" > "$SCRATCH/layout.yaml"
    push "$2" '{}'
    kubectl apply --filename "$SCRATCH/layout.yaml"
    kubectl wait "deployment/$2" --for=create --timeout 200s
    wait_for_rollout "deployment/$2"
}

push() {
    echo "$2" > "$SCRATCH/git/chart/change.yaml"
    mkdir -p "$SCRATCH/git/rendered"
    (
        cd "$SCRATCH/git"
        render "$1" --no-hooks --values chart/base.yaml --values chart/change.yaml > rendered/all.yaml
        git add --all
        git -c user.name=Developer -c user.email=developer@example.com commit --quiet --allow-empty --message "Update $1"
        git -c "http.extraHeader=Authorization: token $GIT_TOKEN" push --quiet "$GIT_URL" main
    )
}

# commit RELEASE VALUES: replace the values of the previous commit, push, and do what the forge's webhook does.
commit() {
    push "$@"
    if grep -q argoproj "$SCRATCH/layout.yaml"; then
        kubectl annotate --overwrite --namespace argocd "application/$NAMESPACE" argocd.argoproj.io/refresh=normal
    else
        kubectl annotate --overwrite "gitrepository/$1" "reconcile.fluxcd.io/requestedAt=$(date +%s)"
    fi
}

# check_next_commit RELEASE: a commit that corrects the values is deployed, with no other step.
check_next_commit() {
    commit "$1" 'podAnnotations: {corrected: "1"}'
    kubectl wait "deployment/$1" --for='jsonpath={.spec.template.metadata.annotations.corrected}=1' --timeout 200s
    wait_for_rollout "deployment/$1"
}

# remove_layout: delete the objects of Argo CD or Flux.
remove_layout() { kubectl delete --wait=false --filename "$SCRATCH/layout.yaml"; }
