package docker

import (
	"archive/tar"
	"bytes"
	"context"
	"errors"
	"fmt"
	"path"

	"github.com/moby/moby/client"
)

// openVolume lets the image's user write to a node's new volume. A volume takes its owner from the
// image's folder. Where the image lacks that folder, as Strimzi's and Bitnami's do, it is root's.
func (c *cluster) openVolume(ctx context.Context, id, at string) (err error) {
	ctx, cancel := bounded(ctx)
	defer cancel()
	defer func() {
		if err != nil {
			err = fmt.Errorf("making the data folder %s writable: %w", at, explain(ctx, err))
		}
	}()
	got, err := c.engine.CopyFromContainer(ctx, id, client.CopyFromContainerOptions{SourcePath: at})
	if err != nil {
		return err
	}
	folder, err := tar.NewReader(got.Content).Next()
	got.Content.Close() // the engine locks the container until then
	if err != nil || folder.Uid != 0 || folder.Typeflag != tar.TypeDir {
		return err
	}
	// The user may be a name that only the image can resolve. Only containers of the run have the
	// volume.
	folder.Mode |= 0o777
	var packed bytes.Buffer
	w := tar.NewWriter(&packed)
	if err := errors.Join(w.WriteHeader(folder), w.Close()); err != nil {
		return err
	}
	_, err = c.engine.CopyToContainer(ctx, id, client.CopyToContainerOptions{DestinationPath: path.Dir(path.Clean(at)), Content: &packed})
	return err
}
