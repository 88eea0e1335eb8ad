package cli

import (
	"strings"
	"testing"

	"soak/drivers/docker"
)

func TestTheDoctorWarnsOfASmallEngine(t *testing.T) {
	small, large := engineFinding(docker.Info{}, 2<<30), engineFinding(docker.Info{}, 8<<30)
	if !strings.Contains(small.Value, "2.0 GiB") || small.Hint == "" || large.Hint != "" {
		t.Errorf("%+v, %+v", small, large)
	}
}
