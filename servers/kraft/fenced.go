package kraft

import (
	"github.com/twmb/franz-go/pkg/kbin"

	"soak/history"
)

// Types of the records that say whether a broker is fenced.
const (
	registerBrokerRecord     = 0
	unregisterBrokerRecord   = 1
	fenceBrokerRecord        = 7
	unfenceBrokerRecord      = 8
	registrationChangeRecord = 17
)

// fence takes such a record; each begins with the broker's id. A registration may renew an active
// broker's, so it is not taken to fence.
func (s *state) fence(kind uint32, b *kbin.Reader) {
	id := b.Int32()
	if kind != registrationChangeRecord {
		s.fenced[id] = kind == fenceBrokerRecord
		return
	}
	b.Int64() // its epoch
	tags(b, func(tag uint32, b *kbin.Reader) {
		if tag != 0 {
			return
		}
		if change := b.Int8(); change != 0 {
			s.fenced[id] = change > 0
		}
	})
}

// noteFenced names the members of each ISR that are fenced now.
func (s *state) noteFenced(changes []history.PartitionChange) {
	for i := range changes {
		for _, id := range changes[i].ISR {
			if s.fenced[id] {
				changes[i].Fenced = append(changes[i].Fenced, id)
			}
		}
	}
}
