# docs/operating/kubernetes.md describes the installation.

# Required: an image built from the project's Dockerfile, as NAME:TAG.
image: ""
imagePullPolicy: IfNotPresent
# Names of Secrets.
imagePullSecrets: []
clusterDomain: cluster.local

# "required" never puts two masters or two chunkservers on one node. Use "preferred" with fewer than three nodes.
antiAffinity: required
# How long a server must be healthy before it is ready, and an upgrade or a drain may stop the next one.
# Meanwhile its old address expires from DNS caches, and the chunks that it missed are repaired.
settleSeconds: 30
# More JVM flags for all services. Heaps follow the memory limits.
javaOptions: ""
# The user and group of all pods but the driver's two on each node, which need root.
# "platform" names none, for a platform that assigns runAsUser and fsGroup itself, as OpenShift does.
userId: 10001

# By default the chart creates a CA once, and an init container of each pod issues that pod's certificate.
# The pod's container "renewer" issues it again when the CA changes. No other container sees the CA's key.
tls:
  # A Secret with your own CA, as tls.crt and tls.key, such as one from cert-manager.
  caSecret: ""
  # Or three Secrets with finished certificates, which keeps the CA's key out of Kubernetes. Each has ca.crt, and
  # NAME.crt and NAME.key for each name below. Running pods load renewed ones.
  #   master: SECRET        master1 to master3, for the host *.leasefs-master.NAMESPACE.svc.cluster.local
  #   chunkserver: SECRET   cs1, cs2, ..., for the host *.leasefs-chunkserver.NAMESPACE.svc.cluster.local
  #   client: SECRET        admin, csi, mirror and s3, with the role admin. Unless you set s3.httpsSecret,
  #                         issue s3 for the host leasefs-s3.NAMESPACE.svc.cluster.local.
  secrets: {}
  renewer:
    resources:
      requests: {cpu: 10m, memory: 16Mi}
      limits: {memory: 256Mi}

# Each section with "resources" also takes nodeSelector, tolerations, priorityClassName and podAnnotations.
master:
  # Settings of docs/reference/configuration.md, such as "trash.expiry: 24h". With --set, write trash-expiry=24h.
  settings: {}
  # An empty className selects the default StorageClass. To change a disk later, see docs/reference/deployment.md.
  storage: {className: "", size: 10Gi}
  # Holds four copies of the metadata, unless you set backup.keep. An empty className selects that of "storage".
  backupStorage: {className: "", size: 10Gi}
  resources:
    requests: {cpu: 250m}
    limits: {memory: 2Gi}

chunkserver:
  # Lowering it is refused until the servers with the highest numbers are drained: "leasefs node drain cs4 --wait".
  replicas: 3
  settings: {}
  storage: {className: "", size: 100Gi}
  resources:
    requests: {cpu: 250m}
    limits: {memory: 1Gi}

# An idle pod with the certificate "admin", for "kubectl exec".
# The Job that looks for undrained chunkservers before an upgrade uses this section too, even if the pod is disabled.
cli:
  enabled: true
  resources:
    requests: {cpu: 50m, memory: 32Mi}
    limits: {memory: 1Gi}

s3:
  enabled: false
  replicas: 2
  # Required: a Secret whose entry "keys" has lines of "ACCESS_KEY SECRET_KEY IDENTITY". The identity /tls/s3 is an
  # administrator. For any other, add NAME.crt, NAME.key and ca.crt to this Secret.
  keysSecret: ""
  # A Secret with tls.crt and tls.key. Without it, the gateway serves HTTPS with a certificate from the cluster's CA.
  httpsSecret: ""
  # Serves plain HTTP instead, which shows all objects to whoever can watch the network.
  plainHttp: false
  serviceType: ClusterIP
  # To name webhooks, set {webhooks: "NAME=URL,...", webhook-tokens: /keys}, and add each token to keysSecret
  # as the entry NAME. No webhook may then be named "keys".
  settings: {}
  resources:
    requests: {cpu: 100m}
    limits: {memory: 1Gi}

# Mirrors directories between this cluster and another. See docs/operating/mirror.md.
mirror:
  # One pod for each entry. A path begins with the cluster, "here" or "peer". For example:
  #   data: {source: "peer:/data", standby: "here:/data", every: 1m, maxLag: 10m, bwlimit: 50MiB}
  # To turn the site lease off again, set maxLag to 0s. Removing the key keeps the lease.
  directories: {}
  peer:
    # The other cluster's masters, as HOST:PORT. The pods must also reach its chunkservers.
    masters: []
    # A Secret with the other cluster's ca.crt, and an administrator's tls.crt and tls.key from that CA.
    secret: ""
  resources:
    requests: {cpu: 100m}
    limits: {memory: 1Gi}

csi:
  # Only one release in a Kubernetes cluster can run the driver. Its namespace must allow privileged pods.
  enabled: true
  kubeletDirectory: /var/lib/kubelet
  # Creates the ResourceQuota without which some clusters, such as GKE's, refuse pods of a critical priority class.
  priorityQuota: true
  # Creates, expands and snapshots volumes. Static volumes need neither it nor the sidecars.
  controller:
    enabled: true
    resources:
      requests: {cpu: 50m, memory: 192Mi}
      limits: {memory: 512Mi}
  sidecars:
    # Required: the registry and path of the Kubernetes CSI project's images, as HOST/sig-storage.
    registry: ""
    provisioner: csi-provisioner:v6.3.0
    resizer: csi-resizer:v1.14.0
    # Runs only if the VolumeSnapshot API is installed.
    snapshotter: csi-snapshotter:v8.3.0
  storageClass:
    # Also the name of the VolumeSnapshotClass.
    name: leasefs
    reclaimPolicy: Delete
    allowVolumeExpansion: true
    # See docs/reference/deployment.md. The values are strings: {maxFiles: "100000", chunkSize: 2MiB}, or use --set-string.
    parameters: {}
    mountOptions: []
  # Answers the kubelet. Run it on the same nodes as the mounter.
  node:
    priorityClassName: system-node-critical
    tolerations: [{operator: Exists}]
    resources:
      requests: {cpu: 50m, memory: 128Mi}
      limits: {memory: 512Mi}
  # Serves all mounts of a node. A change takes effect only when its pod is deleted.
  mounter:
    # How long a system call waits for an unreachable cluster before it fails.
    timeout: 5m
    priorityClassName: system-node-critical
    tolerations: [{operator: Exists}]
    resources:
      requests: {cpu: 100m, memory: 512Mi}
      limits: {memory: 2Gi}
