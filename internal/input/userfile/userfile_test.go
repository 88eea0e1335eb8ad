package userfile

import (
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"text/template"
	"time"
)

func TestAnEndlessFileIsRefused(t *testing.T) {
	if _, err := ReadFile("/dev/zero", 100); err == nil || !strings.Contains(err.Error(), "/dev/zero: it has more than 100 bytes") {
		t.Error(err)
	}
}

func TestRunawayTemplatesEnd(t *testing.T) {
	for text, want := range map[string]string{
		`{{range 2000000000}}{{end}}`: "steps",
		`{{if 0}}{{else}}{{with 1}}{{range 2000000000}}{{continue}}{{end}}{{end}}{{end}}`: "steps",
		`{{define "a"}}{{template "a"}}{{end}}{{template "a"}}`:                           "steps",
		`{{range 9999}}` + strings.Repeat("x", 999) + `{{end}}`:                           "MiB",
		`{{$x := "x"}}{{range 99}}{{$x = print $x $x}}{{end}}`:                            "MiB",
		`{{$x := "x"}}{{range 99}}{{$x = printf "%[1]s%[1]s" $x}}{{end}}`:                 "MiB",
		`{{$x := "\\"}}{{range 99}}{{$x = js $x}}{{end}}`:                                 "MiB",
		`{{printf "%999999d" 1}}`:                                                         "widths",
	} {
		if _, err := Fill(template.New("t"), text, nil); !errors.Is(err, ErrTemplate) || !strings.Contains(err.Error(), want) {
			t.Errorf("%.80s: %v", text, err)
		}
	}
	synctest.Test(t, func(t *testing.T) {
		slow := template.FuncMap{"slow": func() int { time.Sleep(time.Second); return 0 }}
		if _, err := Fill(template.New("t").Funcs(slow), "{{range 99}}{{slow}}{{end}}", nil); !errors.Is(err, ErrTemplate) {
			t.Error(err)
		}
	})
}

func TestOrdinaryTemplatesAreFilled(t *testing.T) {
	for text, want := range map[string]string{"": "", `{{range $i := 2}}{{if $i}},{{end}}{{printf "%03d:9092" $i}}{{end}}`: "000:9092,001:9092"} {
		if got, err := Fill(template.New("t"), text, nil); got != want || err != nil {
			t.Errorf("%s: %q, %v", text, got, err)
		}
	}
}
