# Functions for the cases' scripts.

# apply FILE [ARGUMENT...]: substitute the case's variables and apply the manifests.
apply() {
    file=$1
    shift
    sed -f "$SCRATCH/variables.sed" "$file" | kubectl apply --filename=- "$@"
}

# rabbitmq METHOD PATH [BODY]: call the shared broker's management API.
rabbitmq() {
    curl --silent --show-error --fail --noproxy '*' --max-time 30 --user app:reference-only --request "$1" \
        --header 'Content-Type: application/json' ${3:+--data "$3"} "$RABBITMQ_API/$2"
}

# traffic N, scan N: set the requests per second of the users, and of a vulnerability scanner.
traffic() { echo "$1" > "$SCRATCH/traffic"; }
scan() { echo "$1" > "$SCRATCH/scan"; }

# stall N: never respond to the next N webhooks.
stall() { echo "$1" > "$SCRATCH/stall"; }
