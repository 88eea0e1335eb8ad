package rehearsal

import (
	"context"
	"fmt"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/dustin/go-humanize"

	"soak/internal/kafka/clientlib"
	"soak/internal/kafka/kafkarelease"
	"soak/internal/text/english"
	"soak/internal/text/hinted"
	"soak/results/upgradereport"
	"soak/workloads/connect/properties"
	"soak/workloads/userclients"
)

// SetSizes reads a size of values, or a range such as "200B..200KB". It reports whether the clients
// can write them.
func (r *Request) SetSizes(text string) bool {
	low, high, isRange := strings.Cut(text, "..")
	if !isRange {
		high = low
	}
	smallest, errLow := humanize.ParseBytes(low)
	largest, errHigh := humanize.ParseBytes(high)
	r.Smallest, r.Largest = int(smallest), int(largest)
	isWithin := userclients.SmallestValue <= smallest && smallest <= largest && largest <= userclients.LargestValue
	return errLow == nil && errHigh == nil && isWithin
}

// readClients reads the user's files of producers and consumers.
func (j *Job) readClients() (err error) {
	j.clients = userclients.Settings{Java: j.From, Smallest: j.Smallest, Largest: j.Largest}
	if j.clients.Producers, err = j.readRole(userclients.Producer, j.Producers); err != nil {
		return err
	}
	j.cluster.HasConsumers = len(j.Consumers) > 0
	j.clients.Consumers, err = j.readRole(userclients.Consumer, j.Consumers)
	return err
}

// notOfTraffic matches the properties that say where and as whom a client connects, or how it
// encodes records. Nobody expects a rehearsal to take them.
var notOfTraffic = regexp.MustCompile(`^(bootstrap\.|security\.|ssl\.|sasl\.|client\.id|group\.id|config\.providers|schema\.)|serializer$`)

var notInName = regexp.MustCompile(`[^\w.-]`)

// readRole gives a role without a file one client with its library's defaults.
func (j *Job) readRole(role userclients.Role, paths []string) (clients []userclients.Client, err error) {
	if len(paths) == 0 {
		return []userclients.Client{{Name: "default-" + string(role)}}, nil
	}
	if len(paths) > userclients.MostClients {
		return nil, &hinted.Problem{Msg: fmt.Sprintf("--%s takes at most %d files", role, userclients.MostClients), Hint: "give one for each kind of client"}
	}
	for i, path := range paths {
		c, err := j.readClient(role, path)
		if err != nil {
			return nil, &hinted.Problem{Msg: "--" + string(role) + " " + path, Err: err, Hint: "give the properties of a Java or librdkafka " + string(role)}
		}
		if c.Name == "" || slices.ContainsFunc(clients, func(other userclients.Client) bool { return other.Name == c.Name }) {
			c.Name += "-" + strconv.Itoa(i+1)
		}
		clients, j.cluster.Clients = append(clients, c), append(j.cluster.Clients, c.Properties)
	}
	return clients, nil
}

func (j *Job) readClient(role userclients.Role, path string) (c userclients.Client, err error) {
	text, err := properties.ReadFile(path)
	if err != nil {
		return c, err
	}
	written, err := properties.Parse(text)
	if err != nil {
		return c, err
	}
	taken, leftOut, wrong := role.Take(written)
	if wrong != "" {
		return c, &hinted.Problem{Msg: wrong}
	}
	if taken["group.protocol"] == "consumer" && kafkarelease.Before(j.From, 4, 0) {
		return c, &hinted.Problem{Msg: "group.protocol=consumer needs Kafka 4, and the cluster has " + j.From}
	}
	if leftOut = slices.DeleteFunc(leftOut, notOfTraffic.MatchString); len(leftOut) > 0 {
		j.Report.Untested = append(j.Report.Untested, english.Some(leftOut, 4)+" of "+filepath.Base(path))
	}
	name := notInName.ReplaceAllString(strings.TrimSuffix(filepath.Base(path), filepath.Ext(path)), "-")
	return userclients.Client{Name: name[:min(len(name), 24)], Properties: taken}, nil
}

// findLibraries takes those that the machine has. Few users have both, so one is enough.
func (j *Job) findLibraries(ctx context.Context) error {
	var remedies []string
	for _, name := range clientlib.Names {
		library := j.clients.Find(ctx, name, j.Logf)
		if library.Missing == "" {
			j.clients.Libraries = append(j.clients.Libraries, name)
			continue
		}
		remedies = append(remedies, library.Missing)
		j.Report.Untested = append(j.Report.Untested, name+" clients ("+library.Missing+")")
	}
	if j.clients.Libraries == nil {
		return &hinted.Problem{Msg: "a rehearsal needs the Java client or librdkafka", Hint: strings.Join(remedies, "; or ") + "; or give --plan"}
	}
	return nil
}

// warnOfWeakAcks says before the rehearsal what it would only find out after minutes.
func (j *Job) warnOfWeakAcks() {
	if slices.ContainsFunc(j.Limits, upgradereport.Limit.IsOfLosses) {
		return
	}
	for _, c := range j.clients.Producers {
		if acks := c.Properties["acks"]; acks == "0" || acks == "1" {
			j.Report.Demands.Before = append(j.Report.Demands.Before, fmt.Sprintf(
				"The producer %s has acks=%s, so any restart can lose its records, also today. Set acks=all, or rehearse with --limit 'lost<1%%'.", c.Name, acks))
		}
	}
}
