package judge

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"soak/history"
	"soak/history/traffic"
)

func TestTrafficIsKeptOnlyIfThereIsLittle(t *testing.T) {
	for _, records := range []int{fewRecords, fewRecords + 1} {
		source := trafficSource{dir: t.TempDir()}
		lines := strings.Repeat(`{"tally":{"time":1}}`+"\n", records) + `{"tal`
		if err := os.WriteFile(filepath.Join(source.dir, history.TrafficFile), []byte(lines), 0o644); err != nil {
			t.Fatal(err)
		}
		for walk := range 2 {
			seen := 0
			if whole, err := source.walk(func(*traffic.Record) { seen++ }); whole || err != nil || seen != records {
				t.Errorf("walk %d saw %d of %d records: whole %v, %v", walk, seen, records, whole, err)
			}
		}
		if kept := len(source.kept) > 0; kept != (records <= fewRecords) {
			t.Errorf("%d of %d records are kept", len(source.kept), records)
		}
	}
}
