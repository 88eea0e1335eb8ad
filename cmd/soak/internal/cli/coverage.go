package cli

import (
	"context"
	"os"
	"path/filepath"

	"github.com/spf13/pflag"

	"soak/internal/input/shard"
	"soak/internal/node/coverage"
	"soak/internal/text/hinted"
	"soak/results/codecoverage"
	"soak/run/launch"
	"soak/servers"
)

func (e *env) coverageFlag(fs *pflag.FlagSet) {
	fs.BoolVar(&e.countsCode, "coverage", false, "count the code that the server executes, by JaCoCo or the counters of a Go or LLVM build; implies --driver process")
}

// checkCoverage refuses a server whose counters Soak cannot reach, and settles its driver.
// isElsewhere says that it runs in pods, or is attached.
func (e *env) checkCoverage(r launch.Request, driver *string, isElsewhere bool) error {
	switch {
	case !e.countsCode:
		return nil
	case r.Profile == "" && !isElsewhere:
		return usage("--coverage needs a server with a profile", "--release 4.4.0, or --profile ./mine.yaml (docs/hunt-parts.md)")
	case isElsewhere:
		return usage("--coverage is for nodes that soak starts on this machine", "leave it out")
	case r.Image != "", *driver != "auto" && *driver != "process":
		return usage("--coverage is for nodes that are child processes", "leave out --image and --driver")
	}
	*driver = "process"
	return nil
}

// beginCoverage has all clusters of this command and of its child runs count into a folder within
// dir. The store is nil without --coverage.
func (e *env) beginCoverage(server servers.Profile, dir string) (*coverage.Store, error) {
	if !e.countsCode {
		return nil, nil
	}
	if server.Next != nil { // an upgrade tests the new release
		server = *server.Next
	}
	var gateway []string
	if server.Gateway() != nil {
		gateway = countedCommand(server.For(server.Gateway()))
	}
	store, err := coverage.Prepare(e.stop.ctx, filepath.Join(dir, coverage.Folder), countedCommand(server), gateway, e.say)
	if err != nil {
		return nil, usage(err.Error(), hinted.Hint(err))
	}
	return store, os.Setenv(coverage.Variable, store.Dir())
}

// countedCommand leaves empty the words that need a node. Only the program and the class path
// matter.
func countedCommand(p servers.Profile) (command []string) {
	for _, template := range p.Command {
		word, _ := p.Fill(template, servers.NodeView{Program: self()})
		command = append(command, word)
	}
	return command
}

// endCoverage writes and prints what a store has, unless that is nil. It also does so after an
// interrupt. Its trouble changes no exit code, since that is the verdict's.
func (e *env) endCoverage(store *coverage.Store) {
	if store == nil {
		return
	}
	defer func() { _ = store.Close() }() // the command's end unlocks it too
	summary, err := store.Summarize(context.WithoutCancel(e.stop.ctx))
	var page string
	if err == nil {
		page, err = codecoverage.Write(store.Dir(), summary)
	}
	switch {
	case err != nil && hinted.Hint(err) != "":
		e.note("no coverage: %v; %s", err, hinted.Hint(err))
	case err != nil:
		e.note("no coverage: %v", err)
	case !e.json && !e.quiet: // scripts expect the verdict last, and have coverage.json
		e.printLine("coverage: %s: %s", codecoverage.Sentence(summary), page)
	}
}

// mergeCoverage joins the counters of the shards that have any.
func (e *env) mergeCoverage(set *shard.Set, dir string) {
	var stores []string
	for _, s := range set.Shards {
		stores = append(stores, filepath.Join(s.Dir, coverage.Folder))
	}
	store, err := coverage.Join(filepath.Join(dir, coverage.Folder), stores)
	if err != nil {
		e.note("no coverage: %v", err)
	}
	e.endCoverage(store)
}
