// Package soaktest runs a Kafka-protocol cluster in a Go test. The test connects its own clients, injects faults, and lets all of Soak's checkers judge
// what was recorded. The cluster is Soak's reference broker, or what Options.Profile names, such as
// Apache Kafka.
//
//	func TestMain(m *testing.M) { soaktest.Main(m) }
//
//	func TestOrdersSurviveALostController(t *testing.T) {
//		c := soaktest.Start(t, soaktest.Options{ElectionInterval: 500 * time.Millisecond})
//		c.WaitIntervals(3)
//		f := c.Fault("partition", "raft-leader")
//		c.WaitIntervals(6)
//		f.Heal()
//		c.Check()
//	}
//
// Start gives three nodes, child processes on loopback unless Options.Driver says "docker", under a load of Soak's own: records, topics that are created
// and deleted, consumers. Fault injects a fault and returns once its effect is confirmed. Check heals everything, waits until ten election intervals have
// been counted, reads every replica to its end, and fails the test with the violations. A test that covers too little fails as well: its verdict is
// inconclusive. The cluster ends with the test (t.Cleanup). If the test binary is killed, its nodes end with it.
//
// # What a test can do
//
//   - Cluster.Bootstrap is where the test's own clients connect. With Cluster.Producer their records are judged with the rest.
//   - Cluster.Fault can hit the coordinator of your group or transactional id, and delay or drop
//     single requests of your clients. Fault.Wait returns at the hit: the moment to crash a client.
//   - Run carries out a whole scenario, one of Soak's or the test's own YAML. With Options.Driver
//     "sim" it does so in the simulator, where a seed repeats a run exactly.
//   - RunApp tests whether your application, as a program, loses or repeats records.
//   - A scenario can name a workload of your own, which your own checker judges. Register them in
//     TestMain, as examples/workload does.
//   - Check("acked-records", …) asks only these checkers to hold, for tests that give the others too little to judge. Judge returns the whole Result.
//   - Options.Bugs injects historical bugs into the nodes, so that you can see the test fail.
//
// # When a test fails
//
// The run folder stays, and the log names it: records, logs of the nodes, the verdict, a report. soak check judges it again. soak run on its schedule.yaml
// injects the same faults at the same times, without the test. In CI, set SOAKTEST_DIR to a folder that is kept as an artifact, or use go test -artifacts.
//
// Tests may run in parallel as far as the machine allows: a cluster of three keeps a core busy. On an overloaded machine the checkers that judge times
// may be inconclusive.
//
// The package decides nothing about how a run goes (chaos/runloop) and judges nothing (checkers).
package soaktest
