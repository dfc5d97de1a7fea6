"""Debian's nginx and HAProxy as child processes of a test, on loopback."""

import contextlib
import os
import pathlib
import re
import shutil
import unittest

from tests.support.process import Process, temporary_directory, wait_until

HAPROXY_HOST = "127.0.0.2"  # the address from which HAProxy connects
_STREAM_MODULE = pathlib.Path("/usr/lib/nginx/modules/ngx_stream_module.so")


def _program(name):
    found = shutil.which(name, path=f"{os.environ['PATH']}:/usr/sbin")
    if not found:
        raise unittest.SkipTest(f"{name} is not installed")
    return found


@contextlib.contextmanager
def _running(command, config, port):
    """The command's last word is the option for the file `config`."""
    directory = temporary_directory("gateway-")
    (directory / "config").write_text(config.replace("DIRECTORY", str(directory)))
    process = Process([*command, directory / "config"], directory / "log")

    def listens():
        if process.exit_code is not None:
            raise RuntimeError(f"{command[0]}: exit code {process.exit_code}\n{process.log_tail()}")
        return re.search(rf"0100007F:{port:04X} \S+ 0A ", pathlib.Path("/proc/net/tcp").read_text())

    try:
        wait_until(listens, 60, f"{command[0]} to listen")
        yield process
    finally:
        process.kill()


def nginx(port, target):
    """A stream proxy with its defaults, so it ends a session as soon as either side has half-closed."""
    if not _STREAM_MODULE.exists():
        raise unittest.SkipTest("libnginx-mod-stream is not installed")
    config = f"""
load_module {_STREAM_MODULE};
daemon off;
master_process off;
pid DIRECTORY/pid;
error_log stderr;
events {{}}
stream {{
  server {{
    listen 127.0.0.1:{port};
    proxy_pass {target};
  }}
}}
"""
    return _running([_program("nginx"), "-e", "stderr", "-c"], config, port)


def haproxy(port, instances):
    """Passes TLS through, behind a PROXY header, to the ready ones of `instances`: {port: admin port}."""
    servers = "".join(f"  server at-{own} 127.0.0.1:{own} check port {admin}\n" for own, admin in instances.items())
    config = f"""
global
  maxconn 500
  nbthread 1
listen hub
  bind 127.0.0.1:{port}
  mode tcp
  balance roundrobin
  timeout connect 30s
  timeout check 30s
  timeout client 10m
  timeout server 10m
  option redispatch 1
  option httpchk GET /readyz
  default-server send-proxy-v2 source {HAPROXY_HOST} inter 200ms rise 1 fall 1
{servers}"""
    return _running([_program("haproxy"), "-db", "-f"], config, port)
