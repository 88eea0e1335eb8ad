package soaktest

import (
	"errors"
	"strings"
	"testing"

	"soak/internal/input/runspec"
	"soak/run/launch"
	"soak/workloads/app"
)

// RunApp tests whether an application loses or repeats records, as `soak app` does. It returns when
// the application and its cluster are gone, and the run is judged. Of the options, only those about
// the server, the driver and the folder count.
//
//	soaktest.RunApp(t, app.Config{
//		Command: []string{"./billing"}, Inputs: []string{"orders"}, Outputs: []string{"invoices"},
//	}, soaktest.Options{}).Check()
func RunApp(t testing.TB, c app.Config, o Options) *Result {
	t.Helper()
	test, err := app.New(c)
	if err != nil {
		t.Fatalf("soaktest: %s", words(err))
	}
	r := begin(t, o, func(r launch.Request) (*launch.Setup, error) {
		r.Shape = runspec.Shape{}
		return r.LoadApp(test)
	}, false)
	r.end()
	if refused, is := errors.AsType[*app.StartError](r.session.Err()); is && len(refused.Lines) > 0 {
		t.Logf("soaktest: the application's last lines:\n%s", strings.Join(refused.Lines, "\n"))
	}
	r.failIfRefused()
	res, err := r.judge()
	if err != nil {
		t.Fatalf("soaktest: %v", err)
	}
	return res
}
