package failure

import (
	"cmp"
	"slices"
	"strings"
)

// This file decides whether two findings are the same failure. Shows and Covers are strict, as they
// can excuse a finding. Resembles is loose, and only joins rows or adds sightings.

// Shows reports whether a finding is the sought failure, and does no less harm.
func Shows(found, sought *Finding) bool {
	return isSame(found, sought) && found.Rank >= sought.Rank && mayShareTrigger(found, sought)
}

// Covers reports whether a finding leaves no doubt that it is all of the sought failure. A loss
// after "kill or pause" shows one after a pause, but does not cover it.
func Covers(have, sought *Finding) bool {
	hasCause := sought.Cause == "" || have.Cause.isAmong(sought.Cause)
	return Shows(have, sought) && hasCause && hasAllVersions(have, sought)
}

// isSame goes by the known bug, or else by the place in the server's code, or else by the name.
func isSame(found, sought *Finding) bool {
	switch {
	case found.KnownBug != "" || sought.KnownBug != "":
		return found.KnownBug == sought.KnownBug
	case havePlaces(found, sought):
		return found.Facts.Place == sought.Facts.Place
	}
	return found.HasName(sought.ID) && (sought.Request == "" || found.Request == sought.Request)
}

func havePlaces(a, b *Finding) bool { return a.Facts.Place != "" && b.Facts.Place != "" }

// mayShareTrigger reports whether the same fault, and the same version of a request, may be behind
// both findings.
func mayShareTrigger(found, sought *Finding) bool {
	sharesFault := sought.Cause == "" || sharesItem(found.Cause.Faults(), sought.Cause.Faults())
	sharesVersion := !haveVersions(found, sought) || sharesItem(found.Versions, sought.Versions)
	return sharesFault && sharesVersion
}

func haveVersions(a, b *Finding) bool { return a.dependsOnVersion() && b.dependsOnVersion() }

func hasAllVersions(have, sought *Finding) bool {
	return !haveVersions(have, sought) || isSubset(sought.Versions, have.Versions)
}

// mayInclude reports whether a report may have filed the sought failure under this other one: as
// one of its consequences, among the violations that it did not keep, or with the sign of a known
// bug that only one of the two has shown.
func (f *Finding) mayInclude(sought *Finding) bool {
	if f.ID == sought.ID {
		return f.KnownBug != sought.KnownBug
	}
	isOtherKind := func(s Signature) bool { return s.Kind != f.Signatures[0].Kind }
	mayHaveMore := f.Incomplete || slices.ContainsFunc(f.Signatures, isOtherKind)
	return mayHaveMore && slices.ContainsFunc(f.Signatures, sought.mayHaveAsRoot)
}

// withoutDropped returns a copy that has only the violations which its verdict has kept.
func (f *Finding) withoutDropped() Finding {
	kept := *f
	kept.Incomplete = false
	kept.Signatures = slices.DeleteFunc(slices.Clone(f.Signatures), func(s Signature) bool { return s.Kind == "" })
	return kept
}

// mayHaveAsRoot reports whether violations with a signature may be those that name the finding. A
// signature without a kind stands for any of its checker.
func (f *Finding) mayHaveAsRoot(s Signature) bool {
	hasKind := slices.ContainsFunc(f.Signatures, func(own Signature) bool { return own.Kind == s.Kind })
	return s.Checker == f.Checker && (s.Kind == "" || hasKind)
}

// Resembles reports whether two findings may be one defect: they are the same, have a name in
// common, or one request gets the same wrong response in both.
func Resembles(a, b *Finding) bool {
	if a.KnownBug != "" || b.KnownBug != "" || havePlaces(a, b) {
		return isSame(a, b)
	}
	if a.HasName(b.ID) || b.HasName(a.ID) || sharesItem(a.Aliases, b.Aliases) {
		return true
	}
	// Many defects spoil the same field, and one that loses data must not hide among them.
	isOneLoss := (a.Rank == Loss) != (b.Rank == Loss)
	return !isOneLoss && sameResponse(&a.Facts, &b.Facts)
}

// sameResponse reports whether the same request was answered wrongly in the same way.
func sameResponse(a, b *Facts) bool {
	if a.Request == "" || !strings.EqualFold(a.Request, b.Request) || a.Got != b.Got {
		return false
	}
	if (a.Odd == "") != (b.Odd == "") { // one defect cannot both need an odd request, and do without
		return false
	}
	switch a.Got {
	case "":
		return a.Field != "" && strings.EqualFold(a.Field, b.Field)
	case "NONE":
		return a.Due != "" && checkBehind(a.Due) == checkBehind(b.Due)
	case "UNKNOWN_SERVER_ERROR": // any exception gives this code
		return a.Odd == b.Odd
	}
	// An error that even valid requests get has nothing to do with what another check has sent.
	fitsAnyCheck := func(f *Facts) bool { return f.Due == "" || f.Due == "NONE" }
	return a.Due == b.Due || fitsAnyCheck(a) || fitsAnyCheck(b)
}

// sameCheck has the errors that one check of a server gives instead of another, by the state or the
// version of the request.
var sameCheck = map[string]string{
	"UNKNOWN_PRODUCER_ID": "OUT_OF_ORDER_SEQUENCE_NUMBER",
	"PRODUCER_FENCED":     "INVALID_PRODUCER_EPOCH",
}

func checkBehind(code string) string { return cmp.Or(sameCheck[code], code) }

func sharesItem[T comparable](a, b []T) bool {
	return slices.ContainsFunc(a, func(item T) bool { return slices.Contains(b, item) })
}

func isSubset[T comparable](part, whole []T) bool {
	return !slices.ContainsFunc(part, func(item T) bool { return !slices.Contains(whole, item) })
}
