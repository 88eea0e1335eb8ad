package hunt

import (
	"context"
	"slices"
	"strings"

	"soak/history"
	"soak/internal/clientlib"
	"soak/internal/kafkarelease"
	"soak/results/huntreport"
)

// fetchesJavaClient reports whether the hunt may fetch the pinned one, as it fetches Kafka anyway.
func (s *Server) fetchesJavaClient(ctx context.Context) bool {
	fetchesKafka := s.request.Release != "" && s.request.Driver == "process"
	return fetchesKafka && kafkarelease.HasMaven() && clientlib.HasJDK(ctx)
}

// missingLibraries are those that the machine lacks, and that the hunt does not fetch.
func (s *Server) missingLibraries(ctx context.Context) (missing []history.ClientResult) {
	for _, name := range clientlib.Names {
		l := clientlib.Find(ctx, name)
		if l.Missing != "" && (name != clientlib.Java || !s.fetchesJavaClient(ctx)) {
			missing = append(missing, l.Absence())
		}
	}
	return missing
}

// fetchJavaClient ignores a failure: the run then takes another version, or says how to get one.
func (s *Server) fetchJavaClient(ctx context.Context) {
	if s.fetchesJavaClient(ctx) && !clientlib.Find(ctx, clientlib.Java).IsPinned {
		_, _ = kafkarelease.Fetch(ctx, kafkarelease.Example, func(string, ...any) {})
	}
}

// clientResults has what all runs of this hunt have shown of each library and mode.
func (p *Plan) clientResults() []history.ClientResult {
	all := p.missingLibraries
	for _, part := range p.parts {
		all = huntreport.JoinClients(all, part.today.clients)
	}
	return slices.SortedStableFunc(slices.Values(all), func(a, b history.ClientResult) int { return strings.Compare(a.Library, b.Library) })
}
