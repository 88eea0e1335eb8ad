package nodedisk

import (
	"encoding/json"
	"io"
	"maps"
	"slices"
	"sync"
	"time"

	"soak/internal/concurrent"
)

// Effect is what an Order does to the calls that it meets.
type Effect string

// The effects. The first two leave the files as they are at that instant: from then on each call on
// a file waits, until the order ends. Whoever gave it kills the server meanwhile.
const (
	HoldBefore Effect = "hold-before"
	HoldAfter  Effect = "hold-after"
	Fail       Effect = "fail"  // with EIO
	Fill       Effect = "fill"  // with ENOSPC, but only calls that need space
	Delay      Effect = "delay" // by Order.By, or until the order ends
)

// Order is a fault for a watch.
type Order struct {
	ID     int           `json:"id"`
	Effect Effect        `json:"effect"`
	Calls  []Call        `json:"calls,omitempty"` // nil: any
	File   string        `json:"file,omitempty"`  // a class, or see Matches
	Nth    int64         `json:"nth,omitempty"`   // only this one of the calls; 0: each
	By     time.Duration `json:"by,omitempty"`
	// Proceed lets calls fail. Until then they wait, so that a server never learns of a fault before
	// the one who judges it.
	Proceed bool `json:"proceed,omitempty"`
}

// request is a line from a Control: all orders that stand.
type request struct {
	Orders  []Order  `json:"orders"`
	Literal []string `json:"literal,omitempty"` // see classOf
	Logs    []string `json:"logs,omitempty"`    // see Reach
}

// report is a line to a Control. It has one of Reply, Hit and Seen.
type report struct {
	Reply *reply `json:"reply,omitempty"`
	Hit   *Point `json:"hit,omitempty"` // the first call that Order has met
	Order int    `json:"order,omitempty"`
	Seen  *Point `json:"seen,omitempty"` // with a class
}

// reply answers a request, once its orders stand.
type reply struct {
	Met    map[int]int64 `json:"met,omitempty"` // calls, by the id of each order that stood before
	Broken string        `json:"broken,omitempty"`
	Reach  Reach         `json:"reach,omitzero"`
}

// Orders are those that a watch follows.
type Orders struct {
	boot  func() error  // of the watch's recorder, if it has one
	given chan struct{} // closed after the first request
	first sync.Once

	writing sync.Mutex

	mu       sync.Mutex
	to       *json.Encoder // nil: nobody listens
	broken   string        // why there is no watch
	reach    Reach
	literal  []string
	logs     []string
	classes  map[string]string // of recent files: to find one takes longer than the rest of a call
	standing map[int]*standing
	told     map[Point]time.Time
}

// standing is an order in effect. The lock of Orders guards what changes.
type standing struct {
	Order
	fitting, met int64 // calls
	proceed      chan struct{}
	ended        chan struct{}

	thread   uint32        // of the call that a HoldAfter has let pass
	returned chan struct{} // has a value once that thread calls again
}

func newOrders() *Orders {
	return &Orders{given: make(chan struct{}), standing: map[int]*standing{}, told: map[Point]time.Time{}}
}

// Boot is called before each start of a server under a watch that outlives it.
func (o *Orders) Boot() error {
	o.mu.Lock()
	o.reach = Reach{}
	o.mu.Unlock()
	if o.boot == nil {
		return nil
	}
	return o.boot()
}

// Obey follows a Control until its connection ends. Then its orders end, too.
func (o *Orders) Obey(conn io.ReadWriteCloser) {
	defer conn.Close()
	defer o.take(request{}, nil)
	to := json.NewEncoder(conn)
	for from := json.NewDecoder(conn); ; {
		var r request
		if from.Decode(&r) != nil {
			return
		}
		o.tell(report{Reply: o.take(r, to)})
		o.first.Do(func() { close(o.given) })
	}
}

// take replaces the orders, and returns what the earlier ones have met.
func (o *Orders) take(r request, to *json.Encoder) *reply {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.to, o.literal, o.logs, o.classes = to, r.Literal, r.Logs, map[string]string{}
	met := map[int]int64{}
	for id, s := range o.standing {
		met[id] = s.met
		if !slices.ContainsFunc(r.Orders, func(x Order) bool { return x.ID == id }) {
			close(s.ended)
			delete(o.standing, id)
		}
	}
	for _, x := range r.Orders {
		s := o.standing[x.ID]
		if s == nil {
			s = &standing{Order: x, proceed: make(chan struct{}), ended: make(chan struct{}), returned: make(chan struct{}, 1)}
			o.standing[x.ID] = s
		}
		if x.Proceed && !concurrent.IsClosed(s.proceed) {
			close(s.proceed)
		}
	}
	return &reply{Met: met, Broken: o.broken, Reach: o.reach}
}

// tell may block, so the loop of a watch never calls it.
func (o *Orders) tell(r report) {
	o.mu.Lock()
	to := o.to
	o.mu.Unlock()
	o.writing.Lock()
	defer o.writing.Unlock()
	if to != nil {
		_ = to.Encode(r) // Obey meets a broken connection, too
	}
}

// fileCall is a call of a server on its data folder.
type fileCall struct {
	Point
	from   string // the old name of what is renamed
	thread uint32
	grows  func() bool // reports whether it needs space
	// syncsAll is true for sync(2), which can only be delayed: it never fails, and names no file.
	syncsAll bool
}

const (
	// tellAgain is how soon a point is reported again. The Control knows in which part of the
	// server's life it came, and so whether it is news.
	tellAgain = time.Second
	// mostPoints bounds what is kept of a server whose names of files follow no rule.
	mostPoints = 2000
)

// meet finds the order that a call meets, nil if there is none. first says that it is its first.
func (o *Orders) meet(c fileCall) (s *standing, first bool) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.to == nil {
		return nil, false
	}
	point := Point{c.Call, o.classOf(c.File)}
	last, known := o.told[point]
	hasRoom := known || len(o.told) < mostPoints
	if time.Since(last) >= tellAgain && hasRoom && !c.syncsAll {
		o.told[point] = time.Now()
		go o.tell(report{Seen: &point})
	}
	// A delay comes last, or it would hide a call from the others.
	var delay *standing
	for _, id := range slices.Sorted(maps.Keys(o.standing)) {
		switch s := o.standing[id]; {
		case s.File == "" && o.reach.LogsOnly && !isLog(o.logs, c.File) && !s.holdsAll():
		case !s.takes(c, point.File):
		case s.Effect == Delay:
			delay = s
		default:
			return s, s.count(c)
		}
	}
	return delay, delay != nil && delay.count(c)
}

func (o *Orders) classOf(file string) string {
	if len(o.classes) == mostPoints {
		clear(o.classes)
	}
	if o.classes[file] == "" {
		o.classes[file] = classOf(file, o.literal)
	}
	return o.classes[file]
}

// holdsAll reports whether the order has met its call, and keeps the files as they are.
func (s *standing) holdsAll() bool {
	return s.met > 0 && (s.Effect == HoldBefore || s.Effect == HoldAfter)
}

func (s *standing) count(c fileCall) (first bool) {
	if s.met++; s.met == 1 {
		s.thread = c.thread
	}
	return s.met == 1
}

func (s *standing) takes(c fileCall, class string) bool {
	if s.holdsAll() {
		return true
	}
	if c.syncsAll && s.Effect != Delay {
		return false
	}
	named := s.File == class || Matches(s.File, c.File) || c.from != "" && Matches(s.File, c.from)
	if !named || s.Calls != nil && !slices.Contains(s.Calls, c.Call) || s.Effect == Fill && !c.grows() {
		return false
	}
	s.fitting++
	return s.Nth == 0 || s.fitting == s.Nth
}

// called notes that a thread's earlier call has returned.
func (o *Orders) called(thread uint32) {
	o.mu.Lock()
	defer o.mu.Unlock()
	for _, s := range o.standing {
		if s.thread == thread && len(s.returned) == 0 {
			s.returned <- struct{}{}
		}
	}
}
