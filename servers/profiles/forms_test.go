package profiles

import (
	"encoding/binary"
	"errors"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"testing"
	"time"
	"unicode/utf16"

	"golang.org/x/tools/txtar"

	"soak/internal/input/yamlfile"
	"soak/internal/testkit/longtest"
	"soak/servers"
)

func inUTF16(text []byte) []byte {
	wide := []byte("\xff\xfe")
	for _, unit := range utf16.Encode([]rune(strings.ReplaceAll(string(text), "\n", "\r\n"))) {
		wide = binary.LittleEndian.AppendUint16(wide, unit)
	}
	return wide
}

// outcomeOf lists what is taken from files and what differs, or the error and its hint.
func outcomeOf(t *testing.T, files string) string {
	t.Helper()
	l, err := Lay(kafkaProfile(t), files, func(name string) (string, bool) {
		value, isSet := map[string]string{"THREADS": "16"}[name]
		return value, isSet
	})
	if wrong, is := errors.AsType[*yamlfile.Error](err); is {
		return fmt.Sprintf("error: %v\nhint: %s\n", err, wrong.Hint)
	}
	var lines []string
	for _, key := range slices.Sorted(maps.Keys(l.Taken)) {
		lines = append(lines, key+"="+l.Taken[key])
	}
	if strings.Contains(fmt.Sprint(l.Words(), string(l.Text()), l.Differences), "hunter2") {
		t.Errorf("%s: a secret is shown or stored", files)
	}
	return strings.Join(append(lines, l.Differences.Lines()...), "\n") + "\n"
}

func TestFormsOfSettings(t *testing.T) {
	longtest.Medium(t)
	archive, err := txtar.ParseFile("testdata/forms.txtar")
	if err != nil {
		t.Fatal(err)
	}
	for name, save := range map[string]func([]byte) []byte{
		"clean": slices.Clone[[]byte], "UTF-16 and CRLF": inUTF16, "with a mark": func(b []byte) []byte { return append([]byte("\xef\xbb\xbf"), b...) },
	} {
		t.Run(name, func(t *testing.T) {
			t.Chdir(t.TempDir())
			for _, f := range archive.Files {
				verb, names, _ := strings.Cut(f.Name, " ")
				for files := range strings.FieldsSeq(names) {
					got, want := outcomeOf(t, files), string(f.Data)
					if verb == "want" && got != want || verb == "refuse" && !strings.HasPrefix(got, strings.TrimSpace(want)) {
						t.Errorf("%s:\n%swant:\n%s", files, got, want)
					}
				}
				if names != "" {
					continue
				}
				if err := os.WriteFile(f.Name, save(f.Data), 0o600); err != nil {
					t.Fatal(err)
				}
			}
		})
	}
}

func TestReplicaLagAndUnnamedReplicas(t *testing.T) {
	p := kafkaProfile(t)
	if got := ReplicaLag(p); got != 5*time.Second {
		t.Errorf("the profile's lag is %s", got)
	}
	l, err := lay(t, "kafka.env", "KAFKA_REPLICA_LAG_TIME_MAX_MS=30000")
	if err != nil {
		t.Fatal(err)
	}
	if err := l.On(&p, 3); err != nil || ReplicaLag(p) != 30*time.Second {
		t.Errorf("the user's lag is %s, %v", ReplicaLag(p), err)
	}
	if said := strings.Join(l.Words(), "\n"); !strings.Contains(said, "a replica on every broker, as the file does not name default.replication.factor") {
		t.Error(said)
	}
}

func TestTopicResourcesWithSafetySettingsAreNamed(t *testing.T) {
	l, err := lay(t, "cluster.yaml", `{kind: Kafka, spec: {kafka: {config: {min.insync.replicas: 2}}}}
---
{kind: KafkaTopic, metadata: {name: orders}, spec: {config: {min.insync.replicas: 1}}}
---
{kind: KafkaTopic, metadata: {name: logs}, spec: {config: {retention.ms: 1000}}}`)
	if err != nil {
		t.Fatal(err)
	}
	if said := strings.Join(l.Words(), "\n"); !strings.Contains(said, "safety settings of single topics (orders)") {
		t.Error(said)
	}
}

func TestClassPathAndDataFolderCanBeSet(t *testing.T) {
	p, err := BuiltIn("kafka").ForImage(map[string]string{"classpath": "share:/a/*:/b/c.jar", "data": "/mine"}, "--set")
	if err != nil {
		t.Fatal(err)
	}
	for _, command := range append(p.Prepare, p.Command) {
		if words, err := p.FillAll(command, servers.NodeView{}); !slices.Contains(words, "/opt/kafka/share/*:/a/*:/b/c.jar") || p.Data != "/mine" {
			t.Errorf("%q in %s, %v", words, p.Data, err)
		}
	}
	if _, err := BuiltIn("kafka").ForImage(map[string]string{"data": "mine"}, "--set"); err == nil {
		t.Error("a relative data folder is taken")
	}
	if _, err := BuiltIn("kafka").ForProcesses(map[string]string{"data": "/mine"}, "--set"); err == nil || !strings.Contains(err.Error(), "only for containers") {
		t.Error(err)
	}
}

func TestAUsersHeartbeatGetsKafkasSession(t *testing.T) {
	if l, err := lay(t, "server.properties", "broker.heartbeat.interval.ms=3000"); err != nil || l.Session() != 9*time.Second {
		t.Errorf("%v, %v", l, err)
	}
}
