package operator

import (
	"context"
	"fmt"
	"maps"
	"strings"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
	"soak/internal/kafka/request"
	"soak/workloads/workload"
)

// binding is an ACL on the guest's right to describe topics. A name that ends in * is a prefix.
type binding struct {
	name       string
	permission kmsg.ACLPermissionType
}

const allow, deny = kmsg.ACLPermissionTypeAllow, kmsg.ACLPermissionTypeDeny

// The prefixes lie inside and beside each other. The first binding stays. The topics do not exist:
// a broker checks the right first.
var (
	bindings = []binding{{"a-closed", deny}, {"a*", allow}, {"ab*", allow}, {"abc*", deny}, {"aa*", deny}, {"abd", allow}, {"b", allow}, {"ab", deny}}
	guarded  = []string{"a-closed", "aa", "ab", "abc", "abd", "ac", "b", "c"}
)

// acls are the bindings that the cluster has acknowledged.
type acls struct {
	clientID, guest, prefix string
	open                    bool
	present                 map[binding]bool
}

func newACLs(env *workload.Env) acls {
	a := acls{prefix: env.Prefix + "guarded-", present: map[binding]bool{}}
	if env.Security != nil {
		a.clientID, a.guest, a.open = env.Security.Guest()
	}
	return a
}

func accessTo(topic string) string { return "the guest's access to the topic " + topic }

func decision(allowed bool) string {
	if allowed {
		return "allowed"
	}
	return "denied"
}

// decisions follow Kafka's manual: a denial wins, and a topic with any ACL is not open.
func (a acls) decisions() states {
	all := states{}
	for _, topic := range guarded {
		found := map[kmsg.ACLPermissionType]bool{}
		for b, present := range a.present {
			if prefix, is := strings.CutSuffix(b.name, "*"); present && (b.name == topic || is && strings.HasPrefix(topic, prefix)) {
				found[b.permission] = true
			}
		}
		all[accessTo(topic)] = decision(!found[deny] && (found[allow] || a.open))
	}
	return all
}

func (a acls) creation(b binding) request.ACL {
	c := request.ACL{
		ResourceType: kmsg.ACLResourceTypeTopic, ResourceName: a.prefix + b.name, ResourcePatternType: kmsg.ACLResourcePatternTypeLiteral,
		Principal: a.guest, Host: "*", Operation: kmsg.ACLOperationDescribe, PermissionType: b.permission,
	}
	if prefix, is := strings.CutSuffix(c.ResourceName, "*"); is {
		c.ResourceName, c.ResourcePatternType = prefix, kmsg.ACLResourcePatternTypePrefixed
	}
	return c
}

func (a acls) deletion(of ...binding) *kmsg.DeleteACLsRequest {
	var created []request.ACL
	for _, b := range of {
		created = append(created, a.creation(b))
	}
	return request.DeleteACLs(created...)
}

// flipACL creates a binding, or deletes it.
func (a *actor) flipACL(ctx context.Context, index int) {
	b, after := bindings[index], a.acls
	after.present = maps.Clone(after.present)
	var req kmsg.Request = after.deletion(b)
	if after.present[b] = !after.present[b]; after.present[b] {
		req = request.CreateACLs(after.creation(b))
	}
	c := history.ChangeOp{What: fmt.Sprintf("add or remove the ACL %s %s", b.permission, b.name), Sets: after.decisions().list()}
	if a.change(ctx, c, func(ctx context.Context) error { return request.Err(a.client.Request(ctx, req)) }) {
		maps.Copy(a.acls.present, after.present)
	}
}

func (w *watcher) readAsGuest(ctx context.Context, into states) error {
	var topics []string
	for _, name := range guarded {
		topics = append(topics, w.acls.prefix+name)
	}
	got, err := w.ask(ctx, w.acls.clientID, request.Metadata(topics...))
	if err != nil {
		return err
	}
	if authority := w.env.Security.Served(w.node); authority > 0 {
		into[certificateOf(w.node)] = issuedBy(authority)
	}
	for _, t := range got[0].(*kmsg.MetadataResponse).Topics {
		denied := t.ErrorCode == kerr.TopicAuthorizationFailed.Code
		if t.Topic == nil || !denied && t.ErrorCode != kerr.UnknownTopicOrPartition.Code {
			return fmt.Errorf("n%d gives the guest the code %d", w.node, t.ErrorCode)
		}
		if w.acls.guest != "" {
			into[accessTo(strings.TrimPrefix(*t.Topic, w.acls.prefix))] = decision(!denied)
		}
	}
	return nil
}
