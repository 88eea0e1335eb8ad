package kafka_test

import (
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soakkafka/cluster"
)

func setQuotas(t *testing.T, c *cluster.Cluster, user string, quotas map[string]float64) {
	t.Helper()
	admin, err := c.Client("admin")
	if err != nil {
		t.Fatal(err)
	}
	defer admin.Close()
	entry := kmsg.AlterClientQuotasRequestEntry{Entity: []kmsg.AlterClientQuotasRequestEntryEntity{{Type: "user", Name: &user}}}
	for key, value := range quotas {
		entry.Ops = append(entry.Ops, kmsg.AlterClientQuotasRequestEntryOp{Key: key, Value: value})
	}
	req := kmsg.AlterClientQuotasRequest{Entries: []kmsg.AlterClientQuotasRequestEntry{entry}}
	if resp, err := req.RequestWith(t.Context(), admin); err != nil || resp.Entries[0].ErrorCode != 0 {
		t.Fatalf("setting quotas: %v, %+v", err, resp)
	}
}

// The quotas allow a quarter of the default load. SASL sessions expire several times meanwhile.
func TestQuotasAreNamedAndAccuseNobody(t *testing.T) {
	besideAnother(t)
	c := start(t, cluster.Options{
		Brokers: 1, Security: cluster.Security{TLS: true, SASL: true},
		Config: map[string]string{"connections.max.reauth.ms": "10000"},
	})
	setQuotas(t, c, "admin", map[string]float64{"producer_byte_rate": 10240, "consumer_byte_rate": 10240})
	run := soakIn(t, t.TempDir(), "run", "--bootstrap-server", "SASL_SSL://"+c.Addrs()[0],
		"--command-config", c.ClientConfig("admin", "SCRAM-SHA-512", "PEM"), "--duration", "30s")
	run.end(t)
	if outcome, of := run.verdict(t); outcome == "violated" || of["acked-records"] != "holds" {
		t.Errorf("%s: %v", outcome, of)
	}
	for _, file := range []string{"verdict.json", "report.html"} {
		if !strings.Contains(run.read(file), "(producer_byte_rate and consumer_byte_rate, or request_percentage): try --rate") {
			t.Errorf("%s does not name the quotas", file)
		}
	}
	if !strings.Contains(run.read("history.jsonl"), `"outcome":"ok","library":"kafka-go"`) {
		t.Error("kafka-go wrote nothing")
	}
}
