package probe

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strconv"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/internal/kafka/survey"
	"soak/internal/text/hinted"
)

// surveying is no check: a server need not answer these requests.
var surveying = check{area: Metadata, name: "the survey", key: -1}

// source is a survey.Source. It goes to an older version where a newer one is unusable.
func (p *prober) source(_ context.Context, broker int32, req kmsg.Request) (resp kmsg.Response, err error) {
	key := kmsg.Key(req.Key())
	t := p.begin(surveying, anyVersion)
	best, err := t.choose(key)
	if err != nil {
		return nil, err
	}
	for v := best; v >= p.served[key].min; v-- {
		req.SetVersion(v)
		resp, _, err = t.deliver(cmp.Or(p.address(broker), p.seed), req)
		if f := found(err); !f.unusable || f.silent {
			break
		}
	}
	return resp, err
}

// fewConnections is a limit that checks side by side could reach.
const fewConnections = 64

// takeSurvey comes before anything is created. Its error says that topics would stay.
func (p *prober) takeSurvey() error {
	s, err := survey.Take(p.ctx, p.source) // the checks report what has failed
	s.NoVersionZero = p.survey.NoVersionZero
	if p.survey = *s; err == nil {
		p.survey.AskDeletion(p.ctx, p.source, p.missingTopic())
	}
	if !p.Disposable && !p.short {
		p.survey.AskPermission(p.ctx, p.source, p.missingTopic())
	}
	most := int64(fewConnections)
	for _, setting := range []string{"max.connections", "max.connections.per.ip"} {
		if v, _ := p.survey.Lowest(setting); v.Number > 0 && v.Number < most { // 0: only overrides count
			most, p.flights.slots = v.Number, make(chan struct{}, max(v.Number/2, 1)) // half is left to others
		}
	}
	if delay := p.joinDelay(); delay > p.Timeout/2 && delay <= longestJoinDelay && !p.short {
		p.patience.extend(delay)
	}
	d := p.survey.Deletion
	p.undeletable = d.Impossible() || d == survey.DeletionDenied
	p.frugal = d != survey.Deletes && !p.Disposable
	if !p.frugal || p.Keep || p.short || p.ctx.Err() != nil {
		return nil
	}
	why, hint := string(d), "add --keep-topic, if a few small topics may stay"
	switch d {
	case "":
		why = "the server fails at " + p.survey.Unknown[len(p.survey.Unknown)-1]
	case survey.DeletionDenied:
		hint = "add --prefix with a prefix that the user may use; or " + hint
	}
	return &hinted.Problem{Msg: "the probe has created nothing, as it could not remove its topics: " + why, Hint: hint}
}

func (p *prober) missingTopic() string { return p.Prefix + "probe-0" }

// below reports whether a broker has such a low limit.
func (p *prober) below(setting string, least int64) bool {
	v, known := p.survey.Lowest(setting)
	return known && v.Number >= 0 && v.Number < least
}

// What the checks need of a topic.
const (
	leastBatch  = 1 << 10
	leastLog    = 1 << 20
	leastMillis = int64(30 * time.Minute / time.Millisecond)
)

var topicNeeds = map[string]int64{
	"max.message.bytes": leastBatch, "segment.bytes": leastBatch, "retention.bytes": leastLog, "retention.ms": leastMillis,
	"message.timestamp.difference.max.ms": leastMillis, "message.timestamp.before.max.ms": leastMillis, "message.timestamp.after.max.ms": leastMillis,
}

// neededOverrides replace only the defaults that are in the way: a young server takes few settings.
func (p *prober) neededOverrides() map[string]string {
	own := map[string]string{}
	for name, least := range topicNeeds {
		if p.below(name, least) {
			own[name] = strconv.FormatInt(least, 10)
		}
	}
	if p.survey.OldFormat(nil) != "" {
		own[survey.Format] = survey.BatchFormat
	}
	return own
}

// usualSettings are those that the built-in scenarios and campaigns give their record topics.
var usualSettings = map[string]string{"retention.ms": "10000", "retention.bytes": "1048576", "segment.bytes": "1048576"}

// checkTopicSettings completes the survey, now that the server is known to create topics.
func (p *prober) checkTopicSettings() {
	if p.autoOnly || p.frugal && !p.short {
		return
	}
	c := check{area: Create, name: "a topic's settings", key: kmsg.CreateTopics, kafka: "it takes them"}
	if !p.needs(c) {
		return
	}
	sets := p.TopicSettings
	if !p.short {
		sets = append(slices.Clip(sets), usualSettings)
	}
	trial := survey.Trial{Name: p.newTopicName, Replicas: p.replication}
	for _, settings := range sets {
		p.survey.AskTopic(p.ctx, p.source, trial, settings)
	}
	for _, replicas := range p.TopicReplicas {
		p.survey.AskReplicas(p.ctx, p.source, trial, replicas)
	}
	for _, setting := range slices.Sorted(maps.Keys(p.survey.Refused)) {
		p.conclude(c, unoffered("it refuses %s: %s", setting, p.survey.Refused[setting]))
	}
}
