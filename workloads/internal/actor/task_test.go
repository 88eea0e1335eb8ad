package actor

import (
	"fmt"
	"strings"
	"testing"
	"time"
)

// play runs a task and those that it starts to their ends, and returns what they said, and when.
func play(t *testing.T, f func(s *scheduler, say func(string))) string {
	t.Helper()
	s := &scheduler{now: 1}
	var said []string
	s.Go(func() { f(s, func(what string) { said = append(said, fmt.Sprintf("%s@%d", what, s.now-1)) }) })
	for s.Tick(s.now); s.Wake() != 0; {
		s.Tick(s.Wake())
	}
	if len(s.tasks) > 0 {
		t.Errorf("%d tasks are left", len(s.tasks))
	}
	return strings.Join(said, " ")
}

func TestTasks(t *testing.T) {
	for name, tc := range map[string]struct {
		want string
		f    func(s *scheduler, say func(string))
	}{
		"the older task goes first": {"main@0 a@5 b@5", func(s *scheduler, say func(string)) {
			s.Go(func() { s.Sleep(2); s.Sleep(3); say("a") })
			s.Go(func() { s.Sleep(5); say("b") })
			say("main")
		}},
		"a killed task runs only what it has deferred": {"deferred@3 done@3", func(s *scheduler, say func(string)) {
			var e Event
			victim := s.Go(func() { defer say("deferred"); s.Wait(&e); say("woke") })
			s.Sleep(3)
			e.Set()
			victim.Kill()
			s.Go(func() { say("unborn") }).Kill()
			s.Wait(&victim.Done)
			say("done")
		}},
		"the outer bound passes through the inner one": {"false@4", func(s *scheduler, say func(string)) {
			say(fmt.Sprint(s.Within(4, func() {
				s.Within(9, func() { s.Sleep(20) })
				say("inner")
			})))
		}},
		"a bound ends with its call": {"true@1 slept@11", func(s *scheduler, say func(string)) {
			say(fmt.Sprint(s.Within(4, func() { s.Sleep(1) })))
			s.Sleep(10)
			say("slept")
		}},
		"an event unwinds a task and its helpers": {"0@1 false@2 again false@2", func(s *scheduler, say func(string)) {
			var e Event
			s.Go(func() { s.Sleep(2); e.Set() })
			say(fmt.Sprint(s.Until(&e, func() { s.Each(2, func(i int) { s.Sleep(time.Duration(1 + 5*i)); say(fmt.Sprint(i)) }) })))
			say(fmt.Sprint("again ", s.Until(&e, func() { say("called") })))
		}},
	} {
		if got := play(t, tc.f); got != tc.want {
			t.Errorf("%s: %q, want %q", name, got, tc.want)
		}
	}
}

func TestAPanicKeepsItsPlace(t *testing.T) {
	defer func() {
		if text := fmt.Sprint(recover()); !strings.Contains(text, "broken") || !strings.Contains(text, "task_test.go") {
			t.Error(text)
		}
	}()
	play(t, func(s *scheduler, _ func(string)) { s.Within(1, func() { panic("broken") }) })
}
