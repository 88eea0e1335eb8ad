package kubectl

import (
	"context"
	"io"
	"strings"
)

// Download is Run for output that is too large for memory. Only ctx bounds its time.
func (c Client) Download(ctx context.Context, to io.Writer, args ...string) error {
	var said strings.Builder
	cmd := c.Command(ctx, args...)
	cmd.Stdout, cmd.Stderr = to, &said
	if err := cmd.Run(); err != nil {
		return Failure(said.String(), err)
	}
	return nil
}
