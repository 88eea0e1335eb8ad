// Package kubernetes reaches and breaks Kafka brokers that run on Kubernetes, in a StatefulSet or
// under Strimzi. run/platform calls it, and drivers/undo for a run that was killed. It knows
// nothing of guards and consent.
//
// Find lists the pods, and Forwards dials them. Examine looks into one, and Broker.Refusal says
// which faults it does not allow. An Injector brings faults about, and confirms each by what the
// pod shows: a broker that does not answer proves nothing, as the port forward may be at fault.
//
// Nothing here deletes a pod or changes a workload. A pause and a network partition are leases that
// end inside the pod once the runner is silent.
package kubernetes
