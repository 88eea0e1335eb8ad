package clients_test

import (
	"maps"
	"slices"
	"strings"
	"sync"
	"testing"
)

// Every story is played on both clusters. Where the two differ, Kafka is right.
// To try one cluster alone: go test -v -run KafkaShows/reference
func TestClientsSeeWhatKafkaShows(t *testing.T) {
	all := clients(t)
	var want, got transcripts
	t.Run("kafka", func(t *testing.T) { want = play(t, kafka(t), all) })
	t.Run("reference", func(t *testing.T) { got = play(t, soak(t), all) })
	for _, story := range slices.Sorted(maps.Keys(want)) {
		if got[story] == nil {
			continue // it has failed, or was not selected
		}
		if len(got[story]) != len(want[story]) {
			t.Errorf("%s: %d steps on Kafka, %d on the reference broker", story, len(want[story]), len(got[story]))
			continue
		}
		for i, line := range want[story] {
			if got[story][i] != line {
				t.Errorf("%s:\ngot  %s\nwant %s", story, got[story][i], line)
			}
		}
	}
}

// transcripts are the steps of the stories that came to their end, by "story/client".
type transcripts map[string][]string

// stage is a cluster with a puppet of each client.
type stage struct {
	*observer
	clients []client
	puppets map[string]*process

	mu   sync.Mutex
	seen transcripts
}

func play(t *testing.T, to target, all []client) transcripts {
	st := &stage{observer: observe(t, to), clients: all, puppets: map[string]*process{}, seen: transcripts{}}
	for _, c := range all { // one by one: on a busy machine kafka-go's requests for metadata time out
		st.alone(t, "topics", c, topics)
	}
	for _, c := range all {
		st.puppets[c.name] = launch(t, c.puppet, to.bootstrap)
	}
	st.puppets["admin"] = launch(t, all[slices.IndexFunc(all, func(c client) bool { return c.name == "franz-go" })].puppet, to.bootstrap)
	full := slices.DeleteFunc(slices.Clone(all), func(c client) bool { return c.basic })

	st.together(t, "eager group", all, func(s *session) { group(s, "range") })
	st.together(t, "cooperative group", full, func(s *session) { group(s, "cooperative") })
	st.together(t, "static members", full, staticMembers)
	st.together(t, "transactions", full, transactions)
	st.together(t, "offsets in transactions", full, offsetsInTransactions)
	st.together(t, "kcat -G", []client{{name: "kcat"}}, kcat)
	coordinatorDies(t, st) // last: Kafka's node stays dead
	return st.seen
}

// together has clients play a story at the same time, for they mostly wait.
func (st *stage) together(t *testing.T, story string, clients []client, tell func(*session)) {
	var all sync.WaitGroup
	for _, c := range clients {
		all.Go(func() { st.alone(t, story, c, tell) })
	}
	all.Wait()
}

func (st *stage) alone(t *testing.T, story string, c client, tell func(*session)) {
	name := story + "/" + c.name
	t.Run(name, func(t *testing.T) {
		s := &session{t: t, client: c, observer: st.observer, puppet: st.puppets[c.name], admin: st.puppets[c.name]}
		if c.older {
			s.admin = st.puppets["admin"]
		}
		defer func() { t.Log("\n" + strings.Join(s.steps, "\n")) }()
		tell(s)
		st.mu.Lock()
		defer st.mu.Unlock()
		st.seen[name] = s.steps
	})
}

// topics is the one story that each client's own program tells.
func topics(s *session) {
	cmd, out := s.start(s.t, "check", s.bootstrap, "orders-"+s.name)
	for out.Scan() {
		s.steps = append(s.steps, out.Text())
	}
	if err := cmd.Wait(); err != nil || len(s.steps) < 10 {
		s.t.Fatalf("%v, after %d steps", err, len(s.steps))
	}
}
