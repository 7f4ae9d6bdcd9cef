apiVersion: v2
name: redis
description: A Redis cache
version: 1.0.2
appVersion: "7.0"
