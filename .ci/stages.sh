# shellcheck shell=bash
# Functions that .ci/run and .ci/release share. The caller sets `logs` and lists its `all_stages` first.
# A stage leaves NAME.log and NAME.result in that directory. pytest adds NAME.failures and NAME.durations.tsv.
: "${logs:?}" "${all_stages:?}"
export CI=true

# mypy validates its cache by content, so a new clone checks only the modules that a change affects.
export MYPY_CACHE_DIR=${MYPY_CACHE_DIR:-${XDG_CACHE_HOME:-~/.cache}/incident-commander/mypy}
# As in the Makefile: the scenarios, which run without it, start many Python processes.
unset PYTHONDONTWRITEBYTECODE

revision=$(git describe --always --dirty --exclude '*' 2> /dev/null || echo "an unknown commit")

# Discard the earlier results of these stages, select them for this run, and start the deadline.
begin() { # TIMEOUT_SECONDS STAGE...
    local timeout=$1 name
    shift
    selected=(venv "$@")
    mkdir -p "$logs"
    for name in "${selected[@]}"; do rm -f "$logs/$name".{log,result,failures,durations.tsv}; done
    trap finish EXIT
    spawn enforce_deadline "$timeout" > /dev/null 2>&1
    targets venv
}

is_selected() { # STAGE
    [[ " ${selected[*]} " == *" $1 "* ]]
}

has_passed() { # STAGE
    grep -qs ^passed "$logs/$1.result"
}

# End with at most about 100 lines that explain the result, because CI systems truncate long logs.
finish() {
    local job name broken=()
    set +e
    for job in $(jobs -p); do kill -- "-$job" 2> /dev/null; done
    for name in "${selected[@]}"; do
        [[ -e $logs/$name.log ]] && ! has_passed "$name" && broken+=("$name")
    done
    for name in "${broken[@]}"; do explain "$name" $((80 / ${#broken[@]} - 1)) | cut -c 1-240; done
    printf '\n==> this run took %d s\n' "$SECONDS"
    for name in venv "${all_stages[@]}"; do echo "$name $(describe "$name")"; done | tee "$logs/summary" | sed 's/^/    /'
}

describe() { # STAGE
    if [[ -e $logs/$1.result ]]; then
        local result
        result=$(< "$logs/$1.result")
        is_selected "$1" && echo "${result% at *}" || echo "$result (earlier run)"
    elif [[ -e $logs/$1.log ]]; then
        echo "DID NOT FINISH"
    else
        echo "not run"
    fi
}

explain() { # STAGE MAX_LINES
    local failures=$logs/$1.failures count
    if [[ -s $failures ]]; then
        count=$(grep -c ^FAILED "$failures")
        echo "==> $1: $count failed"
        awk -v max=$(($2 / count)) '/^FAILED/ { line = 0 } ++line == 1 || line <= max' "$failures"
    else
        echo "==> $1: end of $logs/$1.log"
        tail -n "$2" "$logs/$1.log"
    fi
}

stage() { # NAME COMMAND...
    local name=$1 started=$SECONDS result=passed count
    shift
    is_selected "$name" || return 0
    printf '\n==> %s: started at %d s, logging to %s\n' "$name" "$SECONDS" "$logs/$name.log"
    "$@" > "$logs/$name.log" 2>&1 || result=FAILED
    printf '\n==> %s: output\n%s\n' "$name" "$(< "$logs/$name.log")"
    # pytest, Playwright and the scenarios all end with such a count.
    count=$(grep -oE '[0-9]+ passed' "$logs/$name.log" | tail -n 1) || true
    echo "$result in $((SECONDS - started)) s${count:+ ($count)} at $revision" > "$logs/$name.result"
    echo "$name $(describe "$name")"
    [[ $result == passed ]]
}

# Run each make target as a stage of that name, and fail at the end if any failed.
targets() { # TARGET...
    local target code=0
    for target; do stage "$target" nice -n "${niceness:-0}" make "$target" "RECORD=$logs/$target" || code=1; done
    return "$code"
}

# Start a command in a separate process group, which finish() can stop.
spawn() { # COMMAND...
    set -m
    "$@" < /dev/null &
    set +m
}

enforce_deadline() { # SECONDS
    sleep "$1"
    kill $$
}

# Run targets in the background beside a command that mostly waits.
overlap() { # NICENESS "TARGET..." COMMAND...
    local background_niceness=$1 names code=0 background
    read -ra names <<< "$2"
    shift 2
    niceness=$background_niceness spawn targets "${names[@]}"
    background=$!
    spawn "$@"
    wait $! || code=1
    wait "$background" || code=1
    return "$code"
}

# On an overloaded machine a workload may not start in time. The suite exits with 75 if that is all that failed, and those
# scenarios run once more. Any other failure is final. The suite is called directly because make hides the exit code.
run_scenarios() { # SCENARIO...
    local code=0
    .venv/bin/python -m e2e "$@" || code=$?
    ((code == 75)) || return "$code"
    echo "retrying scenarios whose set-up timed out"
    .venv/bin/python -m e2e --failed
}

# npm waits forever for a download that stalls after its first bytes.
install_npm_packages() {
    local use_cache
    for use_cache in true false true; do # A cached index may lack a newly locked version.
        npm_config_prefer_offline=$use_cache timeout --kill-after=5 240 make console-packages console-pages && return
    done
}
