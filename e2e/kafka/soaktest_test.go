package kafka_test

import (
	"os"
	"path/filepath"
	"testing"

	"soak/history"
	"soak/soaktest"
)

// The recipe of docs/your-app.md.
func TestAGoTestStartsKafka(t *testing.T) {
	variantOf(t, "TestAFreshClusterOfKafka, and TestGoTestsStartAProfile in e2e")
	besideAnother(t)
	dir := folder(t)
	release(t, dir, "kafka", *version)
	settings := filepath.Join(dir, "server.properties")
	if err := os.WriteFile(settings, []byte("min.insync.replicas=2\ndefault.replication.factor=3\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	c := soaktest.Start(t, soaktest.Options{Profile: "kafka", Set: map[string]string{"home": filepath.Join(dir, "kafka")}, Config: settings})
	f := c.Fault("kill", "leader(records-0)")
	c.WaitIntervals(10)
	f.Heal()
	c.Check("acked-records", "replica-agreement", "no-crash")
	desc, err := history.ReadRun(c.Judge().Folder)
	if err != nil || desc.Server == nil || desc.Server.Software != "Kafka" || desc.Server.Settings["min.insync.replicas"] != "2" {
		t.Errorf("the run is not one of Kafka with these settings: %+v, %v", desc, err)
	}
}
