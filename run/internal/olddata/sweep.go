package olddata

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"time"
)

const (
	sweepLimit = 45 * time.Second
	// sweepBatch keeps each request within the time that a slow controller has for it.
	sweepBatch = 50
)

// ofRound matches the names of record topics, of workloads' topics and groups, and of those that
// the load creates and deletes. A server may have topics of its own with any other name.
var ofRound = regexp.MustCompile(`^(r\d+\.|soak-|meta-\d|auto-\d)`)

func ofRounds(names []string) []string {
	return slices.DeleteFunc(names, func(name string) bool { return !ofRound.MatchString(name) })
}

// Sweep deletes the topics of all rounds so far.
func (k *Keeper) Sweep(ctx context.Context) error {
	if k.c.NoDeletion {
		return errors.New("the server deletes no topics")
	}
	ctx, cancel := context.WithTimeout(ctx, sweepLimit)
	defer cancel()
	err := persist(ctx, func() error {
		topics, err := k.admin.ListTopics(ctx)
		left := ofRounds(topics.Names())
		if err != nil || len(left) == 0 {
			return err
		}
		for batch := range slices.Chunk(left, sweepBatch) {
			if _, err := k.admin.DeleteTopics(ctx, batch...); err != nil {
				return err
			}
		}
		return fmt.Errorf("%d are still there, such as %s", len(left), left[0])
	})
	if err != nil {
		return fmt.Errorf("deleting the topics of earlier rounds: %w", err)
	}
	return nil
}

// SweepGroups deletes their groups. One that still has a member stays until the next time.
func (k *Keeper) SweepGroups(ctx context.Context) error {
	if k.member == nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, sweepLimit)
	defer cancel()
	groups, err := k.admin.ListGroups(ctx)
	if left := ofRounds(groups.Groups()); err == nil && len(left) > 0 {
		_, err = k.admin.DeleteGroups(ctx, left...)
	}
	if err != nil {
		return fmt.Errorf("deleting the groups of earlier rounds: %w", err)
	}
	return nil
}
