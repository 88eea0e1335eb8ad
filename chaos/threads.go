package chaos

import (
	"context"
	"slices"
	"strings"
	"sync"

	"soak/history"
)

// ThreadsEvidence begins the evidence of a kill with Spec.DumpThreads that found a thread dump.
const ThreadsEvidence = "threads of "

// KillAfterDumps injects kills with a thread dump first, and says where each node's threads wait.
// It asks all at once, as the end of one node may free the others, or make them panic. A kill that
// fails is no error, since the caller removes the nodes next.
func KillAfterDumps(ctx context.Context, cluster Cluster, kills []Spec) (sentences []string) {
	evidence := make([][]history.Evidence, len(kills))
	var dumps sync.WaitGroup
	for i, kill := range kills {
		kill.DumpThreads = true
		dumps.Go(func() { evidence[i], _ = cluster.Inject(ctx, kill) })
	}
	dumps.Wait()
	for _, e := range slices.Concat(evidence...) {
		if strings.HasPrefix(e.What, ThreadsEvidence) {
			sentences = append(sentences, e.What)
		}
	}
	return sentences
}
