# Runs a gate in pods every night, with new seeds. The night's Job fails unless the gate passes.
# Its log has the verdict, and the seed of each run.
#
# 1. Build an image that also has kubectl. FILE is a static kubectl for Linux:
#      make image IMAGE=registry.example.com/soak:1 KUBECTL=FILE
#    Or let Docker compile Soak and download kubectl (untested):
#      docker build --target runner --build-arg COMMIT=$(git rev-parse HEAD) -t IMAGE .
# 2. Push the image, and put its name below, twice.
# 3. kubectl create configmap soak-nightly --from-file=gate.yaml
# 4. kubectl apply -f soak-jobs.yaml -f soak-cronjob.yaml
#
# The image runs as user 65532. On OpenShift, leave fsGroup out. With a service mesh, turn the
# injection off for this pod, as with the label sidecar.istio.io/inject: "false".
apiVersion: v1
kind: ServiceAccount
metadata: {name: soak}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: soak-jobs}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: soak-jobs}
subjects: [{kind: ServiceAccount, name: soak}]
---
apiVersion: batch/v1
kind: CronJob
metadata: {name: soak-nightly}
spec:
  schedule: "0 2 * * *"
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      backoffLimit: 0  # a retry could turn a violation into a pass
      template:
        spec:
          serviceAccountName: soak
          restartPolicy: Never
          securityContext: {runAsNonRoot: true, fsGroup: 65532, seccompProfile: {type: RuntimeDefault}}
          containers:
            - name: soak
              image: IMAGE
              args: [gate, /gate/gate.yaml, --on, kubernetes, --runner-image, IMAGE, --out, /results]
              resources: {requests: {cpu: 100m, memory: 512Mi}}
              securityContext: {allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}
              volumeMounts: [{name: gate, mountPath: /gate}, {name: results, mountPath: /results}, {name: tmp, mountPath: /tmp}]
          volumes:
            - {name: gate, configMap: {name: soak-nightly}}
            - {name: results, emptyDir: {}}  # a persistentVolumeClaim keeps the run folders
            - {name: tmp, emptyDir: {}}
