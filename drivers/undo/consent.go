package undo

import (
	"context"
	"encoding/json"
	"path/filepath"
	"slices"

	"soak/internal/input/consent"
)

// Ask returns nil if the list is of the user's own run, or if the user agrees to its commands.
func (b *Book) Ask(ctx context.Context) error {
	if b.isOwn() {
		return nil
	}
	l := b.List()
	request := consent.Request{Source: b.file, Key: l.consentKey(), Hint: "add --yes; soak list shows your own runs"}
	l.Brokers = slices.Clone(l.Brokers)
	for i, broker := range l.Brokers {
		if broker.Target != Kubernetes { // a container is healed by its id, whatever its name says
			l.Brokers[i].Name = broker.Container
		}
	}
	request.Lines = l.Commands()
	return consent.Require(ctx, request)
}

func (b *Book) isOwn() bool {
	return consent.Known(b.List().consentKey()) || consent.MadeInPlace(filepath.Dir(b.file))
}

// consentKey covers all that says what is started, and where. The rest changes with each fault.
func (l List) consentKey() string {
	fixed := List{Run: l.Run, Engine: l.Engine, Dir: l.Dir, Kubernetes: l.Kubernetes, Brokers: l.Brokers}
	text, _ := json.Marshal(fixed) // strings and numbers cannot fail
	return consent.Key(File, string(text))
}
