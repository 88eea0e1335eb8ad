package results

import (
	"errors"
	"fmt"
	"html"
	"os"
	"path/filepath"
)

// WriteNotBegun writes the summary, the JUnit file and the page of a hunt or gate that did not
// begin. sentence says so, and why. page is the name of the page's file.
func WriteNotBegun(dir, page, sentence string) error {
	problem := &CaseProblem{Type: "not-begun", Message: sentence}
	suite := Suite{Name: "soak", Time: "0.000", Cases: []Case{{Name: "verdict", Class: "soak", Failure: problem}}}
	suite.Count()
	junit, err := EncodeSuites(suite)
	files := map[string][]byte{
		JUnitFile:   junit,
		SummaryFile: fmt.Appendf(nil, "## NO VERDICT: %s\n", MarkdownText(sentence)),
		page:        fmt.Appendf(nil, notBegunPage, html.EscapeString(sentence)),
	}
	for name, text := range files {
		// The file is written in place, so that the old verdict goes even on a full disk.
		err = errors.Join(err, os.WriteFile(filepath.Join(dir, name), text, 0o644))
	}
	return err
}

const notBegunPage = `<!doctype html>
<html lang="en">
<meta charset="utf-8">
<title>NO VERDICT</title>
<h1>NO VERDICT</h1>
<p>%s</p>
</html>
`
