#!/bin/sh
set -eu
kubectl --namespace "$NAMESPACE" set env deployment/app JAVA_TOOL_OPTIONS=-Xmx160m
