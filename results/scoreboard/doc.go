// Package scoreboard judges the tries of the suite's tests, and writes what people read of them.
// Package suite makes the tries, and docs/suite.md has the rules.
//
//	board := scoreboard.Board{Tests: tests, Baseline: "binary=./base", CanTryBase: true}
//	board.Judge(accepted) // and again after each test has had the try that its field Next names
//	err := board.Write(dir)
//
// alone.go judges a test without a baseline, and compare.go with one. Both use general rules on
// symptoms, and must know no test and no server.
package scoreboard
