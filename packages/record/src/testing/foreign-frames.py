"""Writes foreign-frames.json: records compressed by the libraries that a Python producer would use.

    pip install zstandard==0.26.0 lz4==4.4.5 cramjam==2.15.1 && python foreign-frames.py

Each value is the base64 of `compressed_records`. verify.test.ts builds the same records and states the expected results.
"""
import base64
import json
import pathlib
import struct

import cramjam
import lz4.block
import lz4.frame
import zstandard


def field(tag, content):
    length, rest = b"", len(content)
    while rest >= 128:
        length, rest = length + bytes([rest & 127 | 128]), rest >> 7
    return bytes([tag]) + length + bytes([rest]) + content


def record(value):
    return field(0x3A, field(0x12, value))


# 150 KB, which spans several blocks in each format.
entries = [record(f"record {i}, ".encode() * 750) for i in range(20)]
records = b"".join(entries)
halves = [b"".join(entries[:10]), b"".join(entries[10:])]
large = record(bytes(5_000_000))
skippable = struct.pack("<II", 0x184D2A50, 4) + b"note"


def zstd(data=records, **options):
    return zstandard.ZstdCompressor(**options).compress(data)


def zstd_stream(pieces=entries, **options):
    parameters = zstandard.ZstdCompressionParameters.from_level(3, **options)
    stream = zstandard.ZstdCompressor(compression_params=parameters).compressobj()
    blocks = [stream.compress(piece) + stream.flush(zstandard.COMPRESSOBJ_FLUSH_BLOCK) for piece in pieces]
    return b"".join(blocks) + stream.flush()


def lz4_frame(data=records, **options):
    return lz4.frame.compress(data, **options)


trained = zstandard.train_dictionary(1024, [f"record {i}, ".encode() * 20 for i in range(200)])
raw_dictionary = zstandard.ZstdCompressionDict(entries[0], dict_type=zstandard.DICT_TYPE_RAWCONTENT)

frames = {
    "zstd with a content size": zstd(),
    "zstd without a content size": zstd(write_content_size=False),
    "zstd at level 22 with a checksum": zstd(level=22, write_checksum=True),
    "zstd streamed with a checksum": zstd_stream(write_checksum=True),
    "zstd with a 1 KiB window": zstd_stream(window_log=10),
    "zstd with an 8 MiB window": zstd_stream(window_log=23),
    "zstd with a 16 MiB window": zstd_stream(window_log=24),
    "zstd with a dictionary": zstd(dict_data=trained),
    "zstd with an undeclared dictionary": zstd(dict_data=raw_dictionary),
    "zstd after a skippable frame": skippable + zstd(),
    "zstd before a skippable frame": zstd() + skippable,
    "zstd in two frames": zstd(halves[0]) + zstd(halves[1]),
    "zstd of 5 MB with a content size": zstd(large),
    "zstd of 5 MB without a content size": zstd_stream([record(b"ab" * 2_500_000)]),
    "lz4 with linked blocks": lz4_frame(block_linked=True),
    "lz4 with independent blocks": lz4_frame(block_linked=False, store_size=False),
    "lz4 with checksums": lz4_frame(block_checksum=True, content_checksum=True, compression_level=12),
    "lz4 with 4 MiB blocks": lz4_frame(block_size=lz4.frame.BLOCKSIZE_MAX4MB, store_size=False),
    "lz4 as a raw block": lz4.block.compress(records),
    "lz4 after a skippable frame": skippable + lz4_frame(),
    "lz4 in two frames": lz4_frame(halves[0]) + lz4_frame(halves[1]),
    "snappy as a raw block": bytes(cramjam.snappy.compress_raw(records)),
    "snappy as a framed stream": bytes(cramjam.snappy.compress(entries[0])),
}

text = json.dumps({name: base64.b64encode(frame).decode() for name, frame in frames.items()}, indent=2)
pathlib.Path(__file__).with_suffix(".json").write_text(text + "\n")
