package cli

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/containerd/errdefs"

	"soak/drivers/docker"
	"soak/drivers/nodeprogram"
	"soak/internal/version"
)

func TestAMissingImageIsAUsageErrorWithAWayOut(t *testing.T) {
	for name, test := range map[string]struct {
		err         error
		named, hint string // hint "": another error
	}{
		"after go install on macOS": {fmt.Errorf("starting: %w: %w", docker.ErrImage, &nodeprogram.MissingError{Arch: "arm64", Why: errors.New("soak is no linux program")}),
			"", "soak-" + version.Version},
		"the same, the broker named":     {&nodeprogram.MissingError{Arch: "arm64", Why: errors.New("x")}, "", "soak-broker-linux-arm64"},
		"the engine refuses it":          {docker.ErrImage, "", "soak doctor"},
		"--image names none":             {fmt.Errorf("looking: %w", errdefs.ErrNotFound), "shop:1", "--image"},
		"something else was not found":   {fmt.Errorf("looking: %w", errdefs.ErrNotFound), "", ""},
		"a cluster that did not come up": {errors.New("n2 does not answer"), "shop:1", ""},
	} {
		got := noImage(test.err, test.named)
		switch {
		case test.hint == "":
			if got != nil {
				t.Errorf("%s: got %v, want another error", name, got)
			}
		case got == nil || got.Code != exitUsage || !strings.Contains(got.Hint, test.hint):
			t.Errorf("%s: got %+v, want a hint at %q", name, got, test.hint)
		}
	}
}
