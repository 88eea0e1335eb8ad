package scenario

import (
	"slices"

	"soak/history"
	"soak/workloads/workload"
)

// settings leaves out what the server's settings forbid. It would be accused of obeying them.
func (f *fitter) settings() {
	if f.NoDeletion {
		f.doWithout(workload.TopicDeletion)
	}
	if f.NoIdempotence {
		f.doWithout(workload.Idempotence)
	}
	for _, c := range f.Workloads.Active() {
		switch {
		case f.NoCompaction && c.Name == "keyed":
			f.lacks("compaction", "the workload keyed is left out, as log.cleaner.enable is false")
		case f.NoDeletion && slices.Contains([]string{"recreate", "admin"}, c.Name):
			f.lacks(lackDeletion, "the workload %s is left out", c.Name)
		default:
			continue
		}
		f.Scenario = f.WithoutWorkloads(c.Name)
	}
	if f.NoRetention == "" {
		return
	}
	// All three go: what retention may delete is judged by the size of a segment.
	for i := range f.Topics {
		t := &f.Topics[i]
		t.Retention, t.RetentionBytes, t.SegmentBytes, t.DrawRetention = 0, 0, 0, false
	}
	f.RetentionCheck = 0
	f.lacks("the topic setting "+f.NoRetention, "the test topics have no retention")
}

// usingKafkaGo is a workload that has clients of kafka-go, whatever the scenario's client is.
type usingKafkaGo interface{ WithoutKafkaGo() workload.Settings }

// WithoutKafkaGo makes all clients franz-go's.
func (s *Scenario) WithoutKafkaGo() {
	s.Client = history.FranzGo
	for _, c := range s.Workloads.Active() {
		if settings, uses := c.Settings.(usingKafkaGo); uses {
			s.Workloads = s.Workloads.With(c.Name, settings.WithoutKafkaGo())
		}
	}
}
