package control

import (
	"context"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"

	"soak/history"
	"soak/internal/kafka/tap"
)

// GroupStatus is a consumer group as its coordinator has it.
type GroupStatus struct {
	Name        string                    `json:"name"`
	State       string                    `json:"state"`
	Coordinator int32                     `json:"coordinator"`
	Members     []string                  `json:"members,omitempty"` // their client ids
	Committed   []history.PartitionOffset `json:"committed,omitempty"`
	Lag         int64                     `json:"lag"` // of all partitions
}

// ClientStatus is a client id that has connected. Faults of requests can name it.
type ClientStatus struct {
	ID          string    `json:"id"`
	Connections int       `json:"connections"`
	Left        time.Time `json:"left,omitzero"` // when it last closed one
}

// maxGroups bounds the groups that a status shows.
const maxGroups = 100

// users adds the clients, and the groups of those coordinators that answer in time.
func (s *Server) users(ctx context.Context, st *Status) {
	c, tapped := s.cluster.(interface{ Clients() []tap.Client })
	if !tapped {
		return
	}
	for _, x := range c.Clients() {
		st.Clients = append(st.Clients, ClientStatus{x.ID, x.Connections, x.Left})
	}
	if st.PartitionsFrom == 0 {
		return
	}
	admin := kadm.NewClient(s.client)
	listing, cancel := context.WithTimeout(ctx, askTime)
	defer cancel()
	listed, _ := admin.ListGroups(listing) // a node that is down lists none
	names := listed.Groups()
	if len(names) == 0 {
		return
	}
	ctx, cancel = context.WithTimeout(ctx, 2*askTime)
	defer cancel()
	lags, _ := admin.Lag(ctx, names[:min(len(names), maxGroups)]...) // then the list's own words remain
	for _, name := range names[:min(len(names), maxGroups)] {
		lag := lags[name]
		g := GroupStatus{Name: name, State: listed[name].State, Coordinator: listed[name].Coordinator, Lag: lag.Lag.Total()}
		for _, m := range lag.Members {
			g.Members = append(g.Members, m.ClientID)
		}
		for _, p := range lag.Lag.Sorted() {
			if p.Commit.At >= 0 {
				g.Committed = append(g.Committed, history.PartitionOffset{TopicPartition: history.TopicPartition{Topic: p.Topic, Partition: p.Partition}, Offset: p.Commit.At})
			}
		}
		st.Groups = append(st.Groups, g)
	}
}
