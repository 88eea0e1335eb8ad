package process

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
)

// Kafka's codecs unpack their native libraries into Java's temporary folder at each start, and a
// killed JVM never deletes them. So the nodes get a folder that ends with the run.

const javaTempProperty = "java.io.tmpdir"

// makeJavaTemp makes that folder if the nodes are Java's. It is not among their data, as a disk for
// data may forbid executable files.
func (c *cluster) makeJavaTemp() error {
	first := c.node(1)
	words, err := c.profile.FillAll(c.profile.Command, c.view(first))
	if err != nil || len(words) == 0 || !isJava(words[0]) { // the start reports the error
		return nil
	}
	dir, err := os.MkdirTemp("", "soak-java-")
	if err != nil {
		return fmt.Errorf("making a temporary folder for Java: %w", err)
	}
	if c.javaTemp, err = filepath.Abs(dir); err != nil {
		return err
	}
	return c.claim(c.javaTemp)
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
