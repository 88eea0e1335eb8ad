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
		err = errors.Join(err, Overwrite(filepath.Join(dir, name), text))
	}
	return err
}

// Overwrite replaces a file that has an outdated verdict. It removes that first, so that it goes
// even on a full disk, and makes room for the new text.
func Overwrite(path string, text []byte) error {
	_ = os.Remove(path) // there may be none, and writing reports any other cause
	return os.WriteFile(path, text, 0o644)
}

const notBegunPage = `<!doctype html>
<html lang="en">
<meta charset="utf-8">
<title>NO VERDICT</title>
<h1>NO VERDICT</h1>
<p>%s</p>
</html>
`
