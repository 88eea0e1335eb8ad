package transactions

import (
	"context"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/workloads/internal/groupinfo"
	"soak/workloads/transactions/internal/script"
)

const (
	// longestSession still ends within the two minutes that a run gives its workloads at the end.
	longestSession = time.Minute
	// trialWithin bounds the search for a session, as the members wait for it.
	trialWithin = 30 * time.Second
)

// pace is the times of the pipeline that depend on its members' session. With the script's session
// they are the script's.
type pace struct{ session time.Duration }

func (p pace) heartbeat() time.Duration { return min(script.Heartbeat, p.session/3) }

func (p pace) rebalanceTimeout() time.Duration { return max(script.Session, p.session) }

// outlasting lengthens a time that has to outlast one session.
func (p pace) outlasting(usual time.Duration) time.Duration {
	return usual + max(0, p.session-script.Session)
}

// troubleEvery leaves a member the usual share of its time for work, as each trouble costs it a
// session.
func (p pace) troubleEvery() time.Duration {
	return time.Duration(float64(script.TroubleEvery) * max(1, p.session.Seconds()/script.Session.Seconds()))
}

// pace is the script's until the cluster has been asked.
func (p *pipeline) pace() pace {
	if chosen := p.chosen.Load(); chosen != nil {
		return *chosen
	}
	return pace{script.Session}
}

// choosePace asks the cluster once, by a client whose requests are no part of the history.
func (p *pipeline) choosePace(ctx context.Context) {
	if p.chosen.Load() != nil {
		return
	}
	client, err := p.env.NewClient(kgo.RequestTimeoutOverhead(requestTimeout))
	if err != nil {
		return // the members get the same error
	}
	defer client.Close()
	p.chosen.Store(new(paceOf(ctx, client, p.env.Prefix+groupinfo.TrialGroup, p.env.Note)))
}

// paceOf keeps the script's session if it finds none that the cluster takes. The members' refusals
// are then in the history, where they keep the run from holding.
func paceOf(ctx context.Context, cluster kmsg.Requestor, group string, note func(string, ...any)) pace {
	ctx, cancel := context.WithTimeout(ctx, trialWithin)
	defer cancel()
	switch taken, err := groupinfo.NearestSession(ctx, cluster, group, script.Session, longestSession); {
	case err != nil:
	case taken == 0:
		note("the pipeline cannot be tested: %s", groupinfo.AllSessionsRefused(longestSession))
	case taken != script.Session:
		note("members of the pipeline have sessions of %s: the cluster refuses %s", taken, script.Session)
		return pace{taken}
	}
	return pace{script.Session}
}
