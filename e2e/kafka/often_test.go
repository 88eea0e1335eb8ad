package kafka_test

import (
	"flag"
	"os"
	"path/filepath"
	"strconv"
	"testing"

	"soakkafka/cluster"
)

// `make attached`, `fresh` and `broken` set them, to see how reliable a verdict is.
var (
	runs    = flag.Int("runs", 1, "how often soak watches each story")
	version = flag.String("kafka", cluster.DefaultVersion, "version of Apache Kafka")
	keep    = flag.String("keep", "", "folder that keeps the results of all runs, an absolute path")
)

var variants = flag.Bool("variants", false, "also run the tests that repeat what others show, in another setting")

// variantOf leaves a test to `make variants`, and names the tests that show the same in CI.
func variantOf(t *testing.T, others string) {
	t.Helper()
	if !*variants {
		t.Skipf("make variants runs it; it repeats %s", others)
	}
}

// often lets the same happen again and again on one cluster. After a failure it takes a new one.
func often(t *testing.T, options cluster.Options, story func(*testing.T, *cluster.Cluster)) {
	t.Helper()
	options.Version = *version
	var c *cluster.Cluster
	good := 0
	for i := range *runs {
		if c == nil {
			c = start(t, options)
		}
		if t.Run(strconv.Itoa(i+1), func(t *testing.T) { story(t, c) }) {
			good++
			continue
		}
		if err := c.Close(); err != nil {
			t.Fatal(err)
		}
		c = nil
	}
	t.Logf("Kafka %s: %d of %d runs as expected", *version, good, *runs)
}

// folder is where soak runs, and its results go.
func folder(t *testing.T) string {
	t.Helper()
	return folderOf(t, *version)
}

func folderOf(t *testing.T, release string) string {
	t.Helper()
	if *keep == "" {
		return t.TempDir()
	}
	parent := filepath.Join(*keep, release, filepath.Dir(t.Name()))
	if err := os.MkdirAll(parent, 0o755); err != nil {
		t.Fatal(err)
	}
	dir, err := os.MkdirTemp(parent, filepath.Base(t.Name())+"-") // results of earlier calls stay
	if err != nil {
		t.Fatal(err)
	}
	t.Logf("in %s", dir)
	return dir
}
