package kafkarelease

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os/exec"
	"regexp"
	"strconv"
	"strings"
	"time"

	"soak/internal/node/machine"
	"soak/internal/text/hinted"
)

// javaTime is ample for a machine that is busy with other clusters.
const javaTime = time.Minute

// javaVersion also reads the old form, in which 1.8.0 is Java 8.
var javaVersion = regexp.MustCompile(`version "((?:1\.)?(\d+)[^"]*)"`)

// TryJava starts a Java program, and returns its version. It refuses one that cannot run the
// release. A program that works and names no version gets the benefit of the doubt.
func TryJava(ctx context.Context, program, release string) (version string, err error) {
	refused := func(why string) error {
		return &hinted.Problem{Msg: "the program " + program + " " + why, Hint: installJava + ", or name it with --set java=FILE"}
	}
	trying, cancel := context.WithTimeout(ctx, machine.Stretch(javaTime))
	defer cancel()
	cmd := exec.CommandContext(trying, program, "-version")
	cmd.WaitDelay = time.Second // a wrapper's child may keep the output open
	out, err := cmd.CombinedOutput()
	switch {
	case errors.Is(err, exec.ErrNotFound) || errors.Is(err, fs.ErrNotExist):
		return "", refused("was not found")
	case trying.Err() != nil:
		return "", refused("did not answer -version")
	case err != nil && !errors.Is(err, exec.ErrWaitDelay):
		said := strings.Join(strings.Fields(string(out)), " ")
		return "", refused(fmt.Sprintf("does not work: %.200s", cmp.Or(said, err.Error())))
	}
	found := javaVersion.FindStringSubmatch(string(out))
	if found == nil {
		return "", nil
	}
	if major, _ := strconv.Atoi(found[2]); major < leastJava(release) { // the pattern has digits
		return "", refused(fmt.Sprintf("is Java %s, which is too old for Kafka %s", found[1], release))
	}
	return found[1], nil
}

// leastJava is what a release's brokers need.
func leastJava(release string) int {
	if Before(release, 4, 0) {
		return 8
	}
	return 17
}
