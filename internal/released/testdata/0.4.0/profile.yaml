name: mine
ports: {client: 9092, peer: 9093}
command: [broker, --id, "{{.ID}}", --data, "{{.Data}}", --admin-listen, "",
  --listen, "{{.Listen.client}}", --advertise, "{{.Clients}}", --peer-listen, "{{.Listen.peer}}",
  --peers, "{{range $i, $n := .Nodes}}{{if $i}},{{end}}{{$n.ID}}={{$n.Peer.peer}}{{end}}",
  --election-interval, 2s, --session-timeout, "{{.Session}}"]
env: {STORE: "{{.Companions.store.client}}", SEGMENTS: "{{.Shared}}"}
log:
  - {is: started, match: 'started version'}
times: {failover: 10s}
replication: 3
idempotence: true
companions:
  - name: store
    ports: {client: 8000}
    command: [python3, -u, -m, http.server, --directory, "{{.Data}}", --bind, "{{host .Listen.client}}", "{{port .Listen.client}}"]
    started: Serving HTTP
    setup: [[touch, "{{.Data}}/{{.Cluster}}"]]
