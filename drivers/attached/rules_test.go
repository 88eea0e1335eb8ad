package attached

import (
	"testing"

	"soak/chaos/scenario"
	"soak/workloads/catalogue"
	"soak/workloads/workload"
)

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

// A workload is either kept off attached clusters, or it can be compared with their limits, and
// soak clean finds all that it makes under the user's prefix.
func TestEveryWorkloadFollowsTheRulesOrIsLeftOut(t *testing.T) {
	const id = "0123456789abcdef"
	rules := Rules{Prefix: "team."}
	for _, k := range catalogue.Kinds() {
		load := map[string]string{"produce": "produce: {}", "transactions": "produce: {}, transactions: {pipeline: 2}"}[k.Name]
		if load == "" {
			load = "produce: {}, " + k.Name + ": {}"
		}
		topic := "name: orders" + map[string]string{"tiered": `, configs: {remote.storage.enable: "true"}`}[k.Name]
		s, err := scenario.Parse("load.yaml", []byte("topics: [{"+topic+"}]\nworkloads: {"+load+"}"))
		if err != nil {
			t.Fatal(err)
		}
		if s, _, err = s.Attached(scenario.AttachedFlags{}); err != nil {
			if k.Attached {
				t.Errorf("%s: %v", k.Name, err)
			}
			continue
		}
		for _, c := range s.Workloads.Active() {
			if _, demands := c.Settings.(workload.Demanding); !c.Attached || !demands {
				t.Errorf("%s runs, and does not say what it needs of the brokers' limits", c.Name)
			}
		}
		made, names := workload.NamesOf(s.Workloads.Active(), rules.Names(id)), rules.naming()
		for _, topic := range made.Topics {
			if names.runOfTopic(topic) != id {
				t.Errorf("%s: the topic %s would stay", k.Name, topic)
			}
		}
		for _, name := range append(made.Groups, made.TransactionalIDs...) {
			if names.runOf(name) != id {
				t.Errorf("%s: %s would stay", k.Name, name)
			}
		}
	}
}
