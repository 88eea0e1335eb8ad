package browser

import (
	"encoding/json"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"soak/checkers"
	"soak/history/failure"
	"soak/results"
	"soak/results/ledger"
)

// historyPage is twenty nights with a loss from the twelfth on, and a latency that drifts.
func historyPage(t *testing.T, label string) string {
	t.Helper()
	parent := t.TempDir()
	var lines []byte
	for night := range 20 {
		r := ledger.Run{
			Format: 1, ID: fmt.Sprint(night), Folder: fmt.Sprint(label, night), Time: time.Date(2026, 3, night+1, 2, 17, 0, 0, time.UTC), Scenario: label, Driver: "process",
			Server: results.Subject{Name: label}, Build: ledger.Build{Label: fmt.Sprint(label, night)}, Verdict: "holds", Held: "acked-records",
			Measures: map[string]float64{"latency_p50": 0.0045 * math.Pow(1.04, float64(night))},
		}
		if night >= 11 {
			r.Verdict, r.Failures = "violated", []ledger.Sighting{{Name: failure.Name{ID: "panic:" + label}, Checker: "acked-records", Harm: checkers.HarmLoss, Lost: 56, Sentence: label}}
		}
		line, err := json.Marshal(r)
		if err != nil {
			t.Fatal(err)
		}
		lines = append(append(lines, line...), '\n')
	}
	if err := os.WriteFile(filepath.Join(parent, ledger.File), lines, 0o644); err != nil {
		t.Fatal(err)
	}
	if _, err := ledger.Renew(parent, ledger.Options{}); err != nil {
		t.Fatal(err)
	}
	return filepath.Join(parent, ledger.PageFile)
}

func TestTheHistorysPage(t *testing.T) {
	const label = `"><img src=x onerror=alert(1)><b id=bad>`
	file := historyPage(t, label)
	for _, dark := range []bool{false, true} {
		for _, v := range []view{wide, narrow} {
			v.dark = dark
			t.Run(fmt.Sprintf("dark %v, %d px", dark, v.width), func(t *testing.T) {
				b := open(t, file, v)
				b.shot(fmt.Sprintf("history-%d-dark-%v", v.width, dark))
				if bad := js[[]string](b, contrast); len(bad) > 0 {
					t.Errorf("hard to read: %s", strings.Join(bad, "\n"))
				}
				if over := js[float64](b, `document.documentElement.scrollWidth - innerWidth`); over > 0 {
					t.Errorf("the page is %.0f px wider than the window", over)
				}
				text := js[string](b, `document.querySelector("#failures").innerText`)
				if js[int](b, `document.querySelectorAll("img, #bad").length`) > 0 || !strings.Contains(text, label) || !strings.Contains(text, "2026-03-12") {
					t.Errorf("the label did not stay text, or the first night is missing:\n%s", text)
				}
				if marks := js[int](b, `[...document.querySelectorAll(".mark.worse")].filter(m => m.getBoundingClientRect().width > 200).length`); marks != 1 {
					t.Errorf("%d drifts are drawn", marks)
				}
			})
		}
	}
}

func TestTheTimelineBeginsOnTheFirstScreen(t *testing.T) {
	for _, name := range []string{"violated", "sound"} {
		b := open(t, report(t, name), view{width: 1280, height: 720})
		if top := js[float64](b, `document.querySelector("#timeline").getBoundingClientRect().top`); top > 620 {
			t.Errorf("%s: the timeline begins at %.0f px", name, top)
		}
	}
}
