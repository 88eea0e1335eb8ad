package show

import (
	"strings"
	"testing"

	"soak/history"
	"soak/results/report"
)

func TestGroupsAreATableWhereItFits(t *testing.T) {
	groups := []report.Group{
		{Name: "soak-0123456789abcdef-reader", Library: history.KafkaGo, Protocol: history.ProtocolEager, Fed: true, Rebalances: 12, Twice: 1047},
		{Name: "next", Library: history.FranzGo, Protocol: history.ProtocolConsumer, Rebalances: 1},
	}
	groups[0].Stall.To = 6_200_000_000
	for columns, want := range map[int]string{
		0: `
groups               client             rebalances  longest stall  processed twice
             reader  kafka-go, eager    12          6.2 s          1,047
             next    franz-go, KIP-848  1           unknown        0`,
		70: `
groups       reader (kafka-go, eager): 12 rebalances, longest stall
             6.2 s, 1,047 processed twice
             next (franz-go, KIP-848): 1 rebalance, longest stall
             unknown, 0 processed twice`,
	} {
		if got := "\n" + strings.Join(groupLines(Style{Columns: columns}, groups), "\n"); got != want {
			t.Errorf("%d columns:%s\nwant:%s", columns, got, want)
		}
	}
}
