apiVersion: v2
name: miniflux
description: The Miniflux feed reader
version: 0.9.1
appVersion: "2.3.5"
