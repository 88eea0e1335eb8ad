// Package survey asks a running server what its clients must know: versions, features, brokers,
// limits, quotas, and whether it deletes topics. The probe and the start of each run take one
// survey, and decide by it.
//
//	s, err := survey.Take(ctx, survey.ByClient(client))
//	limit, known := s.Lowest("transaction.max.timeout.ms")
//
// Take changes nothing, so it comes before anything is created. The package must not judge: what
// a server does not show is unknown, and never Kafka's default.
package survey

import (
	"github.com/twmb/franz-go/pkg/kmsg"
)

// File is the survey's name in a run folder.
const File = "survey.json"

// Survey is what a server has said of itself. It holds no secret, and no name of a user.
type Survey struct {
	Brokers    []Broker `json:"brokers"` // by id
	Controller int32    `json:"controller"`

	// Requests are the oldest and the newest version that all brokers advertise, by kmsg's name.
	Requests map[string][2]int16 `json:"requests"`
	// NoVersionZero is set if ApiVersions v0 gets no readable response. kafka-go begins with it.
	NoVersionZero bool             `json:"no_version_zero,omitempty"`
	Features      map[string]int16 `json:"features,omitempty"` // the finalized levels

	// Quotas are the lowest of each kind, as in "request_percentage of one user". They may belong to
	// other clients: a client cannot ask who it is.
	Quotas map[string]float64 `json:"quotas,omitempty"`
	// Hidden is set if the user may not read the brokers' settings.
	Hidden bool `json:"settings_hidden,omitempty"`

	Deletion Deletion          `json:"deletion,omitempty"`
	Topic    map[string]string `json:"topic,omitempty"`   // what the controller gives a new topic
	Refused  map[string]string `json:"refused,omitempty"` // why, by a topic's NAME=VALUE
	// OtherReplicas maps each refused replication factor to the next higher one that is taken.
	OtherReplicas map[int16]int16 `json:"other_replicas,omitempty"`

	Unknown []string `json:"unknown,omitempty"` // the questions that failed, each with its error
}

// Broker is one that Metadata lists.
type Broker struct {
	ID       int32             `json:"id"`
	Address  string            `json:"address"`
	Rack     string            `json:"rack,omitempty"`
	Settings map[string]string `json:"settings,omitempty"` // that change what a client sees
}

// Newest is the last version of a request that all brokers advertise; -1 if there is none.
func (s *Survey) Newest(key kmsg.Key) int16 {
	if versions, has := s.Requests[key.Name()]; has {
		return versions[1]
	}
	return -1
}

// Knows reports whether all brokers advertise a request.
func (s *Survey) Knows(key kmsg.Key) bool { return s.Newest(key) >= 0 }

// CurrentTransactions reports whether the cluster has finalized the protocol of KIP-890.
func (s *Survey) CurrentTransactions() bool { return s.Features["transaction.version"] >= 2 }

// ZooKeeper reports whether the brokers have one. Only those take a controller's requests.
func (s *Survey) ZooKeeper() bool { return s.Knows(kmsg.LeaderAndISR) }
