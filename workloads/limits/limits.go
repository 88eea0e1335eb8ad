// Package limits names the settings of Kafka's brokers that can turn a load away. That would look
// like their failure, so a run compares them before it begins: with those of an attached cluster,
// or with the user's file of settings.
//
//	for _, n := range limits.Of(workload.DemandsOf(active)) {
//		if value, known := setting(n.Setting); known && n.Exceeds(value) {
//			return n.Refusal(value, "on broker 1")
//		}
//	}
package limits

import (
	"fmt"
	"time"

	"soak/internal/text/hinted"
	"soak/workloads/workload"
)

// Settings that callers treat in a way of their own.
const (
	PerAddress = "max.connections.per.ip" // brokers may have overrides
	Batch      = "message.max.bytes"      // a topic may have its own max.message.bytes
)

// Need is the least value of a setting under which a load works.
type Need struct {
	Setting string
	Least   int64

	does, instead string
}

// Of lists what a load needs.
func Of(d workload.Demands) []Need {
	connections := func(setting string) Need {
		return Need{setting, int64(d.Connections), fmt.Sprintf("opens up to %d connections to a broker", d.Connections), "workloads fewer clients"}
	}
	members := func(setting string) Need {
		return Need{setting, int64(d.GroupSize), fmt.Sprintf("has groups of up to %d members", d.GroupSize), "groups fewer members"}
	}
	remembered := func(setting string, needed bool, who string) Need {
		n := Need{setting, 0, "has " + who + " that brokers must remember for a minute", "load no " + who}
		if needed {
			n.Least = time.Minute.Milliseconds() // a retry after a fault would else be stored twice
		}
		return n
	}
	return []Need{
		connections(PerAddress), connections("max.connections"), members("group.max.size"), members("group.consumer.max.size"),
		{"transaction.max.timeout.ms", d.TxnTimeout.Milliseconds(), fmt.Sprintf("has transactions with a timeout of %s", d.TxnTimeout), "transactions a shorter timeout"},
		{Batch, int64(d.BatchBytes), fmt.Sprintf("writes batches of up to %d bytes", d.BatchBytes), "producers smaller batches"},
		{"offset.metadata.max.bytes", int64(d.CommitBytes), fmt.Sprintf("commits offsets with up to %d bytes of metadata", d.CommitBytes), "load no groups"},
		remembered("producer.id.expiration.ms", d.Idempotent, "idempotent producers"),
		remembered("transactional.id.expiration.ms", d.TxnTimeout > 0, "transactions"),
	}
}

// Exceeds reports whether the load needs more than a value of the setting. A negative one is no
// limit.
func (n Need) Exceeds(value int64) bool { return value >= 0 && value < n.Least }

// Refusal is the error for a value that is exceeded. where says who has it.
func (n Need) Refusal(value int64, where string) error {
	return &hinted.Problem{
		Msg:  fmt.Sprintf("the load %s, and %s is %d %s", n.does, n.Setting, value, where),
		Hint: fmt.Sprintf("raise it to %d or more, or give the scenario's %s", n.Least, n.instead),
	}
}
