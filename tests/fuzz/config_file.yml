common: &common {name: m1, snapshot-count: 1e4, max-wals: 0x10}
<<: [*common]
Data-Dir: !!str 12
pre-vote: yes
listen-client-urls: "http://127.0.0.1:2379,unix://a:1"
log-outputs: [stderr]
feature-gates: InitialCorruptCheck=true
watch-progress-notify-interval: 5_000_000_000
initial-cluster-token: !!binary dG9rZW4=
peer-transport-security:
  allowed-cn: [a, b]
discovery-config: {client: {secure: {cacert: ca.pem}}}
