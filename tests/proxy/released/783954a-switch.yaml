# The keys that 783954a added to `switch`. This file must stay valid as it is.
version: 1
destination:
  bootstrap_servers: ["127.0.0.1:9092"]
  logins: logins
state: off
switch:
  peer:
    bootstrap_servers: ["127.0.0.1:9093"]
    logins: logins
  delete_copies_after: 7d
  hold_offsets: off
sources:
  - name: apps
    listen: 127.0.0.1:19092
    nodes: {advertise: 127.0.0.1, first_port: 19100, count: 10}
    identify: {passwords: [passwords]}
