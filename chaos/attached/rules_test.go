package attached

import "testing"

// What is taken for a run's is removed by soak clean.
func TestNamesUnderAPrefix(t *testing.T) {
	const id = "0123456789abcdef"
	for _, prefix := range []string{"team.", "team.soak-"} {
		rules := Rules{Prefix: prefix}
		if got := rules.Names(id); got != "team.soak-"+id+"-" {
			t.Errorf("%s gives %s", prefix, got)
		}
		for topic, want := range map[string]string{
			"team.soak-" + id + "-records": id, "team.soak-" + id + "-txn": id, "team.soak-" + id + "-meta-3": id,
			"team." + id + "-records": "", "teamXsoak-" + id + "-records": "", "soak-" + id + "-records": "", "team.soak-" + id + "-copy": "",
		} {
			if got := rules.naming().runOfTopic(topic); got != want {
				t.Errorf("under %s, %s is of the run %q", prefix, topic, got)
			}
		}
	}
}

func TestRulesThatCannotWork(t *testing.T) {
	for _, r := range []Rules{{Prefix: "team.*"}, {Partitions: -1}, {Replicas: -2}, {Configs: map[string]string{"": "1"}}, {Configs: map[string]string{cleanupPolicy: "compact"}}} {
		if r.Check() == nil {
			t.Errorf("%+v is accepted", r)
		}
	}
}
