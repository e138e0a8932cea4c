apiVersion: v2
name: predastore
description: S3-compatible, erasure-coded object store
# Also the default image tag.
version: 0.8.0
# The sleep action of the preStop hook is enabled by default from 1.30.
kubeVersion: ">=1.30.0-0"
