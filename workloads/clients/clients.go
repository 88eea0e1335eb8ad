// Package clients is the workload of the libraries that most applications use: Kafka's Java client
// and librdkafka. Each runs a small embedded program, whose members copy an input topic to an
// output topic, close and return. Only package catalogue imports it.
//
//	workloads:
//	  clients: {libraries: [java], modes: [classic, share], members: 3}
//
// The programs keep the library's defaults, but for timeouts and for what safe copying needs.
// Soak's own client writes the input and reads the output. The checker real-clients judges that.
package clients

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"soak/history"
	"soak/internal/input/yamlfile"
	"soak/internal/kafka/clientlib"
	"soak/internal/text/english"
	"soak/internal/text/hinted"
	"soak/workloads/gen"
	"soak/workloads/workload"
)

// Kind is the workload's entry in the catalogue.
var Kind = workload.Kind{
	Name: "clients", New: func() workload.Settings { return new(settings) },
	DrawReal: workload.Draw{OneIn: 3, Settings: draw},
}

// draw has few modes, as a seed has other workloads too. A hunt's own run has them all.
func draw(r *gen.Rand, sketch workload.Sketch) workload.Settings {
	if !slices.Contains(sketch.Offered, workload.Groups) {
		return nil
	}
	modes := []history.ClientMode{history.ModeClassic, history.ModeMixed}
	if slices.Contains(sketch.Offered, workload.Transactions) {
		modes = append(modes, history.ModeTransactions)
	}
	if slices.Contains(sketch.Offered, workload.ShareGroups) { // such a release has KIP-848 too
		modes = append(modes, history.ModeKIP848, history.ModeShare)
	}
	s := &settings{Members: gen.Pick(r, 2, 3, 4, 8), ChangeEvery: gen.Pick(r, 2*time.Second, 5*time.Second)}
	for _, i := range r.Perm(len(modes))[:2] {
		s.Modes = append(s.Modes, modes[i])
	}
	return s
}

// settings are the entry clients of a scenario's workloads.
type settings struct {
	Libraries   []string             // none: all
	Modes       []history.ClientMode // none: all
	Members     int                  // of each group; 0: the workload is off
	ChangeEvery time.Duration        // the mean time until a group's next member closes

	LacksTransactions bool // the profile says so
}

// Fields implements workload.Settings.
func (s *settings) Fields(o *workload.Fields) {
	workload.Values(o, "libraries", &s.Libraries, oneOf("library", clientlib.Names))
	workload.Values(o, "modes", &s.Modes, oneOf("mode", history.ClientModes()))
	workload.Number(o, "members", &s.Members, 2, 0, 8)
	o.Duration("change_every", &s.ChangeEvery, 5*time.Second, 0, time.Hour)
	if s.ChangeEvery > 0 && s.ChangeEvery < time.Second {
		o.Fail("change_every", "change_every: 1s, or 0s for members that stay", "change_every: %s is too short for a rebalance", s.ChangeEvery)
	}
}

func oneOf[T ~string](what string, known []T) func(string) (T, error) {
	return func(word string) (T, error) {
		if !slices.Contains(known, T(word)) {
			return "", &yamlfile.Error{Msg: fmt.Sprintf("unknown %s %q", what, word), Hint: "one of " + english.List(known)}
		}
		return T(word), nil
	}
}

// chosen has each name once. An empty list stands for all.
func chosen[T ~string](listed, all []T) []T {
	return slices.DeleteFunc(slices.Clone(all), func(name T) bool { return len(listed) > 0 && !slices.Contains(listed, name) })
}

func (s *settings) libraries() []string         { return chosen(s.Libraries, clientlib.Names) }
func (s *settings) modes() []history.ClientMode { return chosen(s.Modes, history.ClientModes()) }

// On implements workload.Settings.
func (s *settings) On() bool { return s.Members > 0 }

// Explain implements workload.Settings.
func (s *settings) Explain() string {
	line := fmt.Sprintf("real clients (%s) copy a topic in groups of %d (%s)", english.List(s.libraries()), s.Members, english.List(s.modes()))
	if s.ChangeEvery == 0 {
		return line + "; their members stay"
	}
	return line + "; in each, a member closes about every " + s.ChangeEvery.String()
}

// Install implements workload.Installing.
func (s *settings) Install(ctx context.Context, logf func(string, ...any)) error {
	if slices.Contains(s.libraries(), clientlib.Java) {
		if err := clientlib.FetchJava(ctx, logf); err != nil { // another version may be there
			logf("the Java client could not be fetched: %v", err)
		}
	}
	var remedies []string
	for _, name := range s.libraries() {
		library := clientlib.Find(ctx, name)
		if library.Missing == "" {
			return nil
		}
		remedies = append(remedies, "for "+name+", "+library.Missing)
	}
	return &hinted.Problem{
		Msg:  "the workload clients has no library on this machine: it needs " + strings.Join(s.libraries(), " or "),
		Hint: strings.Join(remedies, "; "),
	}
}

// Payloads implements workload.Recording.
func (*settings) Payloads() []history.PayloadUse {
	return []history.PayloadUse{{Kind: history.KindClientCopy}}
}

// Without implements coordinator.Sparing.
func (s *settings) Without(f workload.Feature) workload.Settings {
	c := *s
	if f == workload.Groups {
		c.Members = 0
	}
	if f == workload.Transactions {
		c.LacksTransactions = true
	}
	return &c
}

// Smaller implements workload.Shrinking.
func (s *settings) Smaller() []workload.Settings {
	var changes []func(*settings)
	for _, mode := range s.modes() {
		changes = append(changes, func(s *settings) { s.Modes = []history.ClientMode{mode} })
	}
	for _, library := range s.libraries() {
		changes = append(changes, func(s *settings) { s.Libraries = []string{library} })
	}
	return workload.Changed(s, append(changes, func(s *settings) { s.Members = 1 })...)
}
