package cluster

import (
	"context"
	"fmt"
	"os"
)

const storageClass = `apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata:
  name: local
  annotations: {storageclass.kubernetes.io/is-default-class: "true"}
provisioner: kubernetes.io/no-provisioner
`

const volume = `---
apiVersion: v1
kind: PersistentVolume
metadata: {name: %s}
spec:
  storageClassName: local
  capacity: {storage: 100Gi}
  accessModes: [ReadWriteOnce]
  local: {path: %q}
  nodeAffinity:
    required:
      nodeSelectorTerms:
        - matchExpressions: [{key: kubernetes.io/hostname, operator: In, values: [%s]}]
`

// AddVolumes adds empty local PersistentVolumes of the default class. Each serves one claim, and
// is never used again. A new cluster has twelve.
func (c *Cluster) AddVolumes(ctx context.Context, count int) error {
	manifest := storageClass
	for range count {
		name := "local-" + randomName()
		path := c.dir.path("volumes/" + name)
		if err := os.Mkdir(path, 0o755); err != nil {
			return fmt.Errorf("making a volume: %w", err)
		}
		manifest += fmt.Sprintf(volume, name, path, nodeName)
	}
	return c.Apply(ctx, manifest)
}
