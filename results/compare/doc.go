// Package compare says what changed between two runs, or two sets of runs: in verdicts, findings and coverage, and in the measures of
// results/measure.
//
// A measure has changed when a rank test over its samples (windows of the load, faults, or runs of a set) says that chance alone would hardly
// give it, never because two numbers look different; it is a regression when it also got worse by more than a threshold. What one side has measured and
// the other has not is missing, and missing data never passes. Differences of machine, driver or configuration come first in every
// form of the result, since they explain more than any change of the program.
//
// A failure is resolved once results/track calls it gone, and otherwise unclear.
//
// # JSON
//
// Soak's command prints a [JSON] with these fields:
//
//	type         "comparison"
//	outcome      fine, inconclusive or worse; with sentence, exit and threshold
//	old, new     runs (folders), verdicts (how many of each)
//	differences  what, old, new
//	findings     failure, checker, kind, place, status, old and new (runs), sentence, graver,
//	             more_often. A row for each failure comes first. Its parts that no old run has
//	             follow, named in variant, and then its other signatures, marked further
//	checkers     changed outcomes: checker, old, new, reason
//	coverage     name, old, new (-1: not counted), needed
//	logs         compared (both sides have logs), notes, and new: level, pattern, exception,
//	             frame, cause, count, runs (new runs that have it), example, file
//	measures     name, unit, better, old, new, change, p, effect, n, exact, status, why;
//	             null is unknown
//
// # Callers
//
// It reads run folders and writes nothing. cmd/soak calls it; it imports results, results/measure, checkers and history.
package compare
