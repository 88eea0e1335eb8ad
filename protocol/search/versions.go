package search

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/internal/kafka/schema"
)

// A shrunk sequence ends up in the versions that current clients send, where it can. So its Go test
// runs on current servers, and its finding can say if only older clients suffer.

// firstWithMemberIDRequired is the version of JoinGroup from which joining takes two requests.
const firstWithMemberIDRequired = 4

// newestAlike is the newest version in which a step has the same fields and the same meaning.
func (o *offer) newestAlike(s *step) int16 {
	otherMeaning := newProtocol[s.kind.key] // from this version on; 0: none
	if s.is(kmsg.JoinGroup) {
		otherMeaning = firstWithMemberIDRequired
	}
	newest := s.version
	for _, v := range o.versions(s.kind) {
		req := s.kind.key.Request()
		req.SetVersion(v)
		lacksField := slices.ContainsFunc(s.fields, func(f *field) bool { return !schema.Of(req).Has(f.name) })
		crosses := s.version < otherMeaning && otherMeaning <= v
		shared, _ := o.second.nearest(s.kind, v)
		comparable := shared == v && !s.is(kmsg.ApiVersions)
		if comparable && !lacksField && !crosses {
			newest = max(newest, v)
		}
	}
	return newest
}

// inNewerVersions proposes a sequence with all steps in newer versions, and then one that keeps the
// version of its last step. It is nil if no step has a newer one.
func (o *offer) inNewerVersions(q sequence) []sequence {
	newer := slices.Clone(q)
	for i, s := range q {
		if s.kind != nil && o.newestAlike(s) > s.version {
			upgraded := *s
			upgraded.version = o.newestAlike(s)
			newer[i] = &upgraded
		}
	}
	if slices.Equal(newer, q) {
		return nil
	}
	last := len(q) - 1
	if newer[last] == q[last] {
		return []sequence{newer}
	}
	return []sequence{newer, append(slices.Clone(newer[:last]), q[last])}
}

// learnVersions takes the trials of inNewerVersions.
func (k *shrinker) learnVersions(trials []*trial) *sighting {
	k.endPass()
	for i, t := range trials {
		if t.shown != nil {
			k.onlyOlder = i > 0 && trials[0].inTime
			return t.shown
		}
	}
	return nil
}
