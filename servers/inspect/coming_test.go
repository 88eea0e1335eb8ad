package inspect

import (
	"crypto/x509"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
)

func TestOneReplicaUnderTransactionsNamesTheBugOfItsRelease(t *testing.T) {
	for _, c := range []struct {
		release, topic string
		isNamed        bool
	}{{"4.3", transTopic, true}, {"4.2", transTopic, false}, {"4.3", "other", false}} {
		f := healthy().topic("o", "1 1").topic(c.topic, "1,2,3 1,2,3")
		for i := range f.brokers {
			f.brokers[i].Release = c.release
		}
		found := f.look(t).Findings
		if found[0].Kind != "one-replica" || strings.Contains(found[0].Why, "KAFKA-20734") != c.isNamed {
			t.Errorf("%+v: found %+v", c, found)
		}
	}
}

func TestFailuresThatAreComing(t *testing.T) {
	folder := func(dir string) func(*fake) {
		return func(f *fake) { f.dirs = []kmsg.DescribeLogDirsResponseDir{{Dir: dir, TotalBytes: 10, UsableBytes: 9}} }
	}
	eligible := func(release string, level int16) func(*fake) {
		return func(f *fake) {
			name := safetyFeatures[0].name
			f.brokers[1].Release = release
			f.features.SupportedFeatures = []kmsg.ApiVersionsResponseSupportedFeature{{Name: name, MaxVersion: 1}}
			f.features.FinalizedFeatures = []kmsg.ApiVersionsResponseFinalizedFeature{{Name: name, MaxVersionLevel: level}}
		}
	}
	for name, c := range map[string]struct {
		change func(*fake)
		want   string
	}{
		"Kafka's default folder":  {folder("/tmp/kafka-logs"), "temporary-folder"},
		"a folder of a like name": {folder("/tmpdata/tmp"), ""},
		"no controlled shutdown":  {func(f *fake) { f.defaults[2][orderlyStop] = "false" }, "abrupt-stops"},
		"no cleaner":              {func(f *fake) { f.defaults[2][cleaner] = "false" }, "cleaner-off"},
		"old levels":              {eligible("4.3", 0), "old-features"},
		"raised levels":           {eligible("4.3", 1), ""},
		"an upgrade is under way": {eligible("3.9", 0), ""},
	} {
		f, got := healthy(), ""
		c.change(f)
		for _, found := range f.look(t).Findings {
			got += found.Kind
		}
		if got != c.want {
			t.Errorf("%s: %q, want %q", name, got, c.want)
		}
	}
}

func TestACertificateIsNamedOnceItsRenewalIsOverdue(t *testing.T) {
	const day = 24 * time.Hour
	for _, c := range []struct {
		age, left time.Duration
		named     bool
	}{{0, time.Hour, true}, {355 * day, 10 * day, true}, {335 * day, 30 * day, false}, {15 * time.Hour, 9 * time.Hour, false}} {
		cert := &x509.Certificate{NotBefore: time.Now().Add(-c.age), NotAfter: time.Now().Add(c.left)}
		if f := certificateEnds(&cluster{certificates: map[int32]*x509.Certificate{1: nil, 2: cert}}); (f != nil) != c.named {
			t.Errorf("%+v: %+v", c, f)
		}
	}
	expired := silent{2, errors.New("the broker's certificate expired on 2026-01-01")}
	if f := noAnswer(&cluster{silent: []silent{expired}}); !strings.Contains(f.Fix, "certificate") {
		t.Errorf("the fix for an expired certificate is %q", f.Fix)
	}
}
