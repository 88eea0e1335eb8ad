package kafkarelease

import (
	"archive/tar"
	"cmp"
	"compress/gzip"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"

	"soak/internal/text/hinted"
)

// bounds limit what an archive may unpack to.
type bounds struct {
	bytes int64
	jars  int
}

// archiveBounds are several times the size of a release.
var archiveBounds = bounds{bytes: 1 << 30, jars: 1000}

// archivePrefix begins the name of a cache entry that came from an archive.
const archivePrefix = "tgz-"

// jarEntry matches the only entries that are unpacked. Just the file's name is taken from the
// archive, so nothing can be written outside the folder.
var jarEntry = regexp.MustCompile(`^(?:\./)?(?:\w[^/]*/)?libs/(\w[\w.+-]{0,200}\.jar)$`)

// Unpack returns a folder whose libs has the jars of one of Apache's .tgz files. The cache knows
// an archive by its content, so a rebuilt one is unpacked again.
func Unpack(ctx context.Context, path string, logf func(string, ...any)) (home string, err error) {
	refused := func(err error) error {
		return cmp.Or[error](ctx.Err(), &hinted.Problem{
			Msg: "unpacking " + path, Err: err,
			Hint: "home takes a binary download such as kafka_2.13-" + Example + ".tgz, or the folder that it unpacks to",
		})
	}
	file, err := os.Open(path)
	if err != nil {
		return "", refused(err)
	}
	defer file.Close()
	sum := sha256.New()
	size, err := io.Copy(sum, &boundedReader{ctx, file, archiveBounds.bytes})
	if err != nil {
		return "", refused(err)
	}
	return cached(ctx, fmt.Sprintf("%s%x", archivePrefix, sum.Sum(nil)[:16]), logf, func(draft string) error {
		logf("unpacking the jars of %s, once, into %s", path, filepath.Dir(draft))
		err := unpackJars(ctx, io.NewSectionReader(file, 0, size), draft, archiveBounds)
		if failed, is := errors.AsType[*fs.PathError](err); is && failed.Path != path {
			return cacheProblem(err)
		} else if err != nil {
			return refused(err)
		}
		return nil
	})
}

func unpackJars(ctx context.Context, packed io.Reader, home string, left bounds) error {
	unzipped, err := gzip.NewReader(packed)
	if err != nil {
		return fmt.Errorf("it is no .tgz: %w", err)
	}
	libs := filepath.Join(home, Libs)
	if err := os.Mkdir(libs, 0o755); err != nil {
		return err
	}
	plain := &boundedReader{ctx, unzipped, left.bytes}
	for archive := tar.NewReader(plain); ; {
		entry, err := archive.Next()
		if err == io.EOF {
			break
		} else if err != nil {
			return err
		}
		name := jarEntry.FindStringSubmatch(entry.Name)
		if name == nil {
			continue
		}
		if entry.Typeflag != tar.TypeReg {
			return fmt.Errorf("%q is no regular file", entry.Name)
		}
		// A sparse entry is larger than its bytes in the archive.
		if left.jars, left.bytes = left.jars-1, left.bytes-entry.Size; left.jars < 0 || left.bytes < 0 {
			return errTooLarge
		}
		if err := writeFile(filepath.Join(libs, name[1]), archive); err != nil {
			return err
		}
	}
	if _, err := io.Copy(io.Discard, plain); err != nil { // gzip has its checksum at the end
		return err
	}
	if !IsLibs(libs) || !filled(home) {
		return errors.New("it has no folder libs with Kafka's jars")
	}
	return nil
}

func writeFile(path string, content io.Reader) error {
	file, err := os.Create(path)
	if err != nil {
		return err
	}
	_, err = io.Copy(file, content)
	return errors.Join(err, file.Close())
}

var errTooLarge = errors.New("it is far larger than a release of Kafka")

// boundedReader fails after too many bytes, or when its context ends.
type boundedReader struct {
	ctx  context.Context
	from io.Reader
	left int64
}

func (r *boundedReader) Read(p []byte) (int, error) {
	n, err := r.from.Read(p)
	if r.left -= int64(n); r.left < 0 {
		return 0, errTooLarge
	}
	return n, cmp.Or(r.ctx.Err(), err)
}
