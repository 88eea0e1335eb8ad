package probe

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/internal/kafka/clientharm"
	"soak/internal/kafka/request"
	"soak/protocol/internal/gotest"
)

// These checks ask for fields that a young server easily forgets, and that clients act on.

// The first versions that have these fields.
const (
	fetchWithLogStart    = 5
	listOffsetsWithEpoch = 4
	commitWithEpoch      = 6
	offsetFetchWithEpoch = 5
)

// deviationOf says how a number differs from the right one.
func deviationOf[N int32 | int64](got, want N) clientharm.Deviation {
	switch {
	case got == none:
		return clientharm.Unset
	case got < want:
		return clientharm.Lower
	}
	return clientharm.Higher
}

// checkCoordinatorID is a check of its own, since groups work with the address alone.
func (p *prober) checkCoordinatorID() {
	c := check{area: Groups, name: "the coordinator's id", key: kmsg.FindCoordinator, aside: true, kafka: "the id that Metadata gives the broker at that address"}
	for _, r := range p.resultsOf(findCoordinator) {
		if r.Outcome != Works || !p.needs(c) {
			continue
		}
		for _, v := range slices.Backward(r.Versions) {
			_ = p.attempt(c, v, (*trial).coordinatorHasItsID) // it has recorded the result
		}
	}
}

func (t *trial) coordinatorHasItsID() error {
	if _, err := t.metadata(request.Metadata()); err != nil {
		return needed("listing the brokers", err)
	}
	addr, err := t.newGroup(nil).route(t, true)
	if err != nil {
		return needed("finding the coordinator", err)
	}
	id := request.Coordinator(t.sent.Response.(*kmsg.FindCoordinatorResponse)).NodeID
	if t.address(id) == addr {
		return nil
	}
	path := gotest.Path{"NodeID"}
	if t.version >= firstWithKeys {
		path = gotest.Path{"Coordinators", 0, "NodeID"}
	}
	return wrong("Metadata gives the broker at the coordinator's address another id").
		inField(kmsg.FindCoordinator, "NodeID", clientharm.Other).whereKafka(isNot(path, id))
}

func (p *prober) checkProtocolType(m *member) {
	const want = "consumer"
	p.once(check{area: Groups, name: "a group's protocol type", key: kmsg.DescribeGroups, kafka: `"consumer", as the member has joined`}, func(t *trial) error {
		if err := t.heartbeat(m); err != nil { // a group without members may have no type
			return needed("staying in the group", err)
		}
		resp, err := ask[*kmsg.DescribeGroupsResponse](t, m.route, request.DescribeGroups(m.name))
		if err != nil {
			return err
		}
		if len(resp.Groups) != 1 || resp.Groups[0].Group != m.name {
			return wrong("the response is not about the group of the request").inField(kmsg.DescribeGroups, "Groups", clientharm.Missing)
		}
		got, deviation := resp.Groups[0].ProtocolType, clientharm.Other
		switch got {
		case want:
			return nil
		case "":
			deviation = clientharm.Empty
		}
		return wrong("DescribeGroups gives the protocol type %.40q instead of %q", got, want).
			inField(kmsg.DescribeGroups, "ProtocolType", deviation).whereKafka(equals(gotest.Path{"Groups", 0, "ProtocolType"}, want))
	})
}

// checkCommitEpoch commits an epoch above 0, which a server that forgets the field would send.
func (p *prober) checkCommitEpoch(m *member, offset int64) {
	const epoch = 2
	c := check{area: Groups, name: "a commit's leader epoch", key: kmsg.OffsetCommit, from: commitWithEpoch, kafka: "OffsetFetch gives the epoch with the offset"}
	if m.topic.epoch < 0 { // clients then check no epochs
		return
	}
	p.once(c, func(t *trial) error {
		if err := t.commitWith(m, offset, "", epoch); err != nil {
			return needed("the commit", err)
		}
		t.within[kmsg.OffsetFetch] = since(offsetFetchWithEpoch)
		got, err := t.committed(m, 0, offset)
		switch {
		case err != nil || got.LeaderEpoch == epoch:
			return needed("fetching the offset", err)
		case got.LeaderEpoch == none:
			return differs("it keeps the offset, and drops the epoch")
		}
		return wrong("OffsetFetch gives the leader epoch %d instead of %d", got.LeaderEpoch, epoch).
			inField(kmsg.OffsetFetch, "LeaderEpoch", deviationOf(got.LeaderEpoch, epoch)).
			whereKafka(equals(t.committedField("LeaderEpoch"), epoch))
	})
}

// checkUncommitted asks an unknown group, and one that has committed only partition 0.
func (p *prober) checkUncommitted(m *member) {
	const kafka = "no error, and the offset -1"
	p.once(check{area: Groups, name: "a partition without a commit", key: kmsg.OffsetFetch, from: 1, kafka: kafka}, func(t *trial) error {
		_, err := t.committed(p.newGroup(m.topic), 0, none)
		return err
	})
	if m.topic.partitions < 2 {
		return
	}
	p.once(check{area: Groups, name: "another partition than the committed one", key: kmsg.OffsetFetch, from: 1, kafka: kafka}, func(t *trial) error {
		_, err := t.committed(m, 1, none)
		return err
	})
}

func (p *prober) checkLogStart(l *log) {
	p.once(check{area: Read, name: "the start of the log", key: kmsg.Fetch, from: fetchWithLogStart, kafka: "0, as no record has been deleted"}, func(t *trial) error {
		got, err := t.fetch(l.topic, l.last().offset, uncommitted)
		if err != nil || got.logStart == 0 {
			return needed("reading", err)
		}
		f := wrong("it gives the log start offset %d instead of 0", got.logStart).
			inField(kmsg.Fetch, "LogStartOffset", deviationOf(got.logStart, 0)).whereKafka(equals(inPartition("LogStartOffset"), 0))
		f.vanished = got.logStart > 0
		return f
	})
}

func (p *prober) checkRecordEpoch(l *log) {
	if l.epoch < 0 {
		return
	}
	p.once(check{area: Read, name: "a record's leader epoch", key: kmsg.Fetch, kafka: "that of the leader that has stored it"}, func(t *trial) error {
		records, err := t.readTo(l.topic, 0, 1, uncommitted)
		if err != nil || len(records) == 0 {
			return needed("reading", err)
		}
		path := inPartition(gotest.BatchAt{Offset: records[0].Offset}, "PartitionLeaderEpoch")
		return t.wasLeaderEpoch(l.topic, records[0].LeaderEpoch, path)
	})
}

func (p *prober) checkEndEpoch(l *log) {
	if l.epoch < 0 {
		return
	}
	c := check{area: Offsets, name: "the end's leader epoch", key: kmsg.ListOffsets, from: listOffsetsWithEpoch, kafka: "that of the present leader"}
	p.once(c, func(t *trial) error {
		req := request.ListOffsets(latest, l.first())
		req.TimeoutMillis = t.millis()
		resp, err := ask[*kmsg.ListOffsetsResponse](t, l.toLeader, req)
		if err != nil {
			return needed("listing the offset", err)
		}
		path := inPartition("LeaderEpoch")
		epoch, listed := path.In(resp).(int32)
		if !listed {
			return needed("listing the offset", wrong(otherPartition).about("Partitions"))
		}
		return t.wasLeaderEpoch(l.topic, epoch, path)
	})
}

// wasLeaderEpoch is nil if the last response gives no epoch at the path, or one that the partition
// has had since its first write.
func (t *trial) wasLeaderEpoch(tp *topic, got int32, path gotest.Path) error {
	if got == none || got == tp.epoch {
		return nil
	}
	if got > tp.epoch { // the leader may have changed
		helper := t.begin(check{}, anyVersion) // the evidence stays this trial's last exchange
		err := helper.poll(func() error {
			described, err := helper.find(tp)
			if err == nil && tp.partitionIn(described).LeaderEpoch < got {
				return passing("Metadata does not have the leader epoch %d", got).about("LeaderEpoch")
			}
			return err
		})
		if f := found(err); !f.lasted || f.outcome != Wrong {
			return needed("describing the topic", err)
		}
	}
	f := wrong("it gives the leader epoch %d, and Metadata gives %d", got, tp.epoch).
		inField(t.last.key, "LeaderEpoch", deviationOf(got, tp.epoch)).whereKafka(isNot(path, got))
	f.lasted = got > tp.epoch
	return f
}
