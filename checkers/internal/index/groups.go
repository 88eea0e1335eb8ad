package index

import (
	"maps"
	"slices"

	"soak/history"
)

// Commits holds a group's commits, its fetches of offsets, and the transactions that carry its
// commits. nil is an empty one.
func (r *Operations) Commits(group string) *OperationLog { return r.commits[group] }

// Groups are those with Commits, ascending.
func (r *Operations) Groups() []string { return slices.Sorted(maps.Keys(r.commits)) }

func (r *Operations) addTagged(op *history.Operation) {
	var group string
	switch p := op.Payload().(type) {
	case *history.OffsetCommitOp:
		group = p.Group
	case *history.OffsetFetchOp:
		group = p.Group
	case *history.TransactionOp:
		group = p.Group
	case *history.DeliveryOp:
		r.addDelivery(op, p)
	}
	if group == "" {
		return
	}
	if r.commits[group] == nil {
		r.commits[group] = &OperationLog{spill: r.spill, code: committedOrFetched}
	}
	r.commits[group].add(op)
}

// committedOrFetched codes an operation of Commits. One that is read is valid until the next one.
func committedOrFetched(c *coder, op *history.Operation) *history.Operation {
	var kind history.PayloadKind
	if c.reads {
		op = &c.operation
		*op = history.Operation{}
	} else {
		kind = op.Payload().PayloadKind()
	}
	name(c, &kind)
	c.head(op)
	switch kind {
	case history.KindOffsetCommit:
		c.committed(payloadOf(c, op, &c.commit))
	case history.KindOffsetFetch:
		c.fetched(payloadOf(c, op, &c.fetch))
	case history.KindTransaction:
		c.transaction(payloadOf(c, op, new(history.TransactionOp)), op.Invoke)
	}
	return op
}

// payloadOf is the payload to write, or the memory to read it into.
func payloadOf[P history.Payload](c *coder, op *history.Operation, memory P) P {
	if c.reads {
		c.tagged.Payload, op.Tagged = memory, &c.tagged
	}
	return op.Tagged.Payload.(P)
}

func (c *coder) committed(p *history.OffsetCommitOp) {
	c.attempt(&p.Attempt)
	name(c, &p.Group)
	name(c, &p.Member)
	name(c, &p.Instance)
	number(c, &p.Generation)
	c.txnID(&p.Txn)
	c.groupOffsets(&p.Offsets)
}

func (c *coder) fetched(p *history.OffsetFetchOp) {
	c.attempt(&p.Attempt)
	name(c, &p.Group)
	c.flag(&p.Stable)
	c.flag(&p.Final)
	c.groupOffsets(&p.Offsets)
}

// groupOffsets codes the strings once for neighbours that share them, as most do.
func (c *coder) groupOffsets(all *[]history.GroupOffset) {
	var last history.GroupOffset
	elements(c, all, func(o *history.GroupOffset) {
		same := !c.reads && o.Topic == last.Topic && o.Metadata == last.Metadata && o.Outcome == last.Outcome
		switch c.flag(&same); {
		case !same:
			name(c, &o.Topic)
			c.text(&o.Metadata)
			name(c, &o.Outcome)
		case c.reads:
			*o = last
		}
		number(c, &o.Partition)
		c.after(last.Offset, &o.Offset)
		last = *o
	})
}
