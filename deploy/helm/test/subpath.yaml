# Appends to an existing file, to which only fsGroup gives it access. Any error restarts the container.
apiVersion: v1
kind: Pod
metadata: {name: subpath}
spec:
  securityContext: {runAsUser: 1000, runAsGroup: 1000, fsGroup: 2000}
  containers:
    - name: subpath
      image: localhost/leasefs:ci
      command: [tini, --, sh, -ec, "while :; do date >>/volume/table; echo written; sleep 1; done"]
      resources:
        requests: {cpu: 50m}
      volumeMounts: [{name: volume, mountPath: /volume, subPath: db}]
  volumes:
    - name: volume
      persistentVolumeClaim: {claimName: second}
