apiVersion: v2
name: gitea
description: Gitea with SQLite on a volume
version: 1.4.0
appVersion: "1.25.5"
