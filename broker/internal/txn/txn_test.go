package txn

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"reflect"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/broker/internal/journal"
)

func TestARepeatedInitGivesTheSameEpochUntilASuccessorComes(t *testing.T) {
	r := newRig(t)
	first := r.wantInit(errNone, "tx", Nobody)
	second := r.wantInit(errNone, "tx", first)
	if again := r.wantInit(errNone, "tx", first); second != first.next() || again != second {
		t.Errorf("%v is followed by %v, and repeated by %v", first, second, again)
	}
	r.wantInit(errNone, "tx", Nobody)
	r.wantInit(errFenced, "tx", first)
	r.wantInit(errFenced, "tx", second)
	r.wantEnd(errFenced, "tx", second, false)
}

func TestAProducerGoesOnAfterItsTransactionTimedOut(t *testing.T) {
	r := newRig(t)
	p := r.wantInit(errNone, "tx", Nobody)
	r.wantEnlist(errNone, "tx", p, 0)
	r.host.Advance(time.Minute + time.Second)
	r.wantEnlist(errFenced, "tx", p, 1)
	r.wantEnd(errInvalidState, "tx", p, true)
	if number := r.wantEnlist(errNone, "tx", r.wantEnd(errNone, "tx", p, false), 0); number != 2 {
		t.Errorf("the next transaction has the number %d", number)
	}
}

func TestTheLastEpochIsFollowedByANewProducerID(t *testing.T) {
	for name, end := range map[string]func(*rig, Producer) Producer{
		"commit": func(r *rig, p Producer) Producer {
			r.wantEnd(errNone, "tx", p, true)
			return r.wantEnd(errNone, "tx", p, true)
		},
		"successor": func(r *rig, _ Producer) Producer { return r.wantInit(errNone, "tx", Nobody) },
		"timeout": func(r *rig, p Producer) Producer {
			r.host.Advance(2 * time.Minute)
			r.wantEnlist(errFenced, "tx", p.next(), 0)
			return r.wantInit(errNone, "tx", p)
		},
	} {
		t.Run(name, func(t *testing.T) {
			r := newRig(t)
			r.wantInit(errNone, "tx", Nobody)
			r.ids["tx"].Producer.Epoch = lastEpoch - 1
			old := r.wantInit(errNone, "tx", Nobody)
			r.wantEnlist(errNone, "tx", old, 0)
			next := end(r, old)
			r.wantEnlist(errNone, "tx", next, 0)
			if _, ended := r.markers[marked{producer: old.ID, number: 1}]; !ended || next.ID == old.ID || next.Epoch != 0 {
				t.Errorf("%v is followed by %v; markers: %v", old, next, r.markers)
			}
		})
	}
}

func TestARequestWaitsForMarkersButNotForEver(t *testing.T) {
	r := newRig(t)
	p := r.wantInit(errNone, "tx", Nobody)
	r.wantEnlist(errNone, "tx", p, 0)
	r.failing = true
	p = r.wantEnd(errNone, "tx", p, true)
	r.wantEnlist(errConcurrent, "tx", p, 0)
	r.failing = false
	r.wantEnlist(errNone, "tx", p, 0)
}

func TestLimitsAreRefusedWithKafkasErrors(t *testing.T) {
	r := newRig(t)
	r.wantInit(errInvalidRequest, strings.Repeat("x", MaxIDBytes+1), Nobody)
	await(r, errInvalidTimeout, func(done func(Producer, int16)) { r.Init("tx", int32(MaxTimeout.Milliseconds())+1, Nobody, done) })
	var last Producer
	for i := range MaxIDs {
		if last = r.wantInit(errNone, strconv.Itoa(i), Nobody); i < MaxOpen {
			r.wantEnlist(errNone, strconv.Itoa(i), last, 0)
		}
	}
	id := strconv.Itoa(MaxIDs - 1)
	r.wantInit(errPolicyViolation, "one more", Nobody)
	r.wantEnlist(errPolicyViolation, id, last, 0)
	r.host.Advance(2 * time.Minute)
	many := make([]int32, MaxPartitions)
	for i := range many {
		many[i] = int32(i)
	}
	r.wantEnlist(errNone, id, last, many...)
	r.wantEnlist(errPolicyViolation, id, last, MaxPartitions)
	r.wantEnlist(errUnknownPartition, id, last, -1)
	if got, want := fmt.Sprint(r.host.Limits), "[{transactional ids of a coordinator 10000} {open transactions of a coordinator 1000} {partitions of a transaction 1000}]"; got != want {
		t.Errorf("the node is told of the limits %s", got)
	}
}

func TestAnIDThatNobodyUsesExpires(t *testing.T) {
	r := newRig(t)
	p := r.wantInit(errNone, "tx", Nobody)
	r.host.Advance(IDExpiry + 2*expiryCheck)
	r.wantEnlist(errIDMapping, "tx", p, 0)
	if left := r.host.Entries(); len(left) > 0 {
		t.Errorf("the journal keeps %q", left)
	}
}

func TestListFilters(t *testing.T) {
	r := newRig(t)
	idle := r.wantInit(errNone, "idle", Nobody)
	r.wantEnlist(errNone, "open", r.wantInit(errNone, "open", Nobody), 0)
	r.host.Advance(time.Second)
	for want, req := range map[string]kmsg.ListTransactionsRequest{
		"idle open ": {},
		"open ":      {Version: 1, StateFilters: []string{"Ongoing"}, DurationFilterMillis: 500},
		"idle ":      {ProducerIDFilters: []int64{idle.ID}},
		"":           {Version: 1, StateFilters: []string{"Ongoing"}, DurationFilterMillis: 5000},
	} {
		var got strings.Builder
		for _, listed := range r.List(&req) {
			got.WriteString(listed.TransactionalID + " ")
		}
		if got.String() != want {
			t.Errorf("%+v lists %q, want %q", req, got.String(), want)
		}
	}
}

// Whatever part of the journal a failover keeps: every partition that was confirmed gets a marker,
// no transaction gets both kinds, and an acknowledged commit commits.
func TestOutcomesSurviveFailovers(t *testing.T) {
	commits := 0
	for seed := range uint64(200) {
		random, r := rand.New(rand.NewPCG(seed, 0)), newRig(t)
		r.host.Lagging = true
		p, enlisted, committed := Nobody, map[Producer][]marked{}, []Producer{}
		adopt := func(next Producer, code int16) {
			if code == errNone {
				p = next
			}
		}
		for range 200 {
			switch sender := p; random.IntN(12) {
			case 0:
				r.Init("tx", 500, Nobody, adopt)
			case 1, 2, 3:
				parts := partitions(random.Int32N(3))
				r.Enlist("tx", p, parts, func(number int32, code int16) {
					if code == errNone {
						enlisted[sender] = append(enlisted[sender], marked{parts[0], sender.ID, number})
					}
				})
			case 4, 5:
				commit := random.IntN(3) > 0
				r.EndAndBump("tx", p, commit, func(next Producer, code int16) {
					if adopt(next, code); code == errNone && commit {
						committed = append(committed, sender)
					}
				})
			case 6:
				r.start(r.host.Failover(r.Coordinator, random.IntN(3)))
			case 7:
				r.failing = random.IntN(3) == 0
			default:
				r.host.Replicate(random.IntN(4))
				r.host.Advance(time.Duration(random.IntN(100)) * time.Millisecond)
			}
		}
		r.failing, r.host.Lagging = false, false
		r.host.Replicate(r.host.Behind())
		r.host.Advance(10 * time.Second)
		for sender, all := range enlisted {
			for _, at := range all {
				if _, ended := r.markers[at]; !ended {
					t.Fatalf("seed %d: %+v of %v has no marker", seed, at, sender)
				}
			}
		}
		for _, sender := range committed {
			for _, at := range enlisted[sender] {
				if commits++; !r.markers[at] {
					t.Fatalf("seed %d: %+v of %v was committed, and is aborted", seed, at, sender)
				}
			}
		}
		if state := r.Checkpoint(); r.open != 0 || !reflect.DeepEqual(state, r.host.Entries()) {
			t.Fatalf("seed %d: %d are open; the state is %v, the journal has %v", seed, r.open, state, r.host.Entries())
		}
	}
	if commits < 200 {
		t.Errorf("only %d commits were checked", commits)
	}
}

func FuzzDecode(f *testing.F) {
	f.Add((&transaction{parts: partitions(1, 2)}).entry().Value)
	f.Fuzz(func(t *testing.T, value []byte) {
		if got, err := decode(journal.Entry{Value: value}); err == nil && !bytes.Equal(got.entry().Value, value) {
			t.Errorf("%x reads as %x", value, got.entry().Value)
		}
	})
}
