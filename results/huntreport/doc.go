// Package huntreport is the result of a hunt, and its forms: hunt.json, the page, junit.xml and
// summary.md. It lists the hunt's gaps for package listing, and joins findings into rows. Package
// hunt fills a Result; this package makes no run.
//
//	r := &huntreport.Result{Server: "Kafka 4.4.0", Parts: parts}
//	r.Conclude(findings)
//	err := r.Write(dir)
//
// Files: result.go (the data), join.go (findings into failures), follow.go (what relies on a broken
// basic request), sections.go (their order), verdict.go, merge.go (shards), words.go (what all
// forms say), stored.go, write.go and page.html (the files).
package huntreport
