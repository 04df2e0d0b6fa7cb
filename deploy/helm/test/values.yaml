# For .ci/kubernetes-check: one node with two cores, which cannot pull the sidecars.
image: localhost/leasefs:ci
imagePullPolicy: Never
antiAffinity: preferred
javaOptions: -XX:TieredStopAtLevel=1
master:
  settings: {chunk.size: 1MiB}
  resources: &small
    requests: {cpu: 100m, memory: 256Mi}
    limits: {memory: 512Mi}
chunkserver:
  # With three, there would be no server to copy a chunk to.
  replicas: 4
  resources: *small
s3: {enabled: true, replicas: 1, keysSecret: s3-keys, resources: *small}
csi:
  controller: {enabled: false}
  mounter: {resources: *small}
