package report

import (
	"strings"
	"testing"
)

func TestOnlyThePartitionsConcernedAreInSight(t *testing.T) {
	open, folded, _ := strings.Cut(draw(t, lose(t)), `<details id="folded"><summary>4 other partitions<`)
	if !strings.Contains(open, ">orders-0</text>") || !strings.Contains(open, ">load</text>") {
		t.Error("the partition that lost records, or the load, is not in sight")
	}
	if strings.Contains(open, ">a-0</text>") || !strings.Contains(folded, ">a-0</text>") {
		t.Error("another partition is not folded")
	}
}
