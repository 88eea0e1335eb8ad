package servers

// Unknown says why a user's files do not show something about their cluster; "" if they do.
type Unknown struct {
	Brokers, Controllers         string // how many
	BrokerRacks, ControllerRacks string
	Folders, Storage             string
	Volume                       string // whether a Compose service keeps its data
	Settings, ControllerSettings string
	Values                       []string // settings from a missing variable or a hidden source
	Defaults                     string   // whether the cluster has Kafka's
	Cluster, Addresses           string   // whether the nodes form one, and reach each other
}
