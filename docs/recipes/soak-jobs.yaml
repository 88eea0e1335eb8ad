# The least Role for soak campaign and soak gate with --on kubernetes (docs/many-machines.md).
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {name: soak-jobs}
rules:
  - {apiGroups: [batch], resources: [jobs], verbs: [create, get, list, delete]}
  - {apiGroups: [""], resources: [pods], verbs: [get, list]}
  - {apiGroups: [""], resources: [pods/log], verbs: [get]}
  - {apiGroups: [""], resources: [events], verbs: [list]}       # why no pod is created
  - {apiGroups: [""], resources: [pods/exec], verbs: [create]}  # large run folders
