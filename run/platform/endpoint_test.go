package platform

import (
	"maps"
	"strings"
	"testing"

	"soak/workloads/connect"
)

func TestMappedAddresses(t *testing.T) {
	got, err := parseMaps([]string{"1=localhost:19092,2=localhost:19093", "0=[::1]:9092"})
	if want := map[int32]string{0: "[::1]:9092", 1: "localhost:19092", 2: "localhost:19093"}; err != nil || !maps.Equal(got, want) {
		t.Errorf("%v, %v; want %v", got, err, want)
	}
	for value, want := range map[string]string{
		"localhost:19092":   "is not ID=HOST:PORT",
		"kafka-1=h:1":       "is not ID=HOST:PORT",
		"-1=h:1":            "is not ID=HOST:PORT",
		"1=h:1,":            "is not ID=HOST:PORT",
		"1=h:1,2=h:2,1=g:1": "names broker 1 twice: h:1 and g:1",
	} {
		if _, err := parseMaps([]string{value}); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: %v, want %q", value, err, want)
		}
	}
}

func TestBrokersAreShownWithBothAddresses(t *testing.T) {
	got := brokerLines([]connect.Broker{
		{ID: 0, Advertised: "kafka-0:9092", Address: "kafka-0:9092"},
		{ID: 1, Advertised: "kafka-1:9092", Address: "localhost:19092"},
	})
	if want := "broker 0 at kafka-0:9092\nbroker 1 at kafka-1:9092, dialled at localhost:19092"; strings.Join(got, "\n") != want {
		t.Errorf("%q", got)
	}
}
