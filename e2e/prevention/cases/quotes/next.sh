#!/bin/sh
set -eu
kubectl --namespace "$NAMESPACE" delete pod redis-0 --wait=false
