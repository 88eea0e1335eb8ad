package search

import (
	"cmp"
	"context"
	"errors"
	"reflect"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/internal/kafka/request"
)

// flight is a request that is on its way.
type flight struct {
	step    *step
	part    part
	request kmsg.Request
	conn    Conn // nil: it could not be sent
	sent    time.Time

	extraBytes bool // followed its response
}

// retries returns a function that is true at once, and then after growing pauses, for so long.
func (p *play) retries(patience time.Duration) func(context.Context) bool {
	c, pause := p.stage.cluster, time.Duration(0)
	end := c.Now().Add(patience)
	return func(ctx context.Context) bool {
		if pause > 0 {
			if !c.Now().Before(end) || c.Crashed() != nil {
				return false
			}
			p.sleep(ctx, pause)
		}
		pause = min(2*pause+5*time.Millisecond, 500*time.Millisecond)
		return ctx.Err() == nil
	}
}

// sleep lets another play have the machine meanwhile, unless a brief timer runs.
func (p *play) sleep(ctx context.Context, d time.Duration) {
	const long = 100 * time.Millisecond
	wait := func() { p.stage.cluster.Sleep(ctx, d) }
	if d < long || !p.ticks.IsZero() {
		wait()
		return
	}
	p.aside(wait)
}

// request makes a step's request in the version nearest to its own that the server has.
func (p *play) request(ctx context.Context, s *step, fields object) (kmsg.Request, error) {
	version, offered := p.stage.traits.nearest(s.kind, s.version)
	if !offered || version != s.version && p.expected != nil || p.stage.avoids(s.kind.key, s.version) {
		return nil, errVoid
	}
	void := false
	fields.walk(func(f *field) {
		if name, is := f.value.(symbol); is && f.name == "Topic" {
			p.locate(ctx, name.name)
			creates := s.is(kmsg.Metadata) && (version < metadataWithoutCreation || p.stage.traits.alwaysCreates)
			void = void || creates && !p.world.topic(name.name).exists
		} else if is && name.name == "id" {
			p.locate(ctx, name.of)
		}
	})
	if void || s.elsewhere && len(p.world.up()) < 2 {
		return nil, errVoid
	}
	return build(s.kind, version, fields, p.world)
}

// requestFor is request for a part of a step. The first part of a Produce mostly is the whole step,
// whose request has just been made, and batches take long to make.
func (p *play) requestFor(ctx context.Context, s *step, part object) (kmsg.Request, error) {
	whole := p.unsent
	p.unsent = nil
	if whole != nil && s.is(kmsg.Produce) && reflect.DeepEqual(part, s.fields) {
		return whole, nil
	}
	return p.request(ctx, s, part)
}

// launch sends a part. It is false if a symbol has lost its value.
func (p *play) launch(ctx context.Context, s *step, to part) (*flight, bool) {
	req, err := p.requestFor(ctx, s, to.fields)
	if err != nil {
		return nil, false
	}
	p.world.sending(s, req)
	f := &flight{step: s, part: to, request: req, sent: p.stage.cluster.Now()}
	f.conn = p.stage.send(ctx, to.broker, req)
	return f, true
}

// land waits for a flight's response. A flight that stays silent can be landed again.
func (p *play) land(ctx context.Context, f *flight, patience time.Duration) (got outcome) {
	resp, lost := p.await(ctx, f, patience)
	if resp != nil {
		got.view = p.receive(f, resp)
	} else if lost == "" {
		got.view = object{}
	}
	got.lost, got.extraBytes = lost, f.extraBytes
	got.exchanges = []exchange{{f.part.broker, f.request, resp, got.view}}
	return got
}

// await returns neither a response nor its loss for a Produce with acks 0.
func (p *play) await(ctx context.Context, f *flight, patience time.Duration) (_ kmsg.Response, lost word) {
	if f.conn == nil {
		return nil, closed
	}
	if produce, is := f.request.(*kmsg.ProduceRequest); is && produce.Acks == 0 {
		p.kept = append(p.kept, f.conn) // the server may close it, instead of an error
		return nil, ""
	}
	resp, err := f.conn.Await(ctx, patience)
	switch {
	case errors.Is(err, ErrWaiting):
		return nil, silent
	case errors.Is(err, ErrExtraBytes):
		f.extraBytes = true
	case errors.Is(err, ErrUnreadable):
		f.conn.Close()
		return nil, unreadable
	case err != nil:
		p.closings++
		f.conn.Close()
		return nil, closed
	}
	p.stage.release(f.part.broker, f.conn)
	return resp, ""
}

// receive learns from a response, and returns its view.
func (p *play) receive(f *flight, resp kmsg.Response) object {
	if f.step.changes() {
		p.world.changing = append(p.world.changing, [2]int64{f.sent.UnixMilli(), p.stage.cluster.Now().UnixMilli()})
	}
	p.world.learn(f.step, f.request, resp)
	if p.isRuled() {
		p.world.ruledGroups.NoteDoubt(resp)
	}
	v := viewer{world: p.world, traits: &p.stage.traits, step: f.step, request: f.request}
	return v.view(resp)
}

// exchange sends a step to the brokers in charge, and joins their responses. With a wait above 0,
// it returns the flight of a request that has no response after that time.
func (p *play) exchange(ctx context.Context, s *step, want *result, wait time.Duration) (out outcome, held *flight) {
	patience := p.pace.response
	if s.repeatsItem() || s.namesNothing() { // its silence is no violation, so it is not worth a long wait
		patience = p.pace.lag
	}
	began := p.stage.cluster.Now()
	again := p.retries(patience)
	again(ctx)
	for parts := p.split(ctx, s, s.fields); len(parts) > 0; parts = parts[1:] {
		f, ok := p.launch(ctx, s, parts[0])
		if !ok {
			return outcome{lost: closed}, nil
		}
		got := p.land(ctx, f, cmp.Or(wait, p.old.patienceFor(s, patience)))
		if got.lost == silent && wait > 0 && len(parts) == 1 {
			return got, f
		}
		if got.lost == silent {
			f.conn.Close()
		}
		if ctx.Err() == nil {
			p.stage.count(s, got)
		}
		isOld := p.old.hasLasted(s, got, p.stage.cluster.Now().Sub(began))
		switch {
		case p.notReady(f, got, want) && !isOld && again(ctx):
			p.world.forgetRoutes()
			p.stage.forgetController(got)
			parts = slices.Insert(parts, 1, p.retry(ctx, s, parts[0])...)
		case got.lost != "":
			return got, nil
		default:
			out.view, out.exchanges = merge(out.view, got.view), append(out.exchanges, got.exchanges...)
			out.extraBytes = out.extraBytes || got.extraBytes
		}
	}
	return out, nil
}

func (p *play) retry(ctx context.Context, s *step, failed part) []part {
	if s.kind.route == toAll {
		return []part{failed}
	}
	return p.split(ctx, s, failed.fields)
}

// notReady is true if a request has had no effect for a reason that will pass.
func (p *play) notReady(f *flight, got outcome, want *result) bool {
	if f.conn == nil {
		return true
	}
	if got.view.refusal() == 0 && f.step.changes() {
		return false
	}
	return slices.ContainsFunc(got.view.codes(), func(c code) bool {
		if want == nil || want.alone {
			if c == code(kerr.UnknownLeaderEpoch.Code) {
				return !f.step.namesLaterEpoch() // a slow leader learns its epoch after the metadata shows it
			}
			return passing.has(c) && !f.step.elsewhere && !p.world.lastsTheOutage(c)
		}
		if c == code(kerr.NotEnoughReplicas.Code) && p.world.down && want.view.refusal() != 0 { // it has two reasons
			return false
		}
		isAlike := func(wanted code) bool { return alike(f.step, c, wanted) }
		waits := passing.has(c) || lagging.has(c) && f.step.changes() // a read is repeated as a whole
		_, lasts := p.known[f.step.kind.name()+":"+c.String()]
		lasts = lasts || (p.isTest && want.view.refusal() != 0 && p.stage.isLastingCode(f.step, c))
		return waits && !lasts && !slices.ContainsFunc(want.view.codes(), isAlike)
	})
}

// namesLaterEpoch is true if a step names a leader epoch on purpose that the server may not have.
func (s *step) namesLaterEpoch() bool {
	return s.has("CurrentLeaderEpoch", func(v any) bool {
		epoch, isSymbol := v.(symbol)
		return !isSymbol || epoch.plus > 0
	})
}

// cleanUp removes what costs a server something, or counts against its limits.
func (p *play) cleanUp(ctx context.Context) {
	for _, f := range p.held {
		f.conn.Close()
	}
	for _, c := range p.kept {
		c.Close()
	}
	w, st := p.world, p.stage
	if st.cluster.Virtual() || st.cluster.Crashed() != nil || p.keepsObjects { // it is renewed instead
		return
	}
	const brief = 2 * time.Second // nothing depends on it
	ask := func(broker int32, req kmsg.Request) kmsg.Response {
		if st.avoids(kmsg.Key(req.Key()), anyVersion) {
			return nil
		}
		return st.ask(ctx, broker, req, brief)
	}
	for _, by := range w.producers {
		if broker, known := w.coordinators[by.transactional]; known && by.open {
			abort := kmsg.NewPtrInitProducerIDRequest()
			abort.TransactionalID, abort.TransactionTimeoutMillis = new(w.fullName(by.transactional)), 1000
			ask(broker, abort)
		}
	}
	if p.isRuled() {
		p.coordinators.ctx = ctx
		w.ruledGroups.Close()
	}
	for _, m := range w.members {
		if broker, known := w.coordinators[m.group]; known && m.phase != outside {
			leave := &kmsg.LeaveGroupRequest{Group: w.fullName(m.group), MemberID: m.id, Members: []kmsg.LeaveGroupRequestMember{{MemberID: m.id}}}
			ask(broker, leave)
		}
	}
	for name := range w.groups {
		if broker, known := w.coordinators[name]; known {
			ask(broker, &kmsg.DeleteGroupsRequest{Groups: []string{w.fullName(name)}})
		}
	}
	deletion := &kmsg.DeleteTopicsRequest{TimeoutMillis: int32(brief.Milliseconds())}
	for name, t := range w.topics {
		if t.exists {
			deletion.TopicNames = append(deletion.TopicNames, w.fullName(name))
			deletion.Topics = append(deletion.Topics, kmsg.DeleteTopicsRequestTopic{Topic: new(w.fullName(name))})
		}
	}
	if len(deletion.Topics) > 0 {
		if resp := ask(st.controller(ctx, w.up()), deletion); resp == nil || request.Code(resp) != 0 {
			st.littered.Add(int64(len(deletion.Topics)))
		}
	}
}
