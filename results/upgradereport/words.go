package upgradereport

import (
	"fmt"
	"slices"
	"strings"

	"soak/history/failure"
	"soak/history/kafkabugs"
	"soak/internal/kafka/kafkarelease"
	"soak/internal/text/english"
	"soak/results/measure"
	"soak/servers/upgrade"
)

// This file has the sentences that the terminal and the page share.

func ids(bugs []kafkabugs.Entry) (all []string) {
	for _, b := range bugs {
		all = append(all, b.ID)
	}
	return all
}

// UsesWords head the list of releases.
func (r *Report) UsesWords() string {
	return "known bugs that you can meet with " + english.List(append([]kafkabugs.Need{"classic groups"}, r.Uses...))
}

// ReleaseRows have a release, the advice and its reason.
func (r *Report) ReleaseRows() (rows [][]string) {
	for i, c := range r.Choices {
		advice, why := "take", gainWords(c)
		if blockers := c.Blockers(); len(blockers) > 0 {
			advice, why = "avoid", "adds "+blockers[0].ID+": "+firstSentence(blockers[0].What)
		} else if i > 0 {
			advice, why = "also", "has no further fix that you need, and is older"
		}
		isOfFirst := func(b kafkabugs.Entry) bool { return slices.Contains(ids(r.Choices[0].Avoidable()), b.ID) }
		if further := slices.DeleteFunc(c.Avoidable(), isOfFirst); advice == "also" && len(further) > 0 {
			advice, why = "worse", "has "+english.Some(ids(further), 2)+", unlike "+r.To
		}
		rows = append(rows, []string{c.Release, advice, why})
	}
	return rows
}

func firstSentence(text string) string {
	sentence, _, _ := strings.Cut(text, ". ")
	return sentence
}

func gainWords(c upgrade.Choice) string {
	words := "fixes none"
	if len(c.Fixed) > 0 {
		words = "fixes " + english.Some(ids(c.Fixed), 2)
	}
	if len(c.Gained) > 0 {
		words += "; adds " + english.Some(ids(c.Gained), 2)
	}
	return words + fmt.Sprintf("; %d older bugs remain", len(c.Remaining))
}

// Risks are the bugs that the new release adds, and the remaining ones that harm data.
func (r *Report) Risks() (risks []string) {
	if len(r.Choices) == 0 {
		return nil
	}
	c := r.Choices[0]
	harmsNoData := func(b kafkabugs.Entry) bool { return b.Harm < failure.WrongData }
	for i, b := range slices.Concat(c.Gained, slices.DeleteFunc(slices.Clone(c.Remaining), harmsNoData)) {
		age := "Old"
		if i < len(c.Gained) {
			age = "New"
		}
		text := fmt.Sprintf("%s risk (%s, see %s): %s. It needs %s", age, b.Harm.Words(), b.ID, firstSentence(b.What), b.NeedsWords())
		if b.Workaround != "" {
			text += ". To be safe: " + b.Workaround
		}
		risks = append(risks, text+".")
	}
	return risks
}

// WayBack says when a rollback is possible.
func (r *Report) WayBack() string {
	switch {
	case !r.IsUpgrade():
		return "restore the old file, and restart each node"
	case r.Demands.NoReturn != "":
		return "possible until you finalize. That is the point of no return, as it passes metadata version " + r.Demands.NoReturn
	case r.Demands.Metadata != "":
		return "possible; after finalizing, lower the feature levels first"
	}
	return "possible, as no metadata version changes"
}

// Step is one of the procedure.
type Step struct {
	What, Command, Expect, Back string
	IsPointOfNoReturn           bool
}

// Procedure is what the operator does.
func (r *Report) Procedure() (steps []Step) {
	const server = " --bootstrap-server HOST:PORT "
	if len(r.Demands.Before) > 0 {
		steps = append(steps, Step{What: "Go through the lines marked check", Expect: "Soak cannot see these things.", Back: "Nothing has changed yet."})
	}
	if r.PatchCommand != "" {
		steps = append(steps, Step{What: "Correct the settings", Command: r.PatchCommand + " < " + PatchFile, Expect: "They take effect at each node's restart.", Back: "Add -R to that command."})
	}
	if keys := r.ByHand(); keys != nil {
		steps = append(steps, Step{What: "Correct by hand: " + strings.Join(keys, ", "), Expect: "The lines marked fix say how.", Back: "Restore the old file."})
	}
	if len(r.Changes) > 0 && r.IsUpgrade() {
		steps = append(steps, Step{What: "Give each node the changed settings", Expect: "They take effect at its restart.", Back: "Restore the old file."})
	}
	roll := Step{
		What: "Restart one node after the other with the new settings", Back: "Restart the nodes with the old file.",
		Command: "kafka-topics.sh" + server + "--describe --under-replicated-partitions", Expect: "Restart the next node once this command lists no partition.",
	}
	if r.Rehearsal != nil && len(r.Rehearsal.Phases) > 0 {
		roll.Expect += " Clients paused for up to " + measure.Seconds.Format(r.Rehearsal.LongestPause()) + "."
	}
	if !r.IsUpgrade() {
		return append(steps, roll)
	}
	roll.What, roll.Back = "Restart one node after the other with "+r.To+", any dedicated controllers first", "Restart the nodes with "+r.From+"."
	steps = append(steps, roll, Step{
		What: "Check, and wait some days", Command: "soak inspect --bootstrap HOST:PORT", Expect: "It exits with 0, and your clients' error rates are as before.", Back: roll.Back,
	})
	if r.Demands.Metadata == "" {
		return steps
	}
	finalize := Step{
		What: "Finalize", Command: "kafka-features.sh" + server + "upgrade --release-version " + kafkarelease.Minor(r.To),
		Expect: "No node restarts. The metadata version becomes " + r.Demands.Metadata + ".",
		Back:   "kafka-features.sh downgrade", IsPointOfNoReturn: r.Demands.NoReturn != "",
	}
	if finalize.IsPointOfNoReturn {
		finalize.Back = "None."
	}
	return append(steps, finalize)
}
