package profiles

import (
	"cmp"
	"encoding/binary"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
	"unicode/utf16"

	"soak/internal/input/secret"
	"soak/servers"
	"soak/workloads/connect/properties"
)

const ours = `# ours
node.id=7
listeners=SASL_SSL://:9092
log.dirs=/var/lib/kafka
ssl.keystore.password=${env:NOT_HERE}
my.plugin.secret=hunter2
my.plugin.url=https://me:hunter2@example.com
metric.reporters=com.example.Reporter
replica.selector.class=org.apache.kafka.common.replica.RackAwareReplicaSelector
min.insync.replicas=1
default.replication.factor=5
broker.session.timeout.ms=18000
compression.type={{.Data}}
num.io.threads=${env:THREADS}
`

// taken is what a run of Kafka has of ours.
var taken = map[string]string{
	"replica.selector.class": "org.apache.kafka.common.replica.RackAwareReplicaSelector", "min.insync.replicas": "1", "default.replication.factor": "5",
	"broker.session.timeout.ms": "18000", "compression.type": "{{.Data}}", "num.io.threads": "${env:THREADS}",
}

func kafkaProfile(t *testing.T) servers.Profile {
	t.Helper()
	p := BuiltIn("kafka").Profile
	return p
}

func lay(t *testing.T, name, text string) (*Laid, error) {
	t.Helper()
	path := filepath.Join(t.TempDir(), name)
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return Lay(kafkaProfile(t), path, func(name string) (string, bool) { return "16", name == "THREADS" })
}

func TestAUsersSettingsAreLaidOverTheProfiles(t *testing.T) {
	l, err := lay(t, "server.properties", ours)
	if err != nil || !maps.Equal(l.Taken, taken) {
		t.Fatalf("%v, %v", l, err)
	}
	if l.MinISR() != 1 || l.Replication() != 5 || l.Session() != 18*time.Second {
		t.Errorf("min ISR %d, replication %d, session %s", l.MinISR(), l.Replication(), l.Session())
	}
	p := kafkaProfile(t)
	if err := l.On(&p, 3); err != nil {
		t.Fatal(err)
	}
	at := map[string]string{"client": "a:1", "peer": "a:2", "controller": "a:3"}
	file, err := p.Fill(p.Files["server.properties"], servers.NodeView{ID: 1, Broker: true, Data: "/d", Listen: at, Nodes: []servers.PeerView{{ID: 1, Peer: at}}, Session: 18 * time.Second})
	if err != nil {
		t.Fatal(err)
	}
	got, err := properties.Parse([]byte(file)) // as Kafka reads it: of two values the last counts
	for key, want := range map[string]string{
		"node.id": "1", "log.dirs": "/d/log", "min.insync.replicas": "1", "default.replication.factor": "3", "broker.session.timeout.ms": "18000",
		"compression.type": "{{.Data}}", "num.io.threads": "16", "auto.create.topics.enable": "false", "my.plugin.secret": "", "ssl.keystore.password": "",
	} {
		if got[key] != want || err != nil {
			t.Errorf("%s is %q, want %q (%v)", key, got[key], want, err)
		}
	}
	said := strings.Join(l.Words(), "\n")
	for _, want := range []string{"settings: 6 taken from ", ": min.insync.replicas=1, default.replication.factor=3, ", "addresses (listeners)", "folders (log.dirs)", "secrets (my.plugin.secret, my.plugin.url)", "classes that Kafka does not bring (metric.reporters)", "default.replication.factor 5 to 3"} {
		if !strings.Contains(said, want) {
			t.Errorf("%s\nlacks %s", said, want)
		}
	}
	if stored := string(l.Text()); strings.Contains(said+stored, "hunter2") || !strings.Contains(stored, "num.io.threads=${env:THREADS}\n") {
		t.Errorf("stored is %s", stored)
	}
}

// Kafka's own default differs from the profile's.
func TestWhatTheFileDoesNotSayIsAsTheServerHasIt(t *testing.T) {
	l, err := lay(t, "server.properties", "num.io.threads=2")
	if err != nil || l.MinISR() != 1 || len(l.Taken) != 1 || l.Risk() != "" || !strings.Contains(string(l.Text()), "min.insync.replicas=1\n") {
		t.Errorf("%v, %v", l, err)
	}
}

const strimzi = `apiVersion: kafka.strimzi.io/v1
kind: KafkaNodePool
metadata: {name: pool}
spec: {replicas: 3}
---
apiVersion: kafka.strimzi.io/v1
kind: Kafka
metadata:
  name: ours
spec:
  kafka:
    version: 4.3.1
    listeners: [{name: plain, port: 9092}]
    config:
      min.insync.replicas: 1
      unclean.leader.election.enable: true
      compression.type: "zstd"
`

func TestSettingsOfAKubernetesResource(t *testing.T) {
	want := map[string]string{"min.insync.replicas": "1", "unclean.leader.election.enable": "true", "compression.type": "zstd"}
	list := "apiVersion: v1\nkind: List\nitems:\n- " + strings.ReplaceAll(strings.SplitAfter(strimzi, "---\n")[1], "\n", "\n  ")
	for name, text := range map[string]string{
		"kafka.yaml": strimzi, "saved.txt": strimzi, "empty-ends.yml": "---\n" + strimzi + "---\n", "list.yaml": list,
		"kafka.json": `{"apiVersion": "kafka.strimzi.io/v1", "kind": "Kafka", "spec": {"kafka": {"config": {"min.insync.replicas": 1, "unclean.leader.election.enable": true, "compression.type": "zstd"}}}}`,
	} {
		if l, err := lay(t, name, text); err != nil || !maps.Equal(l.Taken, want) || !strings.HasPrefix(l.Risk(), "unclean.leader.election.enable is on in ") {
			t.Errorf("%s: %v, %v", name, l, err)
		}
	}
}

func TestStrimzisTieredStorageIsASetting(t *testing.T) {
	l, err := lay(t, "kafka.yaml", strimzi+"    tieredStorage: {type: custom, remoteStorageManager: {className: our.Bucket}}\n")
	if err != nil || l.Written()["remote.log.storage.system.enable"] != "true" || len(l.Taken) != 4 {
		t.Errorf("%v, %v", l, err)
	}
}

// Editors and Windows save files with marks, other line ends and in UTF-16.
func TestSettingsAsPeopleSaveThem(t *testing.T) {
	for name, text := range map[string]string{"server.properties": ours, "kafka.yaml": strimzi} {
		want, err := lay(t, name, text)
		if err != nil {
			t.Fatal(err)
		}
		windows := strings.ReplaceAll(text, "\n", "\r\n")
		wide := "\xff\xfe"
		for _, unit := range utf16.Encode([]rune(windows)) {
			wide += string(binary.LittleEndian.AppendUint16(nil, unit))
		}
		for form, saved := range map[string]string{"with a mark": "\xef\xbb\xbf" + text, "with Windows' line ends": windows, "in UTF-16": wide, "with blank lines": "\n\n" + text + "\n \n"} {
			if l, err := lay(t, name, saved); err != nil || !maps.Equal(l.Taken, want.Taken) {
				t.Errorf("%s %s: %v, %v", name, form, l, err)
			}
		}
	}
}

func TestWhatIsWrongWithAFileOfSettings(t *testing.T) {
	for text, want := range map[string]string{
		"":                                 "it holds no settings",
		"\x7fELF\x02\x01\x01\x03\x04=\x05": "this is no file of settings",
		"min.insync.replicas=two":          `min.insync.replicas: "two" is not a whole number from 1 on`,
		"num.io.threads=${env:NOT_HERE}":   "num.io.threads: the environment variable NOT_HERE is not set",
		"apiVersion: apps/v1\nkind: Deployment\n":                              "it holds no resource of the kind Kafka, only Deployment",
		"apiVersion: x\nkind: Kafka\nmetadata: {name: a}\nspec: {kafka: {}}\n": "a has no settings at spec.kafka.config",
		strimzi + "---\n" + strings.SplitAfter(strimzi, "---\n")[1]:            "it holds 2 resources of the kind Kafka: ours, ours",
		"apiVersion: x\nkind: Kafka\nspec: {kafka: {config: {a.b: [1]}}}\n":    "spec.kafka.config: a.b is not a single value",
		"apiVersion: x\nkind: Kafka\nspec: {kafka: {config: {a: 1}\n":          ":3:",
	} {
		if _, err := lay(t, "any.conf", text); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: %v, want %s", text, err, want)
		}
	}
	if _, err := Lay(kafkaProfile(t), filepath.Join(t.TempDir(), "none"), os.LookupEnv); err == nil || !strings.Contains(err.Error(), "reading the settings") {
		t.Error(err)
	}
	if _, err := Lay(servers.Profile{Name: "mine"}, "x", os.LookupEnv); err == nil || !strings.Contains(err.Error(), "takes no file of settings") {
		t.Error(err)
	}
}

// What was taken can be laid again, also if the file gives its providers other names.
func TestSettingsAreLaidAgain(t *testing.T) {
	l, err := lay(t, "server.properties", `config.providers=vars
config.providers.vars.class=org.apache.kafka.common.config.provider.EnvVarConfigProvider
config.providers.vars.param.token=hunter2
num.io.threads=${vars:THREADS}
`)
	if err != nil {
		t.Fatal(err)
	}
	text := string(l.Text())
	if strings.Contains(text, "hunter2") {
		t.Errorf("a provider's secret is in %s", text)
	}
	again, err := lay(t, "server.properties", text)
	if err != nil || again.values["num.io.threads"] != "16" {
		t.Errorf("laid again, it is %v, %v", again, err)
	}
}

// A reference holds no secret, whatever its path is called. The nodes get what it stands for.
func TestAReferenceToASecretIsTakenAndKnown(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "secrets")
	if err := cmp.Or(os.Mkdir(dir, 0o700), os.WriteFile(filepath.Join(dir, "db"), []byte("swordfish\n"), 0o600)); err != nil {
		t.Fatal(err)
	}
	l, err := lay(t, "server.properties", "store.login=me:${directory:"+dir+":db}\nstore.dsn=me:hunter22@tcp(db)/x\nstore.keystore.path=/etc/k\n")
	p := kafkaProfile(t)
	if err != nil || l.On(&p, 3) != nil || !maps.Equal(l.Written(), map[string]string{"store.login": "me:swordfish", "store.dsn": "me:hunter22@tcp(db)/x"}) {
		t.Fatalf("%v, %v", l, err)
	}
	if _, err := lay(t, "server.properties", string(l.Text())); err == nil || strings.Contains(string(l.Text()), "hunter22") {
		t.Errorf("the stored copy must lack the secret, and must not run without it: %s", l.Text())
	}
	if got := secret.Find(Inputs(&p, nil)).HideKnown("refused swordfish\n"); got != "refused ***\n" {
		t.Errorf("%q", got)
	}
}

func TestNoBuiltInProfileHasASecret(t *testing.T) {
	for _, name := range Names() {
		text, _ := Source(name)
		if p := BuiltIn(name).Profile; !secret.Find(Inputs(&p, nil)).Empty() || secret.HideInYAML(text) != text {
			t.Errorf("%s: something is taken for a secret", name)
		}
	}
}

func TestTheSecretsOfAllNodesAreKnownAndNoPathIsOne(t *testing.T) {
	home := t.TempDir()
	p := kafkaProfile(t)
	p.Command = []string{"sh", "-c", "exec srv --credentials $HOME/creds {{if ne .ID 1}}--join-token=Zx81kq77a{{end}}"}
	p.Files = map[string]string{"a.conf": "db.password=Yw72jp66b\nseed={{(index .Nodes 4).ID}}\n"}
	got := secret.Find(Inputs(&p, []string{"HOME=" + home})).HideKnown("Zx81kq77a Yw72jp66b " + home)
	if want := "*** *** " + home; got != want || secret.Is("jaas_file", "/etc/kafka/server.jaas") {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestTheNodesAloneGetTheValueOfAnUnknownSetting(t *testing.T) {
	l, err := lay(t, "server.properties", "num.io.threads=2\nalerts.hook=https://a.example/swordfish\n")
	if err != nil || l.Written()["alerts.hook"] != "https://a.example/swordfish" || strings.Contains(string(l.Text()), "swordfish") {
		t.Fatalf("%v, %v", l, err)
	}
	again, err := lay(t, "server.properties", string(l.Text()))
	if err != nil || again.Written()["alerts.hook"] != "" || !strings.Contains(strings.Join(again.Words(), "\n"), "not tested, as the value is unknown here: alerts.hook") {
		t.Errorf("laid again, it is %v, %v", again, err)
	}
}
