package app

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"soak/history"
	"soak/workloads/app/internal/token"
)

func copier() Config {
	return Config{Command: []string{"sh"}, Inputs: []string{"orders"}, Outputs: []string{"invoices"}}
}

func file(t *testing.T, content string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "sample")
	if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

func checked(t *testing.T, change func(*Config)) *Test {
	t.Helper()
	c := copier()
	change(&c)
	test, err := New(c)
	if err != nil {
		t.Fatal(err)
	}
	return test
}

func TestBadConfigurationsAreRefused(t *testing.T) {
	depends := func(name, addr string) func(*Config) {
		return func(c *Config) { c.Dependencies = map[string]string{name: addr} }
	}
	for _, c := range []struct {
		want   string
		change func(*Config)
	}{
		{"want HOST:PORT", depends("db", "postgres://u:hunter22@localhost:5432")},
		{"want HOST:PORT", depends("db", "localhost")},
		{"want HOST:PORT", depends("db", "$(id):5432")},
		{"want HOST:PORT", depends("db", "localhost:70000")},
		{"is no name", depends("port", "localhost:5432")},
		{"want 1 to 8", func(c *Config) { c.Instances = 9 }},
		{"has no {instance}", func(c *Config) { c.Instances, c.Kill = 2, "docker rm -f billing" }},
		{"two inputs", func(c *Config) { c.Join = true }},
		{"want 3 to", func(c *Config) { c.Keys = 2 }},
		{"needs {key}", func(c *Config) { c.Keys, c.Key = 6, "fixed" }},
		{"never repeats", func(c *Config) { c.Ordered, c.Key = true, "{token}" }},
		{"has no output", func(c *Config) { c.Outputs, c.DeadLetters = nil, "orders-dlq" }},
		{"no placeholder", func(c *Config) { c.Invalid, c.DeadLetters = []string{file(t, "junk")}, "orders-dlq" }},
		{"placeholders filled", func(c *Config) { c.Sample = file(t, strings.Repeat("{token}", 74_000)) }},
		{"no input takes", func(c *Config) { c.Samples = []string{"orders=" + file(t, "{token}"), file(t, "{token}")} }},
		{"needs both", func(c *Config) { depends("db", "localhost:5432")(c); c.Break = map[string]string{"db": "true"} }},
		{"no dependency", func(c *Config) { c.Heal = map[string]string{"db": "true"} }},
		{"needs a topic", func(c *Config) { c.Preload = []string{"rates.txt"} }},
		{"follows the records", func(c *Config) { c.Preload = []string{"orders=" + file(t, "1")} }},
		{"has no record", func(c *Config) { c.Preload = []string{"rates=" + file(t, "\n")} }},
		{"no name for a topic", func(c *Config) { c.Preload = []string{"a b=" + file(t, "1")} }},
		{"needs one output", func(c *Config) { c.Count, c.Read = "n", "cat counts" }},
		{"keys that repeat", func(c *Config) { c.Count, c.Key = "n", "{token}" }},
		{"--time-scale", func(c *Config) { c.TimeScale = -1 }},
		{"no retriable", func(c *Config) { c.Errors = map[string]string{"Produce": "RECORD_LIST_TOO_LARGE"} }},
	} {
		config := copier()
		c.change(&config)
		if _, err := New(config); err == nil || !strings.Contains(err.Error(), c.want) || strings.Contains(err.Error(), "hunter22") {
			t.Errorf("%v; want %q", err, c.want)
		}
	}
}

func TestBothNamesOfAnErrorAreTaken(t *testing.T) {
	for _, name := range []string{"NOT_LEADER_OR_FOLLOWER", "NOT_LEADER_FOR_PARTITION"} {
		test := checked(t, func(c *Config) { c.Errors = map[string]string{"Produce": name} })
		if code := test.errors[history.RequestProduce].Code; code != 6 {
			t.Errorf("%s is %d", name, code)
		}
	}
}

func TestAProxyMayHaveItsPort(t *testing.T) {
	test := checked(t, func(c *Config) {
		c.Dependencies = map[string]string{"db": "15432:localhost:5432", "api": "127.0.0.1:80"}
	})
	if want := []server{{"api", "127.0.0.1:80", 0}, {"db", "localhost:5432", 15432}}; !slices.Equal(test.servers, want) {
		t.Errorf("%+v", test.servers)
	}
}

func TestEachPartitionGetsEachSampleAndItsOwnKeys(t *testing.T) {
	test := checked(t, func(c *Config) {
		c.Samples, c.Invalid = []string{file(t, "a {uuid}"), file(t, "b {uuid} {key}")}, []string{file(t, "junk")}
		c.Keys, c.Headers = 7, map[string]string{"type": "order-{number}"}
	})
	owner := map[int]int{}
	for partition := range 3 {
		var samples [3]int
		for turn := range 30 {
			c := test.input.choose("orders", partition, 3, turn, true)
			if was, known := owner[c.key]; known && was != partition || c.key < 1 || c.key > 7 {
				t.Errorf("key %d on partition %d", c.key, partition)
			}
			owner[c.key] = partition
			samples[c.sample]++
			if test.input.samples[test.input.choose("orders", partition, 3, turn, false).sample].invalid {
				t.Error("a probe is invalid")
			}
		}
		if samples != [3]int{12, 12, 6} {
			t.Errorf("partition %d has the samples %v times", partition, samples)
		}
	}
	r := test.input.record(1, token.Prefix("soak1a2b3c").Values(17, 4))
	got := string(r.Key) + "|" + string(r.Value) + "|" + string(r.Headers[0].Value)
	if got != "key-4|b 50ac1a2b-3c00-4000-8000-000000000017 4|order-17" || len(owner) != 7 || !test.input.onlyUUIDs || test.input.owedSamples(&test.c) != 2 {
		t.Errorf("%s; %d keys", got, len(owner))
	}
}

func TestAnInputWithoutASampleGetsTheDefault(t *testing.T) {
	test := checked(t, func(c *Config) {
		c.Inputs, c.Join, c.Samples = []string{"orders", "payments"}, true, []string{"payments=" + file(t, "paid")}
	})
	for topic, want := range map[string]string{"orders": `{"id":"soak1a2b3c000001"}`, "payments": "paid"} {
		r := test.input.record(test.input.choose(topic, 0, 3, 0, true).sample, token.Prefix("soak1a2b3c").Values(1, 0))
		if string(r.Value) != want || string(r.Key) != "soak1a2b3c000001" {
			t.Errorf("%s: key %q, value %q", topic, r.Key, r.Value)
		}
	}
}

func TestPlaceholdersOfCommands(t *testing.T) {
	s := setting{brokers: "b:1", servers: []server{{name: "db", addr: "h:2"}}, port: 3, instance: 4}
	for text, want := range map[string]string{
		"{bootstrap} {db} {db.host} {db.port} :{port} {instance} {other}": "b:1 h:2 h 2 :3 4 {other}",
		"${port} ${db} {port}":            "${port} ${db} 3",
		`print(f"{port}", "{bootstrap}")`: `print(f"{port}", "b:1")`,
	} {
		if got := s.fill(text); got != want {
			t.Errorf("%s: %s", text, got)
		}
	}
	if got := s.environment(); !slices.Equal(got, []string{"SOAK_BOOTSTRAP=b:1", "SOAK_DEPENDENCY_DB=h:2", "SOAK_PORT=3", "SOAK_INSTANCE=4"}) {
		t.Errorf("%q", got)
	}
}
