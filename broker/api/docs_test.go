package api

import (
	"fmt"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/internal/testkit/doctable"
)

// The page is where users look up what the broker speaks. Its notes are written there.
func TestManualListsTheRequests(t *testing.T) {
	const page, block = "docs/broker.md", "requests"
	notes := doctable.ReadNotes(t, page, block)
	table := doctable.New("request", "versions", "notes")
	for _, v := range Versions {
		name := strings.Replace(kmsg.NameForKey(v.Key), "ProducerID", "ProducerId", 1) // as Kafka writes it
		table.Row(name, fmt.Sprintf("%d–%d", v.Min, v.Max), notes[name]["notes"])
	}
	doctable.Check(t, page, block, table.String())
}
