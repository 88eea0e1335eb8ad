package search

import (
	"context"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/internal/kafka/request"
	"soak/protocol/internal/protocolrules"
)

// A ruled sequence has requests that the reference broker lacks. Package protocolrules judges it.
// If the second server has these requests, the error codes of the two are also compared.

func (q sequence) isRuled() bool {
	return slices.ContainsFunc(q, func(s *step) bool { return s.settles || s.kind != nil && s.kind.ruled })
}

// useRules makes a play a ruled one.
func (p *play) useRules() {
	p.coordinators = &playCoordinators{play: p}
	p.world.ruledGroups = protocolrules.NewGroups(p.coordinators, p.stage.traits.memberSession)
	p.acls = protocolrules.NewACLs()
}

func (p *play) isRuled() bool { return p.acls != nil }

// doByRules is do for a ruled play.
func (p *play) doByRules(ctx context.Context, i int) {
	s := p.steps[i]
	p.results = append(p.results, result{after: i})
	r := &p.results[i]
	p.coordinators.ctx = ctx
	p.coordinators.last = nil
	req, err := p.request(ctx, s, s.fields)
	if err != nil || req.GetVersion() != s.version {
		r.void = true
		return
	}
	r.text = p.world.literalText(s)
	breach := p.prepareByRules(ctx, s)
	if join, isJoin := req.(*kmsg.JoinGroupRequest); isJoin && breach == nil {
		breach = p.world.ruledGroups.JoinClassic(s.actor, join)
	} else if breach == nil {
		breach = p.awaitRules(ctx, p.pace.lag, func() *protocolrules.Breach { return p.sendByRules(ctx, s, r) })
	}
	p.stage.compared(s, breach != protocolrules.Undecided)
	found := p.differencesByRules(s, i, breach)
	for _, d := range found {
		seen := sighting{difference: d, play: p, steps: p.steps[:i+1], results: p.results, got: r.outcome}
		if r.view == nil && r.lost == "" { // the step itself was not sent
			seen.ofRules = p.coordinators.last
		}
		p.found = append(p.found, seen)
	}
	hasDiffered := breach != nil || len(found) > 0
	losesState := hasDiffered && !breach.IsOfDescription()
	p.ended = losesState || r.lost != ""
	r.void = breach == protocolrules.Undecided
}

// prepareByRules tells the rules of the topics, and lets the groups of a step settle if it says so.
func (p *play) prepareByRules(ctx context.Context, s *step) *protocolrules.Breach {
	w := p.world
	if s.kind.route != toGroup {
		return nil
	}
	topics := map[string]protocolrules.Topic{}
	for name, t := range w.topics {
		if t.deleted {
			w.ruledGroups.NoteDeletion(w.fullName(name))
		}
		if !t.exists {
			continue
		}
		if t.id == [16]byte{} {
			p.locate(ctx, name)
		}
		if t.id == [16]byte{} {
			return protocolrules.Undecided
		}
		topics[w.fullName(name)] = protocolrules.Topic{ID: t.id, Partitions: len(t.partitions), Recreated: t.deleted}
	}
	w.ruledGroups.SetTopics(topics)
	if !s.settles {
		return nil
	}
	for _, named := range slices.Concat(s.fields.list("Groups"), s.fields.list("GroupIDs")) {
		name, _ := named.(symbol)
		if breach := p.settle(ctx, w.fullName(name.name)); breach != nil {
			return breach
		}
	}
	return nil
}

// settle returns why a group is not settled in time; nil if it is.
func (p *play) settle(ctx context.Context, group string) *protocolrules.Breach {
	check := func() *protocolrules.Breach { return p.world.ruledGroups.Settle(group) }
	breach := p.awaitRules(ctx, p.settlingTime(group), check)
	if breach != nil && breach.Grace > 0 {
		return p.awaitRules(ctx, breach.Grace, check)
	}
	return breach
}

// settlingTime allows for a new assignment once a second, and for a regex that is resolved every 10
// s, as in Kafka.
func (p *play) settlingTime(group string) time.Duration {
	const assigning, resolving = 2 * time.Second, 12 * time.Second
	if p.world.ruledGroups.HasHadRegex(group) {
		return 2*p.pace.lag + assigning + resolving
	}
	return 2*p.pace.lag + assigning
}

// awaitRules repeats a check for as long as its breach may pass.
func (p *play) awaitRules(ctx context.Context, patience time.Duration, check func() *protocolrules.Breach) *protocolrules.Breach {
	breach := protocolrules.Undecided
	for again := p.retries(patience); again(ctx); {
		breach = check()
		if breach == nil || !breach.MayPass {
			break
		}
		_, isKnown := p.known[breach.Signature]
		if isKnown && breach.IsOfDescription() && p.sought == nil {
			break
		}
		if p.isOutOfTime() {
			return protocolrules.Undecided
		}
	}
	isUnserved := breach != nil && breach.Kind == protocolrules.Unanswered
	lacksCoordinator := isUnserved && p.world.down // its only replica may be down
	if ctx.Err() != nil || p.stage.cluster.Crashed() != nil || lacksCoordinator {
		return protocolrules.Undecided
	}
	return breach
}

// sendByRules sends a step, and has each broker's response judged.
func (p *play) sendByRules(ctx context.Context, s *step, r *result) *protocolrules.Breach {
	sentAt := p.stage.cluster.Now()
	r.outcome, _ = p.exchange(ctx, s, nil, 0)
	if r.lost != "" {
		return nil // differencesByRules reports that
	}
	if s.kind.route == toGroup && slices.ContainsFunc(r.view.codes(), passing.has) {
		return protocolrules.Unserved(s.kind.key)
	}
	if slices.ContainsFunc(r.view.codes(), waited.has) {
		// It may have had its effect, or not, so it is not sent again. If it always ends like this, it is
		// a finding; other sequences show that for the requests which need no rules.
		if s.kind.ruled {
			return protocolrules.Unserved(s.kind.key)
		}
		return protocolrules.Undecided
	}
	for _, x := range r.exchanges {
		if breach := p.acls.Observe(x.request, x.response); breach != nil {
			return breach
		}
		if breach := p.world.ruledGroups.Observe(s.actor, x.request, x.response, sentAt); breach != nil {
			return breach
		}
	}
	return nil
}

// differencesByRules has the breach of step i, or else what any response may do wrong.
func (p *play) differencesByRules(s *step, i int, breach *protocolrules.Breach) []*difference {
	got := p.results[i].outcome
	switch {
	case breach == protocolrules.Undecided:
		return nil
	case breach != nil:
		return []*difference{p.differenceOf(s, breach)}
	}
	if found := compareAlone(s, p, got); len(found) > 0 || i >= len(p.reference) {
		return found
	}
	second := p.reference[i]
	bothRefuse := !second.void && second.view.refusal() != 0 && got.view.refusal() != 0
	if bothRefuse && second.view.refusal() != got.view.refusal() && !s.namesEarlierEpoch() {
		return compare(s, p, got, second.outcome)
	}
	return nil
}

// namesEarlierEpoch is true for a step whose response depends on how a server counts its epochs.
func (s *step) namesEarlierEpoch() bool {
	isEarlier := func(value any) bool {
		epoch, _ := value.(symbol)
		return epoch.plus < 0
	}
	return s.has("MemberEpoch", isEarlier) || s.has("Generation", isEarlier)
}

func (p *play) differenceOf(s *step, breach *protocolrules.Breach) *difference {
	d := &difference{step: s, world: p.world, traits: &p.stage.traits, breach: breach}
	d.harm, d.consequence = Harm(breach.Kind), breach.Consequence
	d.parts = !breach.IsOfDescription()
	if breach.MayPass || breach.Kind == protocolrules.Unanswered { // so a starved machine may explain it
		d.got = silent
	}
	return d
}

// playCoordinators implements protocolrules.Coordinator.
type playCoordinators struct {
	*play
	ctx  context.Context // of the current step
	last *exchange       // that the rules have made during that step; nil: none
}

func (c *playCoordinators) Now() time.Time { return c.stage.cluster.Now() }

func (c *playCoordinators) brokerOf(group string) int32 {
	return c.coordinator(c.ctx, request.OfGroup, c.world.short(group))
}

// isMoving reports whether a coordinator was not ready, and then has it looked up again.
func (c *playCoordinators) isMoving(req kmsg.Request, resp kmsg.Response) bool {
	refusal := code(request.Code(resp))
	c.stage.countCode(kmsg.Key(req.Key()), req.GetVersion(), refusal)
	c.world.ruledGroups.NoteDoubt(resp)
	if !passing.has(refusal) {
		return false
	}
	clear(c.world.coordinators)
	return true
}

func (c *playCoordinators) Ask(group string, req kmsg.Request) kmsg.Response {
	for again := c.retries(c.pace.response); again(c.ctx); {
		resp := c.stage.ask(c.ctx, c.brokerOf(group), req, c.pace.response)
		c.last = &exchange{request: req, response: resp}
		if resp == nil {
			c.closings++ // the node may have crashed
			return nil
		}
		if !c.isMoving(req, resp) {
			return resp
		}
	}
	return nil
}

func (c *playCoordinators) Begin(group string, req kmsg.Request) protocolrules.PendingRequest {
	version, offered := c.stage.traits.nearest(kindOf(kmsg.Key(req.Key())), req.MaxVersion())
	if !offered {
		return nil
	}
	req.SetVersion(version)
	c.last = &exchange{request: req}
	pending := &pendingRequest{playCoordinators: c, flight: flight{request: req, part: part{broker: c.brokerOf(group)}}}
	pending.conn = c.stage.send(c.ctx, pending.part.broker, req)
	if pending.conn == nil {
		return nil
	}
	return pending
}

// pendingRequest implements protocolrules.PendingRequest.
type pendingRequest struct {
	*playCoordinators
	flight
	ended bool
}

func (r *pendingRequest) Poll() (kmsg.Response, bool) {
	patience := r.pace.response
	if key := kmsg.Key(r.flight.request.Key()); key == kmsg.JoinGroup || key == kmsg.SyncGroup {
		patience = 50 * time.Millisecond // it may wait for the other members
	}
	resp, lost := r.await(r.ctx, &r.flight, patience)
	r.ended = lost != silent
	r.last = &exchange{request: r.flight.request, response: resp}
	if resp != nil {
		r.isMoving(r.flight.request, resp)
	}
	return resp, r.ended
}

func (r *pendingRequest) Close() {
	if !r.ended { // otherwise the connection is closed, or serves other requests
		r.conn.Close()
	}
}

// learnRuledFeatures sends a harmless request of each. A server may advertise one that is turned
// off.
func (st *stage) learnRuledFeatures(ctx context.Context) {
	const stranger = "soak-first"
	anyACL := kmsg.NewPtrDescribeACLsRequest()
	anyACL.ResourceType, anyACL.ResourcePatternType = kmsg.ACLResourceTypeAny, kmsg.ACLResourcePatternTypeAny
	anyACL.Operation, anyACL.PermissionType = kmsg.ACLOperationAny, kmsg.ACLPermissionTypeAny
	beat := kmsg.NewPtrConsumerGroupHeartbeatRequest()
	beat.Group, beat.MemberID, beat.MemberEpoch = stranger, stranger, 1
	features := []struct {
		name   feature
		change kmsg.Key
		probe  kmsg.Request
	}{
		{consumerGroups, kmsg.ConsumerGroupHeartbeat, beat},
		{shareGroups, kmsg.ShareGroupHeartbeat, request.ShareGroupHeartbeat(stranger, stranger, 1)},
		{acls, kmsg.CreateACLs, anyACL},
	}
	off := append(codeSet{kerr.UnsupportedVersion}, forbidden...)
	st.traits.ruled = nil
	for _, f := range features {
		_, offered := st.traits.versions[f.change]
		lacksGroups := f.name != acls && slices.Contains(st.without, string(groups))
		if !offered || lacksGroups {
			continue
		}
		resp := st.ask(ctx, st.cluster.Brokers()[0], f.probe, searching.response)
		if resp != nil && !off.has(code(request.Code(resp))) {
			st.traits.ruled = append(st.traits.ruled, f.name)
		}
	}
	if len(st.traits.ruled) > 0 {
		st.learnMemberSession(ctx)
	}
}

// learnMemberSession takes the shorter one, or 0 if the server does not say both.
func (st *stage) learnMemberSession(ctx context.Context) {
	st.traits.memberSession = st.brokerMillis(ctx, "group.consumer.session.timeout.ms", 0)
	if slices.Contains(st.traits.ruled, shareGroups) {
		share := st.brokerMillis(ctx, "group.share.session.timeout.ms", 0)
		st.traits.memberSession = min(st.traits.memberSession, share)
	}
}
