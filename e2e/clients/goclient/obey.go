package main

import (
	"bufio"
	"context"
	"fmt"
	"os"
	"strconv"
	"strings"
	"sync"
	"time"
)

// groups is what both libraries can do with groups. Lists are those of session_test.go.
type groups interface {
	// consume is a member until ctx ends or an error stops it.
	consume(ctx context.Context, m *member) error
	committed(ctx context.Context, group string) ([]string, error)
	describeGroup(ctx context.Context, group string) ([]string, error)
	listGroups(ctx context.Context) ([]string, error)
	deleteGroup(ctx context.Context, group string) error
	reason(err error) string
}

type member struct {
	name, group, topic, assignor string
	session                      time.Duration
	instance                     string // "" for a dynamic member

	leave func()

	mu    sync.Mutex
	lists map[string][]string // by the command that asks for it
}

func (m *member) add(list, item string) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.lists[list] = append(m.lists[list], item)
}

func (m *member) list(name string) []string {
	m.mu.Lock()
	defer m.mu.Unlock()
	if name == "failure" && len(m.lists[name]) == 0 {
		return []string{"none"}
	}
	return m.lists[name]
}

var ok = []string{"ok"}

// puppet does what each line of its input says. session_test.go lists the commands.
type puppet struct {
	groups
	members map[string]*member
	writers *writers // nil for kafka-go
}

func obey(library string, addrs []string) error {
	p := puppet{members: map[string]*member{}}
	if library == "franz-go" {
		f, err := newFranz(addrs)
		if err != nil {
			return err
		}
		p.groups, p.writers = f, &writers{f, map[string]*writer{}}
	} else {
		p.groups = newSegment(addrs)
	}
	lines := bufio.NewScanner(os.Stdin)
	for lines.Scan() {
		ctx, cancel := context.WithTimeout(context.Background(), 90*time.Second)
		answer, err := p.do(ctx, strings.Fields(lines.Text()))
		if cancel(); err != nil {
			fmt.Fprintf(os.Stderr, "%s: %v\n", lines.Text(), err)
			answer = []string{p.failure(err)}
			if p.writers != nil {
				if err := p.writers.renewAdmin(); err != nil {
					return err
				}
			}
		}
		fmt.Println(strings.Join(answer, " "))
	}
	return lines.Err()
}

func (p puppet) failure(err error) string {
	return "error " + strings.ReplaceAll(p.reason(err), "\n", "; ")
}

func (p puppet) do(ctx context.Context, w []string) ([]string, error) {
	switch w[0] {
	case "join":
		p.join(&member{
			name: w[1], group: w[2], topic: w[3], assignor: w[4], session: millis(w[5]), instance: strings.Join(w[6:], ""),
			lists: map[string][]string{},
		})
		return ok, nil
	case "seen", "revoked", "failure":
		return p.members[w[1]].list(w[0]), nil
	case "leave":
		p.members[w[1]].leave()
		return ok, nil
	case "committed":
		return p.committed(ctx, w[1])
	case "describe-group":
		return p.describeGroup(ctx, w[1])
	case "list-groups":
		return p.listGroups(ctx)
	case "delete-group":
		return ok, p.deleteGroup(ctx, w[1])
	}
	if p.writers == nil {
		return nil, fmt.Errorf("this library has no %s", w[0])
	}
	return p.writers.do(ctx, w)
}

func (p puppet) join(m *member) {
	ctx, cancel := context.WithCancel(context.Background())
	var running sync.WaitGroup
	running.Go(func() {
		if err := p.consume(ctx, m); ctx.Err() == nil {
			m.add("failure", p.failure(err))
		}
	})
	m.leave = func() {
		cancel()
		running.Wait()
	}
	p.members[m.name] = m
}

func number(word string) int {
	n, err := strconv.Atoi(word)
	if err != nil {
		fail(err)
	}
	return n
}

func millis(word string) time.Duration { return time.Duration(number(word)) * time.Millisecond }
