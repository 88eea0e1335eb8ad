# chronik-server 2.2 to 2.10 from an executable. Its ports 1000N, 1300N and 600N cannot be chosen: one run at a time.
# It opens some of them on all interfaces.
# Texts are Go templates; docs/profiles.md says what they may name.
name: chronik
description: chronik-server 2.2 to 2.10, from its executable
set:
  binary: ""     # chronik-server
needs: ["{{.Set.binary}}"]
ports: {client: 9092, wal: 9291, raft: 5001}
files:
  # Clients are told the address that stands among the peers.
  node.toml: |
    enabled = true
    node_id = {{.ID}}
    replication_factor = 3
    min_insync_replicas = 2
    data_dir = "{{.Data}}/data"

    [bind]
    kafka = "{{.Listen.client}}"
    wal = "{{.Listen.wal}}"
    raft = "{{.Listen.raft}}"
    {{- range .Nodes}}

    [[peers]]
    id = {{.ID}}
    kafka = "{{.Clients}}"
    wal = "{{.Peer.wal}}"
    raft = "{{.Peer.raft}}"
    {{- end}}
env: {RUST_LOG: info, NO_COLOR: "1", CHRONIK_UNIFIED_API_BIND: 127.0.0.1, TOKIO_WORKER_THREADS: "16"}   # with two threads it stands still at its start
command: ["{{.Set.binary}}", --data-dir, "{{.Data}}/data", start, --bind, 127.0.0.1, --config, "{{.Files}}/node.toml"]
client: "3.5"   # its answer to newer clients, which versions it speaks, is malformed
log:
  - {is: version, match: 'Chronik Server v(?P<version>\S+)'}
  - {is: started, match: 'Integrated Kafka server listening on'}
  - {is: leader, match: 'became leader at term (?P<term>\d+)'}
  - {is: resigned, match: 'became follower at term (?P<term>\d+)'}
  - {is: refused, match: 'Cannot propose', except: 'Failed to propose broker \d+ to Raft after'}   # once at each start, by design
  - {is: fatal, match: 'panicked at'}
older:
  than: "2.2.7"
  interval: 12s   # of the leader's checks
  log: [{is: check, match: 'Leader timeout for (?P<topic>\S+)-(?P<partition>\d+) '}]
