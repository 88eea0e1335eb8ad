package broker

import (
	"context"
	"encoding/json"
	"net/http"
	"net/http/pprof"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"
	"github.com/prometheus/client_golang/prometheus/promhttp"

	"soak/broker/core"
	"soak/internal/node/faultshim"
)

// statsTimeout bounds how long an admin request waits for the loop.
const statsTimeout = time.Second

// status is what /status answers with.
type status struct {
	core.Stats
	ClientConnections int           `json:"client_connections"`
	BytesInFlight     int64         `json:"bytes_in_flight"`
	PeerFramesDropped map[int32]int `json:"peer_frames_dropped"`
}

// admin answers on the admin port: /healthz (the loop turns), /readyz (registered, a leader is known), /status, /metrics,
// /debug/pprof and, of a broker with a fault shim, /fault-shim.
type admin struct {
	stats   func(context.Context) (core.Stats, error)
	clients *clients
	peers   *peers
	faults  *faultshim.Server // nil: none
}

func (a *admin) handler() http.Handler {
	reg := prometheus.NewRegistry()
	reg.MustRegister(collectors.NewGoCollector(), collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}), a)
	mux := http.NewServeMux()
	handle := func(path string, answer func(http.ResponseWriter, core.Stats)) {
		mux.HandleFunc("GET "+path, func(w http.ResponseWriter, r *http.Request) {
			if s, err := a.ask(r.Context()); err != nil {
				http.Error(w, err.Error(), http.StatusServiceUnavailable)
			} else {
				answer(w, s)
			}
		})
	}
	handle("/healthz", func(w http.ResponseWriter, _ core.Stats) { writeText(w, "ok\n") })
	handle("/readyz", func(w http.ResponseWriter, s core.Stats) {
		if s.Ready {
			writeText(w, "ready\n")
		} else {
			http.Error(w, "not ready: not registered, or no leader is known", http.StatusServiceUnavailable)
		}
	})
	handle("/status", func(w http.ResponseWriter, s core.Stats) {
		st := status{Stats: s, ClientConnections: a.clients.count(), BytesInFlight: a.clients.flying(), PeerFramesDropped: map[int32]int{}}
		for id, p := range a.peers.senders {
			st.PeerFramesDropped[id] = int(p.dropped.Load())
		}
		w.Header().Set("Content-Type", "application/json")
		e := json.NewEncoder(w)
		e.SetIndent("", "  ")
		_ = e.Encode(st) // the client is gone; there is nobody to tell
	})
	mux.Handle("GET /metrics", promhttp.HandlerFor(reg, promhttp.HandlerOpts{}))
	if a.faults != nil {
		mux.Handle("/fault-shim", a.faults.Handler())
		mux.Handle("/fault-shim/", a.faults.Handler())
	}
	mux.HandleFunc("GET /debug/pprof/", pprof.Index)
	mux.HandleFunc("GET /debug/pprof/cmdline", pprof.Cmdline)
	mux.HandleFunc("GET /debug/pprof/profile", pprof.Profile)
	mux.HandleFunc("GET /debug/pprof/symbol", pprof.Symbol)
	mux.HandleFunc("GET /debug/pprof/trace", pprof.Trace)
	return mux
}

func writeText(w http.ResponseWriter, s string) {
	_, _ = w.Write([]byte(s)) // the client is gone; there is nobody to tell
}

func (a *admin) ask(ctx context.Context) (core.Stats, error) {
	ctx, cancel := context.WithTimeout(ctx, statsTimeout)
	defer cancel()
	return a.stats(ctx)
}
