package servers

import (
	"testing"
)

const threadDump = `Full thread dump OpenJDK 64-Bit Server VM:

"main" #1 prio=5 waiting on condition
	at kafka.Kafka.main(Kafka.scala)

"kafka-shutdown-hook" #18 prio=5 waiting on condition
   java.lang.Thread.State: TIMED_WAITING (parking)
	at jdk.internal.misc.Unsafe.park(java.base@17/Native Method)
	- parking to wait for  <0x00000000e0> (a java.util.concurrent.locks.Condition)
	at org.apache.kafka.server.util.KafkaScheduler.shutdown(KafkaScheduler.java:122)
	at kafka.server.BrokerServer.$anonfun$shutdown$9(BrokerServer.scala:651)
	at kafka.utils.CoreUtils$.swallow(CoreUtils.scala:68)
	at kafka.server.BrokerServer.shutdown(BrokerServer.scala:651)
	at kafka.server.KafkaRaftServer.shutdown(KafkaRaftServer.scala:110)

`

func TestAHungStopSaysWhereItWaits(t *testing.T) {
	for want, p := range map[string]Profile{
		"its log ends: closing": {},
		"its shutdown waits in org.apache.kafka.server.util.KafkaScheduler.shutdown, called by " +
			"kafka.server.BrokerServer.shutdown; its log ends: closing": {MetadataLog: true},
	} {
		log := NewCollector(1, nil, nil)
		log.Line([]byte(`"old-shutdown-hook" #3 of an earlier boot`), false)
		log.Begin()
		log.Line([]byte("closing"), false)
		got := p.HungStop(t.Context(), log, func() error {
			if !p.MetadataLog {
				t.Error("a server that may exit on SIGQUIT got it")
			}
			_, err := log.Write([]byte(threadDump))
			return err
		})
		if got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
