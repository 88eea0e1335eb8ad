package inspect

import (
	"context"
	"crypto/x509"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"
	"time"

	"soak/internal/kafka/request"
	"soak/internal/text/english"
)

// These checks are about failures that need no fault: time or a reboot brings them.

const (
	cleaner     = "log.cleaner.enable"
	orderlyStop = "controlled.shutdown.enable"
)

// isTemporary reports whether a folder is one that systems empty at boot, or by age.
func isTemporary(dir string) bool {
	dir = path.Clean(dir) + "/"
	return slices.ContainsFunc([]string{"/tmp/", "/var/tmp/", "/private/tmp/", "/dev/shm/"}, func(top string) bool { return strings.HasPrefix(dir, top) })
}

func temporaryFolder(c *cluster) *Finding {
	f := &Finding{
		Why: "A reboot or the system's clean-up can erase it, on all brokers at once. Soak cannot see whether a volume is mounted there.",
		Fix: "Stop one broker at a time, move its folder, and name the new place in log.dirs.",
	}
	for _, d := range c.disks {
		if isTemporary(d.path) {
			f.Details, f.Brokers = append(f.Details, fmt.Sprintf("broker %d: %s", d.broker, d.path)), append(f.Brokers, d.broker)
		}
	}
	if f.Brokers = sorted(f.Brokers); len(f.Brokers) == 0 {
		return nil
	}
	f.Title = have(len(f.Brokers), "broker", "keeps", "keep") + " data in a temporary folder"
	return f
}

func cleanerOff(c *cluster) *Finding {
	off := c.brokerValues(cleaner)["false"]
	compacted := c.where(func(t *topic) bool { return t.settings[cleanup] == "compact" })
	if len(off) == 0 || len(compacted) == 0 {
		return nil
	}
	return &Finding{
		Title:  "the log cleaner is off, with " + english.Count(len(compacted), "compacted topic"),
		Why:    "They grow until the disk is full.",
		Fix:    fmt.Sprintf("Remove %s=false from the file of %s, and restart.", cleaner, brokers(off)),
		Topics: compacted, Brokers: off,
	}
}

func abruptStops(c *cluster) *Finding {
	off := c.brokerValues(orderlyStop)["false"]
	if len(off) == 0 {
		return nil
	}
	return &Finding{
		Title:   have(len(off), "broker", "stops", "stop") + " without handing partitions over",
		Why:     "Each restart pauses writes until the broker's session has timed out.",
		Fix:     fmt.Sprintf("Remove %s=false from the file of %s, and restart.", orderlyStop, brokers(off)),
		Brokers: off,
	}
}

// endsSoon leaves certificates alone that are short-lived, and are renewed after two thirds of
// their time, as cert-manager does.
func endsSoon(c *x509.Certificate, now time.Time) bool {
	const leastNotice, mostNotice = 2 * time.Hour, 14 * 24 * time.Hour
	return c.NotAfter.Sub(now) < min(mostNotice, max(leastNotice, c.NotAfter.Sub(c.NotBefore)/4))
}

func certificateEnds(c *cluster) *Finding {
	f := &Finding{
		Why: "From then on, no client can connect. Soak sees only the listener that it uses.",
		Fix: "Renew it. If it is a CA's, give the clients the new one first.",
	}
	for _, id := range slices.Sorted(maps.Keys(c.certificates)) {
		if cert := c.certificates[id]; cert != nil && endsSoon(cert, time.Now()) {
			f.Details = append(f.Details, fmt.Sprintf("broker %d: %q ends at %s UTC", id, cert.Subject, cert.NotAfter.UTC().Format(time.DateTime)))
			f.Brokers = append(f.Brokers, id)
		}
	}
	if len(f.Brokers) == 0 {
		return nil
	}
	f.Title = have(len(f.Brokers), "broker", "depends", "depend") + " on a certificate that expires soon"
	return f
}

// safetyFeature is a level that an upgrade of the brokers does not switch on.
type safetyFeature struct {
	name    string
	level   int16
	stable  release
	without string
}

var safetyFeatures = []safetyFeature{
	{"eligible.leader.replicas.version", 1, release{4, 1}, "the last replica in sync leads again after it has lost records (KIP-966)"},
	{"transaction.version", 2, release{4, 0}, "a late request can end the next transaction (KAFKA-17754)"},
}

// askFeatures learns the levels that the cluster has finalized.
func (l *looker) askFeatures(ctx context.Context) {
	if !l.c.kraft {
		return
	}
	resp, err := request.APIVersions(0).RequestWith(ctx, l.anyBroker())
	if err := request.Err(resp, err); err != nil {
		l.gapOf("the feature levels", err, "")
		return
	}
	if resp.FinalizedFeaturesEpoch < 0 {
		return
	}
	supported, finalized := request.SupportedFeatures(resp), request.FinalizedFeatures(resp)
	for _, f := range safetyFeatures {
		if supported[f.name] >= f.level && finalized[f.name] < f.level {
			l.c.unused = append(l.c.unused, f)
		}
	}
}

// oldFeatures prints no command, as raising the levels rules out a downgrade.
func oldFeatures(c *cluster) *Finding {
	f := &Finding{
		Title: "the feature levels are those of an older release",
		Why:   "The brokers could prevent these losses, and do not.",
		Fix:   "Once you will not go back to the older release, raise the levels with kafka-features.sh upgrade --release-version.",
	}
	for _, u := range c.unused {
		if !c.release.before(u.stable.major, u.stable.minor) {
			f.Details = append(f.Details, fmt.Sprintf("%s is below %d: %s", u.name, u.level, u.without))
		}
	}
	if f.Details == nil {
		return nil
	}
	return f
}
