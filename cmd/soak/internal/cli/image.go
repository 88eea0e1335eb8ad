package cli

import (
	"errors"
	"fmt"
	"runtime"

	"github.com/containerd/errdefs"

	"soak/drivers/docker"
	"soak/drivers/nodeprogram"
	"soak/internal/text/exitcode"
	"soak/internal/version"
)

// noImage is what to tell somebody whose cluster could not start for want of an image: the one that was named is not there, or none could
// be made. It is nil for any other error.
func noImage(err error, named string) *exitcode.Error {
	f := exitcode.Wrap(exitUsage, "no image for the nodes", err, "")
	var none *nodeprogram.MissingError
	switch {
	case errors.As(err, &none):
		f.Hint = fmt.Sprintf("the release archive soak-%s-%s-%s.tar.gz holds %s: keep it beside soak; or run in the source tree with Go installed, or with --driver process",
			version.Version, runtime.GOOS, runtime.GOARCH, nodeprogram.ShippedBroker(none.Arch))
	case errors.Is(err, docker.ErrImage):
		f.Hint = "soak doctor shows what the daemon can do; --driver process needs no image"
	case named != "" && errdefs.IsNotFound(err):
		f.Hint = "--image must name one that the daemon has; --driver process needs none"
	default:
		return nil
	}
	return f
}
