package inspect

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/internal/kafka/admin"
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

func TestTheManualWarnsBeforeAnACLThatLocksOthersOut(t *testing.T) {
	wide, commands := regexp.MustCompile(`('\*'|--cluster) --operation|--operation .*('\*'|--cluster)`), 0
	pages, _ := filepath.Glob("../../docs/*.md")
	for _, page := range pages {
		text, err := os.ReadFile(page)
		if err != nil {
			t.Fatal(err)
		}
		if at := wide.FindIndex(text); at != nil {
			if commands++; !strings.Contains(string(text[:at[0]]), admin.AllowEveryone) {
				t.Errorf("%s has %s before any word of %s", page, text[at[0]:at[1]], admin.AllowEveryone)
			}
		}
	}
	if commands == 0 {
		t.Error("the manual has no such ACL")
	}
}
