package shape

import (
	"cmp"
	"regexp"
	"slices"
	"strings"
)

const (
	testerName = "soak-tester"
	guestName  = "soak-guest" // also the id of that user's clients
	nodeName   = "soak-node"  // unless the files show another

	// commonName stands in for rules that cannot be run backwards.
	commonName = "RULE:^CN=([^,]*)$/$1/,DEFAULT"
)

// identity is how a client gets in at a listener.
type identity struct {
	protocol  protocol
	subject   string // of its certificate
	mechanism mechanism
	user      string
	principal string // without "User:"
}

var ofNode = regexp.MustCompile(`(?i)^(CN=)?[^,]*(kafka|broker|controller|node)`)

// superUsers have those first that sound like a node.
func (s settings) superUsers() []string {
	var nodes, others []string
	for item := range strings.SplitSeq(s[keySuperUsers], ";") {
		switch name, is := strings.CutPrefix(strings.TrimSpace(item), "User:"); {
		case !is, name == "ANONYMOUS", name == testerName:
		case ofNode.MatchString(name):
			nodes = append(nodes, name)
		default:
			others = append(others, name)
		}
	}
	return append(nodes, others...)
}

// nameNodes chooses the subjects of the nodes' certificates. The real ones are in key stores.
func (c *Cluster) nameNodes() {
	for _, listener := range c.listeners() {
		s, amongNodes := c.serving(listener), listener == c.peer || listener == c.quorum
		c.subjects[listener] = "CN=" + nodeName
		if m := c.between(c.broker, listener); m != "" && c.broker[m.prefix(listener)+markUser] == "" && c.user(c.broker, listener) != nodeName {
			c.say("nodes log in as %s, taken from super.users: check that yours do", c.user(c.broker, listener))
		}
		if !s.wantsCertificate(listener) || slices.Contains(c.more, listener) {
			continue
		}
		rules := s.of(listener, keyRules)
		stuck := subjectOf(rules, ownNames(testerName)) == "" || subjectOf(rules, ownNames(guestName)) == "" ||
			amongNodes && s.superUsers() != nil && subjectOf(rules, s.superUsers()) == ""
		if stuck && strings.Contains(rules, "RULE:") {
			c.lack("principal mapping", "Soak finds no subject that fits the rules of "+listener)
			rules, s[prefixOf(listener)+keyRules] = commonName, commonName
		}
		subject := subjectOf(rules, s.superUsers())
		if subject != "" && amongNodes && c.authorizes() {
			c.say("nodes have certificates for %s, taken from super.users: check that yours do", subject)
		}
		c.subjects[listener] = cmp.Or(subject, subjectOf(rules, ownNames(nodeName)), c.subjects[listener])
	}
}

// ownNames are spellings of a name, as rules may keep the whole subject or allow only some letters.
func ownNames(name string) []string {
	letters := strings.ReplaceAll(name, "-", "")
	return []string{name, "CN=" + name, letters, strings.ToUpper(letters)}
}

// admitSoak makes Soak's own user a super user, and nobody else.
func (c *Cluster) admitSoak() {
	c.tester, c.guest = c.client(testerName), c.client(guestName)
	if !c.authorizes() {
		return
	}
	for _, s := range []settings{c.broker, c.controller} {
		s[keySuperUsers] = strings.TrimPrefix(strings.TrimRight(s[keySuperUsers], "; ")+";User:"+c.tester.principal, ";")
	}
	c.say("the authorizer is as written, with User:%s as one more super user", c.tester.principal)
}

func (c *Cluster) client(name string) identity {
	id := identity{protocol: c.broker.protocol(c.entry), subject: "CN=" + name, user: name, principal: name}
	offered := c.broker.mechanisms(c.entry)
	if i := slices.IndexFunc(supplied, func(m mechanism) bool { return slices.Contains(offered, m) }); i >= 0 {
		id.mechanism = supplied[i]
	}
	if rules := c.broker.of(c.entry, keyRules); c.broker.wantsCertificate(c.entry) {
		id.subject = cmp.Or(subjectOf(rules, ownNames(name)), id.subject)
		id.principal = parseRules(rules).apply(id.subject)
	}
	return id
}

// Guest implements workload.Security.
func (c *Cluster) Guest() (clientID, principal string, open bool) {
	if c.broker[keyAuthorizer] == "" || c.controller[keyAuthorizer] == "" {
		return guestName, "", true
	}
	return guestName, "User:" + c.guest.principal, strings.EqualFold(c.broker[keyEveryone], "true")
}
