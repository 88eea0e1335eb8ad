package rehearsal

import (
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"soak/internal/testkit/longtest"
	"soak/internal/testkit/seeded"
	"soak/results/upgradereport"
	"soak/servers/upgrade"
	"soak/workloads/connect/properties"
)

// withoutKafka keeps a plan from fetching Kafka, whose validation is then a gap.
func withoutKafka(t *testing.T) {
	t.Setenv("XDG_CACHE_HOME", t.TempDir())
	t.Setenv("HOME", t.TempDir())
	t.Setenv("PATH", t.TempDir())
}

func nodeLines(id int) []string {
	return []string{
		"process.roles=broker,controller", fmt.Sprint("node.id=", id), "controller.quorum.voters=1@k1:9093,2@k2:9093,3@k3:9093",
		"listeners=PLAINTEXT://:9092,CONTROLLER://:9093", fmt.Sprintf("advertised.listeners=PLAINTEXT://k%d:9092", id),
		"controller.listener.names=CONTROLLER", "log.dir=/data/kafka",
	}
}

func nodeText(id int, more ...string) string {
	return strings.Join(slices.Concat(nodeLines(id), []string{"default.replication.factor=3"}, more), "\n") + "\n"
}

func write(t rapid.TB, path, text string) {
	t.Helper()
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
}

func planOf(t *testing.T, r Request) (*Job, error) {
	if r.From == "" {
		r.From, r.To = "3.9.1", []string{"4.2.2"}
	}
	r.Logf = func(string, ...any) {}
	j, err := Plan(t.Context(), r)
	if err == nil {
		j.Close()
		j.Report.Conclude()
	}
	return j, err
}

// patchProgram is found before any test empties the PATH.
var patchProgram, _ = exec.LookPath("patch")

func applyPatch(t rapid.TB, r *upgradereport.Report) {
	t.Helper()
	if patchProgram == "" {
		t.Skip("no program patch")
	}
	if r.PatchCommand == "" {
		t.Fatalf("no command applies the patch:\n%s", r.Patch)
	}
	patch := exec.Command(patchProgram, strings.Fields(r.PatchCommand)[1:]...)
	patch.Stdin = strings.NewReader(r.Patch)
	if output, err := patch.CombinedOutput(); err != nil {
		t.Fatalf("%s: %v: %s\n%s", r.PatchCommand, err, output, r.Patch)
	}
}

var mistakes = []string{
	"min.insync.replicas=1", "min.insync.replicas=2", "min.insync.replica=3", "min.insync.replica=2", "min.insync.replicas=1",
	"default.replication.factor=3", "default.replication.factor=2", "default.replication.factor=1", "default.replication.facter=1",
	"unclean.leader.election.enable=true", "unclean.leader.election.enabled=true", "log.cleaner.enabled=false", "log.cleaner.enabled=true",
	"controlled.shutdown.enable=false", "controlled.shutdown.enabled=false", "offsets.topic.replication.facter=1",
	"transaction.state.log.min.isr=1", "logs.dirs=/mnt/new", "metadata.log.dirs=/mnt/meta", "broker.rak=a", "node.ids=9",
	"advertised.listener=PLAINTEXT://other:9092", "delete.retention.ms=1", "retention.ms=5", "log.retention.hour=1", "cleanup.policy=compact",
	"offset.retention.minutes=20160", "offsets.retention.minutes=60", "log.segment.bytes=5000", "log.segment.byte=6000", "num.io.thread : 1\\\n  6",
	"log.message.format.version=2.8", "log.message.format.version=2.8 # old", "log.message.timestamp.difference.max.ms=5000",
	"metrics.jmx.blacklist=kafka.log:.*", "delegation.token.master.key=x", "metric.reporters=com.example.A", "metric.reporters=com.example.B",
	"# a comment \\", "",
}

// savedAs are the ways in which people and their editors save a file.
var savedAs = []func(string) string{
	strings.Clone, strings.NewReplacer("\n", "\r\n").Replace, strings.NewReplacer("\n", "\r").Replace,
	func(text string) string { return strings.TrimSuffix(text, "\n") },
	func(text string) string { return "\ufeff" + text },
	func(text string) string { return text + "super.users=User:a;\\\n" },
	func(text string) string { return text + "super.users=User:a;\\" },
	func(text string) string { return text + "# the end" },
}

var neverChanged = regexp.MustCompile(`^(node\.id|broker\.rack|.*listeners|(metadata\.)?log\.dirs?|log\.cleanup\.policy|(log|offsets)\..*retention\.(ms|minutes|hours))$`)

func protectedSettings(t *rapid.T, path string) map[string]string {
	settings, err := properties.Read(path, os.LookupEnv)
	if err != nil {
		t.Fatal(err)
	}
	maps.DeleteFunc(settings, func(key, _ string) bool { return !neverChanged.MatchString(key) })
	return settings
}

func TestAPatchNeverAddsAFinding(outer *testing.T) {
	longtest.Medium(outer)
	withoutKafka(outer)
	root := outer.TempDir()
	write(outer, filepath.Join(root, "here", "empty"), "")
	outer.Chdir(filepath.Join(root, "here"))
	seeded.Check(outer, 40, func(t *rapid.T) {
		var paths []string
		protected := map[string]map[string]string{}
		for id := range rapid.IntRange(1, 3).Draw(t, "nodes") {
			lines := slices.Concat(rapid.SliceOfN(rapid.SampledFrom(mistakes), 0, 1).Draw(t, "first"), nodeLines(id+1),
				rapid.SliceOfN(rapid.SampledFrom(mistakes), 0, 6).Draw(t, "last"))
			folder := rapid.SampledFrom([]string{".", "my kafka", `a"b\`, "../beside", root}).Draw(t, "folder")
			path := fmt.Sprintf("%s/k%d.properties", folder, id)
			write(t, path, rapid.SampledFrom(savedAs).Draw(t, "saved")(strings.Join(lines, "\n")+"\n"))
			if link := fmt.Sprint("link", id); rapid.Bool().Draw(t, "linked") {
				_ = os.Remove(link) // of an earlier case
				if err := os.Symlink(path, link); err != nil {
					t.Fatal(err)
				}
				path = link
			}
			paths, protected[path] = append(paths, path), protectedSettings(t, path)
		}
		request := Request{Config: strings.Join(paths, ",")}
		before, err := planOf(outer, request)
		if err != nil {
			t.Fatal(err)
		}
		for _, key := range []string{"unclean.leader.election.enable", "controlled.shutdown.enable", "log.segment.bytes"} {
			if slices.Contains(before.Report.ByHand(), key) {
				t.Fatalf("no patch corrects %s", key)
			}
		}
		if before.Report.Patch == "" {
			return
		}
		applyPatch(t, before.Report)
		after, err := planOf(outer, request)
		if err != nil {
			t.Fatal(err)
		}
		all, _ := before.findingsOf(before.files) // the plan has judged them
		remaining, _ := after.findingsOf(after.files)
		if added := upgrade.Added(all, remaining); len(added) > 0 || after.Report.Patch != "" {
			t.Fatalf("the patch\n%s\nadds %v, and leaves\n%s", before.Report.Patch, added, after.Report.Patch)
		}
		for _, f := range after.Report.With(upgrade.Fix) {
			if !slices.Contains(before.Report.ByHand(), f.Key()) {
				t.Errorf("%s remains, and only %q were left to the user", f.Setting, before.Report.ByHand())
			}
		}
		for path, want := range protected {
			if got := protectedSettings(t, path); !maps.Equal(got, want) {
				t.Errorf("%s has %v after the patch, want %v", path, got, want)
			}
		}
	})
}

func TestWhatAPatchCorrectsAndWhatItLeaves(t *testing.T) {
	withoutKafka(t)
	const safe = "min.insync.replicas=2"
	for _, c := range []struct {
		files  []string
		byHand string
	}{
		{[]string{nodeText(1, "min.insync.replicas=1"), nodeText(2, safe), nodeText(3)}, ""},
		{[]string{nodeText(1, "min.insync.replica=3", "logs.dirs=/mnt/new")}, "logs.dirs"},
		{[]string{nodeText(1, "default.replication.factor=1")}, ""},
		{[]string{nodeText(1, "message.max.byte=100", "num.io.thread=1")}, "message.max.byte num.io.thread"},
		{[]string{nodeText(1, safe, "num.io.thread=16", "unclean.leader.election.enabled=true")}, "unclean.leader.election.enabled"},
		{[]string{nodeText(1, safe, "delegation.token.master.key=x", "metrics.jmx.blacklist=kafka.log:.*")}, "delegation.token.master.key"},
		{[]string{strings.ReplaceAll(nodeText(1, safe, "unclean.leader.election.enable=true"), "\n", "\r")}, ""},
		{[]string{nodeText(1), nodeText(2), nodeText(3), "controlled.shutdown.enable=false\n"}, ""},
	} {
		t.Chdir(t.TempDir())
		for i, text := range c.files {
			write(t, fmt.Sprintf("all/server%d.properties", i), text)
		}
		before, err := planOf(t, Request{Config: "all"})
		if err != nil {
			t.Fatal(err)
		}
		applyPatch(t, before.Report)
		after, err := planOf(t, Request{Config: "all"})
		if err != nil {
			t.Fatal(err)
		}
		announced, left := strings.Join(before.Report.ByHand(), " "), after.Report.With(upgrade.Fix)
		if announced != c.byHand || len(left) != len(strings.Fields(c.byHand)) {
			t.Errorf("%q: by hand %q, want %q; left are %v", c.files, announced, c.byHand, left)
		}
	}
}

func TestAChangeIsJudgedNodeByNode(t *testing.T) {
	withoutKafka(t)
	const safe, unclean = "min.insync.replicas=2", "min.insync.replicas=2\nunclean.leader.election.enable=true"
	for name, c := range map[string]struct {
		old, now []string
		fixes    int
	}{
		"it spreads":          {[]string{unclean, safe, safe}, []string{unclean, unclean, unclean}, 1},
		"it moves":            {[]string{unclean, safe, safe}, []string{safe, unclean, safe}, 1},
		"a new node has it":   {[]string{unclean, unclean}, []string{unclean, unclean, unclean}, 1},
		"a default spreads":   {[]string{"", safe, safe}, []string{"", "", safe}, 1},
		"it stays":            {[]string{unclean, unclean, unclean}, []string{unclean, unclean, unclean + "\nnum.io.threads=9"}, 0},
		"a broken file heals": {[]string{safe + "\nnum.io.threads=8 # cores"}, []string{safe}, 0},
	} {
		t.Chdir(t.TempDir())
		for folder, nodes := range map[string][]string{"old": c.old, "now": c.now} {
			for i, more := range nodes {
				write(t, fmt.Sprintf("%s/k%d.properties", folder, i), nodeText(i+1, more))
			}
		}
		j, err := planOf(t, Request{From: "4.2.2", Config: "now", Was: "old"})
		if err != nil {
			t.Fatal(name, err)
		}
		if got := j.Report.With(upgrade.Fix); len(got) != c.fixes || len(j.Report.Changes) == 0 {
			t.Errorf("%s: %v, with the changes %v", name, got, j.Report.Changes)
		}
	}
}

func TestAPipeIsReadOnceAndCopiedForARun(t *testing.T) {
	withoutKafka(t)
	out, in, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	defer out.Close()
	fmt.Fprint(in, nodeText(1))
	in.Close()
	j, err := Plan(t.Context(), Request{From: "3.9.1", Config: fmt.Sprint("/dev/fd/", out.Fd()), Logf: t.Logf})
	if err != nil {
		t.Fatal(err)
	}
	defer j.Close()
	config, _ := j.correctedConfig()
	settings, err := properties.Read(config, os.LookupEnv)
	if settings["min.insync.replicas"] != "2" || j.Report.PatchCommand != "" || j.Report.Patch == "" {
		t.Errorf("a run gets %v (%v), and the command is %q", settings, err, j.Report.PatchCommand)
	}
}

func TestADroppedPropertyIsAGapOfTheRehearsal(t *testing.T) {
	withoutKafka(t)
	t.Chdir(t.TempDir())
	write(t, "server.properties", nodeText(1, "min.insync.replicas=2"))
	write(t, "clicks.properties", "acks=0\npartitioner.class=com.shop.P\nkey.serializer=a.B\nbootstrap.servers=k1:9092\n")
	write(t, "billing.properties", "auto.offset.reset=latest\n")
	j, err := planOf(t, Request{Config: "server.properties", Producers: []string{"clicks.properties"}, Consumers: []string{"billing.properties"}})
	if err != nil {
		t.Fatal(err)
	}
	if j.Report.Decision() != "NOT YET" {
		t.Errorf("acks=0 gives %s", j.Report.Decision())
	}
	j.Report.Gaps = nil
	_ = j.Check(t.Context()) // it finds no library
	if gaps := strings.Join(j.Report.Gaps, "\n"); len(j.Report.Gaps) != 2 || !strings.Contains(gaps, "partitioner.class") || !strings.Contains(gaps, "auto.offset.reset") {
		t.Errorf("the gaps are %q", j.Report.Gaps)
	}
}

func TestAPatchArmsNoCountOfReplicasAndStartsNoDeletion(t *testing.T) {
	withoutKafka(t)
	for line, key := range map[string]string{
		"offsets.topic.replication.facter=5": "offsets.topic.replication.factor",
		"transaction.state.log.min.isrs=3":   "transaction.state.log.min.isr",
		"log.cleaner.enable=false":           "log.cleaner.enable",
		"log.cleaner.threads=-1":             "log.cleaner.threads",
		"log.segment.delete.delay.ms=-1":     "log.segment.delete.delay.ms",
	} {
		j := planOfNodes(t, line)
		if strings.Contains(j.Report.Patch, key+"=") || len(j.Report.ByHand()) == 0 {
			t.Errorf("%s: by hand are %q, and the patch is\n%s", line, j.Report.ByHand(), j.Report.Patch)
		}
	}
}
