// Package clientlib finds the Java client and librdkafka on this machine. The workload clients
// runs them, and a hunt asks whether that is worth a cluster. It installs nothing, and only
// FetchJava and JavaOf download anything.
//
//	library := clientlib.Find(ctx, clientlib.Java)
//	if library.Missing != "" { … } // it says how to get it
package clientlib

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"soak/history"
	"soak/internal/kafka/kafkarelease"
	"soak/internal/node/machine"
)

// The names of the libraries.
const (
	Java       = "java"
	Librdkafka = "librdkafka"
)

// Names lists all libraries.
var Names = []string{Java, Librdkafka}

// pinnedJava and pinnedLibrdkafka are the versions that Soak's programs have been run with, the
// newest last. A wrong result of another version may be the library's own.
var (
	pinnedJava       = []string{"4.3.1", kafkarelease.Example}
	pinnedLibrdkafka = []string{"2.16.0"}
)

const (
	getJDK        = "install a JDK 17 or newer, and Maven"
	getJars       = "install Maven, and fetch the jars once: soak probe --driver process --release " + kafkarelease.Example
	getLibrdkafka = "pip install confluent-kafka==2.16.2"
	leastJDK      = 17
	// startWithin bounds a look at a runtime.
	startWithin = 20 * time.Second
)

// Library is one as this machine has it.
type Library struct {
	Name, Version string
	Missing       string // how to get it; "" if it is there
	IsPinned      bool
	// Command runs the source file whose name follows it.
	Command []string

	HasKIP848, HasShareGroups bool
}

// Absence is the line of a missing library in a table of results.
func (l Library) Absence() history.ClientResult {
	return history.ClientResult{ClientGroup: history.ClientGroup{Library: l.Name}, Outcome: history.ClientAbsent, Why: "it is missing; " + l.Missing}
}

// Find looks for the library of one of Names.
func Find(ctx context.Context, name string) Library {
	ctx, cancel := context.WithTimeout(ctx, machine.Stretch(startWithin))
	defer cancel()
	if name == Java {
		return findJava(ctx)
	}
	return findLibrdkafka(ctx)
}

// HasJDK reports whether java can run the source of Soak's program.
func HasJDK(ctx context.Context) bool {
	modules, err := exec.CommandContext(ctx, "java", "--list-modules").Output()
	_, version, _ := strings.Cut(string(modules), "jdk.compiler@")
	var feature int
	_, versionErr := fmt.Sscanf(version, "%d", &feature)
	return err == nil && versionErr == nil && feature >= leastJDK
}

// CanFetchJava reports whether the machine has the tools to fetch and to run the Java client.
func CanFetchJava(ctx context.Context) bool { return kafkarelease.HasMaven() && HasJDK(ctx) }

// FetchJava downloads the jars of a pinned Java client, if none is there and the tools are.
func FetchJava(ctx context.Context, logf func(string, ...any)) error {
	if slices.Contains(pinnedJava, javaRelease()) || !CanFetchJava(ctx) {
		return nil
	}
	_, err := kafkarelease.Fetch(ctx, kafkarelease.Example, logf)
	return err
}

func findJava(ctx context.Context) Library {
	if !HasJDK(ctx) {
		return Library{Name: Java, Missing: getJDK}
	}
	release := javaRelease()
	if release == "" {
		return Library{Name: Java, Missing: getJars}
	}
	return javaOf(ctx, release, func(string, ...any) {}) // it is in the cache
}

// JavaOf is the Java client of a release, which it fetches if need be.
func JavaOf(ctx context.Context, release string, logf func(string, ...any)) Library {
	if !HasJDK(ctx) {
		return Library{Name: Java, Missing: getJDK}
	}
	return javaOf(ctx, release, logf)
}

func javaOf(ctx context.Context, release string, logf func(string, ...any)) Library {
	home, err := kafkarelease.Fetch(ctx, release, logf)
	if err != nil {
		return Library{Name: Java, Missing: getJars}
	}
	jars := filepath.Join(home, kafkarelease.Libs, "*")
	return Library{
		Name: Java, Version: release, IsPinned: slices.Contains(pinnedJava, release),
		HasKIP848: !kafkarelease.Before(release, 4, 0), HasShareGroups: !kafkarelease.Before(release, 4, 2),
		Command: []string{
			"java", "-Xmx256m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-Dlog4j2.level=WARN",
			"-Djava.net.preferIPv4Stack=true", // on ::1, a node's port may be a stranger's
			"-cp", jars,
		},
	}
}

// javaRelease is a fetched one whose client has all modes; "" if there is none.
func javaRelease() string {
	fetched, _ := kafkarelease.Fetched()
	for _, release := range slices.Backward(pinnedJava) {
		if slices.Contains(fetched, release) {
			return release
		}
	}
	for _, release := range slices.Backward(fetched) {
		if !kafkarelease.Before(release, 4, 2) {
			return release
		}
	}
	return ""
}

func findLibrdkafka(ctx context.Context) Library {
	const look = `import confluent_kafka as k; print(k.libversion()[0], hasattr(k, "ShareConsumer"))`
	command := []string{cmp.Or(os.Getenv("PYTHON"), "python3"), "-u"}
	output, err := exec.CommandContext(ctx, command[0], "-c", look).Output()
	version, hasShares, isAnswer := strings.Cut(strings.TrimSpace(string(output)), " ")
	if err != nil || !isAnswer || kafkarelease.Before(version, 1, 9) {
		return Library{Name: Librdkafka, Missing: getLibrdkafka}
	}
	return Library{
		Name: Librdkafka, Version: version, IsPinned: slices.Contains(pinnedLibrdkafka, version), Command: command,
		HasKIP848: !kafkarelease.Before(version, 2, 12), HasShareGroups: hasShares == "True",
	}
}
