package extreme

import (
	"cmp"
	"maps"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
)

// CatalogueFile is where a trial without values writes its Catalogue, in its run's folder.
const CatalogueFile = "extremes.json"

// Catalogue is what a server's survey has learned: the values that are worth trying.
type Catalogue struct {
	// Ends are the lowest and highest value of each number, and the other values of each switch and
	// choice. Between are small values and odd spellings, which a sweep tries later.
	Ends    []Value `json:"ends"`
	Between []Value `json:"between"`
	// LeftOut has the settings without any value to try, by the reason.
	LeftOut map[string][]string `json:"left_out,omitempty"`
	// Without are the parts of the load that the server cannot do even with ordinary settings.
	Without []string `json:"without,omitempty"`
}

// HasValuesOf reports whether two catalogues give each seed the same trial. Either may be nil.
func (c *Catalogue) HasValuesOf(other *Catalogue) bool {
	if c == nil || other == nil {
		return c == other
	}
	return slices.Equal(c.Ends, other.Ends) && slices.Equal(c.Between, other.Between)
}

// Keep removes all other values, and all other settings from those that are left out.
func (c *Catalogue) Keep(wanted func(Value) bool) {
	unwanted := func(v Value) bool { return !wanted(v) }
	c.Ends = slices.DeleteFunc(c.Ends, unwanted)
	c.Between = slices.DeleteFunc(c.Between, unwanted)
	for why, keys := range c.LeftOut {
		c.LeftOut[why] = slices.DeleteFunc(keys, func(key string) bool { return unwanted(Value{Key: key}) })
	}
	maps.DeleteFunc(c.LeftOut, func(_ string, keys []string) bool { return len(keys) == 0 })
}

// LeaveOut removes some values, and notes their settings with the reason.
func (c *Catalogue) LeaveOut(why string, such func(Value) bool) {
	var keys []string
	for _, v := range c.Ends {
		if such(v) && !slices.Contains(keys, v.Key) {
			keys = append(keys, v.Key)
		}
	}
	c.Keep(func(v Value) bool { return !such(v) })
	if keys == nil {
		return
	}
	if c.LeftOut == nil {
		c.LeftOut = map[string][]string{}
	}
	c.LeftOut[why] = keys
}

// Trial is values that one run tries together.
type Trial struct {
	Values []Value
	// Replicated says that they need three nodes to have an effect. Otherwise one serves.
	Replicated bool
	Tiered     bool
}

// trialClass is what the values of one trial have in common.
type trialClass struct {
	between    bool
	stoppers   bool
	replicated bool
	tiered     bool
	scope      Scope
}

func classOf(v Value, between bool) trialClass {
	class := trialClass{between: between, tiered: v.IsTiered(), scope: v.Scope}
	if ofNodes := v.Scope == Broker || v.Scope == Cluster; ofNodes && !class.tiered {
		class.stoppers = mayStopService(v)
	}
	if v.Scope != Broker && !class.stoppers { // there are too few to fill trials of their own
		class.between = false
	}
	countsCopies := between && v.Matches("*.factor", "*.min.isr") // its spellings are of three copies
	class.replicated = v.Scope == Topic || countsCopies || v.Matches(ofReplication...)
	return class
}

// ofReplication are the settings that have no effect on a single node.
var ofReplication = []string{
	"replica.*", "*.replica.*", "controller.quorum.*", "*leader*", "*insync*", "*.throttled.*",
}

// mayStopService guesses by its name whether a value leaves clients without records, offsets or
// transactions. That is lawful, but hides the other values of its trial. A wrong guess costs time.
func mayStopService(v Value) bool {
	const shortMillis, fewBytes, huge = 100, 1 << 10, 1<<15 - 1
	n, err := strconv.ParseInt(v.Text, 10, 64)
	ofOneFeature := v.Matches("group.*", "share.*") && !v.Matches("group.coordinator.*")
	switch {
	case err != nil || ofOneFeature: // an odd spelling has a space
		return false
	case n >= huge:
		return v.Matches("*.factor", "*.min.isr", "*insync*", "*linger*", "*heartbeat*")
	case v.IsSize():
		ofLimits := v.Matches("*message*", "*request.max.bytes", "*.topic.segment.bytes", "*.log.segment.bytes")
		return n < fewBytes && (ofLimits || v.Matches("*socket.*", "*.io.*"))
	}
	return n < shortMillis && v.Matches("*timeout.ms", "*timestamp*", "max.connection*", "connections.*", "transactional.*")
}

// size is the most values of a trial. A failure costs about log2(size) further starts.
func (c trialClass) size() int {
	switch {
	case c.stoppers:
		return 1
	case c.between || c.scope == Topic || c.scope == Group: // few of these fail
		return 48
	}
	return 32
}

// cost orders the classes: a sweep that is cut short has then tried the most for its time. The ends
// on one node come first. All ends come before the other values of the costly classes.
func (c trialClass) cost() int {
	const small, medium, large, largest = 1, 2, 3, 9
	cost := 0
	if c.stoppers {
		cost += large
	}
	if c.replicated && c.scope != Topic {
		cost += large
	}
	switch {
	case c.between && cost > 0:
		cost += largest
	case c.between || c.scope == Topic:
		cost += small
	}
	if c.scope == Cluster || c.tiered {
		cost += medium
	}
	return cost
}

// Pass deals each value into one trial. Each pass has other values meet.
func (c *Catalogue) Pass(number uint64) []Trial {
	byClass := map[trialClass][]Value{}
	var classes []trialClass
	for i, v := range slices.Concat(c.Ends, c.Between) {
		class := classOf(v, i >= len(c.Ends))
		if byClass[class] == nil {
			classes = append(classes, class)
		}
		byClass[class] = append(byClass[class], v)
	}
	slices.SortStableFunc(classes, func(a, b trialClass) int { return cmp.Compare(a.cost(), b.cost()) })
	random := rand.New(rand.NewPCG(number, 0))
	var trials []Trial
	for _, class := range classes {
		for _, values := range deal(byClass[class], class.size(), random) {
			trials = append(trials, Trial{Values: values, Replicated: class.replicated, Tiered: class.tiered})
		}
	}
	return trials
}

// deal makes hands of about the same size. The values of one setting go to different hands, as a
// broker can have only one of them. Those of one family are spread too, as a server often checks
// them against each other.
func deal(values []Value, size int, random *rand.Rand) [][]Value {
	byKey := map[string][]Value{}
	count := (len(values) + size - 1) / size
	for _, v := range values {
		byKey[v.Key] = append(byKey[v.Key], v)
		if v.Scope == Broker || v.Scope == Cluster {
			count = max(count, len(byKey[v.Key]))
		}
	}
	hands := make([][]Value, count)
	next := 0
	for _, key := range shuffledByFamily(slices.Sorted(maps.Keys(byKey)), random) {
		for _, v := range byKey[key] {
			hands[next] = append(hands[next], v)
			next = (next + 1) % count
		}
	}
	return hands
}

// shuffledByFamily keeps the keys together that begin with the same two words.
func shuffledByFamily(keys []string, random *rand.Rand) []string {
	family := func(key string) string {
		words := strings.Split(key, ".")
		return strings.Join(words[:min(2, len(words))], ".")
	}
	random.Shuffle(len(keys), func(i, j int) { keys[i], keys[j] = keys[j], keys[i] })
	rank := map[string]int{}
	for i, key := range keys {
		rank[family(key)] = i
	}
	slices.SortStableFunc(keys, func(a, b string) int { return cmp.Compare(rank[family(a)], rank[family(b)]) })
	return keys
}

// Trial is that of a seed. Seeds count from 1, through one pass after the other. The catalogue must
// not be empty.
func (c *Catalogue) Trial(seed uint64) Trial {
	each := uint64(len(c.Pass(0)))
	return c.Pass((seed - 1) / each)[(seed-1)%each]
}
