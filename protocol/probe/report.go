package probe

import (
	"cmp"
	"slices"

	"soak/history/failure"
	"soak/internal/kafka/clientharm"
	"soak/internal/kafka/survey"
	"soak/protocol/internal/show"
)

// Area is a group of checks.
type Area string

// The areas.
const (
	Versions     Area = "versions"
	Metadata     Area = "metadata"
	Create       Area = "create"
	Write        Area = "write"
	Read         Area = "read"
	Offsets      Area = "offsets"
	Idempotence  Area = "idempotence"
	Groups       Area = "groups"
	Transactions Area = "transactions"
	Delete       Area = "delete"
)

var areas = []Area{Versions, Metadata, Create, Write, Read, Offsets, Idempotence, Groups, Transactions, Delete}

// Outcome is how a check ended.
type Outcome string

// The outcomes.
const (
	Works      Outcome = "works"
	NotOffered Outcome = "not offered" // the server says so, in a way that clients understand
	Differs    Outcome = "differs"     // from Kafka, in a way that harms no record and no offset
	Wrong      Outcome = "wrong"
	NotTested  Outcome = "not tested" // for a permission, a setting, a failed step, or a slow server
)

// Result is the outcome of one check, for all versions in which it was the same.
type Result struct {
	Name     string  `json:"name"` // of the check, for --check and for gate files
	Area     Area    `json:"area"`
	Check    string  `json:"check"`
	Outcome  Outcome `json:"outcome"`
	API      string  `json:"api,omitempty"`       // the request under test, as "Produce"
	Versions []int16 `json:"versions,omitempty"`  // of that request, ascending
	Why      string  `json:"why,omitempty"`       // for any outcome but Works
	TimedOut bool    `json:"timed_out,omitempty"` // a longer Server.Timeout may change the outcome

	// What clients do with a response that is wrong, or that is harmless and so only differs.
	Harm        clientharm.Harm `json:"harm,omitempty"`
	Consequence string          `json:"consequence,omitempty"`
	Unsent      bool            `json:"unsent,omitempty"` // no supported client sends these versions
	// Behind is the request whose wrong response has kept the check from being tested.
	Behind string `json:"behind,omitempty"`
	// BehindVersions are the versions of that request; none if no certain one is to blame.
	BehindVersions []int16 `json:"-"`
	// AnyVersion says that the check uses only the newest version that works.
	AnyVersion bool `json:"-"`
	// Known says who has accepted a wrong result. The caller sets it.
	Known string `json:"known,omitempty"`

	// Facts are what lists of failures need of a wrong result.
	Facts failure.Facts `json:"facts,omitzero"`

	// The exchange that decided, in the newest of the versions. Fields at their default are left out.
	Request  string `json:"request,omitempty"`
	Response string `json:"response,omitempty"`
	Kafka    string `json:"kafka,omitempty"` // what Apache Kafka answers
	Log      string `json:"log,omitempty"`   // the end of that of a node that has crashed

	// With Server.Tests, a wrong result has its exchanges, and a function of Report.Tests.
	Steps []string `json:"-"`
	Test  string   `json:"-"`

	testCase testCase
	once     bool // see finding.once
	// isLastingRefusal says that an error code has lasted for the whole timeout.
	isLastingRefusal bool
}

// Ability says whether clients can begin to use a feature. It Works even if a later check finds the
// feature wrong: a run must then use the feature, to show the damage.
type Ability struct {
	Outcome Outcome `json:"outcome"`
	Why     string  `json:"why,omitempty"` // for any outcome but Works
}

// Abilities are what a run must know of a server.
type Abilities struct {
	Brokers  int `json:"brokers"`  // that Metadata lists
	Replicas int `json:"replicas"` // that a partition gets, up to Server.Replicas; 0: no topic was created

	// APIVersions is the newest version of ApiVersions that a client may begin with; -1: none.
	APIVersions int16 `json:"api_versions"`
	// Client is the release of Kafka that clients should be limited to, as "3.9"; "": no limit helps.
	Client string `json:"client,omitempty"`

	Idempotence  Ability `json:"idempotence"`
	Groups       Ability `json:"groups"`
	Transactions Ability `json:"transactions"`
	AutoCreation Ability `json:"auto_creation"`

	// AlwaysCreates is set if a Metadata request creates a missing topic, even if it says not to.
	AlwaysCreates bool `json:"always_creates"`
}

// Suggestion is a line for the server's profile.
type Suggestion struct {
	Line string `json:"line"`
	Why  string `json:"why"`
}

// Report is what a probe has found.
type Report struct {
	Results   []Result     `json:"results"` // by area
	Abilities Abilities    `json:"abilities"`
	Profile   []Suggestion `json:"profile,omitempty"`
	Notes     []string     `json:"notes,omitempty"`
	Left      []string     `json:"left,omitempty"` // what could not be removed, and why

	// Requests are the oldest and the newest version that all brokers advertise, by kmsg's name.
	Requests map[string][2]int16 `json:"requests"`

	isPartial bool // it has only the checks of Server.Only
	// Survey is what the server says of itself.
	Survey *survey.Survey `json:"survey,omitempty"`
	// Cut says why the checks have ended early; "" if they have not.
	Cut string `json:"cut,omitempty"`
	// Tests is a Go file with a test for each wrong result, if Server.Tests is set.
	Tests string `json:"-"`
}

// Count is the number of results with an outcome.
func (r *Report) Count(o Outcome) (n int) {
	for _, result := range r.Results {
		if result.Outcome == o {
			n++
		}
	}
	return n
}

// add joins a result to that of other versions, if they ended alike.
func (r *Report) add(next Result) {
	next.Name = nameOf(next.Area, next.Check)
	i := slices.IndexFunc(r.Results, func(old Result) bool {
		return old.Area == next.Area && old.Check == next.Check && old.Outcome == next.Outcome && old.Why == next.Why
	})
	if i < 0 {
		r.Results = append(r.Results, next)
		return
	}
	old := r.Results[i]
	versions := slices.Compact(slices.Sorted(slices.Values(slices.Concat(old.Versions, next.Versions))))
	if len(versions) > 0 && slices.Contains(next.Versions, versions[len(versions)-1]) {
		old = next
	}
	old.BehindVersions = slices.Concat(r.Results[i].BehindVersions, next.BehindVersions)
	old.Versions, old.Unsent = versions, r.Results[i].Unsent && next.Unsent
	old.Facts.Odd = ""
	if r.Results[i].Facts.Odd != "" && next.Facts.Odd != "" {
		old.Facts.Odd = show.Versions(versions...)
	}
	r.Results[i] = old
}

// finish orders the results by area. A check keeps the place of its first result.
func (r *Report) finish(allChecks bool) {
	place := map[[2]string]int{}
	of := func(x Result) [2]string { return [2]string{string(x.Area), x.Check} }
	for i, x := range slices.Backward(r.Results) {
		place[of(x)] = i
	}
	slices.SortStableFunc(r.Results, func(a, b Result) int {
		return cmp.Or(slices.Index(areas, a.Area)-slices.Index(areas, b.Area), place[of(a)]-place[of(b)], slices.Compare(a.Versions, b.Versions))
	})
	slices.Sort(r.Notes)
	slices.Sort(r.Left)
	a, why := &r.Abilities, "an earlier step has failed"
	if !allChecks {
		why = "another check was chosen"
	}
	for _, ability := range []*Ability{&a.Idempotence, &a.Groups, &a.Transactions, &a.AutoCreation} {
		if ability.Outcome == "" {
			*ability = Ability{NotTested, why}
		}
	}
}
