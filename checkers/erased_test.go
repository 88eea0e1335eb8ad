package checkers

import (
	"strings"
	"testing"

	"soak/chaos"
	"soak/history"
)

// strikes adds a confirmed fault, during which something happens.
func (s *story) strikes(kind string, nodes []int32, down, starting func()) {
	f := &history.Fault{ID: len(s.faults) + 1, Kind: kind, Nodes: nodes, Asked: s.tick(), Effective: s.tick()}
	s.faults = append(s.faults, f)
	down()
	f.HealAsked = s.tick()
	starting()
	f.Healed = s.tick()
}

func idly() {}

// inSync commits a state of orders-0.
func (s *story) inSync(leader int32, isr []int32, eligible ...int32) {
	c := change(leader, int32(s.index), int32(s.index), isr...)
	c.Eligible = eligible
	s.enter(1, 1, changes("change_isr", c), 1, 2, 3)
}

// losingTwo judges a history in which two of eight acknowledged records are gone in the end.
func losingTwo(server *history.Server, faults func(*ledgerStory)) Verdict {
	s := newLedgerStory()
	s.run.Server = server
	s.created()
	s.send(1, 5)
	s.send(2, 3)
	faults(s)
	for n := range s.logs {
		s.logs[n] = s.logs[n][:6]
	}
	s.drainAll()
	return s.judge()
}

func TestALostDiskExcusesOnlyWhatNoOtherReplicaInSyncHad(t *testing.T) {
	n2, kafka := []int32{2}, &history.Server{MetadataLog: true}
	loses := func(s *ledgerStory, nodes ...int32) {
		s.strikes(chaos.DiskLoss, nodes, idly, func() { s.registers(nodes[0]) })
	}
	for _, c := range []struct {
		name    string
		server  *history.Server
		excused bool
		faults  func(*ledgerStory)
	}{
		{"it was the last one", nil, true, func(s *ledgerStory) { s.inSync(2, n2); loses(s, 2) }},
		{"another was in sync", nil, false, func(s *ledgerStory) { s.inSync(2, []int32{2, 3}); loses(s, 2) }},
		{"another node lost its disk", nil, false, func(s *ledgerStory) { s.inSync(2, n2); loses(s, 3); s.registers(2) }},
		{"its registration threw the others out", nil, false, func(s *ledgerStory) {
			s.strikes(chaos.DiskLoss, n2, idly, func() { s.registers(2, change(2, 1, 1, 2)) })
		}},
		{"it is the last one only at a later restart", nil, false, func(s *ledgerStory) { loses(s, 2); s.inSync(2, n2); s.registers(2) }},
		{"the loss was not confirmed", nil, false, func(s *ledgerStory) { s.inSync(2, n2); loses(s, 2); s.faults[0].Effective = 0 }},
		{"the records were sent after it", nil, false, func(s *ledgerStory) { s.inSync(2, n2); loses(s, 2); s.send(1, 2) }},

		{"Kafka: it was the last one", kafka, true, func(s *ledgerStory) { s.inSync(2, n2); loses(s, 2) }},
		{"Kafka: it became the last one while it was down", kafka, true, func(s *ledgerStory) {
			s.strikes(chaos.DiskLoss, n2, func() { s.inSync(-1, n2) }, idly)
		}},
		{"Kafka: it is elected when it is back, and the others are thrown out", kafka, false, func(s *ledgerStory) {
			s.strikes(chaos.DiskLoss, n2, idly, func() { s.inSync(2, n2) })
		}},
		{"Kafka: both in sync lost their disks", kafka, true, func(s *ledgerStory) { s.inSync(2, []int32{2, 3}); loses(s, 2, 3) }},
		{"Kafka: another was eligible", kafka, false, func(s *ledgerStory) { s.inSync(2, n2, 3); loses(s, 2) }},
		{"Kafka: it is the last one only later", kafka, false, func(s *ledgerStory) { loses(s, 2); s.inSync(2, n2) }},
		{"Kafka: it was the last one only earlier", kafka, false, func(s *ledgerStory) { s.inSync(2, n2); s.inSync(2, []int32{2, 3}); loses(s, 2) }},

		{"unknown ISRs: all replicas were hit", &history.Server{}, true, func(s *ledgerStory) { loses(s, 1, 2, 3) }},
		{"unknown ISRs: one was spared", &history.Server{}, false, func(s *ledgerStory) { loses(s, 1, 2) }},
	} {
		t.Run(c.name, func(t *testing.T) {
			if v := losingTwo(c.server, c.faults); c.excused {
				wants(t, v, Inconclusive, "records of orders-0 are exempt, because every copy in sync was destroyed")
			} else {
				wants(t, v, Violated, "acknowledged 2 records of orders-0", "lost-tail")
			}
		})
	}
}

func TestOnlyTheLossOfACoordinatorsWholeLogWithdrawsItsViolations(t *testing.T) {
	for _, c := range []struct {
		topic, checker string
		isr            []int32
		want           Outcome
	}{
		{"__consumer_offsets", CommittedOffsets, []int32{2}, Inconclusive},
		{"__consumer_offsets", CommittedOffsets, []int32{2, 3}, Violated},
		{"__consumer_offsets", AckedRecords, []int32{2}, Violated},
		{"orders", CommittedOffsets, []int32{2}, Violated},
	} {
		s := newStory()
		s.enter(1, 1, changes("change_isr", history.PartitionChange{Topic: c.topic, Leader: 2, ISR: c.isr}), 1)
		s.strikes(chaos.DiskLoss, []int32{2}, idly, func() { s.registers(2) })
		of := alone(&s.run)
		feed(of.records(), s)
		if got := ruled(of, c.checker, anomaly{Violation: Violation{Kind: KindOffsetLost}}); got.Outcome != c.want {
			t.Errorf("%+v: %s", c, got.Outcome)
		}
	}
}

func TestALostDiskWithdrawsNoEarlierViolation(t *testing.T) {
	s := newStory()
	s.enter(1, 1, changes("change_isr", history.PartitionChange{Topic: "__consumer_offsets", Leader: 2, ISR: []int32{2}}), 1)
	before := s.tick()
	s.strikes(chaos.DiskLoss, []int32{2}, idly, func() { s.registers(2) })
	of := alone(&s.run)
	feed(of.records(), s)
	for at, want := range map[int64]Outcome{before: Violated, s.now: Inconclusive} {
		if got := ruled(of, OneOwner, anomaly{Violation: Violation{Kind: KindTwoOwners, Time: at}}); got.Outcome != want {
			t.Errorf("%s, want %s", got.Outcome, want)
		}
	}
	for written, want := range map[int64]Outcome{before: Inconclusive, s.tick(): Violated} {
		if got := ruled(of, CommittedOffsets, anomaly{Violation: Violation{Kind: KindOffsetLost}, written: written}); got.Outcome != want {
			t.Errorf("a lost commit: %s, want %s", got.Outcome, want)
		}
	}
}

// ruled is the verdict of a checker that has found one anomaly.
func ruled(of *shared, checker string, a anomaly) Verdict {
	a.Facts = aboutGroup("g", partition{Topic: "orders"}).at(1, 1)
	l := violations{shared: of, id: checker}
	l.suspect(a)
	return l.verdict(1, "things", "fine", nil)
}

func TestALossByTheLastReplicasPowerIsAViolationThatNamesItsCause(t *testing.T) {
	for _, c := range []struct {
		name   string
		isr    []int32
		leader int32 // afterwards
		named  bool
	}{
		{"the last one leads again", []int32{2}, 2, true},
		{"another one leads", []int32{2}, 3, false},
		{"it was not the last one", []int32{2, 3}, 2, false},
	} {
		t.Run(c.name, func(t *testing.T) {
			v := losingTwo(&history.Server{MetadataLog: true}, func(s *ledgerStory) {
				s.inSync(2, c.isr)
				s.strikes(chaos.PowerLoss, []int32{2}, func() { s.inSync(-1, c.isr) }, func() { s.inSync(c.leader, []int32{c.leader}) })
			})
			wants(t, v, Violated, "acknowledged 2 records of orders-0", "lost-tail")
			for _, x := range v.Violations {
				if (x.Facts.KnownFlaw == FlawLastReplica) != c.named || strings.Contains(x.Sentence, "The last replica in sync lost its power (fault 1") != c.named {
					t.Errorf("known flaw %q: %s", x.Facts.KnownFlaw, x.Sentence)
				}
			}
		})
	}
}
