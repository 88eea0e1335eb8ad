package kafka_test

import (
	"bytes"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"soakkafka/cluster"
)

const clientPassword = `top secret "\`

const requestFaults = `election_interval: 500ms
session_timeout: 1s
topics: [{name: orders, partitions: 2}]
workloads: {produce: {rate: 800, batch: 20, idempotent: true}}
faults:
  - {kind: request-late, request: Produce, by: 100ms, every: 500ms, at: 3s}
  - {kind: request-drop, request: Produce, every: 500ms, at: 5s}
  - {kind: answer-drop, request: Produce, every: 500ms, at: 7s}
`

// Soak connects with the files that Kafka's own tools take: TLS with each kind of store, a client certificate, SASL.
func TestConnectionsWithTheSettingsOfKafkasTools(t *testing.T) {
	besideAnother(t)
	c := start(t, cluster.Options{Brokers: 1, Config: map[string]string{"connections.max.reauth.ms": "5000"}, Security: cluster.Security{
		SASL: true, ClientCertificates: true,
		Users: map[string]string{"alice": clientPassword},
		ACLs: []cluster.ACL{
			{User: "alice", Operation: "all", Resource: "topic", Name: "*"},
			{User: "alice", Operation: "all", Resource: "cluster", Name: "kafka-cluster"},
		},
	}})
	addr := c.Addrs()[0]
	for _, tc := range [][2]string{{"PLAIN", "PEM"}, {"SCRAM-SHA-256", "PKCS12"}, {"SCRAM-SHA-512", "JKS"}} {
		t.Run(strings.Join(tc[:], " "), func(t *testing.T) {
			inspect := soakIn(t, t.TempDir(), "inspect", "--bootstrap", addr, "--command-config", c.ClientConfig("alice", tc[0], tc[1]))
			if code := inspect.end(t); code != 1 || !strings.Contains(inspect.out.String(), "broker 1 at "+addr) {
				t.Errorf("exit code %d; want 1, as one broker cannot be safe", code)
			}
		})
	}
	for name, tc := range map[string]struct{ old, new, hint string }{
		"wrong password":        {`top secret`, "other", "check the user name, the password and sasl.mechanism"},
		"wrong store password":  {"ssl.truststore.password=", "ssl.truststore.password=x", "check ssl.truststore.password"},
		"no client certificate": {"ssl.keystore.location", "no.location", "ssl.keystore.location"},
		"plain text":            {"SASL_SSL", "SASL_PLAINTEXT", "security.protocol=SASL_SSL"},
		"no login":              {"SASL_SSL", "SSL", "it takes PLAIN, SCRAM-SHA-256, SCRAM-SHA-512"},
	} {
		t.Run(name, func(t *testing.T) {
			text, err := os.ReadFile(c.ClientConfig("alice", "SCRAM-SHA-512", "PKCS12"))
			if err != nil {
				t.Fatal(err)
			}
			file := filepath.Join(t.TempDir(), "client.properties")
			if err := os.WriteFile(file, bytes.ReplaceAll(text, []byte(tc.old), []byte(tc.new)), 0o600); err != nil {
				t.Fatal(err)
			}
			inspect := soakIn(t, t.TempDir(), "inspect", "--bootstrap", addr, "--command-config", file)
			if code := inspect.end(t); code != 2 || !strings.Contains(inspect.err.String(), tc.hint) {
				t.Errorf("exit code %d, want 2 and %q", code, tc.hint)
			}
		})
	}
	t.Run("a run keeps its secrets", func(t *testing.T) {
		run := soakIn(t, t.TempDir(), "run", "--bootstrap", addr, "--command-config", c.ClientConfig("alice", "SCRAM-SHA-512", "JKS"), "--duration", "8s")
		run.end(t)
		if _, of := run.verdict(t); of["acked-records"] != "holds" {
			t.Errorf("verdicts are %v", of)
		}
		wantNoSecret(t, run)
	})
	t.Run("faults of requests need no consent", func(t *testing.T) {
		dir := t.TempDir()
		if err := os.WriteFile(filepath.Join(dir, "requests.yaml"), []byte(requestFaults), 0o600); err != nil {
			t.Fatal(err)
		}
		run := soakIn(t, dir, "run", "requests.yaml", "--client-protocol", "3.9", "--bootstrap", addr, "--command-config", c.ClientConfig("alice", "PLAIN", "PEM"))
		run.end(t)
		if outcome, of := run.verdict(t); outcome == "violated" || of["acked-records"] != "holds" || of["coverage"] != "holds" {
			t.Errorf("%s: %v", outcome, of)
		}
		if faults := run.read("faults.jsonl"); strings.Count(faults, "requests pass again") != 3 || strings.Contains(faults, `"error"`) {
			t.Errorf("want three faults that met requests:\n%s", faults)
		}
	})
}

// wantNoSecret searches all that a run wrote.
func wantNoSecret(t *testing.T, run *soakRun) {
	t.Helper()
	texts := map[string][]byte{"standard output": run.out.Bytes(), "standard error": run.err.Bytes()}
	err := filepath.WalkDir(run.dir, func(file string, d fs.DirEntry, err error) error {
		if err != nil || !d.Type().IsRegular() {
			return err
		}
		texts[file], err = os.ReadFile(file)
		return err
	})
	if err != nil || len(texts) < 5 {
		t.Fatalf("%d files: %v", len(texts)-2, err)
	}
	for name, text := range texts {
		for _, secret := range []string{"top secret", "store-secret", "PRIVATE KEY"} {
			if bytes.Contains(text, []byte(secret)) {
				t.Errorf("%s has %q", name, secret)
			}
		}
	}
}
