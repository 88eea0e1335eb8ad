package apps_test

import "testing"

func jars(t *testing.T) string {
	return maven(t, "testdata/pom.xml", "jars")
}

func streams(t *testing.T) []string {
	return java(jars(t)+"/*", "testdata/Copy.java", t.TempDir())
}

func streamsGroup(t *testing.T) []string { return append(streams(t), "streams") }

func share(args ...string) command {
	return func(t *testing.T) []string { return append(java(jars(t)+"/*", "testdata/Share.java"), args...) }
}

func connect(t *testing.T) []string {
	dir := t.TempDir()
	return []string{"--read", "cat '" + dir + "/sink'", "--", "testdata/connect.sh", jars(t), dir}
}

func onKafka(c command) command {
	return func(t *testing.T) []string {
		return append([]string{"--release", *kafka, "--driver", "process"}, c(t)...)
	}
}

func service(args ...string) command {
	return func(t *testing.T) []string {
		port, err := freePort()
		if err != nil {
			t.Fatal(err)
		}
		return append([]string{"--write", "curl -fsS http://127.0.0.1:" + port + "/{token}"}, confluent("testdata/service.py", append([]string{port}, args...)...)(t)...)
	}
}

const (
	examples = "../../examples/app/python/"
	ahead    = lost + cause + "it committed the offset before"
)

// A fixed release is tested under the fault that finds the bug. FastStream 0.6.3 has another one,
// which the fault ahead may find.
var frameworks = []row{
	{"confluent", copies, confluent(examples + "faulty.py"), ahead, ""},
	{"confluent-fixed", copies, confluent(examples + "fixed.py"), holds, ""},
	{"confluent-on-kafka", copies, onKafka(confluent(examples + "faulty.py")), ahead, ""},
	{"confluent-fixed-on-kafka", copies, onKafka(confluent(examples + "fixed.py")), holds, ""},
	{"faststream-0.6.2", copies, python("faststream[confluent]==0.6.2", "testdata/stream.py"), ahead, ""},
	{"faststream-0.6.3", copies + " --faults hold", python("faststream[confluent]==0.6.3", "testdata/stream.py"), holds, ""},
	{"kafka-python-2.2.8", copies, python("kafka-python==2.2.8", "testdata/kafka_python.py"), lost + cause + "it resumed beyond its committed offset", ""},
	{"kafka-python-2.2.9", copies + " --faults slow-offsets", python("kafka-python==2.2.9", "testdata/kafka_python.py"), holds, ""},
	{"connect-exactly-once", "--input orders" + once, connect, repeated + cause + "it wrote the record to the sink", ""},
	{"connect", "--input orders", connect, holds, ""},
	{"offsets-outside", copies + once, confluent("testdata/transactions.py", "outside"), repeated + cause + "its transaction committed the record but not the offset", ""},
	{"offsets-inside", copies + once, confluent("testdata/transactions.py"), holds, ""},
	{"streams", copies + once, streams, holds, ""},
	{"streams-group", copies + once + " --faults hold,errors,zombie", onKafka(streamsGroup), holds, ""},
	{"share-group", copies + " --faults hold", onKafka(share()), lost, ""},
	{"share-group-fixed", copies + " --faults hold,zombie", onKafka(share("fixed")), holds, ""},
	{"service", "--output events", service(), lost + cause + "it accepted the record before", ""},
	{"service-fixed", "--output events", service("flush"), holds, ""},
	{"filter", copies, confluent("testdata/odd.py", "filter"), `(?m)^INCONCLUSIVE.*A filter looks like loss`, ""},
	{"slow", copies, confluent("testdata/odd.py", "slow"), `(?ms)^HOLDS.*it is slow`, ""},
	{"hangs", copies + " --patience 20s", confluent("testdata/odd.py", "hangs"), `(?m)^INCONCLUSIVE.*stalled`, ""},
}
