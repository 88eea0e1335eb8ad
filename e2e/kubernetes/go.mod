// A real Kubernetes for tests and for trying Soak by hand. A module of its own, because it needs root and Kubernetes' programs.
module soakkubernetes

go 1.26.0

require golang.org/x/net v0.61.0

replace (
	soak => ../..
	soakkafka => ../kafka
)
