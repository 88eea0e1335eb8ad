package report

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"soak/history"
)

func TestErrorsOfLogsAndWhatNodesUseAreOnThePage(t *testing.T) {
	in := lose(t)
	fault := ReadFaults(in.Dir)[0]
	at := fault.Asked + 1e6
	os.MkdirAll(filepath.Join(in.Dir, "logs"), 0o755)
	for name, text := range map[string]string{
		"logs/n2.log":       time.Unix(0, at).UTC().Format("[2006-01-02 15:04:05,000000000]") + " ERROR <img src=x> 7\n",
		history.MetricsFile: fmt.Sprintf(`{"time":%d,"nodes":[{"node":1,"up":true,"threads":88,"sockets":30,"client_sockets":9}]}`+"\n", at),
	} {
		if err := os.WriteFile(filepath.Join(in.Dir, name), []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	page := draw(t, in)
	for _, want := range []string{"<summary>&lt;img src=x&gt; *</summary>", `<a href="logs/n2.log">`, fmt.Sprintf("<td>%d. %s", fault.ID, fault.Kind), "top 88", "top 21"} {
		if !strings.Contains(page, want) {
			t.Errorf("the page lacks %s", want)
		}
	}
}
