package workload

// Names are what a workload makes in a cluster beside the record topics. A name that ends with "…"
// stands for all that begin so.
type Names struct {
	Topics           []string // in full: they are removed by these names
	Groups           []string
	TransactionalIDs []string

	Partitions map[string]int32 // of the topics that do not have as many as the record topic
}

// Naming is implemented by Settings that make such things. The plan of a run on an attached cluster
// lists them, and the run removes them.
type Naming interface {
	Names(prefix string) Names
}

// NamesOf lists the names of all workloads. The prefix is Env.Prefix.
func NamesOf(active []Configured, prefix string) (all Names) {
	for _, c := range active {
		if n, ok := c.Settings.(Naming); ok {
			own := n.Names(prefix)
			all.Topics = append(all.Topics, own.Topics...)
			all.Groups = append(all.Groups, own.Groups...)
			all.TransactionalIDs = append(all.TransactionalIDs, own.TransactionalIDs...)
			for topic, count := range own.Partitions {
				if all.Partitions == nil {
					all.Partitions = map[string]int32{}
				}
				all.Partitions[topic] = count
			}
		}
	}
	return all
}
