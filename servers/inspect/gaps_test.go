package inspect

import (
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

func TestOnlyWhatIsRefusedOrDecisiveIsAGap(t *testing.T) {
	for name, c := range map[string]struct {
		change func(*fake)
		want   string
	}{
		"healthy":          {func(*fake) {}, ""},
		"has no log dirs":  {func(f *fake) { f.unknown[kmsg.DescribeLogDirs] = true }, ""},
		"refuses log dirs": {func(f *fake) { f.refused[kmsg.DescribeLogDirs] = kerr.ClusterAuthorizationFailed }, "unjudged:disks"},
		"has no settings":  {func(f *fake) { f.unknown[kmsg.DescribeConfigs] = true }, "unjudged:settings-of-brokers unjudged:settings-of-topics"},
	} {
		f := healthy()
		c.change(f)
		var names []string
		for _, gap := range f.look(t).Unjudged {
			names = append(names, gap.Name)
		}
		if got := strings.Join(names, " "); got != c.want {
			t.Errorf("%s: the gaps are %q, want %q", name, got, c.want)
		}
	}
}

func TestEachTopicOfAFindingHasItsOwnName(t *testing.T) {
	settings := Finding{Kind: "one-replica", Topics: []string{"logs", "orders"}}.Settings()
	if len(settings) != 2 || settings[1].Setting != "one-replica:orders" {
		t.Errorf("got %+v", settings)
	}
}
