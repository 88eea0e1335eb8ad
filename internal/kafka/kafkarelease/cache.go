package kafkarelease

import (
	"context"
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"time"

	"soak/internal/concurrent"
	"soak/internal/node/vfs"
	"soak/internal/text/hinted"
)

// draftPrefix begins the name of a folder that is still being filled.
const draftPrefix = "new-"

// Cache is the folder that has the releases. It may not exist yet.
func Cache() (string, error) {
	dir, err := os.UserCacheDir()
	if err != nil {
		return "", cacheProblem(err)
	}
	return filepath.Join(dir, "soak", "kafka"), nil
}

func cacheProblem(err error) error {
	return &hinted.Problem{Msg: "keeping Kafka's jars in the cache folder", Err: err, Hint: "set XDG_CACHE_HOME (on macOS, HOME) to a writable folder with free space"}
}

// cached returns the cache's folder of this name. Unless its jars are whole, fill must put them
// into libs below a draft folder. They enter the cache by a rename, so none is half fetched.
func cached(ctx context.Context, name string, logf func(string, ...any), fill func(draft string) error) (string, error) {
	root, err := Cache()
	if err != nil {
		return "", err
	}
	home := filepath.Join(root, name)
	if whole(home) {
		return home, nil
	}
	held, err := lock(ctx, root, logf)
	if err != nil {
		return "", err
	}
	defer held.Close()
	if whole(home) { // by the lock's last holder
		return home, nil
	}
	if len(jarsOf(home)) > 0 {
		logf("jars in %s are damaged or missing", home)
	}
	removeDrafts(root)
	draft, err := os.MkdirTemp(root, draftPrefix)
	if err != nil {
		return "", cacheProblem(err)
	}
	defer os.RemoveAll(draft)
	if err := fill(draft); err != nil {
		return "", err
	}
	if err := writeList(draft); err != nil {
		return "", cacheProblem(err)
	}
	if err := errors.Join(os.Chmod(draft, 0o755), os.RemoveAll(home), os.Rename(draft, home)); err != nil {
		return "", cacheProblem(err)
	}
	return home, nil
}

// lock is one for all entries, because Maven does not lock its repository against another Maven.
func lock(ctx context.Context, root string, logf func(string, ...any)) (io.Closer, error) {
	if err := os.MkdirAll(root, 0o755); err != nil {
		return nil, cacheProblem(err)
	}
	for first := true; ; first = false {
		held, err := vfs.OS().Lock(filepath.Join(root, "lock"))
		switch {
		case err == nil:
			return held, nil
		case !errors.Is(err, vfs.ErrLocked):
			return nil, cacheProblem(err)
		case first:
			logf("waiting for another soak that fetches Kafka into %s", root)
		}
		if concurrent.Sleep(ctx, 100*time.Millisecond) != nil {
			return nil, ctx.Err()
		}
	}
}

// removeDrafts removes what killed processes have left. The caller holds the lock.
func removeDrafts(root string) {
	entries, _ := os.ReadDir(root) // a draft that stays only takes space
	for _, e := range entries {
		if strings.HasPrefix(e.Name(), draftPrefix) {
			_ = os.RemoveAll(filepath.Join(root, e.Name()))
		}
	}
}

// filled looks for the jar that both Kafka's server and its libraries depend on.
func filled(home string) bool { return hasJar(filepath.Join(home, Libs), "kafka-clients-") }

// IsLibs reports whether the jar of Kafka's server lies directly in a folder.
func IsLibs(dir string) bool { return hasJar(dir, "kafka_") }

func hasJar(dir, prefix string) bool {
	entries, _ := os.ReadDir(dir) // an unreadable folder has none to use
	for _, e := range entries {
		if strings.HasPrefix(e.Name(), prefix) && strings.HasSuffix(e.Name(), ".jar") {
			return true
		}
	}
	return false
}
