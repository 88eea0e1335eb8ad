package app

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"soak/history"
	"soak/internal/text/hinted"
	"soak/workloads/app/internal/ledger"
	"soak/workloads/app/internal/traffic"
)

const (
	adviceFilter = "if the application filters, give --sample a record that passes whatever its token is"
	adviceLog    = "see " + history.AppLog + " in the run's folder"
)

// StartError says that the application did not start, or never reached the cluster.
type StartError struct {
	hinted.Problem
	Lines []string // the last of its output
}

func (r *trial) cannotStart(why, hint string) error {
	return &StartError{hinted.Problem{Msg: "the application cannot start: " + why, Hint: hint}, r.log.Last(shownLines)}
}

// unready says why no probe has come out of some lane.
func (r *trial) unready() error {
	f := r.watch.Facts()
	_, refused := r.feeder.state()
	behind, _ := r.ledger.Behind(0)
	reads := slices.ContainsFunc(r.ledger.Lanes, func(p history.TopicPartition) bool { return slices.Contains(f.Reads, p) })
	elsewhere := slices.DeleteFunc(slices.Clone(f.Writes), func(topic string) bool { return slices.Contains(r.c.Outputs, topic) })
	switch {
	case refused != nil && r.ledger.Newest(0).Number == 0 && r.c.Write == "":
		return &gaveUp{"the cluster refuses the input: " + refused.Error(), "give a smaller --sample, or raise the cluster's limit with --config"}
	case refused != nil && r.ledger.Newest(0).Number == 0:
		return r.cannotStart("--write fails: "+refused.Error(), "it must exit with 0 once the application has accepted the token")
	case len(f.Requests) == 0:
		e := r.cannotStart("", "give it the addresses in SOAK_BOOTSTRAP or {bootstrap}, or the cluster its port with --port 9092; "+
			"the cluster has no TLS, and a container needs --network host").(*StartError)
		e.Msg = "the application has not connected to the cluster at " + strings.Join(r.env.Brokers, ",")
		return e
	case f.Sends("SASLHandshake"):
		return r.cannotStart("it tries to log in, and the cluster has no SASL", "set security.protocol=PLAINTEXT for this test")
	case reads && len(r.exits) > 0 && r.ledger.Progress() == 0:
		return r.rejectsInput()
	case len(r.c.Inputs) > 0 && !reads:
		return &gaveUp{fmt.Sprintf("the application has connected, but does not read %s; it asked for %s", listed(r.c.Inputs), listed(f.Asked)),
			"give --input the topic that it reads, or --patience more time; " + adviceLog}
	case r.outputs.lastFailure() != nil:
		return &gaveUp{r.outputs.lastFailure().Error(), "it must print all that the application has written, and exit with 0"}
	case len(behind) < len(r.ledger.Lanes):
		return &gaveUp{"no token of " + r.laneNames(behind) + " has come out", "if it reads only some partitions, give --partitions 1; " + adviceFilter}
	case len(elsewhere) > 0 && len(elsewhere) == len(f.Writes):
		return &gaveUp{fmt.Sprintf("the application writes the tokens to %s, and none has reached %s", listed(elsewhere), listed(r.app.Outputs)),
			"give --output the topic that it writes"}
	case len(f.Writes) > 0 && r.counts == nil:
		return &gaveUp{"the application sends tokens, but none is committed in " + listed(r.app.Outputs), "its writes may fail, or its transactions stay open; " + adviceLog}
	}
	advice := "give --sample a record that it accepts, with {token} or {uuid} in a field that it passes on, and --header the headers that it needs; "
	if r.counts != nil {
		return &gaveUp{fmt.Sprintf("the application takes its input, but no count has reached %s", listed(r.app.Outputs)), adviceCount}
	}
	advice += "if it waits for a later time in the records, use {now.ms} or {now.iso} there, and --time-scale; if it only counts, give --count; "
	if len(r.c.Inputs) > 1 && !r.c.Join {
		advice = "if it joins its inputs, add --join; else " + advice
	}
	return &gaveUp{"the application takes its input, but no token has reached " + listed(r.app.Outputs), advice + adviceLog}
}

// rejectsInput is for an application that reads its input, and exits before anything comes out.
func (r *trial) rejectsInput() error {
	return &gaveUp{"the application reads its input, and ends with " + r.exits[len(r.exits)-1],
		"give --sample a record that it accepts; {uuid} is a token in the form of a UUID, and --header adds headers; " + adviceLog}
}

// adviceOn is for a token that is missing without faults.
func (r *trial) adviceOn(t ledger.Token) string {
	switch s := r.input.samples[t.Sample]; {
	case s.invalid:
		return "the dead letter must have the token in its key, value or headers; if the application drops invalid records, leave out --dead-letters"
	case s.file != "" && len(r.input.samples) > 1:
		return fmt.Sprintf("that record came from %s; if the application refuses it, give it as --invalid", s.file)
	}
	return adviceFilter
}

// validDeadLetters lists the valid records that the application has given up.
func (r *trial) validDeadLetters() []ledger.Token {
	return slices.DeleteFunc(r.ledger.In(r.c.DeadLetters), func(t ledger.Token) bool { return r.input.samples[t.Sample].invalid })
}

// checkDeadLetters makes sure that the calm phase has taken both ways through the application.
func (r *trial) checkDeadLetters(mark int) error {
	valid := r.validDeadLetters()
	switch {
	case len(valid) > 0 && valid[0].Number <= mark:
		return &gaveUp{fmt.Sprintf("without any fault, valid records went to %s, as %s", r.c.DeadLetters, r.app.Token(valid[0].Number)),
			"give --sample a record that the application accepts, and --invalid one that it does not; " + adviceLog}
	case r.c.DeadLetters != "" && len(r.c.Invalid) > 0 && len(r.ledger.In(r.c.DeadLetters)) == 0:
		return &gaveUp{"no invalid record went to " + r.c.DeadLetters, "give --invalid a record that the application does not accept"}
	}
	return nil
}

// stalled is no loss: the records still wait in the input.
func (r *trial) stalled(when string) error {
	return &gaveUp{
		fmt.Sprintf("the application stalled %s: for %s it did not get through its input. Records that wait there are not lost", when, r.patience()),
		adviceLog + "; if it is only slow, give --patience more time",
	}
}

func listed(names []string) string {
	const most = 5
	switch {
	case len(names) == 0:
		return "no topic"
	case len(names) > most:
		return fmt.Sprintf("%.300s and %d more", strings.Join(names[:most], ", "), len(names)-most)
	}
	return fmt.Sprintf("%.300s", strings.Join(names, ", "))
}

func (r *trial) laneNames(lanes []int) string {
	var names []string
	for _, lane := range lanes {
		names = append(names, r.ledger.Lanes[lane].String())
	}
	return listed(names)
}

// describe notes what the calm phase has shown.
func (r *trial) describe(copies int) {
	f, pace := r.watch.Facts(), r.ledger.Pace()
	show := func(format string, args ...any) { r.app.Traffic = append(r.app.Traffic, fmt.Sprintf(format, args...)) }
	warn := func(format string, args ...any) {
		r.app.Warnings = append(r.app.Warnings, fmt.Sprintf(format, args...))
	}
	if len(f.Groups) > 0 {
		show("group %s", listed(f.Groups))
	}
	shares := f.Sends(requestShareHeartbeat)
	switch {
	case shares:
		show("a share group's acknowledgements")
	case r.interval == 0 && len(r.c.Inputs) > 0:
		show("no commits")
	case r.interval > 0 && f.Sends(history.RequestTxnOffsetCommit):
		show("commits in transactions, at most %s apart", round(r.interval))
	case r.interval > 0:
		show("commits at most %s apart", round(r.interval))
	}
	if r.interval == 0 && len(r.c.Inputs) > 0 && len(f.Groups) > 0 && !shares {
		warn("it made no commit while Soak waited, so no fault was aimed at commits; if it commits seldom, give --patience more time")
	}
	if batch := r.feeder.batch.Load(); batch > 0 {
		show("output only after about %d records", batch)
	}
	for _, acks := range f.Acks {
		show("acks=%s", strings.Replace(fmt.Sprint(acks), "-1", "all", 1))
	}
	r.app.Traffic = append(r.app.Traffic, producerWords(f)...)
	for _, l := range r.links {
		shown, warning := l.words()
		if show("%s", shown); warning != "" {
			warn("%s", warning)
		}
	}
	if r.c.Read != "" && len(r.busyLinks()) == 0 {
		warn("no fault is aimed at its writes to the sink, so most bugs there pass; if the sink is a server, name it with --dependency")
	}
	if slices.ContainsFunc(f.Acks, func(acks int16) bool { return acks != -1 }) {
		warn("without acks=all, a leader that fails takes its last records with it; this test seldom meets that moment")
	}
	if slices.ContainsFunc(r.ledger.Lanes, func(p history.TopicPartition) bool { return f.Resumed[p] > 0 }) && r.boots == 1 {
		warn("it starts at the end of a partition without a committed offset (auto.offset.reset=latest), so a crash before its first commit loses records")
	}
	if pace.Gap > 4*steadyPace && pace.Quick < pace.Out/2 {
		warn("it is slow: a record takes about %s. Soak wrote less, so each fault met few records", round(pace.Gap))
	}
	if copies > 1 {
		warn("without faults each token came out %d times; Soak takes that as normal, unless the records are equal", copies)
	}
	r.env.Say("no record is missing without faults; its traffic shows: %s", strings.Join(r.app.Traffic, ", "))
}

// producerWords go by the batches. An application may have only its offsets in transactions.
func producerWords(f traffic.Facts) (all []string) {
	switch {
	case len(f.Writes) == 0:
		return nil
	case !f.OutsideTxn:
		return []string{"transactions"}
	case f.Plain:
		all = []string{"no idempotence"}
	default:
		all = []string{"idempotence"}
	}
	if f.InTxn {
		return append(all, "only some writes in transactions")
	}
	if f.Sends(history.RequestEndTxn) {
		return append(all, "no write in a transaction")
	}
	return all
}

// warn notes what the faults have shown beside the records.
func (r *trial) warn() {
	f := r.watch.Facts()
	if n := len(r.exits); n > 0 {
		r.app.Warnings = append(r.app.Warnings, fmt.Sprintf("exits by itself: %d; the last with %s", n, r.exits[n-1]))
	}
	if valid := r.validDeadLetters(); len(valid) > 0 {
		var names []string
		for _, t := range valid {
			names = append(names, r.app.Token(t.Number))
		}
		r.app.Warnings = append(r.app.Warnings, fmt.Sprintf("valid records went to %s: %s", r.c.DeadLetters, listed(names)))
	}
	if r.late {
		r.app.Warnings = append(r.app.Warnings, "after a fault, some records came out long after later ones")
	}
	var waits []string
	if r.evicted {
		wait := "the group's session timeout"
		if f.Session > 0 {
			wait = round(f.Session) + " (session.timeout.ms)"
		}
		waits = append(waits, wait+" for the dead member, which Soak removed")
	}
	if r.aborted {
		waits = append(waits, round(f.TxnTimeout)+" (transaction.timeout.ms) for the open transaction of its old transactional id, which Soak aborted")
	}
	if waits != nil {
		r.app.Warnings = append(r.app.Warnings, "in production, a restart after a crash waits up to "+strings.Join(waits, ", and up to "))
	}
}

func round(d time.Duration) string {
	if d < 950*time.Millisecond {
		return fmt.Sprintf("%d ms", max(1, d.Milliseconds()))
	}
	return strings.TrimSuffix(fmt.Sprintf("%.1f", d.Seconds()), ".0") + " s"
}
