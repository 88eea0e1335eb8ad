// Package families draws the requests of operators and of newer features, and judges them by
// general rules. A trial of package extremes calls it, beside a load and under faults.
//
//	s, err := families.Open(ctx, families.Options{Name: "quotas", Client: c, Topic: topic})
//	s.Explore(ctx, time.Minute)  // changes, each followed by a check
//	s.Disturb(ctx, killed, stop) // changes while a broker is down
//	s.Check(ctx, patience)
//	breaches := s.Breaches()
//
// A family is a table of requests, and a way to have the server describe what they change. That
// description is a set of facts, such as "user=a producer_byte_rate" → "1024". A row of the table
// gives roles to the fields of its request, and says which facts it sets. All other fields are
// drawn freely. The rules are the same for all families (Rule).
//
// It must not predict whether the server accepts a request. No free draw may reach a field that
// names a host, or that could rightly stop the load beside it: such roles are fixed.
//
// Files: table.go (the families), family.go (a row), draw.go and free.go (one request), step.go
// (sending it), outcome.go (reading its response), session.go (many requests), ledger.go and
// check.go (the rules), earlier.go (odd requests that spoil an object). Each other file has some
// families.
package families
