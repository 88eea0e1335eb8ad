package families

import (
	"context"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/internal/kafka/request"
)

// acls deletes only by exact filters. The search judges those that match several ACLs.
func acls(s *Session) family {
	const withPrefixes = 1
	ofOneACL := roles{
		"ResourceType":        oneOf(kmsg.ACLResourceTypeTopic, kmsg.ACLResourceTypeGroup),
		"ResourceName":        fixed(s.ownName()), // a wildcard could lock the nodes out
		"ResourcePatternType": oneOf(kmsg.ACLResourcePatternTypeLiteral, kmsg.ACLResourcePatternTypePrefixed),
		"Principal":           oneOf("User:soak-nobody"),
		"Host":                oneOf("*"),
		"Operation":           oneOf(kmsg.ACLOperationRead),
		"PermissionType":      oneOf(kmsg.ACLPermissionTypeAllow, kmsg.ACLPermissionTypeDeny),
	}
	exactly := roles{}
	for field, r := range ofOneACL {
		exactly[field] = fixed(r)
	}
	created := func(req *kmsg.CreateACLsRequest) (all []effect) {
		for _, c := range req.Creations {
			key := aclKey(c.ResourceType, c.ResourceName, c.ResourcePatternType, c.Principal, c.Host, c.Operation, c.PermissionType)
			all = append(all, effect{key, "present"})
		}
		return all
	}
	deleted := func(req *kmsg.DeleteACLsRequest) (all []effect) {
		for _, f := range req.Filters {
			key := aclKey(f.ResourceType, *f.ResourceName, f.ResourcePatternType, *f.Principal, *f.Host, f.Operation, f.PermissionType)
			all = append(all, effect{key, absent})
		}
		return all
	}
	return family{
		needs:    kmsg.CreateACLs,
		describe: s.describeACLs,
		roles:    ofOneACL,
		rows: []row{
			{key: kmsg.CreateACLs, oldest: withPrefixes, effects: effectsOf(created)},
			{key: kmsg.DeleteACLs, oldest: withPrefixes, roles: exactly, effects: effectsOf(deleted)},
			{key: kmsg.DescribeACLs},
		},
	}
}

func aclKey(
	kind kmsg.ACLResourceType, name string, pattern kmsg.ACLResourcePatternType,
	principal, host string, operation kmsg.ACLOperation, permission kmsg.ACLPermissionType,
) string {
	return fmt.Sprintf("the ACL %v %q %v from %q on %v %v %q", permission, principal, operation, host, pattern, kind, name)
}

func (s *Session) describeACLs(ctx context.Context, broker int32) (facts, error) {
	resp, err := request.As[*kmsg.DescribeACLsResponse](s.Send(ctx, broker, &kmsg.DescribeACLsRequest{
		ResourceType:        kmsg.ACLResourceTypeAny,
		ResourcePatternType: kmsg.ACLResourcePatternTypeAny,
		Operation:           kmsg.ACLOperationAny,
		PermissionType:      kmsg.ACLPermissionTypeAny,
	}))
	if err != nil {
		return nil, err
	}
	described := facts{}
	for _, r := range resp.Resources {
		for _, a := range r.ACLs {
			key := aclKey(r.ResourceType, r.ResourceName, r.ResourcePatternType, a.Principal, a.Host, a.Operation, a.PermissionType)
			described[key] = "present"
		}
	}
	return described, nil
}

func scramUsers(s *Session) family {
	const sha256, sha512, keyBytes = 1, 2, 32
	keyOf := func(user string, mechanism int8) string {
		return fmt.Sprintf("the iterations of user %q with mechanism %d", user, mechanism)
	}
	altered := func(req *kmsg.AlterUserSCRAMCredentialsRequest) (all []effect) {
		for _, d := range req.Deletions {
			all = append(all, effect{keyOf(d.Name, d.Mechanism), absent})
		}
		for _, u := range req.Upsertions {
			all = append(all, effect{keyOf(u.Name, u.Mechanism), fmt.Sprint(u.Iterations)})
		}
		return all
	}
	describe := func(ctx context.Context, broker int32) (facts, error) {
		resp, err := request.As[*kmsg.DescribeUserSCRAMCredentialsResponse](s.Send(ctx, broker, &kmsg.DescribeUserSCRAMCredentialsRequest{}))
		if err != nil {
			return nil, err
		}
		described := facts{}
		for _, user := range resp.Results {
			for _, credential := range user.CredentialInfos {
				described[keyOf(user.User, credential.Mechanism)] = fmt.Sprint(credential.Iterations)
			}
		}
		return described, nil
	}
	secret := drawn(func(d *drawing) any { return d.bytes(keyBytes) })
	return family{
		needs:    kmsg.AlterUserSCRAMCredentials,
		describe: describe,
		roles: roles{
			"Deletions":      oneOf(length(0), length(0), length(1)),
			"Upsertions":     oneOf(length(0), length(1), length(1), length(2)),
			"Name":           s.ownName(),
			"Mechanism":      oneOf(sha256, sha512),
			"Iterations":     oneOf(4096, 8192, 16384),
			"Salt":           secret,
			"SaltedPassword": secret,
		},
		rows: []row{
			{key: kmsg.AlterUserSCRAMCredentials, effects: effectsOf(altered)},
			{key: kmsg.DescribeUserSCRAMCredentials},
		},
	}
}

// tokenBook has the delegation tokens that a session has made, the oldest first.
type tokenBook struct {
	*Session
	hmacs [][]byte
	keys  map[string]string // of their facts, by HMAC
}

// delegationTokens needs a listener with a login. A token's fact is its time of expiry.
func delegationTokens(s *Session) family {
	b := &tokenBook{Session: s, keys: map[string]string{}}
	day := 24 * time.Hour.Milliseconds()
	return family{
		needs:    kmsg.CreateDelegationToken,
		describe: b.describe,
		roles: roles{
			"OwnerPrincipalType": always(nil), // Soak may see only its own tokens
			"OwnerPrincipalName": always(nil),
			"PrincipalType":      oneOf("User"),
			"PrincipalName":      s.ownName(),
			"MaxLifetimeMillis":  oneOf(-1, 2*day),
			"RenewTimeMillis":    oneOf(-1, day/2),
			"ExpiryPeriodMillis": oneOf(-1, day/4),
			"HMAC":               drawn(b.drawHMAC),
		},
		rows: []row{
			{key: kmsg.CreateDelegationToken, effects: b.created},
			{key: kmsg.RenewDelegationToken, effects: b.renewed},
			{key: kmsg.ExpireDelegationToken, effects: b.expired},
			{key: kmsg.DescribeDelegationToken},
		},
	}
}

func (b *tokenBook) drawHMAC(d *drawing) any {
	const newest = 3 // the older ones have mostly been expired
	if len(b.hmacs) == 0 {
		return nil
	}
	return pick(d.Rand, b.hmacs[max(0, len(b.hmacs)-newest):])
}

func (b *tokenBook) created(x exchange) []effect {
	ack, isAccepted := x.ack.(*kmsg.CreateDelegationTokenResponse)
	if !isAccepted {
		return nil
	}
	b.hmacs = append(b.hmacs, ack.HMAC)
	b.keys[string(ack.HMAC)] = fmt.Sprint("the expiry of token ", len(b.hmacs))
	return b.expiresAt(ack.HMAC, ack.ExpiryTimestamp)
}

func (b *tokenBook) renewed(x exchange) []effect {
	var expiry int64
	if ack, isAccepted := x.ack.(*kmsg.RenewDelegationTokenResponse); isAccepted {
		expiry = ack.ExpiryTimestamp
	}
	return b.expiresAt(x.req.(*kmsg.RenewDelegationTokenRequest).HMAC, expiry)
}

func (b *tokenBook) expired(x exchange) []effect {
	req := x.req.(*kmsg.ExpireDelegationTokenRequest)
	if key, isKnown := b.keys[string(req.HMAC)]; isKnown && req.ExpiryPeriodMillis < 0 {
		return []effect{{key, absent}}
	}
	var expiry int64
	if ack, isAccepted := x.ack.(*kmsg.ExpireDelegationTokenResponse); isAccepted {
		expiry = ack.ExpiryTimestamp
	}
	return b.expiresAt(req.HMAC, expiry)
}

// expiresAt leaves a token to the server if it may expire during the session, or its time is
// unknown.
func (b *tokenBook) expiresAt(hmac []byte, millis int64) []effect {
	key, isKnown := b.keys[string(hmac)]
	switch {
	case !isKnown:
		return nil
	case millis < time.Now().Add(time.Hour).UnixMilli():
		return []effect{{key, anyValue}}
	}
	return []effect{{key, fmt.Sprint(millis)}}
}

// describe passes over unknown tokens: a creation without a response may have made one.
func (b *tokenBook) describe(ctx context.Context, broker int32) (facts, error) {
	resp, err := request.As[*kmsg.DescribeDelegationTokenResponse](b.Send(ctx, broker, &kmsg.DescribeDelegationTokenRequest{}))
	if err != nil {
		return nil, err
	}
	described := facts{}
	for _, token := range resp.TokenDetails {
		if key, isKnown := b.keys[string(token.HMAC)]; isKnown {
			described[key] = fmt.Sprint(token.ExpiryTimestamp)
		}
	}
	return described, nil
}
