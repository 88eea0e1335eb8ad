name: forgetful
nodes: 1
set: {program: forgetful, style: append, careless: "false"}
ports: {client: 9092}
command: ["{{.Set.program}}", -data, "{{.Data}}", -listen, "{{.Listen.client}}", -advertise, "{{.Clients}}",
  -style, "{{.Set.style}}", "-careless={{.Set.careless}}"]
log: [{is: started, match: started}]
disk: {logs: ["*/*.log"], synced: true}
replication: 1
idempotence: false
groups: false
transactions: false
