// Package judgetest builds histories by hand for the tests of checkers. Only tests import it. It
// must not import a family, because their own tests import it.
//
//	s := judgetest.NewLedgerStory()
//	s.Send(1, 5)
//	s.DrainAll()
//	judgetest.Wants(t, s.Verdict(AckedRecords), judge.Holds, "were read back")
//
// A [Story] gets one record a call. runs.go has whole runs to begin with. Each package's TestMain
// calls [Main], which checks the facts of every violation that its tests provoke.
package judgetest
