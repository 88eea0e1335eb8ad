package cluster

import (
	"context"
	"crypto/sha256"
	_ "embed"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
)

// DefaultVersion is what Options.Version means when it is empty.
const DefaultVersion = "4.4.0"

//go:embed pom.xml
var serverPom []byte

//go:embed streams.xml
var streamsPom []byte

// copying is held while Maven runs: it does not lock its repository against another Maven.
var copying sync.Mutex

var versionPattern = regexp.MustCompile(`^[34]\.\d+\.\d+$`)

// Jars returns the folder with the jars of a Kafka version. The first call for a version copies them with Maven; later
// ones need no network.
func Jars(ctx context.Context, version string, logf func(string, ...any)) (string, error) {
	return cachedJars(ctx, serverPom, version, logf)
}

// StreamsJars is as Jars, for applications of Kafka Streams that keep their state in memory.
func StreamsJars(ctx context.Context, version string, logf func(string, ...any)) (string, error) {
	return cachedJars(ctx, streamsPom, version, logf)
}

func cachedJars(ctx context.Context, pom []byte, version string, logf func(string, ...any)) (string, error) {
	if !versionPattern.MatchString(version) {
		return "", fmt.Errorf("no Kafka version %q: want one like %s or 3.9.2", version, DefaultVersion)
	}
	cache, err := os.UserCacheDir()
	if err != nil {
		return "", fmt.Errorf("finding a folder for Kafka's jars: %w; set HOME", err)
	}
	// The sum makes a changed pom take effect.
	root := filepath.Join(cache, "soak-kafka")
	dir := filepath.Join(root, fmt.Sprintf("%s-%x", version, sha256.Sum256(pom))[:len(version)+9])
	if _, err := os.Stat(dir); err == nil {
		return dir, nil
	}
	copying.Lock()
	defer copying.Unlock()
	if _, err := os.Stat(dir); err == nil { // whoever held the lock has made it
		return dir, nil
	}
	if err := os.MkdirAll(root, 0o755); err != nil {
		return "", fmt.Errorf("making a folder for Kafka's jars: %w", err)
	}
	work, err := os.MkdirTemp(root, "new-")
	if err != nil {
		return "", fmt.Errorf("making a folder for Kafka's jars: %w", err)
	}
	defer os.RemoveAll(work)
	logf("copying the jars of Kafka %s into %s with Maven, once", version, dir)
	if err := copyJars(ctx, pom, work, version); err != nil {
		return "", err
	}
	// Whoever is first wins; the other's copy is the same.
	if err := os.Rename(filepath.Join(work, "libs"), dir); err != nil {
		if _, there := os.Stat(dir); there != nil {
			return "", fmt.Errorf("keeping Kafka's jars: %w", err)
		}
	}
	return dir, nil
}

func copyJars(ctx context.Context, pom []byte, work, version string) error {
	if err := os.WriteFile(filepath.Join(work, "pom.xml"), pom, 0o644); err != nil {
		return fmt.Errorf("writing Maven's pom: %w", err)
	}
	cmd := exec.CommandContext(ctx, "mvn", "-q", "-B", "dependency:copy-dependencies", "-DincludeScope=runtime",
		"-DoutputDirectory="+filepath.Join(work, "libs"), "-Dkafka.version="+version)
	cmd.Dir = work
	out, err := cmd.CombinedOutput()
	if errors.Is(err, exec.ErrNotFound) {
		return fmt.Errorf("copying Kafka's jars: %w; install Maven (Debian: apt-get install maven)", err)
	}
	if err != nil {
		return fmt.Errorf("copying the jars of Kafka %s: mvn: %w\n%s", version, err, strings.TrimSpace(string(out)))
	}
	return nil
}
