apiVersion: v2
name: razz-dealer
description: Dealers for Razz poker, on a Postgres database that exists already
type: application
version: 0.10.0
appVersion: 0.10.0
kubeVersion: ">=1.30.0-0"
