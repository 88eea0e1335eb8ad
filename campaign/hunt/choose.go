package hunt

import (
	"cmp"
	"slices"
	"time"

	"soak/campaign/clusters"
	"soak/campaign/suite"
	"soak/internal/kafka/clientlib"
	"soak/results/huntreport"
	"soak/results/listing"
	"soak/results/words"
)

// windDown is how long a run takes to end once it is interrupted.
const windDown = 5 * time.Second

// quickRepeat is how long a few steps take at most, with the start of their cluster.
const quickRepeat = 3 * quickSearch

// Deadline is when the runs under way must be interrupted, for the hunt to end in time.
func (p *Plan) Deadline() time.Time { return p.series.Began.Add(p.Time - min(windDown, p.Time/20)) }

func (p *Plan) timeLeft() time.Duration { return p.Deadline().Sub(p.now()) }

// Next chooses a task, and counts it as under way. If nothing can run but a refused part, it waits
// for that part's next try.
func (p *Plan) Next() (t *Task, due bool, err error) {
	isFull := p.width > 0 && len(p.underWay) >= p.width
	awaitsBuild := p.series.Build == "" && len(p.underWay) > 0
	if p.stopped() || p.timeLeft() <= 0 || isFull || awaitsBuild {
		return nil, false, nil
	}
	t = p.choose()
	for t == nil && len(p.underWay) == 0 && p.awaitRetry() {
		t = p.choose()
	}
	if t == nil || !p.hasRoomFor(t) {
		return nil, false, nil
	}
	if t.kind() == searchPart {
		t.Confirm = p.timeToConfirm()
	}
	part := p.part(t.Part)
	part.today.begun += btoi(t.isTurn())
	part.today.hadQuick = part.today.hadQuick || t.Quick
	if !part.today.retryAt.IsZero() {
		part.today.rests, part.today.retryAt = "", time.Time{}
	}
	part.lastSeed = max(part.lastSeed, t.Seed)
	p.beginStep(part, t)
	t.began = p.now()
	p.underWay = append(p.underWay, t)
	p.Observer.Began(t)
	return t, true, nil
}

// choose takes the probe, the suite, the quick comparisons and repeats, and a quick search first,
// as somebody may wait for them. Then come the other comparisons and repeats, the stalled runs, and
// the part that is most behind. It changes nothing.
func (p *Plan) choose() *Task {
	if probe := p.part(probePart); probe.today.begun == 0 && !p.isResting(probe) {
		t := &Task{Part: probePart, Seed: 1}
		if p.baseline != nil {
			t.Group = suite.Groups()[0]
		}
		return t
	}
	if t := p.nextOfSuite(); t != nil {
		return t
	}
	comparison, repeat, ofParts := p.nextComparison(p.timeLeft()), p.nextRepeat(), p.nextOfParts()
	if ofParts != nil && p.comparisonsWaitFor(ofParts) {
		comparison = nil
	}
	for _, t := range []*Task{comparison, repeat} {
		if t != nil && t.needs < quickRepeat {
			return t
		}
	}
	if search := p.part(searchPart); !search.today.hadQuick && !p.isResting(search) {
		return &Task{Part: searchPart, Seed: p.nextSeed(search), Length: quickSearch, Quick: true}
	}
	// A comparison that may not end in time can still show its failure early.
	return cmp.Or(comparison, repeat, p.nextAlone(), ofParts, p.nextComparison(p.Time))
}

// hasRoomFor keeps other runs away from one that must be alone. Pods do not share this machine.
func (p *Plan) hasRoomFor(t *Task) bool {
	if p.width > 0 || len(p.underWay) == 0 {
		return true
	}
	return !t.needsMachine() && !p.underWay[0].needsMachine()
}

// nextOfParts gives each part one run, and from then on time by its weight.
func (p *Plan) nextOfParts() *Task {
	candidates := slices.Clone(p.parts)
	slices.SortStableFunc(candidates, func(a, b *progress) int {
		if p.turns(a) > 0 && p.turns(b) > 0 {
			byLag := cmp.Compare(btoi(p.isBehindItsRuns(b)), btoi(p.isBehindItsRuns(a)))
			return cmp.Or(byLag, cmp.Compare(p.spent(a)/a.weight(), p.spent(b)/b.weight()))
		}
		return cmp.Or(cmp.Compare(p.turns(a), p.turns(b)), p.byFirstTurn(a, b))
	})
	for _, part := range candidates {
		if t, _ := p.taskOf(part); t != nil {
			return t
		}
	}
	return nil
}

// turns counts a part's runs. The families have half of their features in each seed, so a hunt that
// has the time gives them two in their first turn. A first run without a verdict gets a second at
// once, as the hunt cannot hold otherwise. Reduced runs count once one has come to its end.
func (p *Plan) turns(part *progress) int {
	if part.name == reducedPart {
		return part.today.begun - part.today.blocked
	}
	if part.today.begun == 1 && part.today.Runs[listing.Inconclusive] == 1 {
		return 0
	}
	if part.name == familiesPart && p.Time >= bothFamilySeedsFrom {
		return part.today.begun / 2
	}
	return part.today.begun
}

// byFirstTurn orders parts without a run in this hunt. After those that a verdict needs come those
// that have waited longest, so that short hunts take turns. Only a new release has an upgrade to
// get wrong, so that comes early beside a baseline.
func (p *Plan) byFirstTurn(a, b *progress) int {
	needed := []Part{defaultPart, shortPart, searchPart, reducedPart}
	if p.baseline != nil {
		needed = append(needed, upgradePart)
	}
	return cmp.Or(byPlaceIn(needed, a, b), a.lastRun.Compare(b.lastRun))
}

// byPlaceIn orders two parts as a list has them, and puts those last that it lacks.
func byPlaceIn(list []Part, a, b *progress) int {
	atA, atB := slices.Index(list, a.name), slices.Index(list, b.name)
	return cmp.Or(trueFirst(atA >= 0, atB >= 0), cmp.Compare(atA, atB))
}

// spent is a part's seconds in this hunt, with those that its runs under way are likely to take.
func (p *Plan) spent(part *progress) float64 {
	seconds := part.today.Seconds
	for _, t := range p.underWay {
		if t.Part == part.name {
			seconds += max(t.needs, p.now().Sub(t.began)).Seconds()
		}
	}
	return seconds
}

// taskOf is the next task of a part. Without one, it says why there is none, if that is worth
// saying. It changes nothing.
func (p *Plan) taskOf(part *progress) (t *Task, why string) {
	if p.isResting(part) {
		return nil, part.today.rests
	}
	if why := p.whyUnfit(part); why != "" {
		return nil, why
	}
	hadItsOneRun := part.share == 0 && part.today.begun > 0
	isChosenElsewhere := part.name == repeatPart || part.name == comparePart || part.name == suitePart
	if isChosenElsewhere || hadItsOneRun {
		return nil, ""
	}
	t = &Task{Part: part.name, Seed: p.nextSeed(part), Avoid: part.today.avoids, needs: part.needs()}
	switch part.name {
	case searchPart:
		t.Length = p.searchLength(part)
		t.needs = max(t.Length, part.usual)
		if t.Length < quickSearch && part.today.begun > 0 { // it would hardly begin a sequence
			return nil, ""
		}
	case shortPart: // it only stands in for a default run that does not fit into the hunt
		whole := p.part(defaultPart)
		if whole.today.begun > 0 || whole.needs() <= p.timeLeft() {
			return nil, ""
		}
	case reducedPart:
		var isDue bool
		if t.Reduction, isDue = p.nextReduction(); !isDue {
			return nil, ""
		}
	case nightPart:
		t.Length = (p.Time / 4).Truncate(nightRound)
		t.needs = t.Length * 4 / 3
	case oldAgePart:
		if t.Seed%2 == 0 { // it has all nodes, and ages far slower than the single one before
			t.needs = max(t.needs, 2*part.usual)
		}
	case extremesPart, randomPart, pointsPart:
		if !p.addStep(part, t) {
			return nil, ""
		}
	}
	if part.isSweep() && part.today.begun > 0 && t.needs > p.leftOfSweep(part) {
		return nil, ""
	}
	if t.needs+p.keptForComparisons(part, t.needs) > p.timeLeft() {
		return nil, huntreport.NoTimeLeft + words.Duration(t.needs)
	}
	return t, ""
}

func (p *Plan) nextSeed(part *progress) uint64 { return p.Shard.NextSeed(1, part.lastSeed+1) }

// whyUnfit says why a part cannot run in this hunt; "" if it can.
func (p *Plan) whyUnfit(part *progress) string {
	random := p.part(randomPart)
	switch {
	case part.name == nightPart && p.Time < nightsFrom:
		return "only in hunts of two hours or more"
	case part.name == upgradePart && p.noUpgrade != "":
		return "cannot run: " + p.noUpgrade
	case part.name == clientsPart && p.width > 0:
		return "cannot run: a pod has no client library"
	case part.name == clientsPart && len(p.missingLibraries) == len(clientlib.Names):
		return "cannot run: the machine has no client library"
	case part.name == oldAgePart && random.surveyed == p.series.Build && !random.planner.HasTransactions():
		return "cannot run: the server has no transactions"
	}
	return ""
}

// searchLength is short at first, so that the first findings come soon. Later searches are longer,
// as each must confirm the known findings again. The last one fills the hunt.
func (p *Plan) searchLength(search *progress) time.Duration {
	const shortest, longest, around = 30 * time.Second, 10 * time.Minute, 20 * time.Second
	length := min(max(p.Time/20, shortest)<<min(search.today.begun, 1), longest)
	if left := p.timeLeft() - around - p.keptForComparisons(search, length); left < length+2*around {
		length = max(left, time.Second)
	}
	return length.Round(time.Second)
}

// timeToConfirm is the Confirm of a search. A search hurries once it has a finding, as that decides
// its verdict. Beside a baseline the finding may be old, and the verdict then depends on the rest.
func (p *Plan) timeToConfirm() time.Duration {
	const least, most = time.Minute, 5 * time.Minute
	spare := min(p.timeLeft()/8, most).Truncate(time.Second)
	if p.baseline == nil || spare < least {
		return 0
	}
	return spare
}

// addStep gives a task its survey, values, points or seed. It reports whether there is any.
func (p *Plan) addStep(part *progress, t *Task) bool {
	if slices.ContainsFunc(p.underWay, func(other *Task) bool { return other.Part == part.name && other.surveys() }) {
		return false
	}
	left, finite := part.planner.Left()
	isOver := finite && left == 0
	t.Anew = isOver && part.lastBuild != p.series.Build && p.series.Began.Sub(part.lastRun) > sweepsRest
	// A new build may have new settings and features. Its calls on files seldom change, and a sweep
	// of crash points cannot take a second list.
	isStale := part.surveyed != p.series.Build && part.name != pointsPart
	if part.surveyed == "" || isStale || t.Anew {
		t.Step = &clusters.Step{Survey: true}
		t.Seed, t.needs = 0, part.survey+part.usual
		return true
	}
	timeLeft := p.timeLeft() - p.keptForComparisons(part, part.usual)
	length := min(max(p.Time/12, part.usual), timeLeft*3/4)
	step, found := part.planner.Next(t.Seed, length)
	t.Step = &step
	if part.name == pointsPart {
		t.needs = max(length, part.usual)
	}
	if part.name == extremesPart { // it may shrink for long, and keeps what it has settled
		t.Length = max(min(timeLeft, p.leftOfSweep(part))-part.usual, part.usual).Round(time.Second)
		t.needs = min(t.needs, 2*part.usual)
	}
	return found
}
