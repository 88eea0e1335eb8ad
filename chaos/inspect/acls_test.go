package inspect

import (
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/chaos/internal/admin"
)

func TestWhoeverMayGrantAPermissionIsWarned(t *testing.T) {
	for name, c := range map[string]struct {
		change func(*fake)
		want   string
	}{
		"not set":              {func(*fake) {}, ""},
		"false":                {func(f *fake) { f.setAll(admin.AllowEveryone, "false") }, ""},
		"true":                 {func(f *fake) { f.setAll(admin.AllowEveryone, "true") }, "The brokers set " + admin.AllowEveryone},
		"hidden":               {func(f *fake) { f.setAll(admin.AllowEveryone, "") }, "The brokers set " + admin.AllowEveryone},
		"a missing permission": {func(f *fake) { f.refused[kmsg.DescribeConfigs] = kerr.ClusterAuthorizationFailed }, admin.LocksOut},
	} {
		f := healthy()
		c.change(f)
		if r := f.look(t); (r.ACLWarning == "") != (c.want == "") || !strings.Contains(r.ACLWarning, c.want) || len(r.Findings) > 0 {
			t.Errorf("%s: %q, with findings %+v", name, r.ACLWarning, r.Findings)
		}
	}
}
