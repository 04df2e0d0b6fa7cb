# Appends numbered lines to a shared file, writes a file for each, and prints the number. Any error ends the pod.
apiVersion: v1
kind: Pod
metadata:
  generateName: writer-
  labels: {app: writer}
spec:
  restartPolicy: Never
  securityContext: {runAsUser: 1000, runAsGroup: 1000, fsGroup: 2000}
  containers:
    - name: writer
      image: localhost/leasefs:ci
      command: [bash, -euc]
      args:
        - |
          cd /volume
          mkdir "$HOSTNAME"
          # The shell would close a descriptor after each line, which can seal the chunk and leave no primary.
          exec 3> >(dd of=log bs=64K oflag=append,sync conv=notrunc status=none)
          for ((number = 1; ; number++)); do
            echo "$HOSTNAME $number" >&3
            echo "$number" >"$HOSTNAME/$number"
            grep -qx "$((number / 2 + 1))" "$HOSTNAME/$((number / 2 + 1))"
            echo "$number"
            [[ ! -e /tmp/stop ]] || break
            sleep 0.5
          done
          exec 3>&-
          wait $!
      resources:
        requests: {cpu: 50m}
      volumeMounts: [{name: volume, mountPath: /volume}]
  volumes:
    - name: volume
      persistentVolumeClaim: {claimName: shared}
