package app

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"soak/history"
	"soak/workloads/app/internal/traffic"
)

func TestAZombieLivesUntilItsCommitCouldShow(t *testing.T) {
	type sent struct {
		request    history.Request
		boot       int
		member, id string
		ok         bool
	}
	offsets, end, plain := history.RequestTxnOffsetCommit, history.RequestEndTxn, history.RequestOffsetCommit
	rivals := []sent{{offsets, 2, "rival", "b", true}, {end, 2, "", "b", true}}
	zombies := []sent{{offsets, 2, "rejoined", "a", true}, {end, 2, "", "a", true}} // on new connections
	for name, c := range map[string]struct {
		requests    []sent
		tried, over bool
	}{
		"only the second copy commits": {rivals, false, false},
		"the second has yet to commit": {zombies, true, false},
		"both have committed":          {slices.Concat(zombies, rivals), true, true},
		"its commit is refused":        {append(slices.Clone(rivals), sent{plain, 1, "", "", false}), true, false},
		"it only writes":               {[]sent{{history.RequestProduce, 1, "", "a", true}}, false, false},
	} {
		z := &zombieCommits{newest: 1, rivals: []string{"rival"}}
		for _, x := range c.requests {
			q := &traffic.Request{OfInput: true, Member: x.member, TransactionalID: x.id}
			q.Request, q.Boot = x.request, x.boot
			if answered := z.observe(q).Answered; answered != nil {
				answered(x.ok)
			}
		}
		if s := z.state(); s.tried != c.tried || s.over() != c.over {
			t.Errorf("%s: %+v", name, s)
		}
	}
}

// crawling gives a record every 10 s from the one with this number on, behind a backlog.
func crawling(t *testing.T, from int) (r *trial, said *[]time.Time) {
	r, said = idle(t, func(c *Config) { c.Expect = history.ExactlyOnce }), new([]time.Time)
	r.ctx, r.watch = t.Context(), traffic.New(traffic.Config{})
	all := []history.PartitionOffset{{TopicPartition: r.ledger.Lanes[0], Offset: 1000}}
	r.admin, r.interval = &admin{polled: all, polledAt: time.Now().Add(time.Hour)}, time.Second
	r.env.Say = r.status.noting(func(string, ...any) { *said = append(*said, time.Now()) })
	r.ledger.Out(r.ledger.Next(0, 0, false), "invoices", 1)
	r.ledger.Calibrate(1)
	r.calmed = true
	for offset := range int64(100) {
		r.ledger.Written(r.ledger.Next(0, 0, false), offset+1)
	}
	for n := from; n < 100; n++ {
		step := time.AfterFunc(time.Duration(n-1)*10*time.Second, func() { r.ledger.Out(n, "invoices", 1) })
		t.Cleanup(func() { step.Stop() })
	}
	return r, said
}

func TestADuplicateEndsTheWaitsAndTheFaults(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, _ := crawling(t, 2)
		r.ledger.Out(1, "invoices", 1)
		r.began = time.Now()
		if _, err := r.flows(r.ledger.Last(), r.c.Patience); err != nil {
			t.Fatal(err)
		}
		if broken, err := r.brokenSoFar(); !broken || err != nil || time.Since(r.began) > 2*r.grace() || r.decided != 1 {
			t.Errorf("broken %t after %s, up to token %d: %v", broken, time.Since(r.began), r.decided, err)
		}
	})
}

func TestSmallStepsDoNotRenewTheWaitForALostRecord(t *testing.T) {
	for name, late := range map[string]bool{"lost": false, "one comes late": true} {
		synctest.Test(t, func(t *testing.T) {
			r, _ := crawling(t, 4) // 2 and 3 are passed after 30 s
			r.began = time.Now()
			want := 30*time.Second + r.c.Patience
			if late {
				time.AfterFunc(50*time.Second, func() { r.ledger.Out(3, "invoices", 1) })
				want += 20 * time.Second
			}
			if err := r.conclude(); err != nil || !r.broken() || time.Since(r.began).Truncate(time.Second) != want {
				t.Errorf("%s: broken %t after %s: %v", name, r.broken(), time.Since(r.began), err)
			}
			if missing := r.ledger.Missing(3, r.decided); missing != nil {
				t.Errorf("%s: the backlog counts as lost: %v", name, missing)
			}
		})
	}
}

func TestARecordThatWasSentOnMayWaitBehindTheBacklog(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, _ := crawling(t, 3)
		r.ledger.Sent(2)
		if r.until(3*r.c.Patience, r.loses) {
			t.Error("it counts as lost")
		}
	})
}

func TestALongWaitIsNotSilent(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, said := crawling(t, 2)
		last := time.Now()
		stop := r.breakSilences()
		r.until(2*time.Minute, never)
		stop()
		for _, at := range append(*said, time.Now()) {
			if at.Sub(last) > 20*time.Second {
				t.Errorf("silent for %s", at.Sub(last))
			}
			last = at
		}
	})
}

func TestTheTrafficHasTransactionsOnlyIfTheWritesHave(t *testing.T) {
	f := sends([]string{"invoices"}, history.RequestEndTxn)
	f.OutsideTxn = true
	if got := producerWords(f); !slices.Equal(got, []string{"idempotence", "no write in a transaction"}) {
		t.Errorf("it shows %q", got)
	}
}
