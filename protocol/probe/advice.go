package probe

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/internal/kafka/clientprotocol"
)

// runTimeout is how long a run's clients wait for a response, unless the profile says otherwise.
const runTimeout = 3 * time.Second

// Stated are the lines of a profile that a probe may suggest. The zero value has none.
type Stated struct {
	Client         string
	Replication    int
	NoIdempotence  bool
	RequestTimeout time.Duration
	// These are set if there is a profile, and it lacks the key.
	GroupsOpen, TransactionsOpen bool
	// NoCommitMetadata makes a commit's dropped metadata a harmless difference.
	NoCommitMetadata bool
}

// requirePromised reports an area as not tested if the profile promises it, and the server
// declines.
func (p *prober) requirePromised() {
	a := &p.report.Abilities
	abilities := map[Area]Ability{Idempotence: a.Idempotence, Groups: a.Groups, Transactions: a.Transactions}
	for _, area := range p.Promised {
		if abilities[area].Outcome == NotOffered {
			p.skip("the profile promises them, but "+abilities[area].Why, "", area)
		}
	}
}

// advise finds the lines of a profile with which runs fit the server.
func (p *prober) advise() {
	a := &p.report.Abilities
	suggest := func(why, format string, args ...any) {
		p.report.Profile = append(p.report.Profile, Suggestion{fmt.Sprintf(format, args...), why})
	}
	if release, avoided := p.safestRelease(); release != "" {
		a.Client = release
		best, _ := p.met(release)
		if now, possible := p.met(p.Stated.Client); p.Stated.Client == "" || !possible || len(now) > len(best) {
			suggest("clients then avoid "+strings.Join(avoided, ", "), "client: %q", release)
		}
	}
	// A run has at least three nodes, however few were probed.
	if a.Replicas > 0 && a.Replicas < min(cmp.Or(p.Stated.Replication, p.Replicas), p.Replicas, a.Brokers) {
		suggest("partitions get no more replicas", "replication: %d", a.Replicas)
	}
	if o := a.Idempotence.Outcome; (o == NotOffered || o == Wrong) && !p.Stated.NoIdempotence {
		suggest("it gives no producer id, so a retried write may be stored twice", "idempotence: false")
	}
	feature := func(key string, open bool, ability Ability) {
		switch {
		case !open:
		case ability.Outcome == Works, ability.Outcome == Differs:
			suggest("a build that stops offering them then fails", "%s: true", key)
		case ability.Outcome == NotOffered:
			suggest("it does not offer them", "%s: false", key)
		case ability.Outcome == Wrong:
			suggest("they fail, so no run that uses them holds", "%s: false", key)
		}
	}
	feature("groups", p.Stated.GroupsOpen, a.Groups)
	feature("transactions", p.Stated.TransactionsOpen, a.Transactions)
	// The quickest write says most: a cold server is slow only at its first ones.
	if waits := cmp.Or(p.Stated.RequestTimeout, runTimeout); len(p.writes) > 0 && slices.Min(p.writes) > waits/3 && waits < time.Minute {
		least := slices.Min(p.writes)
		suggest(fmt.Sprintf("a write takes %v or more, and a run waits %v", least.Round(100*time.Millisecond), waits),
			"timeouts: {request: %v}", min((4*least).Truncate(time.Second)+time.Second, time.Minute))
	}
}

// safestRelease is the newest release whose clients meet the fewest flawed versions, and which they
// avoid. It is "" if clients without a limit meet no more.
func (p *prober) safestRelease() (release string, avoided []string) {
	unlimited, _ := p.met("")
	best := unlimited
	for _, r := range clientprotocol.Releases() {
		if met, possible := p.met(r); possible && len(met) < len(best) {
			release, best = r, met
		}
	}
	for _, v := range unlimited {
		if !slices.ContainsFunc(best, func(still versionOf) bool { return still.key == v.key }) {
			avoided = append(avoided, fmt.Sprintf("%s v%d", v.key.Name(), v.version))
		}
	}
	return release, avoided
}

// met lists the flawed versions that a client of a release would send. It is not possible if the
// server has no version of some request for that client.
func (p *prober) met(release string) (flawed []versionOf, possible bool) {
	newest := clientprotocol.Newest(release)
	for _, key := range tested {
		versions := p.versions(key, 0)
		if len(versions) == 0 {
			continue
		}
		v := versions[0]
		if key == kmsg.ApiVersions { // a client sends it before it knows the server's
			v = p.newest(key)
		}
		if limit, limited := newest(int16(key)); limited {
			v = min(v, limit)
		}
		if v < p.served[key].min {
			return nil, false
		}
		if f := p.flaws[versionOf{key, v}]; f == misbehaves || f == unusable {
			flawed = append(flawed, versionOf{key, v})
		}
	}
	return flawed, true
}
