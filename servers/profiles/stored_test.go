package profiles

import (
	"bytes"
	"os"
	"slices"
	"testing"

	"soak/history"
)

// reproduce: names the stored settings, which no longer have the variable with the wrong prefix.
func TestStoredSettingsKeepWhatWasNotTested(t *testing.T) {
	t.Chdir(t.TempDir())
	lay := func(name string, text []byte) (*Laid, error) {
		if err := os.WriteFile(name, text, 0o600); err != nil {
			t.Fatal(err)
		}
		return Lay(kafkaProfile(t), name, os.LookupEnv)
	}
	first, err := lay("compose.yaml", []byte(`services:
  kafka:
    image: apache/kafka:4.3.1
    environment: {KAFKA_NODE_ID: 1, KAFKA_NUM_PARTITIONS: 3, KAFKA_CFG_MIN_INSYNC_REPLICAS: 2}
`))
	if err != nil || !slices.ContainsFunc(first.Differences, func(d history.SettingDifference) bool { return d.Decisive }) {
		t.Fatalf("%+v, %v", first, err)
	}
	stored := first.Text()
	for _, text := range [][]byte{stored, inUTF16(stored)} {
		again, err := lay("server.properties", text)
		if err != nil || !slices.Equal(again.Differences, first.Differences) || !bytes.Equal(again.Text(), stored) {
			t.Errorf("%+v, %v; want %+v", again, err, first.Differences)
		}
	}
	if _, err := lay("cut.properties", stored[:len(stored)-5]); err == nil {
		t.Error("a difference that was cut off is ignored")
	}
}
