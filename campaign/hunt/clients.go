package hunt

import (
	"context"
	"slices"
	"strings"

	"soak/history"
	"soak/internal/kafka/clientlib"
	"soak/results/huntreport"
)

// missingLibraries are those that the machine lacks, and that the hunt does not fetch.
func missingLibraries(ctx context.Context) (missing []history.ClientResult) {
	for _, name := range clientlib.Names {
		l := clientlib.Find(ctx, name)
		if l.Missing != "" && (name != clientlib.Java || !clientlib.CanFetchJava(ctx)) {
			missing = append(missing, l.Absence())
		}
	}
	return missing
}

// clientResults has what all runs of this hunt have shown of each library and mode.
func (p *Plan) clientResults() []history.ClientResult {
	all := p.missingLibraries
	for _, part := range p.parts {
		all = huntreport.JoinClients(all, part.today.clients)
	}
	return slices.SortedStableFunc(slices.Values(all), func(a, b history.ClientResult) int { return strings.Compare(a.Library, b.Library) })
}
