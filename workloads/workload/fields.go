package workload

import "soak/internal/input/yamlfile"

// Fields is a workload's mapping in a scenario. Settings name each field once, and that serves both
// for reading and for writing. A number comes with its default and its bounds, as does a duration:
//
//	workload.Number(o, "clients", &s.Clients, 2, 1, 16)
//	o.Duration("every", &s.Every, time.Second, 0, time.Hour)
//	o.Flag("fenced", &s.Fenced)
//	o.Text("topic", &s.Topic, "orders")
//	o.Fail("every", "a hint", "every: %s is too short", s.Every) // refuses the scenario
type Fields = yamlfile.Object

// Number is a field that is an integer within bounds.
func Number[T int | int16 | int32 | int64](o *Fields, name string, v *T, otherwise, low, high T) {
	yamlfile.Number(o, name, v, otherwise, low, high)
}

// Values is a field that is a list of words.
func Values[T any](o *Fields, name string, list *[]T, parse func(string) (T, error)) {
	yamlfile.Values(o, name, list, parse)
}
