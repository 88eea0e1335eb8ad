// Command mutants measures how many unknown bugs the default run finds. It draws small changes from
// the functions of broker/, and judges each by one simulated default run, as a black box. It prints
// a JSON line for each, and then a summary. Found means VIOLATED without a crash.
//
//	go run ./e2e/mutants -out new.jsonl
//	go run ./e2e/mutants -from new.jsonl -commit 0265eb2e -seeds 0  # the same, by an older Soak
//	go run ./e2e/mutants -from new.jsonl -outcome found -n 10 -process
//
// One build has all the mutants of a series. A run of the unchanged broker tells in which runs a
// mutant would change anything, and only those are made. Add a mutant to studied.txt once you have
// looked why it was missed.
//
// A missed mutant is visible to clients if a far longer search finds any difference, even a
// harmless one. It is also visible if it changes the responses in a seed of a campaign, and a
// checker fails there. So it is if two seeds get an error that the original never gives, or get
// another response at the same instant. It counts as harmless if no checker fails in those seeds,
// and the search finds only differences that its table calls lawful. No run may fail for those.
// A mutant that only breaks rules about a node's inner state is undecided, and is counted apart.
//
// This cannot decide that a mutant is invisible. It misses what neither source reaches, what only
// changes timing, and what the search takes for lawful. So found ÷ visible is an upper bound. It
// can also take a lawful choice, or a false audit event, for visible: shown_by names the evidence.
// The broker's shell, and most of broker/wire, run only with -process. No mutant changes a table
// or a constant's declaration.
package main

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"hash/crc32"
	"io"
	"os"
	"os/signal"
	"path/filepath"
	"runtime"
	"slices"
	"sync"
	"syscall"

	"golang.org/x/sync/errgroup"
)

type options struct {
	n, jobs, sequences                     int
	seeds, unchanged                       uint64
	draw, only, commit, from, outcome, out string
	process                                bool
}

func main() {
	var o options
	flag.IntVar(&o.n, "n", 150, "mutants to draw")
	flag.StringVar(&o.draw, "draw", "", "text that chooses the mutants and seeds (default: the hash of HEAD, or the draw of -out or -from)")
	flag.StringVar(&o.only, "only", "", "ids of mutants, with commas between them, or the word studied, instead of a draw")
	flag.StringVar(&o.from, "from", "", "draw from the results in this `file`; what is visible there is visible here")
	flag.StringVar(&o.outcome, "outcome", "", "with -from: only mutants with this outcome, such as found or not-simulated")
	flag.StringVar(&o.commit, "commit", "", "take Soak and its broker from this commit, instead of the working tree")
	flag.StringVar(&o.out, "out", "", "also append the results to this `file`, and skip the mutants that it has")
	flag.BoolVar(&o.process, "process", false, "run on processes, which takes minutes for each")
	flag.Uint64Var(&o.unchanged, "unchanged", 4, "unchanged brokers, each with a seed; the mutants share these seeds")
	flag.IntVar(&o.sequences, "sequences", 600, "of the search that decides visibility")
	flag.Uint64Var(&o.seeds, "seeds", 60, "of the campaign that decides visibility")
	flag.IntVar(&o.jobs, "jobs", runtime.NumCPU(), "mutants at a time")
	flag.Parse()
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	err := measure(ctx, o)
	stop()
	if err != nil {
		fmt.Fprintln(os.Stderr, "error:", err)
		os.Exit(2)
	}
}

func measure(ctx context.Context, o options) (err error) {
	if o.n < 1 || o.jobs < 1 || o.unchanged < 1 && !o.process {
		return errors.New("-n, -jobs and -unchanged must be 1 or more")
	}
	if o.outcome != "" && o.from == "" {
		return errors.New("-outcome needs -from")
	}
	s := &series{options: o}
	if s.dir, err = os.MkdirTemp("", "soak-mutants-"); err != nil {
		return err
	}
	defer os.RemoveAll(s.dir)
	out, err := os.OpenFile(cmp.Or(o.out, os.DevNull), os.O_RDWR|os.O_CREATE|os.O_APPEND, 0o644)
	if err != nil {
		return err
	}
	defer out.Close()
	done, err := s.resume(ctx, out)
	if err != nil {
		return err
	}
	chosen, err := s.prepare(ctx)
	if err != nil {
		return err
	}
	falseAlarms, err := s.control(ctx)
	if err != nil {
		return err
	}
	if err := s.judgeAll(ctx, chosen, done, io.MultiWriter(os.Stdout, out)); err != nil {
		return err
	}
	summarize(os.Stderr, chosen, done)
	fmt.Fprintf(os.Stderr, "%-24s %4d of %d\n", "false alarms", falseAlarms, o.unchanged)
	return nil
}

// resume reads the results that exist, and settles what the series is.
func (s *series) resume(ctx context.Context, out io.Reader) (done map[string]result, err error) {
	from, err := os.Open(cmp.Or(s.from, os.DevNull))
	if err != nil {
		return nil, err
	}
	defer from.Close()
	if s.earlier, err = readResults(from); err != nil {
		return nil, fmt.Errorf("%s: %w", s.from, err)
	}
	if done, err = readResults(out); err != nil {
		return nil, fmt.Errorf("%s: %w", s.out, err)
	}
	hash, err := output(ctx, "git", "rev-parse", "--verify", cmp.Or(s.commit, "HEAD")+"^{commit}")
	if err != nil {
		return nil, err
	}
	s.label = label{Draw: cmp.Or(s.draw, labelOf(done).Draw, labelOf(s.earlier).Draw), Commit: hash, Process: s.process}
	if s.label.Draw == "" {
		if s.label.Draw, err = output(ctx, "git", "rev-parse", "HEAD"); err != nil {
			return nil, err
		}
	}
	if len(done) > 0 && labelOf(done) != s.label {
		return nil, fmt.Errorf("%s has the series %+v, not %+v; give its flags, or another file", s.out, labelOf(done), s.label)
	}
	s.draw, s.seed = s.label.Draw, 1+uint64(crc32.ChecksumIEEE([]byte(s.label.Draw)))
	return done, nil
}

// prepare draws the mutants, and builds them.
func (s *series) prepare(ctx context.Context) ([]mutant, error) {
	root := "."
	if s.commit != "" {
		root = filepath.Join(s.dir, "source")
		if _, err := output(ctx, "sh", "-c", `mkdir "$1" && git archive "$0" | tar -x -C "$1"`, s.label.Commit, root); err != nil {
			return nil, err
		}
	}
	t, err := load(ctx, root)
	if err != nil {
		return nil, err
	}
	if !t.searches {
		s.sequences = 0
	}
	chosen, err := choose(t.mutants, s.options, s.earlier)
	if err != nil || len(chosen) == 0 {
		return nil, cmp.Or(err, errors.New("no mutant fits these flags"))
	}
	fmt.Fprintf(os.Stderr, "building %d of %d mutants: %+v\n", len(chosen), len(t.mutants), s.label)
	s.soak, err = t.build(ctx, s.dir, chosen)
	return chosen, err
}

func (s *series) judgeAll(ctx context.Context, chosen []mutant, done map[string]result, out io.Writer) error {
	g, ctx := errgroup.WithContext(ctx)
	g.SetLimit(s.jobs)
	s.original = sync.OnceValues(func() (original, error) { return s.watchOriginal(ctx) })
	lines := json.NewEncoder(out)
	lines.SetEscapeHTML(false)
	var mu sync.Mutex
	for _, m := range slices.DeleteFunc(slices.Clone(chosen), func(m mutant) bool { return done[m.ID].ID != "" }) {
		g.Go(func() error {
			r, err := s.judge(ctx, m)
			if err != nil {
				return err
			}
			mu.Lock()
			defer mu.Unlock()
			done[m.ID] = r
			return lines.Encode(r)
		})
	}
	return g.Wait()
}
