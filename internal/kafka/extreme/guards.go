package extreme

import "slices"

// Guarantee is something that a setting may give up.
type Guarantee string

// The guarantees that settings may give up.
const (
	KeepsRecords   Guarantee = "old records stay"
	KeepsOffsets   Guarantee = "committed offsets stay"
	KeepsProducers Guarantee = "a repeated batch is stored once"
	Restorable     Guarantee = "restoring the value ends its effect"
)

// Guard is a line of the table of settings that give up a guarantee, or could hurt the machine.
type Guard struct {
	Keys []string // patterns, in which * stands for any text
	// GivesUp is what values from 0 to Below-1 give up. With Below 0, any value does.
	GivesUp Guarantee
	Below   int64
	// Most is the highest value that is tried; 0: any.
	Most int64
	Why  string
}

const (
	// soonMillis and fewBytes are more than a trial lasts, and more than it writes.
	soonMillis, fewBytes = 3_600_000, 1 << 28
	soonMinutes          = 60
)

// Guards is the table. The manual links to it.
var Guards = []Guard{
	{
		Keys:    []string{"retention.ms", "log.retention.ms"},
		GivesUp: KeepsRecords,
		Below:   soonMillis,
		Why:     "records expire during the trial",
	},
	{
		Keys:    []string{"log.retention.minutes", "log.retention.hours"},
		GivesUp: KeepsRecords,
		Below:   soonMinutes,
		Why:     "records expire during the trial",
	},
	{
		Keys:    []string{"retention.bytes", "log.retention.bytes"},
		GivesUp: KeepsRecords,
		Below:   fewBytes,
		Why:     "the trial writes more",
	},
	{
		Keys:    []string{"offsets.retention.minutes"},
		GivesUp: KeepsOffsets,
		Below:   soonMinutes,
		Why:     "offsets expire during the trial",
	},
	{
		Keys:    []string{"producer.id.expiration.ms"},
		GivesUp: KeepsProducers,
		Below:   soonMillis,
		Why:     "the broker forgets a producer between two batches",
	},
	{
		Keys: []string{
			"*.topic.segment.bytes", "*.topic.replication.factor", "*.min.isr",
			"transaction.state.log.segment.bytes", "transaction.state.log.replication.factor",
		},
		GivesUp: Restorable,
		Why:     "an internal topic keeps the value that it was created with",
	},
	{
		Keys: []string{"*threads*", "*.pool.size", "num.replica.fetchers"},
		Most: 32,
		Why:  "each thread takes memory and a process id",
	},
	{
		Keys: []string{"*num.partitions"},
		Most: 64,
		Why:  "each partition takes open files",
	},
	{
		Keys: []string{"*buffer.size", "*.index.bytes", "*.index.size.max.bytes"},
		Most: 1 << 25,
		Why:  "the server is told to allocate that much",
	},
	{
		Keys: []string{"queued.max.requests", "*.window.num", "*.num.samples"},
		Most: 1 << 16,
		Why:  "the server allocates an array of that length",
	},
}

// GivesUp reports whether one of the values gives up a guarantee.
func GivesUp(guarantee Guarantee, values ...Value) bool {
	for _, guard := range Guards {
		if guard.GivesUp == guarantee && slices.ContainsFunc(values, guard.appliesTo) {
			return true
		}
	}
	return false
}

func (g Guard) appliesTo(v Value) bool {
	if !v.Matches(g.Keys...) {
		return false
	}
	n, _ := v.Number()
	return g.Below == 0 || n >= 0 && n < g.Below
}

// Ceiling lowers the highest value of a setting to what the machine can bear.
func Ceiling(key string, highest int64) int64 {
	for _, guard := range Guards {
		if guard.Most > 0 && (Value{Key: key}).Matches(guard.Keys...) {
			highest = min(highest, guard.Most)
		}
	}
	return highest
}
