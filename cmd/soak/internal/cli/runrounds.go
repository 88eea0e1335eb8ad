package cli

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"soak/campaign/child"
	"soak/chaos/scenario"
	"soak/checkers"
	"soak/cmd/soak/internal/show"
	"soak/internal/text/shell"
	"soak/results"
	"soak/results/words"
	"soak/run"
	"soak/run/launch"
)

// roundsFrom is the length from which a run is told of --round.
const roundsFrom = 30 * time.Minute

// suggestRounds is for a long run that could have them.
func (t *task) suggestRounds() {
	s := t.setup.Scenario
	if t.flags.Round > 0 || t.driver == run.Simulated || t.quiet || t.plan.Expected() < roundsFrom {
		return
	}
	if _, _, err := s.InRounds(10*time.Minute, t.setup.Shape); err == nil {
		t.note("this run is judged only at its end; with --round 10m, it gives a verdict every ten minutes, and its disk use stays level")
	}
}

// place completes the setup, and returns how a night draws its rounds, if the run is one.
func (f *runFlags) place(e *env, setup *launch.Setup) (scenario.Night, error) {
	if f.Round == 0 {
		return scenario.Night{}, setup.Place(e.stop.ctx)
	}
	_, builtIn := scenario.Source(f.Scenario)
	return setup.PlaceRounds(e.stop.ctx, f.Round, builtIn && f.YAML == "")
}

// night does a run in rounds, and judges it.
func (t *task) night(rounds scenario.Night) (outcome, error) {
	ctx := t.stop.ctx
	o := t.setup.Options(t.seed())
	t.plan = o.Plan
	o.FailFast, o.Command, o.Packed = t.flags.FailFast, t.args, t.flags.Records != recordsPlain
	if err := cmp.Or(t.checkRecords(), launch.CheckRoom(ctx, o, t.out)); err != nil {
		return outcome{}, err
	}
	n := run.NewNight(o, rounds)
	t.announceNight(n, rounds.Rounds)
	if err := t.ready(o, o.Notes); err != nil {
		return outcome{}, err
	}
	n.Desc.Label, n.Desc.Checksum = t.flags.Label, t.setup.Checksum(ctx)
	if err := n.Create(t.out, t.say); err != nil {
		return outcome{}, notCreated(err)
	}
	cut, code := "", exitHolds
	t.nightViolated = false
	for number := 1; cut == "" && n.Over() == ""; number++ {
		r, j, err := t.round(n)
		if refused := t.refused(err); refused != nil && number == 1 && (r == nil || !r.Began()) {
			return outcome{}, errors.Join(refused, n.Discard(ctx))
		}
		if isForeignAddress(err) {
			_, finishErr := n.Finish(r, err)
			_, closeErr := n.Close(ctx, "a node advertises an address that is not the run's")
			return outcome{}, errors.Join(t.refused(err), finishErr, closeErr)
		}
		t.announceRound(number, rounds.Rounds, r, j, err)
		soFar, err := n.Finish(r, err)
		if err != nil {
			code, cut = t.unwritten(n, err), "its verdict could not be written"
		}
		// A full disk can keep the round's verdict from the night's journal.
		isRoundViolated := j != nil && j.Report.Outcome == checkers.Violated
		if isRoundViolated && (soFar == nil || soFar.Report.Outcome != checkers.Violated) {
			code = exitViolated
		}
		if soFar != nil && soFar.Report.Outcome == checkers.Violated {
			if !t.nightViolated && (j == nil || j.Report.Outcome != checkers.Violated) { // slow harm, which no round shows
				fmt.Fprintf(t.stderr, "after round %d: %s\n", number, show.Headline(show.StyleOf(t.stderr, t.getenv), soFar.Report))
			}
			t.nightViolated = true
			t.stop.counting(func() int { return 1 }) // a signal must not hide it
			if t.endsNight(soFar.Report) {
				cut = fmt.Sprint("a violation in round ", number)
			}
		}
		cut = cmp.Or(t.stop.reason(), cut)
	}
	j, err := n.Close(ctx, cut)
	if j == nil {
		return outcome{}, err
	}
	if err != nil {
		code = stronger(code, t.unwritten(n, err))
	}
	known, judged := t.accept(n.Folder, n.Desc, j.Report)
	code = t.stop.or(stronger(code, judged))
	t.ending(n.Folder, n.Desc, j, known, code)
	if t.getenv(child.Env) == "" {
		t.renewHistory(afterRun)
	}
	return outcome{exit: code, verdict: j.Report.Outcome}, t.broken
}

func (t *task) unwritten(n *run.Night, err error) (code int) {
	return t.fail(harness("writing the night's verdict", err, "free some space, then soak check "+n.Folder.Path()))
}

// round makes the next one. It may have a verdict in spite of an error.
func (t *task) round(n *run.Night) (*run.Run, *results.Judged, error) {
	r, err := n.Next(t.stop.ctx)
	if err != nil {
		return nil, nil, err
	}
	if err := r.Create(n.Folder.Path()); err != nil {
		return nil, nil, err
	}
	defer r.Release()
	err = t.perform(t.stop.ctx, r, run.Hooks{}, nil)
	defer within(t.getenv, judgingMemory)()
	j, trouble := r.Judge()
	return r, j, errors.Join(err, trouble)
}

// endsNight reports whether the flags ask for no more rounds after a violated one.
func (t *task) endsNight(r *checkers.Report) bool {
	failsFast := t.flags.FailFast && r.WithoutSettings().Outcome == checkers.Violated
	return failsFast || slices.ContainsFunc(r.Verdicts, func(v checkers.Verdict) bool {
		return slices.ContainsFunc(v.Violations, func(x checkers.Violation) bool { return v.Checker+"/"+x.Kind == t.flags.FailOn })
	})
}

func (t *task) announceNight(n *run.Night, rounds int) {
	d := n.Desc
	line := fmt.Sprintf("%s on %s (%s), seed %d, %s of %s", d.Scenario, d.Driver, d.DriverWhy, d.Seed, show.Plural(int64(rounds), "round"), words.Duration(t.flags.Round))
	if node := n.Spared(); node != 0 {
		line += fmt.Sprintf("; n%d is not restarted before the last", node)
	}
	if len(d.Bugs) > 0 {
		line += "; injected bugs: " + strings.Join(d.Bugs, ", ")
	}
	if t.sayFolded(line); t.json {
		t.printJSON(map[string]any{
			"type": "start", "id": d.ID, "driver": d.Driver, "scenario": d.Scenario, "why": d.DriverWhy, "bugs": d.Bugs,
			"seed": d.Seed, "seed_text": seedText(d.Seed), "rounds": rounds, "expected_seconds": time.Duration(d.Duration).Seconds(),
		})
	}
}

// announceRound says how a round has ended. A violated one is announced with --quiet, too.
func (t *task) announceRound(number, of int, r *run.Run, j *results.Judged, err error) {
	line := map[string]any{"type": "round", "round": number, "rounds": of, "outcome": "unjudged"}
	words, violated := "not judged", j != nil && j.Report.Outcome == checkers.Violated
	if j != nil {
		line["outcome"], line["sentence"], line["folder"] = j.Report.Outcome, j.Report.Sentence, r.Folder.Path()
		words = show.Headline(show.StyleOf(t.stderr, t.getenv), j.Report)
	}
	if err != nil {
		line["error"] = run.OneLine(err)
		t.say("round %d did not go as planned: %s", number, run.OneLine(err))
	}
	switch {
	case t.json:
		t.printJSON(line)
	case violated:
		fmt.Fprintf(t.stderr, "round %d of %d: %s\n  %s\n", number, of, words, shell.Command(append(t.program(), "explain", r.Folder.Path())...))
	default:
		t.say("round %d of %d: %s", number, of, words)
	}
}
