// Package report draws a run as one HTML file for people: the verdict in a sentence, the run's
// timeline to scale, each violation told as a story, and what was covered. The file needs no
// network and no other file; its drawings are SVG that is there before any script has run, so that
// it can be read with scripts switched off, in a screen reader and on paper. The script adds
// zooming and values under the pointer.
//
// It reads a run folder as it lies on the disk, whole or half-written: what is missing or damaged
// is named on the page, and the rest is shown. Reading is one pass over each file in bounded
// memory, whatever the run's length: measurements are kept in at most maxCells cells of time (which
// grow with the run, and keep their extremes), and single records only where a violation is to be
// explained.
//
// It must not judge: verdicts are those of verdict.json (package checkers), and a report that
// cannot be drawn changes none of them. Package results calls it, beside every verdict and for
// `soak report`.
//
// The page has these limits:
//
//   - The timeline shows four partitions: those with violations, else those that changed most. The
//     others are folded. It holds eight groups, each with eight members at a time and 24
//     partitions. The table "Consumer groups" has every group.
//   - The lanes of a group show what the coordinator assigned, not what a member believes.
//   - A story has neither the followers' logs at the time of an acknowledgement, nor raft entries
//     that a node had not applied. Most violations that only record-order found name no node.
//   - Of the 500 groups of log lines that are kept for each level, it shows 100: errors first, then
//     the most frequent. In packed runs, the reference broker's audit events are not among them.
//
// Its files are:
//
//	collect.go   one pass over the folder: what the drawings need; scan.go reads most of it
//	cells.go     measurements by time; histograms of latency
//	lanes.go     states over time: nodes, raft's leader, partitions
//	members.go   members of groups, their partitions and coordinators over time; groups.go draws them
//	recovery.go  how long writes were not to be had, by fault
//	used.go      memory, descriptors, sockets and threads of the nodes
//	rarelogs.go  rare lines and near-copies in a story's excerpt of the logs
//	logged.go    errors and warnings in the nodes' logs
//	causes.go    violations that belong together
//	story.go     violations, with all that happened around them; see also package lineage
//	account.go   what was observed, what was expected, and what is inferred
//	steps.go     the one list of a story's steps; lineage.go adds how it came about
//	sequence.go  that list on the page; explain.go gives it to the terminal and to Markdown
//	search.go    the findings of the search; requests.go has what was sent; search.html shows both
//	words.go     events and operations in words; faults.go and verdict.go say more
//	svg.go       drawings; timeline.go, charts.go and the others draw with it
//	page.go      the page; page.html, page.css and page.js are its parts
package report
