package cluster

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kgo"
)

// archiveSuffix makes the name of an archive of classes from that of its folder of jars.
const archiveSuffix = ".jsa"

// ArchiveClasses saves the classes that a broker of a version loads (class data sharing), unless
// they are saved. Nodes that start later need half the processor time to get ready.
func ArchiveClasses(ctx context.Context, version string, logf func(string, ...any)) error {
	jars, err := Jars(ctx, version, logf)
	if err != nil {
		return err
	}
	archive := jars + archiveSuffix
	if _, err := os.Stat(archive); err == nil {
		return nil
	}
	logf("saving the classes of Kafka %s in %s, once", version, archive)
	draft := fmt.Sprintf("%s.%d", archive, os.Getpid())
	defer os.Remove(draft)
	c, err := Start(ctx, Options{
		Version: version, Brokers: 1, Topics: []Topic{{Name: "orders"}},
		JVM: slices.Concat(quickStart, []string{"-Xmx256m", "-XX:ArchiveClassesAtExit=" + draft}),
	})
	if err != nil {
		return err
	}
	if err = errors.Join(c.serveOnce(ctx), c.Stop(ctx, 1), c.Close()); err == nil {
		err = os.Rename(draft, archive)
	}
	if err != nil {
		return fmt.Errorf("saving the classes of Kafka %s: %w", version, err)
	}
	return nil
}

// serveOnce has the broker load what it needs for a write, and for a member of a group.
func (c *Cluster) serveOnce(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, readyTime)
	defer cancel()
	client, err := c.Client(Admin, kgo.ConsumeTopics("orders"), kgo.ConsumerGroup("readers"))
	if err != nil {
		return err
	}
	defer client.Close()
	if err := client.ProduceSync(ctx, &kgo.Record{Topic: "orders"}).FirstErr(); err != nil {
		return err
	}
	return client.PollFetches(ctx).Err()
}

// sharing are the options of a JVM that takes its classes from an archive. It silently does without
// one that another release of Java has made.
func sharing(archive string) []string {
	return []string{"-Xlog:cds*=off", "-XX:SharedArchiveFile=" + archive}
}

// WriteLauncher writes a script named java into a folder. With that folder first in PATH, the nodes
// that soak starts use the archives of ArchiveClasses too.
func WriteLauncher(dir string) error {
	java, err := exec.LookPath("java")
	if err != nil {
		return err
	}
	script := fmt.Sprintf(launcher, archiveSuffix, shellWord(java), strings.Join(quickStart, " "), words(sharing("")))
	return os.WriteFile(filepath.Join(dir, "java"), []byte(script), 0o755)
}

// launcher finds the archive by the class path, FOLDER/*. FOLDER may be a link to the jars.
const launcher = `#!/bin/sh
archive=
for word; do
	case $word in */\*) archive=$(cd "${word%%/\*}" 2>/dev/null && pwd -P)%s ;; esac
done
[ -f "$archive" ] || exec %[2]s "$@"
exec %[2]s %[3]s %[4]s"$archive" "$@"
`
