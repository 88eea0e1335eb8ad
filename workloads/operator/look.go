package operator

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
	"soak/internal/kafka/request"
)

// leaders stands for whichever nodes lead the topic and coordinate the group.
const leaders = 0

// states are values by what they are of.
type states map[string]string

func (s states) list() (all []history.State) {
	for _, of := range slices.Sorted(maps.Keys(s)) {
		all = append(all, history.State{Of: of, Value: s[of]})
	}
	return all
}

func settingOf(key string) string { return "the setting " + key }
func configOf(key string) string  { return "the topic's " + key }

// watcher looks at one node, one look after the other.
type watcher struct {
	*actor
	node        int32
	first, last states
	missed      int // looks in a row without the old offset
}

// look records nothing unless it has all responses.
func (w *watcher) look(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, tryWithin)
	defer cancel()
	began, now, read := w.env.Now(), states{}, w.readBroker
	if w.node == leaders {
		read = w.readState
	}
	if err := read(ctx, now); err != nil {
		return err
	}
	news := maps.Clone(now)
	for of, before := range w.last {
		if news[of] = now[of]; now[of] == before {
			delete(news, of)
		}
	}
	if w.last = now; w.first == nil {
		w.first = now
	}
	w.env.Record(&history.Operation{
		Client: clientID, Node: w.node, Invoke: began, Complete: w.env.Now(), Outcome: history.OK, Tagged: history.Tag(&history.LookOp{News: news.list()}),
	})
	return nil
}

func (w *watcher) lags() bool {
	for of, value := range w.wanted {
		if shown, has := w.last[of]; has && shown != value {
			return true
		}
	}
	return false
}

// ask uses a new connection, so that it meets the broker's present certificate.
func (w *watcher) ask(ctx context.Context, id string, requests ...kmsg.Request) (all []kmsg.Response, err error) {
	client, err := w.open(kgo.SeedBrokers(w.addrs[w.node]), kgo.ClientID(id), kgo.WithContext(ctx))
	if err != nil {
		return nil, err
	}
	defer client.Close()
	for _, req := range requests {
		resp, err := client.SeedBrokers()[0].Request(ctx, req)
		if err != nil {
			return nil, fmt.Errorf("%s to n%d: %w", kmsg.NameForKey(req.Key()), w.node, err)
		}
		all = append(all, resp)
	}
	return all, nil
}

// public values are surely no secrets or addresses.
var public = regexp.MustCompile(`^(-?[\d.]+(E-?\d+)?|true|false)$`)

// ofOthers reports whether faults change a setting: reassignments, or a rise of feature levels.
func ofOthers(key string) bool {
	return key == "min.insync.replicas" || strings.Contains(key, "throttled")
}

func (w *watcher) readBroker(ctx context.Context, into states) error {
	got, err := w.ask(ctx, clientID, request.DescribeBrokerConfigs(nil, w.node), request.DescribeTopicConfigs(nil, w.topic))
	if err == nil {
		err = errors.Join(request.Err(got[0], nil), request.Err(got[1], nil))
	}
	if err != nil {
		return err
	}
	for _, c := range request.ConfigsOf(got[0]) {
		if c.Value == nil || !public.MatchString(*c.Value) || ofOthers(c.Name) {
			continue
		}
		if into[settingOf(c.Name)] = *c.Value; c.Source == kmsg.ConfigSourceDefaultConfig {
			into[settingOf(c.Name)] += history.DefaultMark
		}
	}
	for _, c := range request.ConfigsOf(got[1]) {
		if c.Value == nil || strings.Contains(c.Name, "throttled") {
			continue
		}
		if into[configOf(c.Name)] = *c.Value; c.Source != kmsg.ConfigSourceDynamicTopicConfig {
			into[configOf(c.Name)] = "the broker's" + history.DefaultMark
		}
	}
	if w.first == nil && into[configOf(marker)] != firstMark {
		return fmt.Errorf("n%d does not show the configs of %s", w.node, w.topic)
	}
	if w.env.Security == nil {
		return nil
	}
	return w.readAsGuest(ctx, into)
}
