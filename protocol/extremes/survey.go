package extremes

import (
	"context"
	"maps"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/internal/kafka/extreme"
	"soak/internal/kafka/request"
)

// SurveyOptions are what the profile knows of a broker's settings.
type SurveyOptions struct {
	// Given are those in a broker's file. It is nil if the profile has no such file.
	Given map[string]string
	// Spared says why a broker's setting must keep its value; "" if it need not.
	Spared func(key, value string) string
}

// describedSetting is a setting as the server describes it.
type describedSetting struct {
	key, current string
	kind         kmsg.ConfigType
	readOnly     bool
}

// settingsSurvey learns which values a server accepts, by requests that only validate.
type settingsSurvey struct {
	*loadClient
	catalogue extreme.Catalogue
}

// survey lists the values that are worth trying on the attempt's server.
func (a *attempt) survey(ctx context.Context) *extreme.Catalogue {
	s := &settingsSurvey{loadClient: a.newClient(), catalogue: extreme.Catalogue{LeftOut: map[string][]string{}}}
	defer s.close()
	if l, err := s.createTopic(ctx, a.nodes.Brokers()); err == nil {
		s.addChangeable(ctx, extreme.Topic, l.Topic)
	}
	if hasConsumerGroups(a) {
		s.addChangeable(ctx, extreme.Group, s.newName("g"))
	}
	s.addOfBrokers(ctx)
	return &s.catalogue
}

// describeSettings returns none if the server does not describe such a resource.
func (c *loadClient) describeSettings(
	ctx context.Context, to brokerFinder, req *kmsg.DescribeConfigsRequest,
) []describedSetting {
	resp, _ := c.ask(ctx, to, req) // a refusal lists none
	var all []describedSetting
	for _, config := range request.ConfigsOf(resp) {
		if config.IsSensitive { // a password, or a key that the server does not know
			continue
		}
		d := describedSetting{key: config.Name, kind: config.ConfigType, readOnly: config.ReadOnly}
		if config.Value != nil {
			d.current = *config.Value
		}
		all = append(all, d.withKind())
	}
	slices.SortFunc(all, func(a, b describedSetting) int { return strings.Compare(a.key, b.key) })
	return all
}

func (c *loadClient) describeBroker(ctx context.Context) []describedSetting {
	broker := c.nodes.Brokers()[0]
	return c.describeSettings(ctx, onlyBroker(broker), request.DescribeBrokerConfigs(nil, broker))
}

// withKind guesses the type from the value, unless the server has named one.
func (d describedSetting) withKind() describedSetting {
	_, notNumber := strconv.ParseInt(d.current, 10, 64)
	switch {
	case d.kind != 0:
	case notNumber == nil:
		d.kind = kmsg.ConfigTypeLong
	case d.current == "true" || d.current == "false":
		d.kind = kmsg.ConfigTypeBoolean
	default:
		d.kind = kmsg.ConfigTypeString
	}
	return d
}

// valueCheck asks the server whether it would accept a value. A refusal comes with its message.
type valueCheck func(text string) (accepted bool, message string)

func (s *settingsSurvey) checkOn(ctx context.Context, scope extreme.Scope, resource, key string) valueCheck {
	return func(text string) (bool, string) {
		ch := configChange{Value: extreme.Value{Scope: scope, Key: key}, resource: resource}
		req := ch.request(text)
		req.ValidateOnly = true
		resp, err := s.ask(ctx, s.anyBroker, req)
		if mayFail(err) != nil && text != nonsense { // so that a trial reports it, and names the value
			return true, ""
		}
		altered, _ := resp.(*kmsg.IncrementalAlterConfigsResponse)
		if altered == nil || len(altered.Resources) == 0 || altered.Resources[0].ErrorMessage == nil {
			return err == nil, ""
		}
		return err == nil, *altered.Resources[0].ErrorMessage
	}
}

func (s *settingsSurvey) addChangeable(ctx context.Context, scope extreme.Scope, resource string) {
	req := request.DescribeConfigs(resourceTypes[scope], nil, resource)
	for _, d := range s.describeSettings(ctx, s.anyBroker, req) {
		check := s.checkOn(ctx, scope, resource, d.key)
		if (extreme.Value{Key: d.key}).IsTiered() { // this server has no remote store to validate by
			check = acceptAll
		}
		s.add(scope, d, d.ends(check), accepted(check, d.between()))
	}
}

func acceptAll(string) (bool, string) { return true, "" }

// addOfBrokers takes the server's list of settings, or else those of the profile's file. Only a
// start shows the range of a number in the file: see adjustTo.
func (s *settingsSurvey) addOfBrokers(ctx context.Context) {
	all := s.describeBroker(ctx)
	if len(all) == 0 {
		for _, key := range slices.Sorted(maps.Keys(s.Survey.Given)) {
			all = append(all, describedSetting{key: key, current: s.Survey.Given[key], readOnly: true}.withKind())
		}
	}
	for _, d := range all {
		if why := s.Survey.Spared(d.key, d.current); why != "" {
			s.leaveOut(d.key, why)
			continue
		}
		inFile := acceptAll
		if !d.readOnly {
			check := s.checkOn(ctx, extreme.Cluster, "", d.key)
			s.add(extreme.Cluster, d, d.ends(check), accepted(check, d.spellings()[:1]))
			if d.highest() == 0 { // a running broker may take only small steps of a number
				inFile = check
			}
		}
		if s.Survey.Given != nil {
			s.add(extreme.Broker, d, d.ends(inFile), append(d.smallValues(), d.spellings()[1:]...))
		}
	}
}

func (s *settingsSurvey) add(scope extreme.Scope, d describedSetting, ends, between []string) {
	if len(ends) == 0 {
		if scope != extreme.Cluster {
			s.leaveOut(d.key, "no other value is known")
		}
		return
	}
	seen := []string{d.current, ""}
	addTo := func(list *[]extreme.Value, texts []string) {
		for _, text := range texts {
			if !slices.Contains(seen, text) {
				seen = append(seen, text)
				*list = append(*list, extreme.Value{Scope: scope, Key: d.key, Text: text})
			}
		}
	}
	addTo(&s.catalogue.Ends, ends)
	addTo(&s.catalogue.Between, between)
}

func (s *settingsSurvey) leaveOut(key, why string) {
	s.catalogue.LeftOut[why] = append(s.catalogue.LeftOut[why], key)
}

func accepted(check valueCheck, texts []string) []string {
	return slices.DeleteFunc(texts, func(text string) bool {
		ok, _ := check(text)
		return text == "" || !ok
	})
}

// highest is the largest number that is tried; 0 if the setting is no integer.
func (d describedSetting) highest() int64 {
	ofType := map[kmsg.ConfigType]int64{
		kmsg.ConfigTypeShort: math.MaxInt16,
		kmsg.ConfigTypeInt:   math.MaxInt32,
		kmsg.ConfigTypeLong:  math.MaxInt64,
	}
	return extreme.Ceiling(d.key, ofType[d.kind])
}

// ends are the lowest and highest number that the server accepts, or each of its choices.
func (d describedSetting) ends(check valueCheck) []string {
	switch {
	case d.highest() > 0:
		return d.numberEnds(check)
	case d.kind == kmsg.ConfigTypeDouble:
		return accepted(check, []string{"0", "1"})
	case d.kind == kmsg.ConfigTypeBoolean:
		return accepted(check, []string{"true", "false"})
	}
	return d.choices(check)
}

func (d describedSetting) numberEnds(check valueCheck) []string {
	accepts := func(n int64) bool {
		ok, _ := check(strconv.FormatInt(n, 10))
		return ok
	}
	current, _ := strconv.ParseInt(d.current, 10, 64)
	inside := min(max(current, 1), d.highest())
	var ends []string
	for _, outside := range []int64{0, d.highest()} {
		if accepts(outside) || accepts(inside) {
			ends = append(ends, strconv.FormatInt(lastAccepted(inside, outside, accepts), 10))
		}
	}
	return ends
}

// lastAccepted finds the accepted number that is nearest to outside, by bisection from inside.
func lastAccepted(inside, outside int64, accepts func(int64) bool) int64 {
	if accepts(outside) {
		return outside
	}
	for {
		middle := inside + (outside-inside)/2
		switch {
		case middle == inside:
			return inside
		case accepts(middle):
			inside = middle
		default:
			outside = middle
		}
	}
}

const nonsense = "nonsense"

var choiceWord = regexp.MustCompile(`[A-Za-z][\w-]*`)

// choices are the words that the server offers when it refuses nonsense, or the parts of a list.
func (d describedSetting) choices(check valueCheck) []string {
	isFree, message := check(nonsense)
	if isFree {
		if parts := strings.Split(d.current, ","); len(parts) > 1 && d.kind == kmsg.ConfigTypeList {
			return parts
		}
		return nil
	}
	choices := accepted(check, choiceWord.FindAllString(message, -1))
	if d.kind == kmsg.ConfigTypeList {
		choices = append(choices, accepted(check, []string{strings.Join(choices, ","), "*"})...)
	}
	return choices
}

// between are the values that lie between the ends, and odd spellings of the present one.
func (d describedSetting) between() []string {
	texts := append(d.smallValues(), d.spellings()...)
	if d.highest() > 0 {
		texts = append(texts, "-1")
	}
	return texts
}

// smallValues are one, and a value by the unit that is small but still works. A 64-bit number also
// gets the first one that has no 32-bit form.
func (d describedSetting) smallValues() []string {
	const smallSize, pastInt32 = 1 << 16, 1 << 31
	if d.highest() == 0 {
		return nil
	}
	texts := []string{"1"}
	switch v := (extreme.Value{Key: d.key}); {
	case v.IsSize():
		texts = append(texts, strconv.FormatInt(min(smallSize, d.highest()), 10))
	case v.Matches("*.ms", "*_ms"):
		texts = append(texts, strconv.FormatInt(shortPeriod.Milliseconds(), 10))
	case v.Matches("*codec*"):
		texts = append(texts, "2", "3", "4")
	}
	if d.highest() > pastInt32 {
		texts = append(texts, strconv.Itoa(pastInt32))
	}
	return texts
}

// spellings are the present value with spaces around it, and in another form. A file would lose the
// first one's spaces.
func (d describedSetting) spellings() []string {
	switch {
	case d.current == "":
		return []string{"", ""}
	case d.highest() > 0 && !strings.HasPrefix(d.current, "-"):
		return []string{" " + d.current + " ", "+0" + d.current + " "}
	case d.kind == kmsg.ConfigTypeBoolean:
		return []string{" " + d.current + " ", strings.ToUpper(d.current)}
	}
	return []string{" " + d.current + " ", d.current + " "}
}
