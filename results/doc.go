// Package results keeps run folders. It creates, finds, lists, prunes, exports and imports them. It
// has package checkers judge a folder, and writes verdict.json, junit.xml, summary.md and
// report.html. Package run, the campaigns and the command line call it.
//
//	folder, err := results.Open("results", results.Latest)
//	judged, err := results.Judge(folder) // judged.Report is the verdict
//
// The package must never change a verdict, and starts no cluster. It writes verdict.json first, so
// a page that cannot be drawn does not cost the verdict. A killed run leaves a half-written folder:
// the package reads what is there, and names what is missing.
//
// The packages below it present results:
//
//	report, narrate, words   one run: its page, its findings in sentences, and its events in words
//	again                    the command that repeats a run
//	measure, compare         a run's figures, and what has changed between runs
//	ledger                   the history of many runs: runs.jsonl and index.html
//	gate, huntreport         the verdict and the page of a gate, and of a hunt
//	upgradereport            the decision and the page of an upgrade
//	codecoverage             the page of --coverage
//
// In a checkout, this folder is also the default place of run folders. .gitignore lists the names
// of such outputs, and a new package must not take one of them.
package results
