package history

// Function is a part of a cluster's service.
type Function string

// The functions. Each may depend on those before it.
const (
	FunctionWrites         Function = "writes"
	FunctionReads          Function = "reads"
	FunctionGroups         Function = "groups"
	FunctionTransactions   Function = "transactions"
	FunctionAdministration Function = "administration"
)

// StoppedServing is a cluster in which a function that had worked failed for all clients, long
// after the last fault. Times are Unix ns.
type StoppedServing struct {
	Stopped []Function `json:"stopped"`
	Working []Function `json:"working,omitempty"` // they had successes meanwhile
	Error   string     `json:"error,omitempty"`   // the last one that a client got

	Ended     int64 `json:"ended"`     // when the first operation began that got no service
	From      int64 `json:"from"`      // since when clients tried without a fault
	Confirmed int64 `json:"confirmed"` // when the run gave up waiting
	Bound     int64 `json:"bound"`     // ns that it had to wait from From on

	// Restart is the id of the fault that then killed and started all nodes. Resumed is when all
	// stopped functions had worked again; 0 if they did not.
	Restart int   `json:"restart,omitempty"`
	Resumed int64 `json:"resumed,omitempty"`
}
