package threaddump

import (
	"strings"
	"testing"
)

const deadlockReport = `"idle" #7 waiting on condition
	at kafka.server.Idle.run(Idle.scala:1)
JNI global refs: 7, weak refs: 0

Found one Java-level deadlock:
=============================
"handler-0":
  waiting for ownable synchronizer 0x01, (a java.util.concurrent.locks.ReentrantLock$NonfairSync),
  which is held by "handler-1"

Java stack information for the threads listed above:
===================================================
"handler-0":
	at jdk.internal.misc.Unsafe.park(java.base@17.0.15/Native Method)
	- parking to wait for  <0x01> (a java.util.concurrent.locks.ReentrantLock$NonfairSync)
	at java.util.concurrent.locks.ReentrantLock.lock(java.base@17.0.15/ReentrantLock.java:322)
	at org.apache.kafka.server.Waiter.tryComplete(Waiter.java:138)
	at kafka.server.KafkaApis.handle(KafkaApis.scala:1)
"handler-1":
	at kafka.cluster.Partition.read(Partition.scala:9)

Found 1 deadlock.
`

func TestADeadlockIsNamedByItsThreadsOwnCode(t *testing.T) {
	var r DeadlockReader
	var found []Deadlock
	for line := range strings.Lines(deadlockReport + strings.Split(deadlockReport, "Found one")[0]) {
		if d, isWhole := r.Line([]byte(strings.TrimSuffix(line, "\n"))); isWhole {
			found = append(found, d)
		}
	}
	if len(found) != 1 || found[0].Name() != "deadlock in Partition.read" || !strings.HasSuffix(found[0].Sentence(), "Partition.read and Waiter.tryComplete") {
		t.Errorf("%+v", found)
	}
}
