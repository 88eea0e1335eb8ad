package docker

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/moby/moby/client"
)

const (
	pullReportEvery = 5 * time.Second

	// pullSilence ends a pull that is stuck. The engine reports on a slow one all the time.
	pullSilence = 5 * time.Minute
)

// Pull has the engine download a public image, and reports the progress. The engine names an image
// only when it is complete, so a stopped pull leaves none.
func Pull(ctx context.Context, image string, logf func(string, ...any)) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	stuck := time.AfterFunc(pullSilence, func() { cancel(fmt.Errorf("the engine has reported no progress for %v", pullSilence)) })
	defer stuck.Stop()
	e, err := connect(ctx)
	if err != nil {
		return err
	}
	defer e.Close()
	logf("pulling %s, once", image)
	stream, err := e.ImagePull(ctx, image, client.ImagePullOptions{})
	if err == nil {
		defer stream.Close()
		var reported time.Time
		err = followPull(stream, func(bytes int64) {
			if stuck.Reset(pullSilence); bytes > 0 && time.Since(reported) >= pullReportEvery {
				reported = time.Now()
				logf("pulling %s: %.1f MB downloaded", image, float64(bytes)/1e6)
			}
		})
	}
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	if err == nil {
		_, err = e.image(ctx, image) // a stream that was cut off looks like a finished one
	}
	return err
}

// followPull reads the engine's messages to their end. A failure is one of them.
func followPull(stream io.Reader, progress func(downloaded int64)) error {
	layers, sum := map[string]int64{}, int64(0)
	for messages := json.NewDecoder(stream); ; {
		var m struct {
			ID, Status     string
			ProgressDetail struct{ Current int64 }
			ErrorDetail    *struct{ Message string }
		}
		switch err := messages.Decode(&m); {
		case err == io.EOF:
			return nil
		case err != nil:
			return fmt.Errorf("reading the engine's progress: %w", err)
		case m.ErrorDetail != nil:
			return errors.New(m.ErrorDetail.Message)
		case m.Status == "Downloading":
			sum += m.ProgressDetail.Current - layers[m.ID]
			layers[m.ID] = m.ProgressDetail.Current
		}
		progress(sum)
	}
}
