#!/bin/sh
set -eu
kubectl --namespace "$NAMESPACE" set env deployment/app APP_VERSION=3.1.0
