package search_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history/failure"
	"soak/internal/testkit/longtest"
	"soak/protocol/search"
)

// testsOf names the tests of the corpus that begin so. mustHave is "" or a text of their steps.
func testsOf(prefix, mustHave string) []string {
	var names []string
	for _, test := range search.Corpus() {
		if strings.HasPrefix(test.Name, search.TestPrefix+prefix) && strings.Contains(strings.Join(test.Steps, "\n"), mustHave) {
			names = append(names, test.Name)
		}
	}
	return names
}

func withOutcome(tries []failure.Try, outcome failure.TestOutcome) []string {
	var names []string
	for _, try := range tries {
		if try.Outcome == outcome {
			names = append(names, try.Test)
		}
	}
	slices.Sort(names)
	return names
}

func TestTheUnchangedBrokerPassesTheWholeCorpus(t *testing.T) {
	longtest.Medium(t)
	o := options(t, nil)
	o.Tests = testsOf("", "")
	tries := run(t, o).Tries
	if len(tries) != len(o.Tests) || len(tries) < 200 {
		t.Errorf("%d tries for %d tests, want one for each of several hundred", len(tries), len(o.Tests))
	}
	for _, try := range tries {
		if try.Outcome != failure.Passes || len(try.Symptoms) > 0 || try.EndedAt > 0 {
			t.Errorf("want a plain pass: %+v", try)
		}
	}
}

// A step that its new version turns into a refused one would leave its test green and empty.
func TestANewerVersionKeepsWhatEachStepDoes(t *testing.T) {
	longtest.Medium(t)
	bench := search.NewBench(t, options(t, nil))
	for _, test := range search.Corpus() {
		written, fitted := bench.Refusals(t, test.Steps, false), bench.Refusals(t, test.Steps, true)
		for i := range min(len(written), len(fitted)) {
			if (written[i] == 0) != (fitted[i] == 0) {
				t.Errorf("%s: %.60s gets the code %d, and %d once it is fitted", test.Name, test.Steps[i], written[i], fitted[i])
				break
			}
		}
	}
}

func TestACrashCostsOnlyItsOwnTests(t *testing.T) {
	longtest.Medium(t)
	o := options(t, crashAtDeleteGroups)
	deleting := testsOf("commits", "DeleteGroups")[:3]
	others := slices.DeleteFunc(testsOf("commits", ""), func(name string) bool { return slices.Contains(testsOf("", "DeleteGroups"), name) })
	o.Tests = slices.Concat(deleting, others)
	tries := run(t, o).Tries
	if failed, passed := withOutcome(tries, failure.Fails), withOutcome(tries, failure.Passes); !slices.Equal(failed, deleting) || !slices.Equal(passed, others) {
		t.Errorf("%q fail and %q pass, want %q and %q", failed, passed, deleting, others)
	}
}

func TestAnotherWrongResponseIsAnotherValueAtTheSamePlace(t *testing.T) {
	firstSymptom := func(shift int64) failure.Symptom {
		o := options(t, on(func(r *kmsg.OffsetFetchResponse) {
			for _, topic := range r.Topics {
				for i := range topic.Partitions {
					topic.Partitions[i].Offset += shift
				}
			}
		}))
		o.Tests = testsOf("commits", "OffsetFetch v6")[:1]
		tries := run(t, o).Tries
		if len(tries) != 1 || tries[0].Outcome != failure.Fails {
			t.Fatalf("want one try that fails: %+v", tries)
		}
		return tries[0].Symptoms[0]
	}
	a, again, b := firstSymptom(5), firstSymptom(5), firstSymptom(7)
	if a.Place != b.Place || a.Value == b.Value || a.Value != again.Value || a.Expected == "" || a.Facts.Sent == "" {
		t.Errorf("want one place, a value for each defect, and the evidence: %+v and %+v", a, b)
	}
}

func TestTheTestsOfAMissingFeatureAreNotOffered(t *testing.T) {
	o := options(t, nil)
	o.Without = []string{"transactions"}
	lacking, other := testsOf("transactions", "")[:2], testsOf("records", "")[:1]
	o.Tests = slices.Concat(lacking, other)
	tries := run(t, o).Tries
	if got := withOutcome(tries, failure.Unsupported); !slices.Equal(got, lacking) || !slices.Equal(withOutcome(tries, failure.Passes), other) {
		t.Errorf("%q are not offered, want %q; the tries are %+v", got, lacking, tries)
	}
}

// The nodes stop when they have had more topics than one test creates.
func TestAStopThatNoTestCausesAloneIsStillAFailure(t *testing.T) {
	longtest.Medium(t)
	const bearable = 12
	created := 0
	nodes := &standIn{swallows: func(n *standIn, req kmsg.Request) bool {
		if req.Key() == kmsg.CreateTopics.Int16() {
			if created++; created == bearable {
				n.isStopped = true
			}
		}
		return n.isStopped && req.Key() != kmsg.ApiVersions.Int16()
	}}
	asked := slices.DeleteFunc(testsOf("records", ""), func(name string) bool { return strings.Contains(name, "-all") || strings.Contains(name, "-one") })
	tries := searchStandIn(t, nodes, search.Options{Tests: asked[:20]}).Tries
	if failed := withOutcome(tries, failure.Fails); !slices.Equal(failed, []string{search.SideBySide}) || len(withOutcome(tries, failure.Passes)) != 20 {
		t.Errorf("%q fail, want only %s; %d of 20 pass", failed, search.SideBySide, len(withOutcome(tries, failure.Passes)))
	}
}

// The nodes deadlock if a commit arrives while another request is under way.
func deadlockingNodes() *standIn {
	var lastArrival time.Time
	return &standIn{swallows: func(n *standIn, req kmsg.Request) bool {
		if req.Key() == kmsg.OffsetCommit.Int16() && time.Since(lastArrival) < tick {
			n.isStopped = true
		}
		lastArrival = time.Now()
		return n.isStopped && req.Key() != kmsg.ApiVersions.Int16()
	}}
}

func TestADeadlockBetweenTestsCostsOnlyTheTestOfLoad(t *testing.T) {
	longtest.Medium(t)
	asked := slices.DeleteFunc(testsOf("commits/OffsetCommit", ""), func(name string) bool { return strings.Contains(name, "-kill") })
	surveyed := searchStandIn(t, deadlockingNodes(), search.Options{Tests: asked}).Tries
	if !slices.Equal(withOutcome(surveyed, failure.Fails), []string{search.SideBySide}) || len(withOutcome(surveyed, failure.Passes)) != len(asked) {
		t.Errorf("%q fail, want only %s", withOutcome(surveyed, failure.Fails), search.SideBySide)
	}
	nodes := deadlockingNodes()
	tries := searchStandIn(t, nodes, search.Options{Tests: asked, OldSymptoms: search.OldSymptoms(surveyed)}).Tries
	if len(withOutcome(tries, failure.Passes)) != len(tries) || nodes.isStopped {
		t.Errorf("want the tests to play in turn at once: %q fail", withOutcome(tries, failure.Fails))
	}
}

func TestAStopThatOneTestCausesIsItsOwnFailure(t *testing.T) {
	longtest.Medium(t)
	nodes := &standIn{swallows: func(n *standIn, req kmsg.Request) bool {
		n.isStopped = n.isStopped || req.Key() == kmsg.OffsetDelete.Int16()
		return n.isStopped && req.Key() != kmsg.ApiVersions.Int16()
	}}
	guilty, innocent := testsOf("commits/OffsetDelete-2", ""), testsOf("topics/Metadata", "")
	tries := searchStandIn(t, nodes, search.Options{Tests: slices.Concat(guilty, innocent)}).Tries
	if failed := withOutcome(tries, failure.Fails); !slices.Equal(failed, guilty) || !slices.Equal(withOutcome(tries, failure.Passes), innocent) {
		t.Errorf("%q fail, want only %q", failed, guilty)
	}
}

func TestAnOldBugOfCreationFailsOnlyTheTestsOfTopics(t *testing.T) {
	o := options(t, on(func(r *kmsg.CreateTopicsResponse) {
		for i := range r.Topics {
			r.Topics[i].NumPartitions++
		}
	}))
	ofTopics, other := testsOf("topics/Metadata", "")[:1], testsOf("commits/OffsetFetch", "")[:1]
	o.Tests = slices.Concat(ofTopics, other)
	tries := run(t, o).Tries
	if failed := withOutcome(tries, failure.Fails); !slices.Equal(failed, ofTopics) || !slices.Equal(withOutcome(tries, failure.Passes), other) {
		t.Errorf("%q fail, want only %q; the tries are %+v", failed, ofTopics, tries)
	}
}

func TestAConfigThatTheServerRefusesIsLeftOutAndNamed(t *testing.T) {
	const config = "segment.jitter.ms"
	o := options(t, func(_ *tampered, req kmsg.Request, resp kmsg.Response) error {
		switch resp := resp.(type) {
		case *kmsg.DescribeConfigsResponse:
			for i := range resp.Resources {
				isRefused := func(c kmsg.DescribeConfigsResponseResourceConfig) bool { return c.Name == config }
				resp.Resources[i].Configs = slices.DeleteFunc(resp.Resources[i].Configs, isRefused)
			}
		case *kmsg.CreateTopicsResponse:
			asked, _ := req.(*kmsg.CreateTopicsRequest)
			isRefused := func(c kmsg.CreateTopicsRequestTopicConfig) bool { return c.Name == config }
			if len(asked.Topics) > 0 && slices.ContainsFunc(asked.Topics[0].Configs, isRefused) {
				resp.Topics[0].ErrorCode = kerr.InvalidConfig.Code
			}
		}
		return nil
	})
	o.Tests = testsOf("", config)
	for _, try := range run(t, o).Tries {
		isNamed := slices.ContainsFunc(try.Symptoms, func(s failure.Symptom) bool { return s.Place == "the topic config "+config })
		if !isNamed || try.EndedAt > 0 {
			t.Errorf("want a test that names the config, and comes to its end: %+v", try)
		}
	}
}
