package docker

import (
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/testcontainers/testcontainers-go"

	"soak/history"
	"soak/servers"
)

// rotatingEngine keeps only the newest messages of a log.
type rotatingEngine struct {
	keeps int

	mu       sync.Mutex
	messages []string
	written  int
	tails    []string // of the requests
}

// write logs texts. Its clock is set back after every tenth.
func (e *rotatingEngine) write(texts ...string) {
	e.mu.Lock()
	defer e.mu.Unlock()
	for _, text := range texts {
		at := time.Unix(1_800_000_000, int64(e.written%10*1_000_000+e.written))
		e.messages = append(e.messages, at.UTC().Format(time.RFC3339Nano)+" "+text)
		e.written++
	}
	e.messages = e.messages[max(0, len(e.messages)-e.keeps):]
}

func (e *rotatingEngine) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if !strings.HasSuffix(r.URL.Path, "/logs") {
		return
	}
	e.mu.Lock()
	messages := e.messages
	tail := r.URL.Query().Get("tail")
	e.tails = append(e.tails, tail)
	e.mu.Unlock()
	if count, err := strconv.Atoi(tail); err == nil {
		messages = messages[max(0, len(messages)-count):]
	}
	for _, message := range messages {
		_, _ = w.Write(frame(stdout, message)) // the reader may have left
	}
}

func numbered(from, to int) (lines []string) {
	for i := from; i < to; i++ {
		lines = append(lines, fmt.Sprintln(i))
	}
	return lines
}

// followed is a cluster with short logs, whose node has a stopped container on an engine.
func followed(t *testing.T, e *rotatingEngine) (c *cluster, n *node, heard *told) {
	c, heard = laidOut(1), &told{}
	c.cfg.ShortLogs, c.cfg.Sink, c.cfg.Logf = true, heard, t.Logf
	c.engine, c.ended = answering(t, e.ServeHTTP), t.Context()
	n = c.nodes[0]
	n.log = filepath.Join(t.TempDir(), "n1.log")
	n.collector = servers.NewCollector(1, nil, heard)
	n.containers = []*testcontainers.DockerContainer{{ID: "n1"}}
	return c, n, heard
}

func TestARotatedLogGivesEachLineOnceOrReportsTheGap(t *testing.T) {
	const keeps = 9000
	bursts := []int{0, 40, 0, 1, 31, 32, 511, 512, keeps - 1, keeps + 1, 1}
	e := &rotatingEngine{keeps: keeps}
	c, n, heard := followed(t, e)
	for _, burst := range bursts {
		var kept strings.Builder
		n.collector.Rotate(&kept)
		heard.of = nil
		lines := numbered(e.written, e.written+burst)
		e.write(lines...)
		if err := c.readRotated(n, "n1", true); err != nil {
			t.Fatal(err)
		}
		n.collector.Rotate(nil)
		if want := strings.Join(lines[max(0, burst-keeps):], ""); kept.String() != want {
			t.Errorf("after %d lines: kept %d bytes, want %d", burst, kept.Len(), len(want))
		}
		if reported := slices.Contains(heard.of, history.EndlessLog); reported != (burst > keeps) {
			t.Errorf("after %d lines: a gap is reported: %v", burst, reported)
		}
	}
}

func TestAnUnfinishedLineWaitsForItsEnd(t *testing.T) {
	e := &rotatingEngine{keeps: 1000}
	log := rotatedLog{engine: answering(t, e.ServeHTTP), container: "n1"}
	var got []string
	for _, texts := range [][]string{{"a\n", "b"}, {"c\n", "d"}} {
		e.write(texts...)
		err := log.read(t.Context(), false, func(line []byte) { got = append(got, string(line)) })
		if err != nil {
			t.Fatal(err)
		}
	}
	// The second read needs only the tail.
	if !slices.Equal(got, []string{"a", "bc"}) || len(e.tails) != 2 || e.tails[1] != tails[0] {
		t.Errorf("took %q by the tails %q", got, e.tails)
	}
}

func TestTheRestOfARotatedLogIsKeptAtTheEnd(t *testing.T) {
	e := &rotatingEngine{keeps: 5}
	c, n, _ := followed(t, e)
	e.write("first\n", "cut by a kill")
	if err := c.readRotated(n, "n1", true); err != nil {
		t.Fatal(err)
	}
	e.write("last\n")
	err := c.restOfLog(t.Context(), n)
	kept, _ := os.ReadFile(n.log) // an error shows as no text
	if err != nil || string(kept) != "last\n" {
		t.Errorf("kept %q, %v", kept, err)
	}
	e.write(numbered(0, 6)...)
	if err := c.restOfLog(t.Context(), n); !errors.Is(err, errLinesLost) {
		t.Errorf("after a gap: %v", err)
	}
}

func TestOnlyLongRunsLetTheEngineDeleteLines(t *testing.T) {
	c := laidOut(1)
	for short, want := range map[bool]string{false: "1 of 1t", true: "4 of 4m"} {
		c.cfg.ShortLogs = short
		config := c.logConfig().Config
		if got := config["max-file"] + " of " + config["max-size"]; got != want {
			t.Errorf("short logs %v: %s, want %s", short, got, want)
		}
	}
}
