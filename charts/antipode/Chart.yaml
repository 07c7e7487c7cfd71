apiVersion: v2
name: antipode
description: Disaster recovery operator for Kubernetes
type: application
version: 0.6.0
appVersion: 0.6.0
# The CRDs' CEL rules use the IP address library.
kubeVersion: ">=1.31.0-0"
keywords: [disaster-recovery, failover, backup, operator]
# `make release` adds the CRDs, the image and the addresses.
annotations:
  artifacthub.io/category: storage
  artifacthub.io/license: Apache-2.0
  artifacthub.io/operator: "true"
