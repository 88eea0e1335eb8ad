package search

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// The probe gives the same facts for the records of an open transaction, so both are one row.
func TestBatchesPastAConsumersLimitAreUnexpectedRecords(t *testing.T) {
	d := &difference{step: &step{kind: kindOf(kmsg.Fetch)}, path: []string{"Topics", "Partitions", "Batches"}, got: pastLimit}
	if facts := d.factsOfResponse(); facts.Field != "Records" || facts.Title != "Fetch returns unexpected Records" {
		t.Errorf("the facts are %+v", facts)
	}
}
