package probe

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/twmb/franz-go/pkg/kerr"
	"golang.org/x/sync/errgroup"
)

// stock is a set that checks share. The zero value is empty.
type stock[T comparable] struct {
	mu    sync.Mutex
	items []T
}

func (s *stock[T]) add(item T) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if !slices.Contains(s.items, item) {
		s.items = append(s.items, item)
	}
}

func (s *stock[T]) forget(item T) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.items = slices.DeleteFunc(s.items, func(x T) bool { return x == item })
}

func (s *stock[T]) all() []T {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Clone(s.items)
}

func (s *stock[T]) take() (item T, have bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if have = len(s.items) > 0; have {
		last := len(s.items) - 1 // the newest member has most of its session left
		item, s.items = s.items[last], s.items[:last]
	}
	return item, have
}

func (s *stock[T]) takeOr(make func() (T, error)) (T, error) {
	if item, have := s.take(); have {
		return item, nil
	}
	return make()
}

// made is what may exist on the server. Each thing is added before the request that makes it.
type made struct {
	names  atomic.Int64
	topics stock[string]
	groups stock[*member]
	open   stock[string] // transactional ids
}

func (p *prober) newName(kind string) string {
	return fmt.Sprintf("%s%s-%d", p.Prefix, kind, p.made.names.Add(1))
}

func (p *prober) newTopicName() string {
	name := p.newName("probe")
	p.made.topics.add(name)
	return name
}

// removeAll also runs after an interruption. An open transaction would keep its group, and a group
// that reads a topic could have it created again. So topics come last.
func (p *prober) removeAll() {
	removeEach(p, p.made.open.all(), func(t *trial, id string) (string, error) {
		_, err := t.newProducer(&id)
		return "an open transaction of " + id, err
	})
	removeEach(p, p.made.groups.all(), func(t *trial, m *member) (string, error) {
		if m.id != "" {
			t.leave(m) // if that fails, so does the deletion
		}
		err := t.deleteGroup(m)
		if has(err, kerr.GroupIDNotFound) || has(err, kerr.GroupAuthorizationFailed) && m.id == "" && has(t.heartbeat(m), kerr.GroupAuthorizationFailed) {
			err = nil // it was never created
		}
		return "the group " + m.name, err
	})
	removeEach(p, p.made.topics.all(), func(t *trial, name string) (string, error) {
		err := t.delete(name)
		if has(err, kerr.UnknownTopicOrPartition) {
			err = nil
		}
		if err != nil {
			if described, unknown := t.lookUp(name); described == nil && unknown == nil || has(unknown, kerr.TopicAuthorizationFailed) {
				err = nil // it was never created
			}
		}
		return "the topic " + name, err
	})
}

// removeEach takes one timeout at most, and reports what is left.
func removeEach[T any](p *prober, items []T, remove func(*trial, T) (what string, err error)) {
	ctx, cancel := p.patience.bound(context.WithoutCancel(p.ctx))
	defer cancel()
	var all errgroup.Group
	all.SetLimit(8)
	for _, item := range items {
		all.Go(func() error {
			t := p.begin(check{}, anyVersion)
			t.ctx = ctx
			if what, err := remove(t, item); err != nil {
				p.mu.Lock()
				defer p.mu.Unlock()
				p.report.Left = append(p.report.Left, fmt.Sprintf("%s: %v", what, err))
			}
			return nil
		})
	}
	all.Wait()
}
