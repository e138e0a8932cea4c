"""A TCP proxy that adds a round-trip time, for kernels without netem."""

import asyncio
import contextlib
import multiprocessing
import socket
import urllib.parse
from collections.abc import Iterator


async def delay(reader: asyncio.StreamReader, writer: asyncio.StreamWriter, seconds: float) -> None:
    loop = asyncio.get_running_loop()
    with contextlib.suppress(OSError):
        while data := await reader.read(1 << 18):
            loop.call_later(seconds, writer.write, data)
            await writer.drain()
    await asyncio.sleep(seconds)
    writer.close()


async def serve(listener: socket.socket, endpoint: str, round_trip: float) -> None:
    url = urllib.parse.urlsplit(endpoint)

    async def connect(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        writer.get_extra_info("socket").setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        await asyncio.sleep(round_trip)  # the TCP handshake
        far_reader, far_writer = await asyncio.open_connection(url.hostname, url.port)
        await asyncio.gather(
            delay(reader, far_writer, round_trip / 2), delay(far_reader, writer, round_trip / 2)
        )

    server = await asyncio.start_server(connect, sock=listener, backlog=1000)
    await server.serve_forever()


@contextlib.contextmanager
def distant(endpoint: str, round_trip: float) -> Iterator[str]:
    """Yields a URL that reaches the HTTP `endpoint` with `round_trip` seconds of latency."""
    with socket.create_server(("127.0.0.1", 0)) as listener:
        process = multiprocessing.get_context("fork").Process(
            target=lambda: asyncio.run(serve(listener, endpoint, round_trip)), daemon=True
        )
        process.start()
        try:
            yield f"http://127.0.0.1:{listener.getsockname()[1]}"
        finally:
            process.kill()
            process.join()
