package workload

// Writing is implemented by Settings whose own clients write records. An attached cluster is not
// given more than a bound.
type Writing interface {
	// MostPerSecond is what they write to a cluster that answers at once. It may be infinite.
	MostPerSecond() (records, bytes float64)
}
