package report

import (
	"fmt"
	"os"
	"path/filepath"
	"time"

	"soak/history"
	"soak/internal/text/shell"
)

// Closer is how to look closer at a story: the replay up to its instant on its node, or where a run
// cannot be replayed the audit events of that time.
func (s *story) Closer() *command {
	c := s.c
	if s.V.Time == 0 || c.Dir == "" || s.V.Time < c.From || c.Run.App != nil {
		return nil
	}
	who, of, pattern := "all nodes", "", ""
	if len(s.V.Nodes) == 1 {
		node := s.V.Nodes[0]
		who, of, pattern = fmt.Sprintf("n%d", node), fmt.Sprintf(" --node %d", node), fmt.Sprintf(`/"node":%d,"boot"/ && `, node)
	}
	if c.replays() {
		what := "raft,isr,fault,violation"
		if s.concern().without {
			what = "raft,meta,fault,violation"
		}
		until := time.Duration((s.V.Time-c.From)/1e6+1) * time.Millisecond
		line := fmt.Sprintf("soak replay %s --until %s --trace %s%s", shell.Quote(c.Dir), until, what, of)
		return &command{line + " | tail -n 60", "repeats the run up to this time and prints the last events of " + who}
	}
	from := min(s.V.Time-before, s.from)
	file := filepath.Join(c.Dir, history.EventsFile)
	read, arg := "", " "+shell.Quote(file)
	if _, err := os.Stat(file); err != nil {
		if _, err := os.Stat(file + ".zst"); err != nil {
			return nil
		}
		read, arg = "zstd -dc "+shell.Quote(file+".zst")+" | ", ""
	}
	return &command{fmt.Sprintf(`%sawk -F'"time":' '%s$2+0 >= %d && $2+0 <= %d'%s`, read, pattern, from, s.V.Time+1e6, arg),
		fmt.Sprintf("prints the recorded events of %s up to this time; a run on real nodes cannot be replayed exactly", who)}
}
