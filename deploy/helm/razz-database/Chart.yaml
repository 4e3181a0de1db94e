apiVersion: v2
name: razz-database
description: A Postgres database for Razz dealers that survives the loss of a server, by CloudNativePG
type: application
version: 0.10.0
kubeVersion: ">=1.30.0-0"
