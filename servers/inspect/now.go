package inspect

import (
	"fmt"
	"maps"
	"net"
	"slices"
	"strings"

	"soak/internal/text/english"
	"soak/servers"
)

// These checks are about what is broken at this moment.

// partitionsWhere lists the partitions for which is says yes, and the brokers and disks that they lack.
func (c *cluster) partitionsWhere(is func(*topic, *partition) bool) (places []string, missing []int32) {
	for i := range c.topics {
		t := &c.topics[i]
		for j := range t.partitions {
			p := &t.partitions[j]
			if !is(t, p) {
				continue
			}
			places = append(places, t.at(p.id).String())
			for _, r := range p.replicas {
				if !slices.Contains(p.isr, r) || slices.Contains(p.offline, r) {
					missing = append(missing, r)
				}
			}
		}
	}
	return places, sorted(missing)
}

// bringBack says what to do about replicas that are missing: start brokers that are away, or find out
// why those that are up do not keep up.
func (c *cluster) bringBack(missing []int32) string {
	away := c.away()
	var start, slow []int32
	for _, b := range missing {
		if slices.Contains(away, b) {
			start = append(start, b)
		} else {
			slow = append(slow, b)
		}
	}
	switch {
	case len(start) > 0 && len(slow) > 0:
		return fmt.Sprintf("Start %s. Check log, disks and network of %s.", brokers(start), brokers(slow))
	case len(start) > 0:
		return fmt.Sprintf("Start %s.", brokers(start))
	case len(slow) > 0:
		return fmt.Sprintf("Check log, disks and network of %s.", brokers(slow))
	}
	return "Check the logs of the controllers."
}

func noLeader(c *cluster) *Finding {
	places, missing := c.partitionsWhere(func(_ *topic, p *partition) bool { return p.leader < 0 })
	if len(places) == 0 {
		return nil
	}
	return &Finding{
		Title:      have(len(places), "partition", "has no leader", "have no leader"),
		Why:        "Nobody can write to them or read them.",
		Fix:        c.bringBack(missing) + " Do not force an election: it can lose acknowledged records.",
		Partitions: places, Brokers: missing,
	}
}

// noAnswer finds brokers that have just failed, or that only other brokers can reach.
func noAnswer(c *cluster) *Finding {
	if len(c.silent) == 0 {
		return nil
	}
	f := &Finding{
		Title: have(len(c.silent), "broker", "does not answer", "do not answer"),
		Why:   "Clients are sent there, and cannot connect.",
		Fix:   "Start it. If it runs, correct its advertised.listeners, or the network from here.",
	}
	for _, s := range c.silent {
		f.Details, f.Brokers = append(f.Details, fmt.Sprintf("broker %d: %v", s.id, s.err)), append(f.Brokers, s.id)
	}
	if !slices.ContainsFunc(c.silent, func(s silent) bool { return !strings.Contains(fmt.Sprint(s.err), "the broker's certificate") }) {
		f.Fix = "It runs. Give it a certificate that is valid, and that clients trust."
	}
	f.Partitions, _ = c.partitionsWhere(func(_ *topic, p *partition) bool { return slices.Contains(f.Brokers, p.leader) })
	if led := len(f.Partitions); led > 0 {
		f.Why = "Clients are sent there for " + english.Count(led, "partition") + ", and can neither write nor read."
	}
	return f
}

const wrongAddress = "wrong-address"

var listenerSettings = []string{"listeners", "advertised.listeners", "inter.broker.listener.name", "security.inter.broker.protocol"}

// sharedAddress finds brokers that advertise the same address, to clients or to each other.
func sharedAddress(c *cluster) *Finding {
	users := map[string][]int32{}
	for _, b := range c.brokers {
		users[b.Address] = append(users[b.Address], b.ID)
		host, port, _ := servers.InterBrokerAddress(func(name string) string { return c.defaults[b.ID][name] })
		if host != "" {
			address := net.JoinHostPort(host, port)
			users[address] = append(users[address], b.ID)
		}
	}
	f := &Finding{
		Title: "several brokers advertise the same address",
		Why:   "Clients or followers reach only one of them there. Writes to the others fail, or get no copies.",
		Fix:   "Give each broker an address of its own in advertised.listeners, and restart it.",
	}
	for _, address := range slices.Sorted(maps.Keys(users)) {
		if ids := sorted(users[address]); len(ids) > 1 && address != "" && !c.proxies[address] {
			f.Details, f.Brokers = append(f.Details, address+": "+brokers(ids)), sorted(append(f.Brokers, ids...))
		}
	}
	if f.Details == nil {
		return nil
	}
	return f
}

// tooFew reports whether a partition with a leader lacks the in-sync replicas that acks=all needs.
func (c *cluster) tooFew(t *topic, p *partition) bool {
	_, known := c.minISR(t)
	return known && p.leader >= 0 && len(p.replicas) > 0 && len(p.isr) < c.needs(t, p)
}

func writesRefused(c *cluster) *Finding {
	places, missing := c.partitionsWhere(c.tooFew)
	if len(places) == 0 {
		return nil
	}
	fix := "Give them more replicas, or lower " + minISR + ": it asks for more than there are."
	if len(missing) > 0 {
		fix = c.bringBack(missing)
	}
	return &Finding{
		Title:      have(len(places), "partition", "refuses writes", "refuse writes"),
		Why:        "Fewer replicas are in sync than min.insync.replicas asks for, so " + c.refusedWrites() + ".",
		Fix:        fix,
		Partitions: places, Brokers: missing,
	}
}

// underReplicated leaves out what the two checks above have found, and replicas that a reassignment
// is still copying.
func underReplicated(c *cluster) *Finding {
	last := 0
	places, missing := c.partitionsWhere(func(t *topic, p *partition) bool {
		wanted := len(p.replicas) - c.moving[t.at(p.id)].adding
		if p.leader < 0 || c.tooFew(t, p) || len(p.isr) >= wanted {
			return false
		}
		if len(p.isr) == 1 {
			last++
		}
		return true
	})
	if len(places) == 0 {
		return nil
	}
	title := have(len(places), "partition", "is under-replicated", "are under-replicated")
	if last > 0 {
		title += fmt.Sprintf(", %s with one copy left", english.Number(last))
	}
	fix := c.bringBack(missing)
	if c.moving == nil && len(c.away()) == 0 {
		fix += " A reassignment looks the same, and those could not be listed."
	}
	return &Finding{
		Title:      title,
		Why:        "If the brokers that are still in sync fail too, acknowledged records are lost or cannot be read.",
		Fix:        fix,
		Partitions: places, Brokers: missing,
	}
}

func diskFailed(c *cluster) *Finding {
	f := &Finding{
		Why: "Its replicas are gone until it works again. Their records have fewer copies meanwhile.",
	}
	for _, d := range c.disks {
		if d.failed {
			f.Details = append(f.Details, fmt.Sprintf("broker %d: %s", d.broker, d.path))
			f.Brokers = append(f.Brokers, d.broker)
		}
	}
	if len(f.Details) == 0 {
		return nil
	}
	f.Fix, f.Commands = c.replaceDisk()
	f.Title, f.Brokers = have(len(f.Details), "disk", "has failed", "have failed"), sorted(f.Brokers)
	return f
}

func noController(c *cluster) *Finding {
	if !c.headless {
		return nil
	}
	return &Finding{
		Title: "the brokers reach no controller",
		Why:   "Without one, no partition gets a new leader, and no topic can be made or changed.",
		Fix:   "Start the controllers: more than half of them must be up, and reach each other.",
	}
}

func controllerAway(c *cluster) *Finding {
	if c.quorum == nil || len(c.quorum.Late) == 0 {
		return nil
	}
	all := len(c.quorum.Voters)
	return &Finding{
		Title:    have(len(c.quorum.Late), "controller", "is unavailable", "are unavailable") + ": " + english.List(c.quorum.Late),
		Why:      fmt.Sprintf("%d of %d take part. With fewer than %d, no partition gets a new leader.", all-len(c.quorum.Late), all, all/2+1),
		Fix:      fmt.Sprintf("Start %s, or check log and connection to controller %d.", english.List(c.quorum.Late), c.quorum.Leader),
		Commands: []string{"kafka-metadata-quorum.sh " + Server + " describe --replication"},
		Brokers:  c.quorum.Late,
	}
}

// have writes a count with its verb: 1 partition has no leader, 3 partitions have no leader.
func have(n int, one, singular, plural string) string {
	if n == 1 {
		return "1 " + one + " " + singular
	}
	return english.Count(n, one) + " " + plural
}
