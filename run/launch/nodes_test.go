package launch

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"soak/internal/input/runspec"
	"soak/servers/profiles"
)

func TestAProfileLimitsItsNodes(t *testing.T) {
	profile := filepath.Join(t.TempDir(), "single.yaml")
	if err := os.WriteFile(profile, []byte("{name: single, nodes: 1, command: [sh], log: [{is: started, match: up}]}"), 0o600); err != nil {
		t.Fatal(err)
	}
	if s, err := (Request{Spec: runspec.Spec{Profile: profile}}).Load(Named("full")); err != nil || s.Scenario.Nodes != 1 {
		t.Errorf("without a flag: %v", err)
	}
	for profile, want := range map[string]string{profile: "the profile says nodes: 1", "": "3 to 9 nodes"} {
		if _, err := (Request{Spec: runspec.Spec{Profile: profile, Shape: runspec.Shape{Nodes: 2}}}).Load(Named("full")); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}

func TestOneBrokerOfKafkaHasCoordinators(t *testing.T) {
	p := profiles.BuiltIn("kafka").Profile
	lowerSettings(&p, p.Settings.Copies, 1)
	for _, want := range []string{"offsets.topic.replication.factor=1", "transaction.state.log.min.isr=1", "transaction.state.log.num.partitions=3"} {
		if !strings.Contains(p.Files[p.Settings.File], want) {
			t.Errorf("the settings lack %s", want)
		}
	}
}
