"""Configuration files of any size, in YAML's shortest form. Nothing connects to the addresses in them."""

HEAD = "version: 1\ndestination: {bootstrap_servers: [127.0.0.1:1]}\n"


def _with_sources(sources):
    return HEAD + "sources:\n" + "".join(f"- {source}\n" for source in sources)


def _source(number, host, nodes):
    ports = f"{{advertise: {host}, first_port: 2000, count: {nodes}}}"
    return f"{{name: s{number}, cluster_id: c{number}, region: {number}, listen: {host}:1999, nodes: {ports}}}"


def separate_sources(count, nodes=100):
    """Each has an address of its own."""
    return _with_sources(_source(n, f"127.1.{n // 250}.{n % 250 + 1}", nodes) for n in range(1, count + 1))


def colliding_sources(count):
    """They all have the same ports."""
    return _with_sources(_source(number, "127.0.0.1", 100) for number in range(1, count + 1))


def aliased_source(count):
    return _with_sources([f"&s {_source(1, '127.0.0.1', 100)}", *["*s"] * count])


def named_sources(count, certificate):
    """They share a port, and the certificate that Authority.files() gives."""
    files = f"cert_file: &c {certificate['cert_file']}, key_file: &k {certificate['key_file']}"
    return _with_sources(
        f"{{name: s{n}, cluster_id: c{n}, region: {n}, listen: 127.0.0.1:443, "
        f"nodes: {{advertise: 's{n}-{{node}}.hub.example'}}, "
        f"tls: {{{files if n == 1 else 'cert_file: *c, key_file: *k'}, server_names: [s{n}.hub.example]}}}}"
        for n in range(1, count + 1)
    )


def merges(count, client="{}"):
    """The key alone."""
    source = f"{{bootstrap_servers: 127.0.0.1:2, client: {client}}}"
    return "merges:\n" + "".join(f"- {{name: m{n}, source: {source}, topics: t{n}}}\n" for n in range(count))
