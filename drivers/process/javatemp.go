package process

import (
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
)

// Kafka's codecs unpack their native libraries into Java's temporary folder at each start, and a
// killed JVM never deletes them. So the nodes get a folder that ends with the run.

const javaTempProperty = "java.io.tmpdir"

// makeJavaTemp makes that folder if the nodes are Java's.
func (c *cluster) makeJavaTemp() error {
	words, err := c.profile.FillAll(c.profile.Command, c.view(c.node(1)))
	if err != nil { // the start reports it
		return nil
	}
	if len(words) == 0 || !isJava(words[0]) {
		return nil
	}
	dir, err := os.MkdirTemp(usualJavaTemp(), "soak-java-")
	if err != nil { // a server may need none
		c.logf("killed nodes may leave temporary files: %v", err)
		return nil
	}
	c.javaTemp = dir
	return c.claim(dir)
}

// usualJavaTemp is Java's own choice. On Linux it ignores TMPDIR, which names the disk for
// the nodes' data, and may forbid executable files.
func usualJavaTemp() string {
	if runtime.GOOS == "linux" {
		return "/tmp"
	}
	return os.TempDir()
}

// useJavaTemp leaves a folder alone that the command or its environment has chosen.
func (c *cluster) useJavaTemp(cmd *exec.Cmd) {
	chooses := func(word string) bool { return strings.Contains(word, javaTempProperty) }
	if c.javaTemp == "" || !isJava(cmd.Path) || slices.ContainsFunc(slices.Concat(cmd.Args, cmd.Env), chooses) {
		return
	}
	cmd.Args = slices.Insert(cmd.Args, 1, "-D"+javaTempProperty+"="+c.javaTemp)
}

func isJava(program string) bool { return filepath.Base(program) == "java" }
