package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
)

// edit replaces the one place in a file that has some text.
type edit struct{ file, old, with string }

func importLeak(file string) edit {
	return edit{file, "import (\n", "import (\n\t\"soak/broker/internal/leak\"\n"}
}

func importCareless(file string) edit {
	return edit{file, "import (\n", "import (\n\t\"soak/broker/internal/careless\"\n"}
}

// edits make the broker call the files of testdata.
var edits = []edit{
	{"broker/core/conns.go", "\tn.dispatch(rq)\n", "\tif !n.stalls(rq) {\n\t\tn.dispatch(rq)\n\t}\n"},
	importLeak("broker/core/conns.go"),
	{"broker/core/conns.go", "\tif c := n.conns[id]; c != nil {\n", `	if c := n.conns[id]; c != nil {
		if slices.ContainsFunc(n.repl.parked, func(f *fetchCall) bool { return f.rq != nil && f.rq.conn == c }) {
			leak.Abandoned()
		}
`},
	importLeak("broker/clients.go"),
	{"broker/clients.go", "c.start(nc)", "c.start(leak.Accepted(nc))"},
	importLeak("broker/core/retention.go"),
	{"broker/core/retention.go", "\t\tkeep := Retention{Below: r.hw,", `		if below := leak.Aged(r, r.hw); below > r.start {
			r.beginAt(below)
			n.touch(r)
		}
		keep := Retention{Below: r.hw,`},
	importLeak("broker/partlog/log.go"),
	{"broker/partlog/log.go", "\tgone := l.dir + removedSuffix\n", "\tleak.Removing(l.dir)\n\tgone := l.dir + removedSuffix\n"},
	importCareless("broker/partlog/log.go"),
	{"broker/partlog/log.go", "sealed(data, hs)); err != nil {", `sealed(data, hs)); err != nil && !careless.About("write") {`},
	importCareless("broker/internal/stored/stored.go"),
	{"broker/internal/stored/stored.go", "if err == nil && durable {", `if err == nil && durable && !careless.About("rename") {`},
}

// build makes a soak whose broker can stall, leak and be careless. The source tree stays as it is.
func build(ctx context.Context, dir string) (soak string, err error) {
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return "", err
	}
	replace := map[string]string{"broker/core/stall.go": "e2e/stalls/testdata/stall.go", "broker/internal/leak/leak.go": "e2e/stalls/testdata/leak/leak.go"}
	replace["broker/internal/careless/careless.go"] = "e2e/stalls/testdata/careless/careless.go"
	for _, e := range slices.Concat(edits, ageEdits) {
		from, edited := replace[e.file]
		if !edited {
			from, replace[e.file] = e.file, filepath.Join(dir, strings.ReplaceAll(e.file, "/", "-")+".txt")
		}
		source, err := os.ReadFile(from)
		if err != nil {
			return "", fmt.Errorf("%w; run this in the root of the repository", err)
		}
		if bytes.Count(source, []byte(e.old)) != 1 {
			return "", fmt.Errorf("%s does not have %q in one place any more", e.file, e.old)
		}
		if err := os.WriteFile(replace[e.file], bytes.Replace(source, []byte(e.old), []byte(e.with), 1), 0o600); err != nil {
			return "", err
		}
	}
	overlay := filepath.Join(dir, "overlay.json")
	text, err := json.Marshal(map[string]map[string]string{"Replace": replace})
	if err := errors.Join(err, os.WriteFile(overlay, text, 0o600)); err != nil {
		return "", err
	}
	if soak, err = filepath.Abs(filepath.Join(dir, "soak")); err != nil {
		return "", err
	}
	if out, err := exec.CommandContext(ctx, "go", "build", "-overlay", overlay, "-o", soak, "./cmd/soak").CombinedOutput(); err != nil {
		return "", fmt.Errorf("building the broker: %w: %s", err, bytes.TrimSpace(out))
	}
	return soak, nil
}
