package dependency

import (
	"bytes"
	"maps"
	"regexp"
	"slices"
	"strings"
)

// Route is a kind of HTTP request: its method and its path, without query and ids. A path may hold
// a secret, so only the method is shown.
type Route string

// Method is GET, POST or another.
func (r Route) Method() string {
	method, _, _ := strings.Cut(string(r), " ")
	return method
}

// Bounds on the routes that are counted, and on those that fail in turn.
const mostRoutes, mostUsual = 256, 4

// varying are a query, and the parts of a path that have a digit.
var varying = regexp.MustCompile(`\?.*|[^/?]*\d[^/?]*`)

// noteRoute takes what begins with a request line. It needs mu.
func (w *Watch) noteRoute(request []byte) Route {
	words := bytes.SplitN(request, []byte(" "), 3)
	route := Route(string(words[0]) + " " + string(varying.ReplaceAll(words[1], nil)))
	if w.routes[route] > 0 || len(w.routes) < mostRoutes {
		w.routes[route]++
	}
	return route
}

// Routes are those that most records have taken since Learn.
func (w *Watch) Routes() []Route {
	w.mu.Lock()
	defer w.mu.Unlock()
	seldom := func(r Route) bool { return w.routes[r] < 2 || 2*w.routes[r] <= w.facts.Reached[0] }
	usual := slices.DeleteFunc(slices.Sorted(maps.Keys(w.routes)), seldom)
	return usual[:min(len(usual), mostUsual)]
}
