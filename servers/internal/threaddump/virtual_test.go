package threaddump

import (
	"fmt"
	"strings"
	"testing"
)

// virtualThread is as Java 25 writes one that is in a method, with these lines about its monitors.
func virtualThread(state, method string, monitors ...string) string {
	text := fmt.Sprintf("#31 \"\" virtual %s 2025-09-16T10:00:00.1Z\n    at app.%s(A.scala:1)\n", state, method)
	for _, monitor := range monitors {
		text += "    - " + monitor + "\n"
	}
	return text + "    at java.base/java.lang.VirtualThread.run(VirtualThread.java:456)\n\n"
}

func TestOnlyACycleOfMonitorsIsADeadlock(t *testing.T) {
	creates := virtualThread("BLOCKED", "Groups.install", "waiting to lock <app.Groups@1>", "locked <app.Topics@2>")
	joins := virtualThread("BLOCKED", "Topics.commit", "waiting to lock <app.Topics@2>", "locked <app.Groups@1>")
	queues := virtualThread("BLOCKED", "Fetch.handle", "waiting to lock <app.Topics@2>")
	works := virtualThread("RUNNABLE", "Groups.join", "locked <app.Groups@1>")
	sleeps := virtualThread("WAITING", "Groups.await", "waiting on <app.Groups@1>", "locked <app.Groups@1>")
	wakes := virtualThread("BLOCKED", "Groups.await", "waiting to lock <app.Groups@1>", "locked <app.Groups@1>")
	const cycle = "deadlock in Groups.install and Topics.commit"
	for name, c := range map[string]struct{ dump, deadlocks, summary string }{
		"a cycle, and a thread behind it": {queues + queues + creates + joins, cycle, "2 of 4 threads are blocked in app.Fetch.handle"},
		"a cycle, and a thread in wait":   {creates + joins + sleeps, cycle, "1 of 3 threads are blocked in app.Groups.install"},
		"an owner that works":             {queues + creates + works, "", "1 of 3 threads are blocked in app.Fetch.handle"},
		"a thread that returns from wait": {works + wakes, "", "1 of 2 threads are blocked in app.Groups.await"},
		"Java 21, which prints no states": {"#31 \"\" virtual\n      app.Groups.install(A.scala:1)\n", "", ""},
	} {
		r, deadlocks := ReadAllThreads("4711\n2025-09-16T10:00:00Z\n25+36\n\n" + c.dump)
		var got []string
		for _, d := range deadlocks {
			got = append(got, d.Summary())
		}
		if strings.Join(got, "; ") != c.deadlocks || !strings.HasPrefix(r.Summary(), c.summary) || (r.Summary() == "") != (c.summary == "") {
			t.Errorf("%s: the deadlocks are %q, and the summary is %q", name, got, r.Summary())
		}
	}
}

func FuzzAnyDumpOfJcmdCanBeRead(f *testing.F) {
	f.Add(virtualThread("BLOCKED", "A.b", "waiting to lock <a@1>", "locked <a@2>"))
	f.Fuzz(func(t *testing.T, text string) {
		if r, _ := ReadAllThreads(text); strings.Contains(r.Summary(), "\n") {
			t.Errorf("the summary has several lines: %q", r.Summary())
		}
	})
}
