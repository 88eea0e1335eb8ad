package wire

import (
	"fmt"
	"os"
	"strings"
	"testing"
)

// A client that meets one of these limits sees only a closed connection.
func TestTheManualHasTheLimitsOfARequest(t *testing.T) {
	text, err := os.ReadFile("../../docs/broker.md")
	if err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{
		fmt.Sprintf("%d MiB for any but Produce", maxOther>>20),
		fmt.Sprintf("partitions together | %d,%03d |", maxElements/1000, maxElements%1000),
		fmt.Sprintf("tagged fields of a request | %d,%03d |", maxTags/1000, maxTags%1000),
	} {
		if !strings.Contains(string(text), want) {
			t.Errorf("docs/broker.md lacks %q", want)
		}
	}
}
