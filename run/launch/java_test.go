package launch

import (
	"errors"
	"strings"
	"testing"

	"soak/internal/input/runspec"
	"soak/internal/text/hinted"
	"soak/servers"
	"soak/servers/profiles"
)

func TestAJavaThatIsTooNewForSASLIsNamed(t *testing.T) {
	p := profiles.BuiltIn("kafka").Profile
	for _, why := range []string{"is supported only if a security manager is allowed", "is not supported"} {
		log := servers.NewCollector(1, p.Log, nil)
		log.Line([]byte("[2026-03-14 15:09:26,057] WARN java.lang.UnsupportedOperationException: getSubject "+why), false)
		log.Flush()
		s := &Setup{server: &p}
		if hint := hinted.Hint(s.Refused(log.LastWords(p, nil))); !strings.Contains(hint, "Java 23") {
			t.Errorf("%s: %q", why, hint)
		}
	}
}

func TestAnImageOfRedpandaIsSentToItsProfile(t *testing.T) {
	p := profiles.BuiltIn("kafka").Profile
	for image, want := range map[string]string{"redpandadata/redpanda:v24.3.1": "--profile redpanda", "apache/kafka-native:4.0.0": "Java 17"} {
		s := &Setup{server: &p, Request: Request{Spec: runspec.Spec{Image: image}}}
		if hint := hinted.Hint(s.Refused(errors.New("java: executable file not found"))); !strings.Contains(hint, want) {
			t.Errorf("%s: %q", image, hint)
		}
	}
}
