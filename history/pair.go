package history

// KindPair is the kind of operation by which a workload reports an event that it has brought about.
const KindPair PayloadKind = "pair"

// Pair is a state or a request, and an ordinary event that it has met. Runs count their pairs.
type Pair struct {
	Subject string `json:"subject"` // such as "a transaction with offsets"
	Event   string `json:"event"`   // such as MetTimeout, or a kind of fault

	// Overdue is set if the subject is a KIP-848 member, whose requests do not name its session.
	Overdue *OverdueMember `json:"overdue,omitempty"`
}

// OverdueMember must be removed from its group after a timeout that ran from Operation.Invoke on.
type OverdueMember struct {
	Member        string `json:"member"` // its id, which no other member of the run has
	TimeoutMillis int32  `json:"timeout_ms"`
}

// The events that are no faults.
const (
	MetTimeout  = "its timeout"
	MetElection = "a preferred election"
)

// WaitingWrite is the subject that changes of leader meet.
const WaitingWrite = "a waiting idempotent write"

// String is "a stable group meets its timeout".
func (p Pair) String() string { return p.Subject + " meets " + p.Event }

// PayloadKind implements Payload.
func (*Pair) PayloadKind() PayloadKind { return KindPair }

// Validate implements Payload.
func (*Pair) Validate() error { return nil }

// Describe implements Payload.
func (p *Pair) Describe(*Operation) (asked, answered string) {
	return "waits until " + p.String(), "done"
}

// Class implements Payload. Only successes are recorded.
func (*Pair) Class(*Operation) string { return "" }
