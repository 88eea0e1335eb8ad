package inspect

import (
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
)

func TestARuleWithoutItsInputIsNotSafe(t *testing.T) {
	for want, change := range map[string]func(*fake){
		"":                                       func(*fake) {},
		"disk-failed temporary-folder disk-full": func(f *fake) { f.unknown[kmsg.DescribeLogDirs] = true },
		"disk-full":                              func(f *fake) { f.dirs = []kmsg.DescribeLogDirsResponseDir{{Dir: "/data", TotalBytes: -1}} },
		"throttled":                              func(f *fake) { f.unknown[kmsg.ListPartitionReassignments] = true },
		"no-controller controller-away offset-below-start offsets-expire rack-quorum few-controllers": func(f *fake) {
			f.refused[kmsg.DescribeQuorum] = kerr.ClusterAuthorizationFailed
		},
	} {
		f := healthy()
		change(f)
		r := f.look(t)
		var open []string
		for _, rule := range r.Rules {
			if rule.Outcome == history.RuleNotJudged && rule.Reason != "" {
				open = append(open, rule.Kind)
			}
		}
		admitted := strings.Contains(r.Verdict(), "what could be judged")
		if strings.Join(open, " ") != want || len(r.Rules) != len(checks()) || admitted != (want != "") {
			t.Errorf("%q are not judged, want %q; %s", open, want, r.Verdict())
		}
	}
}

func TestInputsNameOnlyRulesThatExist(t *testing.T) {
	rules := Deployment{}.Rules(nil)
	for _, in := range append(Deployment{}.inputs(), (&looker{asker: healthy()}).inputs()...) {
		for kind := range strings.FieldsSeq(in.kinds) {
			if !slices.ContainsFunc(rules, func(r history.RuleOutcome) bool { return r.Kind == kind }) {
				t.Errorf("%s: there is no rule %s", in.name, kind)
			}
		}
	}
}

func TestBrokersThatAdvertiseOneAddressAreFound(t *testing.T) {
	for name, change := range map[string]func(*fake){
		"to clients": func(f *fake) {
			f.brokers[2].Address = f.brokers[0].Address
			f.topic("spread", "3,1,2 3,1,2").onlyReached = 1
		},
		"before there is a topic": func(f *fake) {
			f.brokers[2].Address = f.brokers[0].Address
			f.defaults[1]["advertised.listeners"] = "OUT://" + f.brokers[0].Address
			f.topics = nil
		},
		"to each other": func(f *fake) {
			for id, host := range map[int32]string{1: "kafka", 2: "other", 3: "kafka"} {
				f.defaults[id]["advertised.listeners"] = "OUT://ignored:1,IN://" + host + ":9093"
				f.defaults[id]["inter.broker.listener.name"] = "IN"
			}
		},
	} {
		f := healthy()
		change(f)
		found := f.look(t).Findings
		if len(found) != 1 || found[0].Kind != wrongAddress || !slices.Equal(found[0].Brokers, []int32{1, 3}) {
			t.Errorf("%s: %+v", name, found)
		}
	}
}

func TestBrokersMayShareTheAddressOfAProxy(t *testing.T) {
	for name, c := range map[string]struct {
		change func(*fake)
		want   string
	}{
		"it serves each broker's partitions": {func(*fake) {}, history.RuleSafe},
		"it reaches only one broker":         {func(f *fake) { f.onlyReached = 2 }, history.RuleUnsafe},
		"there is no partition":              {func(f *fake) { f.topics = nil }, history.RuleNotJudged},
		"it does not respond": {
			func(f *fake) { f.open = map[kmsg.Key]bool{kmsg.ListOffsets: true} },
			history.RuleNotJudged,
		},
	} {
		f := healthy().topic("spread", "2,3,1 2,3,1", "3,1,2 3,1,2")
		for i := range f.brokers {
			f.brokers[i].Address = "proxy:9092"
		}
		c.change(f)
		rules := f.look(t).Rules
		i := slices.IndexFunc(rules, func(r history.RuleOutcome) bool { return r.Kind == wrongAddress })
		if rules[i].Outcome != c.want {
			t.Errorf("%s: %+v", name, rules[i])
		}
	}
}
