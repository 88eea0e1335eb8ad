package userclients

import (
	"cmp"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"soak/internal/input/yamlfile"
	"soak/internal/kafka/harmless"
	"soak/workloads/connect/properties"
)

// This file finds a client's properties in the files in which people keep them: plain properties,
// those of Spring, Connect, Streams and Quarkus, and the same as YAML, JSON or variables.

// Read returns the properties of this role in a file, by the names that its library has for them.
// It leaves out those of other roles and of the application. No error quotes a value.
func (r Role) Read(path string) (map[string]string, error) {
	all, err := readFlat(path)
	if err != nil {
		return nil, err
	}
	isPrefixed := slices.ContainsFunc(all, func(s setting) bool { return s.prefix != "" })
	written, ranks := map[string]string{}, map[string]int{}
	for _, s := range all {
		if s.name == "process.roles" || s.name == "log.dirs" {
			return nil, fmt.Errorf("it has %s, so it is a broker's file", s.name)
		}
		name := r.nameOf(s, isPrefixed)
		if name == "" {
			continue
		}
		value, rank := plainValue(name, s.value), s.rank()
		switch former, isSet := written[name]; {
		case !isSet || rank > ranks[name]:
			written[name], ranks[name] = value, rank
		case rank == ranks[name] && former != value && r.javaName(name) != "" && !strings.HasSuffix(name, ".id"):
			return nil, fmt.Errorf("it gives %s two values, as for several clients or profiles", name)
		}
	}
	return written, nil
}

// setting is a line of a file. Its prefix and name are in small letters, with dots between words.
type setting struct {
	prefix, name, value string
	mayShow             bool // its name
}

var (
	wordStart = regexp.MustCompile(`([a-z])([A-Z])`)
	between   = regexp.MustCompile(`[^a-z0-9]+`)
	// namedClient matches the name of a channel in Quarkus, or of a client in Micronaut.
	namedClient = regexp.MustCompile(`\b(producers|outgoing|consumers|incoming)\.[^.]+\.`)
	// framework matches what a framework puts before a property.
	framework = regexp.MustCompile(`^(?:.*\.)?(?:kafka|producer|consumer|admin)\.(?:(?:properties|override|config|configuration|binder|streams)\.)*`)
)

func newSetting(written, value string) setting {
	name := namedClient.ReplaceAllStringFunc(written, func(part string) string {
		if strings.HasPrefix(part, "consumers") || strings.HasPrefix(part, "incoming") {
			return "consumer."
		}
		return "producer."
	})
	name = strings.ToLower(wordStart.ReplaceAllString(name, "$1.$2"))
	name = strings.Trim(between.ReplaceAllString(name, "."), ".")
	prefix := framework.FindString(name)
	// A line of a key has words too once it is cut up so.
	asWritten := strings.NewReplacer("[", ".", "]", "").Replace(written)
	if asWritten == strings.ToUpper(asWritten) {
		asWritten = strings.ToLower(strings.ReplaceAll(asWritten, "_", "."))
	}
	return setting{prefix, name[len(prefix):], value, harmless.Name(asWritten, value)}
}

// rank is higher for the setting that overrides another.
func (s setting) rank() (rank int) {
	if strings.Contains(s.prefix, "producer.") || strings.Contains(s.prefix, "consumer.") {
		rank += 2
	}
	if strings.HasSuffix(s.prefix, "properties.") || strings.HasSuffix(s.prefix, "override.") {
		rank++
	}
	return rank
}

// springNames are the Java client's names for those of Spring that differ from them.
var springNames = map[string]string{
	"transaction.id.prefix": "transactional.id", "auto.commit.interval": "auto.commit.interval.ms", "fetch.max.wait": "fetch.max.wait.ms",
	"fetch.min.size": "fetch.min.bytes", "heartbeat.interval": "heartbeat.interval.ms", "max.poll.interval": "max.poll.interval.ms",
}

// nameOf is the library's name for a setting; "" if it is not one of this role.
func (r Role) nameOf(s setting, isPrefixed bool) string {
	other := Producer
	if r == Producer {
		other = Consumer
	}
	isOfOther := strings.Contains(s.prefix, string(other)+".") || strings.Contains(s.prefix, "admin.")
	isOfListener := r == Producer && strings.HasPrefix(s.name, "listener.")
	if isOfOther || isOfListener {
		return ""
	}
	if name := r.knownName(s.name); name != "" {
		return name
	}
	// No file may hide weak acks behind a prefix that is not known here.
	if r == Producer && strings.HasSuffix(s.name, ".acks") {
		return "acks"
	}
	isOfApplication := isPrefixed && s.prefix == "" && !r.Knows(s.name)
	if isOfApplication || other.knownName(s.name) != "" || (other.Knows(s.name) && !r.Knows(s.name)) {
		return ""
	}
	if s.mayShow || slices.Contains([]string{"partitioner", "debug"}, s.name) {
		return s.name
	}
	return ""
}

// knownName is the Java client's name for a property that is taken. Variables and classes join
// their words, so the dots do not count.
func (r Role) knownName(name string) string {
	joined := strings.ReplaceAll(name, ".", "")
	for _, names := range []map[string]string{aliases, springNames, taken[r]} {
		for first, second := range names {
			isFirst := strings.ReplaceAll(first, ".", "") == joined
			isSecond := second != "" && strings.ReplaceAll(second, ".", "") == joined
			if key := cmp.Or(r.javaName(first), r.javaName(second)); key != "" && (isFirst || isSecond) {
				return key
			}
		}
	}
	return ""
}

var (
	withDefault = regexp.MustCompile(`^\$\{([\w.-]+)(?::-?([^}]*))?\}$`)
	dataSize    = regexp.MustCompile(`^(\d{1,9}) ?([KMG]?)B$`)
	// spellings are those of Spring's and .NET's enumerations.
	spellings = map[string]string{
		"acks=leader": "1", "acks=none": "0", "isolation.level=read-committed": "read_committed", "isolation.level=readcommitted": "read_committed",
		"isolation.level=read-uncommitted": "read_uncommitted", "isolation.level=readuncommitted": "read_uncommitted",
	}
)

// plainValue is a value without quotes, variables and units.
func plainValue(name, value string) string {
	value = strings.Trim(value, `"'`)
	if m := withDefault.FindStringSubmatch(value); m != nil {
		value = cmp.Or(os.Getenv(m[1]), m[2], value)
	}
	if span, err := time.ParseDuration(value); err == nil && strings.HasSuffix(name, ".ms") {
		return strconv.FormatInt(span.Milliseconds(), 10)
	}
	if m := dataSize.FindStringSubmatch(strings.ToUpper(value)); m != nil {
		count, _ := strconv.Atoi(m[1]) // the pattern has checked it
		return strconv.Itoa(count << map[string]int{"K": 10, "M": 20, "G": 30}[m[2]])
	}
	return cmp.Or(spellings[name+"="+strings.ToLower(value)], value)
}

var (
	looksNested = regexp.MustCompile(`(?m)\A\s*\{|^[\w.-]+:[ \t\r]*\n[ \t]+\S`)
	exported    = regexp.MustCompile(`(?m)^[ \t]*export[ \t]+`)
)

// readFlat tells the forms apart by their content too, as a pipe has no name.
func readFlat(path string) (all []setting, err error) {
	text, err := properties.ReadFile(path)
	if err != nil {
		return nil, err
	}
	ending := strings.ToLower(filepath.Ext(path))
	if slices.Contains([]string{".yaml", ".yml", ".json"}, ending) || (ending != ".properties" && looksNested.Match(text)) {
		documents, err := yamlfile.Documents(path, text)
		for _, document := range documents {
			all = append(all, flatten("", document)...)
		}
		return all, err
	}
	written, err := properties.Parse(exported.ReplaceAll(text, nil))
	for _, name := range slices.Sorted(maps.Keys(written)) {
		all = append(all, newSetting(name, written[name]))
	}
	return all, err
}

// flatten joins the names on the way to each value. A list has values, or variables.
func flatten(name string, node yamlfile.Node) (all []setting) {
	if fields := node.Fields(); len(fields) > 0 {
		if node.Has("name") && node.Has("value") { // a pod's variable
			return []setting{newSetting(node.At("name").Text(), node.At("value").Text())}
		}
		for _, key := range slices.Sorted(maps.Keys(fields)) {
			path := strings.TrimPrefix(name+"."+key, ".")
			if path == "config" { // of a connector
				path = ""
			}
			all = append(all, flatten(path, fields[key])...)
		}
		return all
	}
	values := []string{node.Text()}
	for _, item := range node.Items() {
		switch variable, value, isVariable := strings.Cut(item.Text(), "="); {
		case len(item.Fields()) > 0:
			all = append(all, flatten(name, item)...)
		case isVariable:
			all = append(all, newSetting(variable, value))
		default:
			values = append(values, item.Text())
		}
	}
	if value := strings.Trim(strings.Join(values, ","), ","); value != "" {
		all = append(all, newSetting(name, value))
	}
	return all
}
