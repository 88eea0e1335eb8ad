package families

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/internal/kafka/request"
	"soak/protocol/search"
)

type quotaEntity = kmsg.AlterClientQuotasRequestEntryEntity

// namesOfDefaults may mean the default entity to a server. A small quota for one would throttle
// Soak.
var namesOfDefaults = []string{"", "<default>"}

// quotas has two rows that change: any quota for clients that do not exist, and generous ones for
// the load itself.
func quotas(s *Session) family {
	name := func(d *drawing) *string {
		if d.isOdd && d.oneIn(2) {
			d.oddFields = append(d.oddFields, "Name")
			if text := d.oddText(); !slices.Contains(namesOfDefaults, text) {
				return new(text)
			}
			return new(" ")
		}
		return new(pick(d.Rand, s.names))
	}
	ofNobody := drawn(func(d *drawing) any {
		user, client := quotaEntity{Type: "user", Name: name(d)}, quotaEntity{Type: "client-id", Name: name(d)}
		// A server may look the name of an address up, so it is never free. This one is of RFC 5737.
		address := quotaEntity{Type: "ip", Name: new("192.0.2.1")}
		return pick(d.Rand, [][]quotaEntity{{user}, {client}, {user, client}, {user, {Type: "client-id"}}, {address}})
	})
	ofTheLoad := oneOf(
		[]quotaEntity{{Type: "user"}},
		[]quotaEntity{{Type: "client-id"}},
		[]quotaEntity{{Type: "user"}, {Type: "client-id"}},
		[]quotaEntity{{Type: "client-id", Name: new(search.ClientID)}},
		[]quotaEntity{{Type: "ip"}},
	)
	ofAnybody := drawn(func(d *drawing) any {
		if !d.isOdd || !d.oneIn(oddFieldOneIn) {
			return ofTheLoad.draw(d)
		}
		d.oddFields = append(d.oddFields, "Name")
		return []quotaEntity{{Type: pick(d.Rand, []string{"user", "client-id"}), Name: new(pick(d.Rand, namesOfDefaults))}}
	})
	key := drawn(func(d *drawing) any {
		if d.last["Entity"].([]quotaEntity)[0].Type == "ip" {
			return "connection_creation_rate"
		}
		return pick(d.Rand, []string{"producer_byte_rate", "consumer_byte_rate", "request_percentage", "controller_mutation_rate"})
	})
	return family{
		needs:    kmsg.AlterClientQuotas,
		describe: s.describeQuotas,
		roles:    roles{"Key": key, "Remove": oneOf(false, false, true)},
		rows: []row{
			{key: kmsg.AlterClientQuotas, effects: effectsOf(alteredQuotas), roles: roles{
				"Entity": fixed(ofNobody), "Value": oneOf(1, 100, 1024),
			}},
			{key: kmsg.AlterClientQuotas, effects: effectsOf(alteredQuotas), roles: roles{
				"Entity": fixed(ofAnybody), "Value": fixed(oneOf(1e9, 2e9)),
			}},
			{key: kmsg.DescribeClientQuotas, roles: roles{
				"EntityType": oneOf("user", "client-id"), "MatchType": oneOf(0, 1, 2), "Match": oneOf(nil, s.names[0]),
			}},
		},
	}
}

func quotaKey(entities []quotaEntity, key string) string {
	var parts []string
	for _, e := range entities {
		if e.Name == nil {
			parts = append(parts, "the default "+e.Type)
		} else {
			parts = append(parts, fmt.Sprintf("%s %q", e.Type, *e.Name))
		}
	}
	slices.Sort(parts)
	return key + " of " + strings.Join(parts, " with ")
}

func alteredQuotas(req *kmsg.AlterClientQuotasRequest) (all []effect) {
	if req.ValidateOnly {
		return nil
	}
	for _, entry := range req.Entries {
		for _, op := range entry.Ops {
			e := effect{key: quotaKey(entry.Entity, op.Key)}
			if !op.Remove {
				e.value = fmt.Sprint(op.Value)
			}
			if only := entry.Entity[0]; only.Name != nil && slices.Contains(namesOfDefaults, *only.Name) {
				e.value = anyValue
				all = append(all, effect{quotaKey([]quotaEntity{{Type: only.Type}}, op.Key), anyValue})
			}
			all = append(all, e)
		}
	}
	return all
}

func (s *Session) describeQuotas(ctx context.Context, broker int32) (facts, error) {
	resp, err := request.As[*kmsg.DescribeClientQuotasResponse](s.Send(ctx, broker, request.DescribeClientQuotas()))
	if err != nil {
		return nil, err
	}
	described := facts{}
	for _, entry := range resp.Entries {
		var entities []quotaEntity
		for _, e := range entry.Entity {
			entities = append(entities, quotaEntity(e))
		}
		for _, quota := range entry.Values {
			described[quotaKey(entities, quota.Key)] = fmt.Sprint(quota.Value)
		}
	}
	return described, nil
}
