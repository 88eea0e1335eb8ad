package results

import (
	"fmt"

	"soak/checkers"
	"soak/history"
	"soak/results/internal/serverlog"
)

// quoteLogAtStop adds the first new line of the nodes' logs to the violation of a cluster that
// stopped serving. Checkers cannot read those logs.
func (f *Folder) quoteLogAtStop(run *history.Run, report *checkers.Report) {
	for _, verdict := range report.Verdicts {
		for _, v := range verdict.Violations {
			if v.Facts.Stop == nil || run.Stopped == nil {
				continue
			}
			v.Facts.Stop.Logged = "no new error or warning"
			line, found := serverlog.FirstNew(serverlog.Read(f.path, run), v.Time)
			if found && line.At <= run.Stopped.Confirmed { // the restart logs much that is new
				v.Facts.Stop.Logged = fmt.Sprintf("n%d: %s", line.Node, line.Text)
			}
		}
	}
}
