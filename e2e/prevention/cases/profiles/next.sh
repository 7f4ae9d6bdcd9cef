#!/bin/sh
set -eu
kubectl --namespace "$NAMESPACE" set env deployment/memcached CACHE_MEGABYTES=150
