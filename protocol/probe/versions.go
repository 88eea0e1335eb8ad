package probe

import (
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/internal/kafka/clientharm"
	"soak/internal/kafka/request"
	"soak/protocol/internal/gotest"
)

// tested are the requests that the checks send.
var tested = []kmsg.Key{
	kmsg.ApiVersions, kmsg.Metadata, kmsg.CreateTopics, kmsg.Produce, kmsg.Fetch, kmsg.ListOffsets, kmsg.InitProducerID,
	kmsg.FindCoordinator, kmsg.JoinGroup, kmsg.SyncGroup, kmsg.Heartbeat, kmsg.OffsetCommit, kmsg.OffsetFetch, kmsg.LeaveGroup, kmsg.DeleteGroups, kmsg.ListGroups,
	kmsg.AddPartitionsToTxn, kmsg.AddOffsetsToTxn, kmsg.TxnOffsetCommit, kmsg.EndTxn, kmsg.DeleteTopics,
}

// firstWithFeatures is the version of ApiVersions from which it gives the finalized features.
const firstWithFeatures = 3

func servedIn(resp *kmsg.ApiVersionsResponse) served {
	s := served{}
	for key, versions := range request.Offered(resp) {
		s[key] = span{versions[0], versions[1]}
	}
	return s
}

// checkVersions learns which requests the server advertises.
func (p *prober) checkVersions() Ability {
	list := check{area: Versions, name: "the list of requests", key: kmsg.ApiVersions, serial: true,
		kafka: "no error, and the versions of each request, the same in each version of ApiVersions"}
	var first served
	listed := func(t *trial) error {
		resp, err := ask[*kmsg.ApiVersionsResponse](t, to(p.seed), request.APIVersions(0))
		if err != nil {
			return err
		}
		s := servedIn(resp)
		switch {
		case len(s) == 0:
			return wrong("it lists no request").inField(kmsg.ApiVersions, "ApiKeys", clientharm.Empty)
		case first == nil:
			first = s
		case !maps.Equal(s, first):
			return wrong("it lists other versions than it did before").about("ApiKeys")
		}
		return nil
	}
	// Every server must answer version 0. Clients begin with 3, so some servers know only that.
	firstVersions := []int16{0, firstWithFeatures}
	p.awaitServing(list, p.seed, request.APIVersions(0), firstVersions)
	for _, v := range firstVersions {
		if first == nil {
			p.attempt(list, v, listed)
			p.survey.NoVersionZero = v > 0
		}
	}
	if first == nil {
		return p.summary(list)
	}
	p.served = maps.Clone(first)
	if _, listsItself := p.served[kmsg.ApiVersions]; !listsItself {
		p.served[kmsg.ApiVersions] = span{}
	}
	p.each(list, listed)
	for _, key := range tested {
		if known := key.Request().MaxVersion(); p.served[key].max > known && forClients[key] == 0 {
			p.note("Soak knows %s up to version %d, and the server up to %d", key.Name(), known, p.served[key].max)
		}
	}
	return p.summary(list)
}

// checkClientVersions compares the advertised versions with those of current clients. The other
// checks cannot show a gap, as the probe has every version.
func (p *prober) checkClientVersions() {
	for _, client := range clientharm.Clients {
		c := check{area: Versions, name: "versions for " + client.Name, key: kmsg.ApiVersions,
			kafka: "each request in a version that the client has"}
		p.once(c, func(t *trial) error {
			resp, err := ask[*kmsg.ApiVersionsResponse](t, to(p.seed), request.APIVersions(0))
			if err != nil {
				return needed("listing the requests", err)
			}
			return sharesVersions(client, request.Offered(resp))
		})
	}
}

func sharesVersions(client clientharm.Client, offered map[kmsg.Key][2]int16) error {
	lacked, effect := client.Lacks(offered)
	if lacked == nil {
		return nil
	}
	var ranges []string
	for _, key := range lacked {
		ranges = append(ranges, fmt.Sprintf("%s %d to %d", key.Name(), offered[key][0], offered[key][1]))
	}
	first := lacked[0]
	field, version := "MinVersion", offered[first][0]
	if clientharm.Dropped(first, offered[first][1], math.MaxInt16) {
		field, version = "MaxVersion", offered[first][1]
	}
	title := fmt.Sprintf("%s: the server offers none of its versions of %s", effect.Sentence, first.Name())
	return wrong("the client has none of these versions: %s", strings.Join(ranges, ", ")).so(effect).
		blames(kmsg.ApiVersions, field, title).
		whereKafka(isNot(gotest.Path{"ApiKeys", gotest.Key{Field: "ApiKey", Value: first.Int16()}, field}, version))
}

// checkNewerVersions sends what a client sends first: its own newest version of ApiVersions.
func (p *prober) checkNewerVersions() {
	c := check{area: Versions, name: "a client that is newer than the server", key: kmsg.ApiVersions,
		kafka: "UNSUPPORTED_VERSION in the layout of version 0, so that the client asks again (KIP-511)"}
	own := p.served[kmsg.ApiVersions].max
	if known := request.APIVersions(0).MaxVersion(); own > known {
		return // it has more than any request that Soak can write
	}
	last := p.newest(kmsg.ApiVersions)
	if p.Limit == "" {
		last = max(last, own+1)
	}
	var jobs []func()
	for v := own + 1; v <= last; v++ {
		jobs = append(jobs, func() {
			p.attempt(c, v, func(t *trial) error {
				// A proper response in the newer version serves the client too.
				_, err := ask[*kmsg.ApiVersionsResponse](t, to(p.seed), request.APIVersions(0))
				if ids := p.brokerIDs(); len(ids) > 0 && (err == nil || has(err, kerr.UnsupportedVersion)) {
					_, err = ask[*kmsg.ApiVersionsResponse](t, to(p.address(ids[0])), p.apiVersionsFor(ids[0]))
				}
				if has(err, kerr.UnsupportedVersion) {
					return nil
				}
				return insteadOf(err, kerr.UnsupportedVersion)
			})
		})
	}
	together(jobs...)
}

// apiVersionsFor names the broker, as clients do from version 5 on once they know it (KIP-1242). A
// server that reads this as version 4 may stumble only over these bytes.
func (p *prober) apiVersionsFor(broker int32) *kmsg.ApiVersionsRequest {
	p.mu.Lock()
	defer p.mu.Unlock()
	req := request.APIVersions(0)
	if p.clusterID != nil {
		req.ClusterID, req.NodeID = p.clusterID, broker
	}
	return req
}

// newestAPIVersions is the newest that has worked, and that a client knows.
func (p *prober) newestAPIVersions() int16 {
	newest := int16(-1)
	for _, r := range p.report.Results {
		if r.Area == Versions && (r.Outcome == Works || r.once) {
			newest = max(newest, min(slices.Max(r.Versions), request.APIVersions(0).MaxVersion()))
		}
	}
	return newest
}

// checkEachBroker keeps to what all brokers advertise: during an upgrade they differ.
func (p *prober) checkEachBroker() {
	c := check{area: Metadata, name: "each broker at its advertised address", key: kmsg.ApiVersions, aside: true, kafka: "each answers at the address that Metadata gives"}
	ids := p.brokerIDs()
	lists := make([]served, len(ids))
	var jobs []func()
	for i, id := range ids {
		addr := p.address(id)
		jobs = append(jobs, func() {
			p.attempt(c, anyVersion, func(t *trial) error {
				resp, err := ask[*kmsg.ApiVersionsResponse](t, to(addr), p.apiVersionsFor(id))
				// An attached server's address may be right, and only out of this machine's reach.
				if f := found(err); f.silent || f.outcome == NotTested && !p.Disposable {
					return err
				}
				if err != nil {
					return wrong("the broker at %s does not serve clients: %v", addr, err).
						inField(kmsg.Metadata, "Host", clientharm.Other)
				}
				lists[i] = servedIn(resp)
				return nil
			})
		})
	}
	together(jobs...)
	for _, other := range lists {
		for key, s := range p.served {
			o, has := other[key]
			if s = (span{max(s.min, o.min), min(s.max, o.max)}); has && s.min <= s.max {
				p.served[key] = s
			} else if other != nil && key != kmsg.ApiVersions {
				delete(p.served, key)
			}
		}
	}
}
