# Every key that 9017bb2 added to `switch`. This file must stay valid as it is.
version: 1
destination:
  bootstrap_servers: ["127.0.0.1:9092"]
state: off
switch:
  peer:
    bootstrap_servers: ["127.0.0.1:9093"]
  linger: 0
  accept: [open_copy]
sources:
  - name: apps
    listen: 127.0.0.1:19092
    nodes: {advertise: 127.0.0.1, first_port: 19100, count: 10}
