# Explores in many pods: kubectl apply -f examples/ci/kubernetes-job.yaml
#
# Each pod of an indexed job has its number in JOB_COMPLETION_INDEX and explores that part of the
# seeds. Kubernetes does not tell a pod how many pods there are, so LOCKSTEP_SHARDS must equal
# `completions`. The results are on a shared volume, so a pod that was evicted continues where it
# stopped. When all pods are done, run `lockstep merge /results` in any pod that has the volume and
# the same program.
apiVersion: batch/v1
kind: Job
metadata:
  name: lockstep-explore
spec:
  completionMode: Indexed
  completions: 16
  parallelism: 16
  backoffLimit: 32
  template:
    spec:
      restartPolicy: OnFailure
      containers:
        - name: explore
          image: registry.example/lockstep:latest  # an image with the program at /usr/bin/lockstep
          command: ["/bin/sh", "-c"]
          args:
            # Exit code 1 means that a property was violated. That is a result, so the pod must not
            # run again.
            - lockstep explore --seeds 100000 --jobs 4 --shard auto --out /results || [ $? -eq 1 ]
          env:
            - name: LOCKSTEP_SHARDS
              value: "16"
          resources:
            requests: {cpu: "4", memory: 2Gi}
          volumeMounts:
            - {name: results, mountPath: /results}
      volumes:
        - name: results
          persistentVolumeClaim:
            claimName: lockstep-results  # ReadWriteMany
