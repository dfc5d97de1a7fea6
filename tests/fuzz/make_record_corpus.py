#!/usr/bin/env python3
"""Writes corpus/record_reader: the same two records in every framing that brokers accept, and in some they reject.

A seed is the compression type, the record count and the payload. tests/codec/record_reader_test.cpp reads them too.
"""

import gzip
import pathlib
import struct
import zlib

CONTENT = b"\x02k\x0avalue\0"
RECORDS = b"\x18\0\0\0" + CONTENT + b"\x18\0\x02\x02" + CONTENT
FRONT, BACK = RECORDS[:8], RECORDS[8:]  # split inside a value


def plain_payloads() -> dict[str, bytes]:
    return {
        "plain": RECORDS,
        "overlong_varint": b"\x98\x80\x80\x80\x70" + RECORDS[1:],
        "rejected_endless_varint": b"\x98\x80\x80\x80\x80\0" + RECORDS[1:],
        "rejected_negative_length": b"\x01" + RECORDS[1:],
        "rejected_length_of_2_gib": b"\xfe\xff\xff\xff\x0f" + RECORDS[1:],
        "rejected_missing_record": RECORDS[:13],
        "rejected_trailing_byte": RECORDS + b"\0",
    }


def gzip_payloads() -> dict[str, bytes]:
    whole, front, back, empty = (gzip.compress(part, mtime=0) for part in (RECORDS, FRONT, BACK, b""))
    header = whole[:3] + b"\x1e" + whole[4:10] + b"\x02\0xyname\0comment\0"
    return {
        "members": front + empty + back,
        "trailing_bytes": whole + b"\x1f\x8b" + bytes(40),
        "reserved_flags": whole[:3] + b"\xe0" + whole[4:],
        "optional_fields": header + struct.pack("<H", zlib.crc32(header) & 0xFFFF) + whole[10:],
        "rejected_surplus_records": whole + whole,
        "rejected_truncated": whole[:18],
    }


def snappy_payloads() -> dict[str, bytes]:
    def raw(data: bytes) -> bytes:
        return bytes([len(data), (len(data) - 1) << 2]) + data

    def stream(*blocks: bytes) -> bytes:
        return b"\x82SNAPPY\0\0\0\0\1\0\0\0\1" + b"".join(struct.pack(">I", len(block)) + block for block in blocks)

    return {
        "raw": raw(RECORDS),
        "empty_block": stream(raw(FRONT), b"\0", raw(BACK)),
        "streams": stream(raw(FRONT)) + stream() + stream(raw(BACK)),
        "trailing_bytes": stream(raw(RECORDS)) + b"end",
        "rejected_wrong_size": b"\xff\xff\x7f" + raw(RECORDS)[1:],
        "rejected_truncated": stream(raw(RECORDS))[:-1],
    }


def lz4_payloads() -> dict[str, bytes]:
    def frame(descriptor: str, checksums: tuple[str, str] = ("", "")) -> bytes:
        compressed = struct.pack("<IB", len(FRONT) + 1, len(FRONT) << 4) + FRONT + bytes.fromhex(checksums[0])
        stored = struct.pack("<I", len(BACK) | 1 << 31) + BACK + bytes.fromhex(checksums[1])
        return bytes.fromhex("04224d18" + descriptor) + compressed + stored + bytes(4)

    return {
        "large_blocks": frame("607073"),
        "block_checksums": frame("7040ad", ("0c038b25", "40ea94cf")),
        "wrong_content_checksum": frame("6440a7") + bytes(4),
        "wrong_content_size": frame("684001000000000000002c"),
        "stored_end_mark": frame("604082")[:-1] + b"\x80",
        "ignored_second_frame": frame("604082") * 2,
        "rejected_dependent_blocks": frame("4040c0"),
        "rejected_truncated": frame("604082")[:-5],
    }


def zstd_payloads() -> dict[str, bytes]:
    def frame(data: bytes, window_log: int = 21) -> bytes:
        return struct.pack("<IxBHx", 0xFD2FB528, (window_log - 10) << 3, len(data) << 3 | 1) + data

    skippable = struct.pack("<II", 0x184D2A53, 4) + b"skip"
    return {
        "frames": frame(FRONT) + frame(b"") + frame(BACK),
        "skippable_frames": skippable + frame(FRONT) + skippable + frame(BACK) + skippable,
        "largest_window": frame(RECORDS, 27),
        "rejected_window": frame(RECORDS, 28),
        "rejected_surplus_records": frame(RECORDS) * 2,
        "rejected_truncated": frame(RECORDS)[:-1],
    }


def main() -> None:
    folder = pathlib.Path(__file__).parent / "corpus" / "record_reader"
    folder.mkdir(exist_ok=True)
    codecs = {
        "none": plain_payloads(),
        "gzip": gzip_payloads(),
        "snappy": snappy_payloads(),
        "lz4": lz4_payloads(),
        "zstd": zstd_payloads(),
        "unknown": {"rejected": RECORDS},
    }
    for compression, (codec, payloads) in enumerate(codecs.items()):
        for name, payload in payloads.items():
            (folder / f"{codec}_{name}").write_bytes(bytes([compression, 2]) + payload)


if __name__ == "__main__":
    main()
