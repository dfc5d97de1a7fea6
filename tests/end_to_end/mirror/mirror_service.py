"""`mirrorpid serve` with one mirror and an admin endpoint."""

from tests.end_to_end.merge.merge_service import Service


class MirrorService(Service):
    def __init__(self, destination, mirror):
        super().__init__(destination, [], None)
        del self.extra["merges"], self.extra["state"]
        self.extra["mirrors"] = [mirror]

    @property
    def file(self):
        return self.directory / "mirrorpid.yaml"

    def obstacles(self):
        return self.status()["mirrors"][0]["failover_obstacles"]
