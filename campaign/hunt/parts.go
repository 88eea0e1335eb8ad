package hunt

import (
	"time"

	"soak/results/huntreport"
)

// Part names a kind of run.
type Part string

// The parts. Repeats look for the failures of earlier hunts, and comparisons for those of this
// build on the baseline.
const (
	probePart    Part = "probe"
	suitePart    Part = "suite"
	searchPart   Part = "search"
	defaultPart  Part = "default run"
	shortPart    Part = "short run"
	reducedPart  Part = "reduced runs"
	familiesPart Part = "request families"
	clientsPart  Part = "real clients"
	extremesPart Part = "extremes"
	randomPart   Part = "random scenarios"
	pointsPart   Part = "crash points"
	oldAgePart   Part = "old age"
	upgradePart  Part = "upgrade"
	nightPart    Part = "long-lived cluster"
	repeatPart   Part = "repeats"
	comparePart  Part = "comparisons"
)

// partInfo is a row of the table of parts.
type partInfo struct {
	name Part
	unit string // what it tries
	// share weighs its time against that of the others, by how many real bugs each has found.
	share float64
	// usual is how long a run takes on Kafka, until one was measured. For the parts whose runs can
	// have any length, it is the shortest that is worth a cluster's start.
	usual time.Duration
	// survey is how long the run takes that shows what there is to try; 0 if it needs none.
	survey time.Duration
	// proof is what no hunt holds without. Any part with the same proof can give it.
	proof string
}

func (p *partInfo) isSweep() bool { return p.name == extremesPart || p.name == pointsPart }

// parts has the cheapest first.
var parts = []partInfo{
	{name: probePart, unit: "check", usual: 10 * time.Second, proof: "the probe"},
	{name: suitePart, unit: "test"},
	{name: searchPart, unit: "seed", share: 2, usual: 15 * time.Second, proof: "the search"},
	{name: defaultPart, unit: "seed", share: 0.5, usual: 4 * time.Minute, proof: "a run under faults"},
	{name: shortPart, unit: "seed", usual: time.Minute, proof: "a run under faults"},
	{name: reducedPart, unit: huntreport.UnitOfReductions, share: 0.5, usual: 4 * time.Minute},
	{name: familiesPart, unit: "seed", share: 1, usual: 3 * time.Minute},
	{name: clientsPart, unit: "seed", share: 0.5, usual: 150 * time.Second},
	{name: extremesPart, unit: "value", share: 2, usual: time.Minute, survey: 90 * time.Second},
	{name: randomPart, unit: "seed", share: 2, usual: 3 * time.Minute, survey: 30 * time.Second, proof: "a run under faults"},
	{name: pointsPart, unit: "point", share: 0.5, usual: 150 * time.Second, survey: 150 * time.Second},
	{name: oldAgePart, unit: "seed", share: 0.5, usual: 8 * time.Minute},
	{name: upgradePart, unit: "seed", share: 0.5, usual: 5 * time.Minute},
	{name: nightPart, unit: "seed", usual: 30 * time.Minute},
	{name: repeatPart, unit: huntreport.UnitOfRepeats},
	{name: comparePart, unit: huntreport.UnitOfRepeats},
}

// LeastToHold is the length of a hunt with room for the probe, a search and the short run.
const LeastToHold = 2 * time.Minute

const (
	// floorShare is what a part keeps of its share when it meets nothing new.
	floorShare = 0.25
	// bothFamilySeedsFrom is the length of a hunt in which the families begin with two runs.
	bothFamilySeedsFrom = 30 * time.Minute
	// nightsFrom is the length of a hunt that has a long-lived cluster. That gets a quarter of it.
	nightsFrom  = 2 * time.Hour
	nightRound  = 5 * time.Minute
	quickSearch = 10 * time.Second
	// mostFruitless is after how many broken or blocked runs in a row a part rests.
	mostFruitless = 2
	// sweepsRest is how long a finished sweep is left alone before a newer build gets it again.
	sweepsRest = 7 * 24 * time.Hour
)
