# The contents of mirrorpid.yaml (docs/configuration.md): merges, mirrors, a proxy, or a switch. The
# chart adds `version`, `admin`, `log.format`, and the Service's name as each source's `nodes.advertise`, unless set.
# Quote names that look like numbers or like `on` and `no`, because Helm would change them.
config: {}

replicas: 2

image:
  repository: registry.example/mirrorpid
  tag: ""  # empty: the chart's appVersion
  pullSecrets: []

# Names of Secrets that exist in the namespace.
secrets:
  env: []    # their keys are the variables that ${NAME} stands for in `config`
  files: []  # each is mounted at /etc/mirrorpid-secrets/NAME, for certificates, client files and `logins`; reloaded

serviceAccount:
  create: true
  name: ""  # empty: the Deployment's
  annotations: {}  # such as eks.amazonaws.com/role-arn, for MSK's IAM login

# It has the ports of the sources, and does not exist without any. Sources with {node} in `nodes.advertise` need only
# the port that they advertise.
service:
  name: ""  # empty: the Deployment's
  type: ClusterIP  # or LoadBalancer, whose name each source then needs in `nodes.advertise`
  # With networkPolicy, ranges give the Service `externalTrafficPolicy: Local`, which keeps the clients' addresses.
  # If the load balancer connects from its own addresses, add those.
  loadBalancerSourceRanges: []  # empty: every address, which networkPolicy then admits too
  annotations: {}

# A route of Gateway API 1.5 that passes TLS through to the sources with {node} in `nodes.advertise`, as in
# examples/gateway.yaml. The pods then see the Gateway's addresses, unless it sends the PROXY protocol.
tlsRoute:
  parentRefs: []  # the Gateways; empty: no route
  hostnames: []   # empty: a wildcard for the sources' nodes, and their other names. Each 16 get a route

# docs/deployment.md has the formula for the memory limit.
resources:
  requests: {cpu: 500m, memory: 256Mi}
  limits: {memory: 896Mi}

# More than the pause of 5 s, the 40 s that merges can need, and limits.drain_timeout (30 s), which can follow them.
terminationGracePeriodSeconds: 80

podDisruptionBudget:
  maxUnavailable: 1

networkPolicy:
  enabled: false
  clientNamespaces: []  # whoever is let in can write whatever the destination allows a producer
  monitoringNamespaces: [monitoring]
  # The ports of the bootstrap servers in `config` are open. Add those of brokers that use others, 443 for AWS STS or an
  # OAuth endpoint, 80 for EKS Pod Identity, and the node ports of a merge's `listener`.
  egressPorts: []

# OpenShift assigns the user and group ids itself: set `fsGroup: null` there. Elsewhere you can add
# `runAsUser` and `runAsGroup`.
podSecurityContext:
  runAsNonRoot: true
  fsGroup: 10001  # lets the image's user read secrets and the token of an IAM role
  seccompProfile: {type: RuntimeDefault}

env: {}  # such as AWS_REGION
podAnnotations: {}
podLabels: {}
affinity: {}
nodeSelector: {}
tolerations: []
