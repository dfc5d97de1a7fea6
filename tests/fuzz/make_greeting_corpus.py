"""Writes the seeds of corpus/greeting: python3 -m tests.fuzz.make_greeting_corpus"""

import pathlib

from tests.support import kafka_wire

LOGINS = {
    "PLAIN": (b"\0app\0sesame",),
    "SCRAM-SHA-256": (b"n,,n=app,r=abc", b"c=biws,r=abcnonce,p=" + b"A" * 43 + b"="),
    "SCRAM-SHA-512": (b"n,a=app,n=app,r=abc", b"c=biws,r=abcabcnonce,p=" + b"A" * 86 + b"=="),
}


def main() -> None:
    for mechanism, tokens in LOGINS.items():
        for name, version in (("bare", None), ("classic", 1), ("flexible", 2)):
            frames = [
                kafka_wire.request_frame("ApiVersions", 3, 1, {}),
                kafka_wire.request_frame("SaslHandshake", 1 if version else 0, 2, {"mechanism": mechanism}),
            ]
            for token in tokens:
                request = kafka_wire.request_frame("SaslAuthenticate", version or 0, 3, {"auth_bytes": token})
                frames.append(request if version else kafka_wire.frame(token))
            frames.append(kafka_wire.request_frame("Metadata", 12, 4, {}))
            seed = pathlib.Path(__file__).with_name("corpus") / "greeting" / f"{mechanism.lower()}-{name}"
            seed.write_bytes(b"\x06" + b"".join(frames))


if __name__ == "__main__":
    main()
