package browser

import (
	"bytes"
	"fmt"
	"image/png"
	"math"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"strings"
	"testing"

	"github.com/chromedp/cdproto/page"
)

// The pages under docs show these pictures. `make pictures` makes the runs and draws them.
// Without its variables, the test draws stored data and keeps nothing.
//
// GitHub shows a picture about 850 pixels wide: pages of such widths keep their texts readable there.
func TestPictures(t *testing.T) {
	dir, soak := os.Getenv("PICTURES"), os.Getenv("SOAK")
	timeline, story, gate, board, nights := "", "", "", "", ""
	if dir == "" {
		dir = t.TempDir()
		timeline, nights = report(t, "violated"), historyPage(t, "nightly")
		story, gate, board = timeline, gatePage(t, "release"), screenPage(t, readScreen("\x1b[1mfaults\x1b[0m  3/30\nnodes\n"))
	} else {
		idle(t)
		board = screenPage(t, watched(t, soak))
		timeline = reportOf(t, soak, "--seed", "3", "--bug", "hw-is-leader-leo")
		story = reportOf(t, soak, "--seed", "3", "--bug", "acks-before-replication")
		gate, nights = gateOf(t, soak), filepath.Join(os.Getenv("NIGHTS"), "results", "index.html")
	}
	for _, p := range []struct {
		name, file, from, to string
		width                int64
	}{
		{"live-160", board, "pre", "pre", 800},
		{"report-timeline", timeline, "#timeline", "#timeline-section .legend", 800},
		{"report-story", story, "#violation-1", "#violation-1 .inferred", 800},
		{"gate", gate, "header", "#gate-runs", 960},
		{"history", nights, "header", ".series", 1100},
	} {
		shot := open(t, p.file, view{width: p.width, height: 900}).picture(p.from, p.to)
		small, err := fewColours(shot)
		if err != nil {
			t.Fatal(err)
		}
		if img, err := png.DecodeConfig(bytes.NewReader(small)); err != nil || int64(img.Width) != 2*p.width || img.Height < 50 {
			t.Errorf("%s is no picture: %d by %d, %v", p.name, img.Width, img.Height, err)
		}
		if err := os.WriteFile(filepath.Join(dir, p.name+".png"), small, 0o644); err != nil {
			t.Fatal(err)
		}
	}
}

// picture shows the page's whole width from one element to the end of another, in twice the resolution.
func (b *tab) picture(from, to string) []byte {
	b.t.Helper()
	at := js[[]float64](b, fmt.Sprintf(`[document.querySelector(%q).getBoundingClientRect().top + scrollY, document.querySelector(%q).getBoundingClientRect().bottom + scrollY, document.documentElement.clientWidth]`, from, to))
	const margin = 6
	top := math.Max(at[0]-margin, 0)
	clip := &page.Viewport{Y: top, Width: at[2], Height: at[1] + margin - top, Scale: 2}
	shot := call(b, page.CaptureScreenshot, page.CaptureScreenshotParams{CaptureBeyondViewport: new(true), Clip: clip}).Data
	return shot
}

// idle refuses a busy machine: its pictures would show latencies that nobody else sees.
func idle(t *testing.T) {
	t.Helper()
	text, err := os.ReadFile("/proc/loadavg")
	if err != nil {
		t.Fatalf("pictures are drawn on Linux: %v", err)
	}
	var load float64
	if _, err := fmt.Sscan(string(text), &load); err != nil {
		t.Fatal(err)
	}
	if load > float64(runtime.NumCPU()) && os.Getenv("BUSY") == "" {
		t.Fatalf("the load average of the last minute is %.1f on %d cores; wait until the machine is idle, or set BUSY=1", load, runtime.NumCPU())
	}
}

// soakIn runs soak in a folder, and allows the exit code of a violation.
func soakIn(t *testing.T, dir, soak string, args ...string) {
	t.Helper()
	cmd := exec.Command(soak, args...)
	cmd.Dir = dir
	if out, err := cmd.CombinedOutput(); err != nil && cmd.ProcessState.ExitCode() != 1 {
		t.Fatalf("%v: %v\n%s", cmd.Args, err, out)
	}
}

// reportOf is the report of a simulated run.
func reportOf(t *testing.T, soak string, flags ...string) string {
	t.Helper()
	dir := t.TempDir()
	soakIn(t, dir, soak, append([]string{"run", "quick", "--driver", "sim"}, flags...)...)
	return filepath.Join(dir, "results", "latest", "report.html")
}

// gateOf is the page of the gate that docs/gate.md begins with.
func gateOf(t *testing.T, soak string) string {
	t.Helper()
	text, err := os.ReadFile("../../docs/gate.md")
	if err != nil {
		t.Fatal(err)
	}
	_, file, found := strings.Cut(string(text), "```yaml\n")
	file, _, closed := strings.Cut(file, "```")
	if !found || !closed {
		t.Fatal("docs/gate.md shows no gate file")
	}
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "release.yaml"), []byte(file), 0o644); err != nil {
		t.Fatal(err)
	}
	soakIn(t, dir, soak, "gate", "release.yaml")
	return filepath.Join(dir, "results", "gates", "latest", "index.html")
}

// succeeded matches a whole board on which a node is cut off, and leads no more.
var succeeded = regexp.MustCompile(`(?s)○ n\d cut off.*─╳─.*no violation so far`)

// watched is what a terminal shows of a run on real nodes while the former raft leader is cut off.
func watched(t *testing.T, soak string) [][]cell {
	t.Helper()
	// script runs a command in a terminal of its own.
	cmd := exec.Command("script", "-qfec", fmt.Sprintf("stty cols %d rows 40; exec '%s' run quick --driver process --seed 7", columns, soak), os.DevNull)
	cmd.Dir, cmd.Env = t.TempDir(), append(os.Environ(), "LANG=C.UTF-8", "LC_ALL=C.UTF-8", "TERM=xterm")
	keys, err := cmd.StdinPipe()
	if err != nil {
		t.Fatal(err)
	}
	out, err := cmd.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := cmd.Start(); err != nil {
		t.Fatalf("a run in a terminal needs script, of util-linux: %v", err)
	}
	var written strings.Builder
	var shown [][]cell
	for buf := make([]byte, 64<<10); ; {
		n, err := out.Read(buf)
		if written.Write(buf[:n]); err != nil {
			break
		}
		if shown != nil {
			continue // its end
		}
		screen := readScreen(written.String())
		if succeeded.MatchString(textOf(screen)) {
			shown = screen
			if _, err := keys.Write([]byte{3}); err != nil { // Ctrl-C: the run heals its faults and ends
				t.Error(err)
			}
		}
	}
	_ = cmd.Wait() // an interrupted run has an exit code of its own
	if shown == nil {
		t.Fatalf("the run never showed the former raft leader cut off:\n%s", textOf(readScreen(written.String())))
	}
	return shown
}
