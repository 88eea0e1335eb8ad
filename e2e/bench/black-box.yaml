# The profile black-box, in the keys of 0.4.0, which does not have it. soak is this build.
name: black-box
set: {soak: ""}
ports: {client: 9092, peer: 9093}
command: ["{{.Set.soak}}", broker, --black-box, --id, "{{.ID}}", --data, "{{.Data}}", --admin-listen, "",
  --listen, "{{.Listen.client}}", --advertise, "{{.Clients}}", --peer-listen, "{{.Listen.peer}}",
  --peers, "{{range $i, $n := .Nodes}}{{if $i}},{{end}}{{$n.ID}}={{$n.Peer.peer}}{{end}}",
  --session-timeout, "{{.Session}}", --election-interval=500ms, --retention-check=500ms, --snapshot-entries=100]
log:
  - {is: started, match: 'started version'}
  - {is: leader, match: 'raft role is leader in term (?P<term>\d+)'}
  - {is: resigned, match: 'raft role is follower in term (?P<term>\d+)'}
  - {is: refused, match: 'Cannot propose'}
  - {is: fatal, match: '"msg":"fatal"'}
times: {failover: 5s, in_sync: 5s}
replication: 3
idempotence: true
