apiVersion: v2
name: leasefs
description: A secure LeaseFS cluster, with an S3 gateway and a CSI driver for shared volumes
type: application
version: 0.8.0
appVersion: 0.8.0
# Servers take their numbers from the label apps.kubernetes.io/pod-index.
kubeVersion: ">=1.28.0-0"
