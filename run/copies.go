package run

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/klauspost/compress/zstd"

	"soak/history"
)

// compressCopies writes NAME.zst beside each of a folder's files that exists. Soak reads only the
// plain ones, so the copies are not synced.
func compressCopies(dir string, names ...string) error {
	for _, name := range names {
		if err := compressCopy(filepath.Join(dir, name)); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return fmt.Errorf("compressing a copy of %s: %w", name, err)
		}
	}
	return nil
}

func compressCopy(path string) error {
	plain, err := os.Open(path)
	if err != nil {
		return err
	}
	defer plain.Close()
	file, err := os.OpenFile(path+history.Compressed, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o644)
	if err != nil {
		return err
	}
	// The window is that of the recorder's own files, which their readers allow for.
	zip, err := zstd.NewWriter(file, zstd.WithEncoderConcurrency(1), zstd.WithWindowSize(1<<20), zstd.WithEncoderLevel(zstd.SpeedFastest))
	if err != nil {
		return errors.Join(err, file.Close())
	}
	_, err = io.Copy(zip, plain)
	return errors.Join(err, zip.Close(), file.Close())
}
