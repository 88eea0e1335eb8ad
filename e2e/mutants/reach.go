package main

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"os"
	"slices"

	"golang.org/x/sync/errgroup"
)

// A seed in which a changed condition never gives another answer is the same run with and without
// the change. One pass over the seeds finds those for all mutants, and spares most of their runs.
// It evaluates conditions three times, so it assumes that they have no effects.

const probe = `
var differed%[1]s bool

func differs%[1]s(was, is func() bool) (always bool) {
	if always = true; !differed%[1]s {
		defer func() {
			if recover() != nil || differed%[1]s {
				differed%[1]s = true
				println("differs %[1]s")
			}
		}()
		differed%[1]s = was() != is()
	}
	return always
}
`

// probed is a file's source in which its mutants' conditions report their first other answer.
func probed(source []byte, mutants []mutant) []byte {
	type insertion struct {
		at, order int
		text      string
	}
	var all []insertion
	for _, m := range mutants { // conditions nest, so the longer one opens first
		all = append(all,
			insertion{m.from, -m.to, fmt.Sprintf("(differs%s(func() bool { return %s }, func() bool { return %s }) && (", m.id(), m.Was, m.Is)},
			insertion{m.to, 0, "))"}, insertion{len(source), 0, fmt.Sprintf(probe, m.id())})
	}
	slices.SortFunc(all, func(a, b insertion) int { return cmp.Or(cmp.Compare(a.at, b.at), cmp.Compare(a.order, b.order)) })
	var out []byte
	done := 0
	for _, in := range all {
		out, done = append(append(out, source[done:in.at]...), in.text...), in.at
	}
	return append(out, source[done:]...)
}

// reach gives each mutant the seeds in which it changes a decision. It is also the control: if the
// unmodified broker failed, every change would count as found.
func reach(ctx context.Context, mutants []mutant, o options) ([][]uint64, error) {
	files := map[string][]byte{}
	for _, m := range mutants {
		source, err := os.ReadFile(m.File)
		if err != nil {
			return nil, err
		}
		files[m.File] = probed(source, slices.DeleteFunc(slices.Clone(mutants), func(x mutant) bool { return x.File != m.File }))
	}
	soak, remove, err := build(ctx, files)
	if err != nil {
		return nil, err
	}
	defer remove()
	said := make([]bytes.Buffer, o.seeds)
	g, ctx := errgroup.WithContext(ctx)
	g.SetLimit(o.jobs)
	for i := range said {
		g.Go(func() error { // a process for each seed, as a condition reports only once
			seed, by, err := firstFailure(ctx, soak, []uint64{uint64(i + 1)}, &said[i])
			if err == nil && seed != 0 {
				err = fmt.Errorf("the unmodified broker fails seed %d: %s", seed, by)
			}
			return err
		})
	}
	if err := g.Wait(); err != nil {
		return nil, err
	}
	seeds := make([][]uint64, len(mutants))
	for k, m := range mutants {
		for i := range said {
			if bytes.Contains(said[i].Bytes(), []byte("differs "+m.id())) {
				seeds[k] = append(seeds[k], uint64(i+1))
			}
		}
	}
	return seeds, nil
}
