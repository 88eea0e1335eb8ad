package launch

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"soak/chaos/scenario"
	"soak/internal/input/runspec"
)

// withFiles places Kafka with a user's files, and returns what was said. Of its two topics, the
// second has a minimum of its own.
func withFiles(t *testing.T, nodes int, files ...string) (s *Setup, said string) {
	t.Helper()
	home := t.TempDir()
	if err := os.Mkdir(filepath.Join(home, "libs"), 0o700); err != nil {
		t.Fatal(err)
	}
	var paths []string
	for i, text := range files {
		paths = append(paths, filepath.Join(home, fmt.Sprint(i)))
		if err := os.WriteFile(paths[i], []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	r := Request{Spec: runspec.Spec{Profile: "kafka", Driver: "process", Set: map[string]string{"home": home}, Config: strings.Join(paths, ","), Shape: runspec.Shape{Nodes: nodes}}}
	s, err := r.Load(func(d scenario.Defaults) (*scenario.Scenario, error) {
		return scenario.ParseBy("two.yaml", []byte("topics: [{name: a}, {name: b, replication: 3, min_insync_replicas: 3}]"), d)
	})
	if err == nil {
		s.Logf = func(format string, args ...any) { said += fmt.Sprintf(format+"\n", args...) }
		err = s.Place(t.Context())
	}
	if err != nil {
		t.Fatal(err)
	}
	return s, said
}

func TestScaledSettingsTolerateTheSame(t *testing.T) {
	for _, c := range []struct {
		replicas, least, nodes, want int
		sparesLess                   bool
	}{
		{4, 3, 0, 2, false}, {5, 4, 0, 2, false}, {4, 4, 0, 3, false}, {3, 3, 0, 3, false}, {5, 4, 5, 4, false}, {5, 4, 4, 3, false},
		{5, 3, 0, 2, true}, {4, 2, 0, 2, true}, {5, 1, 0, 1, true},
	} {
		s, said := withFiles(t, c.nodes, fmt.Sprintf(`default.replication.factor=%[1]d
			offsets.topic.replication.factor=%[1]d
			transaction.state.log.replication.factor=%[1]d
			transaction.state.log.min.isr=%[2]d
			min.insync.replicas=%[2]d`, c.replicas, c.least))
		taken, topics := s.called.Settings, s.Scenario.Topics
		got := fmt.Sprintln(taken["min.insync.replicas"], taken["transaction.state.log.min.isr"], topics[0].MinInsyncReplicas, topics[1].MinInsyncReplicas)
		if got != fmt.Sprintln(c.want, c.want, c.want, 3) || strings.Contains(said, "spare more brokers") != c.sparesLess {
			t.Errorf("%+v: %s%s", c, got, said)
		}
	}
}

func TestAllNodesOfTheFilesAreJudged(t *testing.T) {
	const (
		safe    = "default.replication.factor=3\nmin.insync.replicas=2\n"
		strimzi = "kind: Kafka\nmetadata: {name: ours}\nspec: {kafka: {config: {default.replication.factor: 3, min.insync.replicas: 2}}}\n"
		compose = "services: {k: {image: apache/kafka, environment: {KAFKA_NODE_ID: 1, KAFKA_CONTROLLER_LISTENER_NAMES: C, KAFKA_LOG_DIRS: /data, KAFKA_PROCESS_ROLES: 'broker,controller', KAFKA_DEFAULT_REPLICATION_FACTOR: 3, KAFKA_MIN_INSYNC_REPLICAS: 2, KAFKA_CONTROLLER_QUORUM_VOTERS: '%s'}}}"
		set     = "kind: StatefulSet\nspec: {replicas: 3, volumeClaimTemplates: [%s], template: {spec: {containers: [{args: [kafka-server-start.sh, --override process.roles=broker, --override min.insync.replicas=2, --override default.replication.factor=3]}]}}}"
		alone   = "few-controllers few-brokers few-brokers few-brokers"
	)
	pool := func(cluster, roles string, size int, storage string) string {
		return fmt.Sprintf("---\nkind: KafkaNodePool\nmetadata: {labels: {strimzi.io/cluster: %s}}\nspec: {roles: [%s], replicas: %d, storage: {type: jbod, volumes: [{type: %s}]}}\n", cluster, roles, size, storage)
	}
	brokers := strimzi + pool("ours", "broker", 3, "persistent-claim")
	for name, c := range map[string]struct {
		files   []string
		kinds   string
		unshown int
	}{
		"two safe files":            {[]string{safe, safe + "process.roles=controller\noffsets.topic.replication.factor=1"}, "", 3},
		"a controller's default":    {[]string{safe + "process.roles=broker", "process.roles=controller\nmin.insync.replicas=2"}, "one-replica", 3},
		"a second broker's offsets": {[]string{safe + "offsets.topic.replication.factor=3", safe + "offsets.topic.replication.factor=1"}, "one-replica", 3},
		"a second broker's minimum": {[]string{safe, safe + "min.insync.replicas=3"}, "none-to-spare none-to-spare", 3},
		"no pools":                  {[]string{strimzi}, "", 3},
		"one ephemeral node":        {[]string{strimzi + pool("ours", "broker, controller", 1, "ephemeral")}, "ephemeral-storage " + alone, 0},
		"safe pools":                {[]string{brokers + pool("ours", "controller", 3, "persistent-claim") + pool("theirs", "broker", 1, "ephemeral")}, "", 0},
		"two controllers":           {[]string{brokers + pool("ours", "controller", 2, "persistent-claim")}, "few-controllers", 0},
		"one service":               {[]string{fmt.Sprintf(compose, "1@k:1")}, alone, 1},
		"one host of three":         {[]string{fmt.Sprintf(compose, "1@a:1,2@b:1,3@c:1")}, "", 2},
		"pods with volumes":         {[]string{fmt.Sprintf(set, "{spec: {}}")}, "", 2},
		"pods without":              {[]string{fmt.Sprintf(set, "")}, "ephemeral-storage", 1},
	} {
		s, said := withFiles(t, 0, c.files...)
		var kinds []string
		for _, u := range s.called.Unsafe {
			kinds = append(kinds, u.Kind)
		}
		u := s.settings.Unknown()
		unshown := slices.DeleteFunc([]string{u.Brokers, u.Controllers, u.Storage, u.BrokerRacks + u.ControllerRacks}, func(why string) bool { return why == "" })
		if strings.Join(kinds, " ") != c.kinds || len(unshown) != c.unshown || !strings.Contains(said, "not judged") {
			t.Errorf("%s: %v\n%s", name, kinds, said)
		}
	}
}
