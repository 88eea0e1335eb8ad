package attached

import (
	"context"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"

	"soak/internal/kafka/survey"
)

func TestWhyTheDefaultsAreNotShown(t *testing.T) {
	for want, err := range map[string]error{"DescribeConfigs": nil, "controller_mutation_rate": kerr.ThrottlingQuotaExceeded, "did not validate": context.DeadlineExceeded} {
		if got := (&forecast{survey: &survey.Survey{}, unanswered: err}).words(); !strings.Contains(got, want) {
			t.Errorf("%v: %s", err, got)
		}
	}
}
