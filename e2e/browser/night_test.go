package browser

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"soak/history"
	"soak/results"
)

type object = map[string]any

// roundOfANight is a line of the journal. The old node leaks descriptors. Some rounds lose records,
// and some are not judged.
func roundOfANight(n int, random *rand.Rand, label string) object {
	start := time.Date(2026, 3, 1, 22, 10*n, 0, 0, time.UTC).UnixNano()
	about := func(v int64) int64 { return v + random.Int64N(v/8+1) }
	r := object{
		"number": n, "folder": fmt.Sprint("round #", n), "start": start, "end": start + 600e9, "outcome": "holds", "held": []string{"acked-records", "coverage"},
		"faults": object{"kill": 3, []string{"pause", "partition", label}[n%3]: 4}, "workloads": []string{"produce", []string{"groups", "keyed"}[n%2]},
		"boot": 1, "records": 90_000, "topics": 30, "levels": object{
			"heap": about(90 << 20), "memory": about(300 << 20), "threads": about(80), "sockets": about(14), "closed": 0,
			"open_files": about(150), "descriptors": 30 * n, "stored_files": about(40), "disk": about(50 << 20),
			"restart": about(4e9), "latency": about(3e6), "own_memory": about(20 << 20),
		},
	}
	switch {
	case n%31 == 7:
		r["outcome"], r["why"] = "violated", label
		r["broken"] = []object{{
			"checker": "acked-records", "outcome": "violated", "violations": []object{{"kind": "lost-tail", "sentence": label}},
			"totals": object{"violations": 1, "kinds": object{"lost-tail": 1}, "lost": object{"records": 56}},
		}}
	case n%41 == 12:
		r["outcome"], r["why"] = "inconclusive", "coverage: the machine stood still for 4 s"
	case n%97 == 20:
		r["outcome"], r["why"], r["levels"] = "unjudged", label, nil
	}
	return r
}

// nightPage is a night that was stopped six rounds before its end.
func nightPage(t *testing.T, rounds int, label string) string {
	t.Helper()
	f, err := results.Create(t.TempDir(), "nightly", &history.Run{
		Scenario: "nightly", Driver: "process", Nodes: 3, Label: label, Server: &history.Server{Software: "Kafka", Version: "4.4.0"},
	})
	if err != nil {
		t.Fatal(err)
	}
	var journal bytes.Buffer
	lines, random := json.NewEncoder(&journal), rand.New(rand.NewPCG(1, 2))
	err = lines.Encode(object{"format": 1, "rounds": rounds, "length": 10 * time.Minute, "seed": "3", "spared": 2})
	for n := 1; n <= rounds-6; n++ {
		r := roundOfANight(n, random, label)
		if kept := filepath.Join(f.Path(), fmt.Sprint(r["folder"])); r["outcome"] == "violated" || n > rounds-9 {
			err = errors.Join(err, os.Mkdir(kept, 0o755), os.WriteFile(filepath.Join(kept, history.RunFile), nil, 0o644))
		}
		err = errors.Join(err, lines.Encode(r))
	}
	err = errors.Join(err, os.WriteFile(filepath.Join(f.Path(), "rounds.jsonl"), journal.Bytes(), 0o644))
	if j, judged := results.Judge(f); err != nil || judged != nil || j.Beside != nil {
		t.Fatal(err, judged, j)
	}
	return filepath.Join(f.Path(), results.ReportFile)
}

func TestTheNightsPage(t *testing.T) {
	const label = `"><img src=x onerror=alert(1)><b id=bad>`
	dark := narrow
	dark.dark = true
	for _, rounds := range []int{48, 1000} {
		file := nightPage(t, rounds, label)
		for _, v := range []view{wide, dark} {
			t.Run(fmt.Sprintf("%d rounds, %d px", rounds, v.width), func(t *testing.T) {
				b := open(t, file, v)
				b.shot(fmt.Sprintf("night-%d-%d", rounds, v.width))
				if bad := js[[]string](b, contrast); len(bad) > 0 {
					t.Errorf("hard to read: %s", strings.Join(bad, "\n"))
				}
				if over := js[float64](b, `document.documentElement.scrollWidth - innerWidth`); over > 0 {
					t.Errorf("the page is %.0f px wider than the window", over)
				}
				text := js[string](b, `document.querySelector("#failures").innerText`)
				if js[int](b, `document.querySelectorAll("img, #bad").length`) > 0 || strings.Count(text, label) != 1 || !strings.Contains(text, "7, 38") {
					t.Errorf("the loss is not there once, as text, with its rounds:\n%s", text)
				}
				if cells := js[int](b, `document.querySelector(".strip").children.length`); cells != rounds {
					t.Errorf("the strip has %d cells", cells)
				}
				if link := js[string](b, `document.querySelector(".strip a").getAttribute("href")`); link != "./round%20%237/report.html" {
					t.Errorf("the first kept round is at %s", link)
				}
				if harmed := js[[]string](b, `[...document.querySelectorAll("figure.worse")].map(f => f.innerText)`); len(harmed) != 1 || !strings.Contains(harmed[0], "descriptors") {
					t.Errorf("marked as slow harm: %q", harmed)
				}
			})
		}
	}
}
