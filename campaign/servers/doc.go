// Package servers runs a range of seeds on real clusters of a profile's server, one after the
// other and within a time budget. It repeats new failures, and keeps a journal so that the same
// command goes on where it stopped. `soak campaign --profile` calls it.
//
//	tally, err := realcampaign.Run(realcampaign.Options{Dir: dir, Time: time.Hour, Runner: r, …})
//	for _, g := range tally.Groups { … }
//
// It starts no cluster and reads no clock by itself: a Runner and Options.Now do.
package servers
