package launch

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"soak/internal/input/runspec"
)

// composeIn has a combined node for each letter, which is its rack.
func composeIn(racks, folder, volume string) string {
	text := "services:\n"
	for i, rack := range racks {
		text += fmt.Sprintf(`  k%d:
    image: apache/kafka:4.4.0
    volumes: ["data%[1]d:%s"]
    environment:
      KAFKA_NODE_ID: %[1]d
      KAFKA_PROCESS_ROLES: broker,controller
      KAFKA_CONTROLLER_LISTENER_NAMES: CONTROLLER
      KAFKA_CONTROLLER_QUORUM_VOTERS: 0@k0:9093,1@k1:9093,2@k2:9093
      KAFKA_MIN_INSYNC_REPLICAS: 2
      KAFKA_DEFAULT_REPLICATION_FACTOR: 3
      KAFKA_BROKER_RACK: %[3]c
      KAFKA_LOG_DIRS: %s
`, i, volume, rack, folder)
	}
	return text
}

const statefulSetWithData = `apiVersion: apps/v1
kind: StatefulSet
metadata: {name: kafka}
spec:
  replicas: 3
  volumeClaimTemplates: [{metadata: {name: data}}]
  template:
    spec:
      containers:
        - image: apache/kafka:4.4.0
          volumeMounts: [{name: data, mountPath: /data}]
          env:
            - {name: KAFKA_PROCESS_ROLES, value: "broker,controller"}
            - {name: KAFKA_NODE_ID, valueFrom: {fieldRef: {fieldPath: "metadata.labels['apps.kubernetes.io/pod-index']"}}}
            - {name: KAFKA_CONTROLLER_QUORUM_VOTERS, value: "0@k0:9093,1@k1:9093,2@k2:9093"}
            - {name: KAFKA_CONTROLLER_LISTENER_NAMES, value: CONTROLLER}
            - {name: KAFKA_MIN_INSYNC_REPLICAS, value: "2"}
            - {name: KAFKA_DEFAULT_REPLICATION_FACTOR, value: "3"}
            - name: KAFKA_LOG_DIRS
              value: `

func TestFilesAreJudgedByWhereNodesAndDataLie(t *testing.T) {
	fakeReleases(t)
	const safe = "min.insync.replicas=2\ndefault.replication.factor=3\n"
	for _, c := range []struct{ file, text, want string }{
		{"a.properties", safe + "log.dirs=/data, /tmp/kafka-logs", "temporary-folder"},
		{"a.properties", safe + "log.dirs=/data\nlog.dir=/tmp/kafka-logs", ""},
		{"a.properties", safe + "log.cleaner.enable=false", "cleaner-off"},
		{"a.properties", safe + "controlled.shutdown.enable=false", "abrupt-stops"},
		{"a.properties", safe + "broker.rack=a", "unshown"},
		{"a.yaml", composeIn("aab", "/data", "/data"), "rack-stops rack-quorum"},
		{"a.yaml", composeIn("abc", "/tmp/logs", "/tmp/logs"), ""},
		{"a.yaml", composeIn("abc", "/tmp/logs", "/var/lib/kafka/data"), "temporary-folder"},
		{"a.yaml", strings.ReplaceAll(composeIn("abc", "/data", "/data"), `"data`, `"/tmp/data`), "temporary-folder temporary-folder temporary-folder"},
		{"a.yaml", statefulSetWithData + "/data/log", ""},
		{"a.yaml", statefulSetWithData + "/database", "ephemeral-storage"},
	} {
		if err := os.WriteFile(c.file, []byte(c.text), 0o600); err != nil {
			t.Fatal(err)
		}
		s, err := placeOnProcesses(t, Request{Spec: runspec.Spec{Release: "4.4.0", Config: c.file}}, Named("takeover"))
		if err != nil {
			t.Fatal(err)
		}
		var kinds []string
		for _, u := range s.called.Unsafe {
			kinds = append(kinds, u.Kind)
		}
		if u := s.settings.Unknown(); u.BrokerRacks+u.ControllerRacks != "" {
			kinds = append(kinds, "unshown")
		}
		if got := strings.Join(kinds, " "); got != c.want {
			t.Errorf("%q, want %q, for:\n%s", got, c.want, c.text)
		}
	}
}
