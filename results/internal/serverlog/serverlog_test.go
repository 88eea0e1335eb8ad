package serverlog

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/google/go-cmp/cmp"
	"github.com/klauspost/compress/zstd"

	"soak/history"
)

var began = time.Date(2026, 3, 14, 15, 9, 0, 0, time.UTC)

func aRun() *history.Run {
	return &history.Run{
		Phases:       []history.Phase{{Name: "start", Start: began.UnixNano()}},
		RecordTopics: []history.TopicInfo{{Name: "orders"}, {Name: "logs"}},
	}
}

// folder has these files in logs/.
func folder(t *testing.T, files map[string]string) string {
	t.Helper()
	dir := t.TempDir()
	os.Mkdir(filepath.Join(dir, "logs"), 0o755)
	for name, text := range files {
		if err := os.WriteFile(filepath.Join(dir, "logs", name), []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

func listed(l *Log) (out []string) {
	for _, g := range l.Groups {
		out = append(out, fmt.Sprintf("%d %s %s", g.Count, g.Level, g.Words()))
	}
	return out
}

func TestFormats(t *testing.T) {
	for _, tt := range []struct {
		name, log string
		want      []string
	}{
		{"log4j", `
[2026-03-14 15:09:26,057] INFO Got ERROR from 2 (kafka.Log)
[2026-03-14 15:09:26,057] WARN [ReplicaFetcher replicaId=1, leaderId=2] Truncating orders-0, logs-11 in /tmp/a/log (kafka.server.Fetcher)
[2026-03-14 15:09:27,057] WARN [ReplicaFetcher replicaId=3, leaderId=1] Truncating(7) orders-4 in /tmp/b/log (org.apache.kafka.Fetcher)
[2026-03-14 15:09:28,057] WARN No logs of topic logs with id AbCdEfGhIjKlMnOpQrStUv at localhost/127.0.0.1:9092.
[2026-03-14 15:09:28,057] WARN No logs of topic orders with id 3x_hVYd1QmC2p0aLr9kZ-A at 10.0.0.2:19092.
[2026-03-14 15:09:29,057] FATAL Failed: Data(topics=[T(name='a', error=NOT_CONTROLLER)]) by UnknownServerException`, []string{
			"1 error Failed: Data(NOT_CONTROLLER) by UnknownServerException",
			"2 warning No logs of topic * with id * at *.", "2 warning [ReplicaFetcher] Truncating * in *",
		}},
		{"stack traces", `
[2026-03-14 15:09:26,057] ERROR Failed (kafka.Log)
java.io.IOException: Connection to 2 got ERROR
	at java.base/sun.nio.ch.Net.poll(Net.java:672)
	at kafka.Other.run(Other.scala:1)
[2026-03-14 15:09:26,057] ERROR Failed (kafka.Log)
java.io.IOException: Connection to 3 was closed
	at kafka.Other.run(Other.scala:7)
	at kafka.Main.run(Main.scala:7)
[2026-03-14 15:09:26,057] ERROR Failed (kafka.Log)
java.io.IOException
	at kafka.Log.$anonfun$read$2(Log.scala:9)
Caused by: java.lang.NullPointerException: x
	at kafka.Inner.get(Inner.scala:9)
[2026-03-14 15:09:26,057] ERROR Failed (kafka.Log)
[2026-03-14 15:09:26,058] INFO Retrying
java.io.IOException: of the line above`, []string{
			"1 error Failed", "1 error Failed (IOException at Log.$anonfun$read, caused by NullPointerException)",
			"2 error Failed (IOException at Other.run)",
		}},
		{"slog", `
{"time":"2026-03-14T15:09:26Z","level":"INFO","msg":"ERROR"}
{"time":"2026-03-14T15:09:27Z","level":"WARN","msg":"closed","peer":2,"error":"read 127.0.0.1:4: reset"}
time=2026-03-14T15:09:28Z level=ERROR msg="no room" bytes=7
panic: index 7 out of range
goroutine 1 [running]:
soak/broker/core.(*Node).step(0xc000, {0x1, 0x2})`, []string{
			`1 error msg="no room" bytes=*`, "1 error panic: index * out of range (at core.(*Node).step)", "1 warning closed: read *: reset",
		}},
		{"zap", "2026-03-14 15:09:26.057000\tERROR\tno table 7\n2026-03-14T15:09:27.057Z\twarn\tlsm/db.go:52\tslow\n" +
			"2026-03-14T15:09:28.057Z\tINFO\tERROR\tnone", []string{"1 error no table *", "1 warning * slow"}},
		{"Redpanda", `
INFO  2026-03-14 15:09:26,057 [shard 0:main] raft - consensus.cc:12 - WARN
WARN  2026-03-14 15:09:26,057 [shard 0:main] raft - vote_stm.cc:52 - no vote of node 2`, []string{"1 warning [shard *] raft - * - no vote of node *"}},
		{"tracing", "\x1b[2m2026-03-14T15:09:26.057Z\x1b[0m \x1b[31mERROR\x1b[0m chronik::raft: lost term 4\n" +
			`{"timestamp":"2026-03-14T15:09:26Z","level":"WARN","fields":{"message":"slow by 3ms"}}`,
			[]string{"1 error chronik::raft: lost term *", "1 warning slow by *"}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			l := Read(folder(t, map[string]string{"n1.log": tt.log}), aRun())
			if diff := cmp.Diff(tt.want, listed(l)); diff != "" {
				t.Errorf("groups (-want +got):\n%s", diff)
			}
			for _, g := range l.Groups {
				if at := time.Duration(g.First - began.UnixNano()); at < 26*time.Second || at > 30*time.Second {
					t.Errorf("%s: first at %s", g.Pattern, at)
				}
			}
		})
	}
}

func TestAProfileSaysHowItsLevelsLook(t *testing.T) {
	dir := folder(t, map[string]string{"n1.log": "E0314 disk 1 failed\nI0314 fine\nERROR count is 0\nWARN slow\n"})
	run := aRun()
	run.Server = &history.Server{Levels: history.LogLevels{Error: `^E\d{4} `}}
	if got, want := listed(Read(dir, run)), []string{"1 error * disk * failed", "1 warning slow"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
	run.Server.Levels.Error = "("
	if l := Read(dir, run); len(l.Notes) != 1 || len(l.Groups) != 2 {
		t.Errorf("with a damaged pattern: %+v", l)
	}
}

func TestTheFirstLineOfAllNodesIsTheExample(t *testing.T) {
	z, _ := zstd.NewWriter(nil)
	l := Read(folder(t, map[string]string{
		"n1.log":                      "[2026-03-14 15:09:30,000] WARN late 1\n",
		"n4.log" + history.Compressed: string(z.EncodeAll([]byte("[2026-03-14 07:09:20,000] WARN late 4\n[1.5s][info][gc] GC(3) Pause Young\n"), nil)), // in another zone
	}), aRun())
	want := &Log{Files: 2, Groups: []Group{{
		Kind: Kind{Level: Warning, Pattern: "late *"}, Count: 2, Nodes: []int32{1, 4},
		First: began.Add(20 * time.Second).UnixNano(), File: "logs/n4.log" + history.Compressed, Example: "[2026-03-14 07:09:20,000] WARN late 4",
	}}}
	if diff := cmp.Diff(want, l); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

func TestAFloodOfWarningsLeavesRoomForErrors(t *testing.T) {
	var log strings.Builder
	for i := range maxGroups + 7 {
		fmt.Fprintf(&log, "WARN %c%c\n", 'a'+i/26, 'a'+i%26)
	}
	l := Read(folder(t, map[string]string{"n1.log": log.String() + "ERROR last\n"}), aRun())
	if len(l.Groups) != maxGroups+1 || l.Groups[0].Pattern != "last" || len(l.Notes) != 1 || !strings.HasPrefix(l.Notes[0], "7 lines") {
		t.Errorf("%d groups, first %+v, notes %q", len(l.Groups), l.Groups[0], l.Notes)
	}
}

func TestFirstNew(t *testing.T) {
	log := Read(folder(t, map[string]string{
		"n1.log": "[2026-03-14 15:09:01,000] WARN routine 1\n[2026-03-14 15:09:52,000] ERROR timed out\n",
		"n2.log": "[2026-03-14 15:09:49,000] WARN routine 2\n[2026-03-14 15:09:50,000] WARN no topic 7 (kafka.Log)\n",
	}), aRun())
	at := began.Add(50 * time.Second)
	want := Line{Node: 2, At: at.UnixNano(), Text: "WARN no topic 7", Count: 1}
	if got, _ := FirstNew(log, at.Add(time.Second).UnixNano()); got != want {
		t.Errorf("got %+v, want %+v", got, want)
	}
	if got, found := FirstNew(log, at.Add(time.Minute).UnixNano()); found {
		t.Errorf("a minute later: %+v", got)
	}
}

func FuzzReader(f *testing.F) {
	f.Add("[2026-03-14 15:09:26,057] WARN [a=(b] orders-0 (kafka.Log)\njava.io.IOException: \x07\n at a.B.c(")
	f.Add("\x1b[2m2026-03-14T15:09:26.057Z\x1b[0m ERROR \xff\n" + `{"level":"warn","msg":"\u001b[2J"}`)
	f.Fuzz(func(t *testing.T, log string) {
		r := reader{take: func(e *entry) {
			p := pattern(e.message, nil)
			all := p + e.Thrown() + strings.Join(e.lines, "")
			if len(p) > maxPattern+len("…") || len(e.lines) > exampleLines || !utf8.ValidString(all) || strings.ContainsFunc(all, unicode.IsControl) {
				t.Errorf("pattern %q of %+v", p, e)
			}
		}}
		for line := range strings.SplitSeq(log, "\n") {
			r.line([]byte(line))
		}
		r.flush()
	})
}
